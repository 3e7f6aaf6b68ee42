#include "node/state/alarms.h"

#include "control/remedy.h"
#include "drivers/contract/duty.h"
#include "util/log_categories.h"

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

void Alarms::set(bool isRaised, const QString &code, const QString &machine,
    const control::AlarmMessage &what, const QString &output)
{
    const std::pair key(code, machine);
    if (!isRaised) {
        const auto known = m_alarms.extract(key);
        if (known.empty())
            return;
        qCInfo(lcCluster).noquote() << "alarm cleared:" << code << machine;
        Q_EMIT cleared(known.mapped());
        return;
    }
    const control::AlarmMessage message = control::forInstance(what, m_instance);
    const auto [alarm, isNew]
        = m_alarms.insert_or_assign(key, control::AlarmRow::of(code, machine, message, output));
    if (!isNew)
        return;
    qCWarning(lcCluster).noquote() << code << machine << "->" << message.text();
    Q_EMIT raised(alarm->second);
}

void Alarms::setOfDrivers(const std::vector<control::DriverRow> &rows, const QString &machine)
{
    std::map<QString, QList<control::AlarmMessage>> current;
    for (const control::DriverRow &row : rows) {
        for (const auto &[code, what] : row.alarms)
            current[code] += what.ofDriver(row.name);
    }
    current.erase(drivers::kCannotServeAlarm); // The mastership policy raises it (rule R13).
    for (const auto &[code, what] : std::exchange(m_driverAlarmTexts, current)) {
        if (!current.contains(code))
            set(false, code, machine, {});
    }
    for (const auto &[code, what] : current)
        set(true, code, machine, control::AlarmMessage::join(what));
}

const QString *Alarms::find(const QString &code, const QString &machine) const
{
    const auto known = m_alarms.find({code, machine});
    return known == m_alarms.end() ? nullptr : &known->second.text;
}

std::vector<control::AlarmRow> Alarms::raisedAlarms() const
{
    std::vector<control::AlarmRow> rows;
    rows.reserve(m_alarms.size());
    for (const auto &entry : m_alarms)
        rows.push_back(entry.second);
    return rows;
}

} // namespace clustd::node
