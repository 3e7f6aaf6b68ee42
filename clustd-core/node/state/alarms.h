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
    /// Makes the commands in all later alarms act on @p instance. See control::forInstance().
    void setInstance(const QString &instance) { m_instance = instance; }
    [[nodiscard]] const QString &instance() const { return m_instance; }

    /// Raises or clears an alarm. Raising it again only updates its text and emits no signal.
    /// @param output what a program has printed; only admins see it
    void set(bool isRaised, const QString &code, const QString &machine,
        const control::AlarmMessage &what, const QString &output = {});
    /// Updates the driver alarms of @p machine to match those that @p rows report. If several
    /// drivers report the same alarm code, their reports are merged into one alarm.
    void setOfDrivers(const std::vector<control::DriverRow> &rows, const QString &machine);
    /// Clears each alarm that has the given code, if the predicate returns true for the alarm's
    /// machine.
    template <typename Predicate> void clearWhere(const QString &code, Predicate isOver)
    {
        for (const control::AlarmRow &alarm : raisedAlarms()) {
            if (alarm.code == code && isOver(alarm.node))
                set(false, code, alarm.node, {});
        }
    }

    /// Returns the text of the alarm, or null if it is not raised.
    [[nodiscard]] const QString *find(const QString &code, const QString &machine) const;
    [[nodiscard]] std::vector<control::AlarmRow> raisedAlarms() const;

Q_SIGNALS:
    void raised(const clustd::control::AlarmRow &alarm);
    void cleared(const clustd::control::AlarmRow &alarm);

private:
    QString m_instance;
    /// The raised alarms, by alarm code and machine id.
    std::map<std::pair<QString, QString>, control::AlarmRow> m_alarms;
    /// The texts of the alarms that drivers have raised, by alarm code.
    std::map<QString, QList<control::AlarmMessage>> m_driverAlarmTexts;
};

} // namespace clustd::node
