#pragma once

#include "control/control_api.h"

#include <QObject>

#include <map>
#include <utility>

namespace clustd::node {

/// The troubles that this machine tells of: one for each code and machine that it is about.
/// Thread: the cluster thread.
class Alarms : public QObject
{
    Q_OBJECT
public:
    /// One that is raised again gets the new text, and is no news.
    void set(bool isRaised, const QString &code, const QString &machine, const QString &what);
    /// What the drivers of @p machine want people to put right by now. Several may have the same
    /// trouble, which is one alarm.
    void setOfDrivers(const std::vector<control::DriverRow> &rows, const QString &machine);
    /// Clears those with @p code for whose machine @p isOver is true.
    template <typename Predicate> void clearWhere(const QString &code, Predicate isOver)
    {
        for (const control::AlarmRow &alarm : rows()) {
            if (alarm.code == code && isOver(alarm.node))
                set(false, code, alarm.node, {});
        }
    }

    /// What was printed, of one that is raised; for admins alone.
    void setOutput(const QString &code, const QString &machine, const QString &output);

    /// What it says; null: it is not raised.
    [[nodiscard]] const QString *find(const QString &code, const QString &machine) const;
    [[nodiscard]] std::vector<control::AlarmRow> rows() const;

Q_SIGNALS:
    void raised(const clustd::control::AlarmRow &alarm);
    void cleared(const clustd::control::AlarmRow &alarm);

private:
    std::map<std::pair<QString, QString>, control::AlarmRow> m_alarms; ///< By code and machine
    std::map<QString, QStringList> m_driverAlarmTexts; ///< By code
};

} // namespace clustd::node
