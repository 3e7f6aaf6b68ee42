#include "node/health/file_comparison.h"

#include "files/file_digests.h"

#include <QRegularExpression>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

std::map<QString, control::AlarmMessage> FileComparison::update(
    const std::vector<files::MachineDigests> &machines, Instant now)
{
    auto before = std::exchange(m_differsSince, {});
    std::map<QString, control::AlarmMessage> alarms;
    // clustd's unit hides these directories, so nothing could clear an alarm about them.
    static const QRegularExpression hidden(u"^/(home|root|tmp|var/tmp)/"_s);
    const files::MachineDigests &own = machines.front();
    for (const files::MachineDigests &other : machines) {
        const auto hasLasted = [&](const QString &path) {
            const auto since = before.try_emplace({other.machine, path}, now).first;
            m_differsSince.insert(*since);
            return now - since->second >= kTolerated;
        };
        std::vector<files::FileDifference> lasting = files::differencesBetween(own, other);
        std::erase_if(lasting, [&](const auto &one) { return !hasLasted(one.path); });
        QStringList facts;
        QStringList remedies;
        if (!lasting.empty()) {
            const Error advice = files::describeDifferences(lasting, own.machine, other.machine);
            facts += advice.what;
            remedies += advice.remedy;
        }
        QStringList unread;
        for (const files::DigestRow &row : other.rows) {
            if (row.digest.isEmpty() && !row.path.contains(hidden) && hasLasted(row.path))
                unread += row.path;
        }
        if (!unread.isEmpty()) {
            facts += u"%1 cannot be compared on %2"_s.arg(unread.join(u", "_s), other.machine);
            remedies += u"'clustd doctor' on %1 shows why it cannot compare"_s.arg(other.machine);
        }
        if (!facts.isEmpty())
            alarms[other.machine] = {facts.join(u", and "_s), remedies.join(u"; "_s)};
    }
    return alarms;
}

} // namespace clustd::node
