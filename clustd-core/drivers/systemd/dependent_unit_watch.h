#pragma once

#include "control/alarm_message.h"
#include "drivers/systemd/unit_state.h"

#include <QObject>

namespace clustd::drivers {

/// Raises the alarm `second-copy` for the units that a start gate has not kept stopped on a
/// non-master: the service's parts, the units that require it, and in a pause the service itself.
///
/// Thread: drivers. Owner: SystemdDriver, as a plain member.
class DependentUnitWatch : public QObject
{
    Q_OBJECT

public:
    /// @param bus outlives this object
    DependentUnitWatch(SystemdBus &bus, QObject *parent);

    /// @param units the driver's units; empty if they may run here, which ends the alarm
    /// @param isPaused outside a pause, the driver stops its own units, and reports that
    void update(const QList<UnitState> &units, bool isPaused);

Q_SIGNALS:
    void alarmed(const QString &code, const clustd::control::AlarmMessage &what);

private:
    struct Search
    {
        quint64 number = 0;
        QStringList seen = {};
        QStringList running = {};
    };
    /// Asks for the units that depend on @p units, and continues with the parts among them.
    void searchDependents(const QList<UnitState> &units, Search search);
    void report(QStringList running);

    SystemdBus &m_bus;
    quint64 m_searches = 0;
    QStringList m_reported;
};

} // namespace clustd::drivers
