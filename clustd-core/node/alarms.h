#pragma once

#include "control/control_api.h"

#include <QObject>

#include <map>
#include <utility>

namespace clustd::node {

/// The alarms that this machine has raised. An alarm is identified by its code and by the machine
/// that it concerns.
/// Thread: the cluster thread.
class Alarms : public QObject
{
    Q_OBJECT
public:
    /// Raises or clears an alarm. Raising it again only updates its text and emits no signal.
    void set(bool isRaised, const QString &code, const QString &machine, const QString &what);
    /// Raises the alarms that the drivers of @p machine report in @p rows, and clears those that
    /// they no longer report. Reports of several drivers with the same code become one alarm.
    void setOfDrivers(const std::vector<control::DriverRow> &rows, const QString &machine);
    /// Clears each alarm with @p code for whose machine @p isOver returns true.
    template <typename Predicate> void clearWhere(const QString &code, Predicate isOver)
    {
        for (const control::AlarmRow &alarm : rows()) {
            if (alarm.code == code && isOver(alarm.node))
                set(false, code, alarm.node, {});
        }
    }

    /// Attaches a program's output to an alarm, if that alarm is raised. Only admins see the
    /// output.
    void setOutput(const QString &code, const QString &machine, const QString &output);

    /// Returns the text of the alarm, or null if it is not raised.
    [[nodiscard]] const QString *find(const QString &code, const QString &machine) const;
    [[nodiscard]] std::vector<control::AlarmRow> rows() const;

Q_SIGNALS:
    void raised(const clustd::control::AlarmRow &alarm);
    void cleared(const clustd::control::AlarmRow &alarm);

private:
    /// The key is the alarm code and the machine.
    std::map<std::pair<QString, QString>, control::AlarmRow> m_alarms;
    std::map<QString, QStringList> m_driverAlarmTexts; ///< The key is the alarm code.
};

} // namespace clustd::node
