#pragma once

#include "drivers/contract/driver_type.h"
#include "drivers/processes/command.h"
#include "drivers/systemd/rules/state.h"

#include <QByteArray>
#include <QList>
#include <QStringList>

/// Stopping units without the message bus: systemctl(1) of root talks to systemd itself.
namespace clustd::drivers {

using unit_rules::EndsBy;

/// What must end so that nothing of a driver runs.
struct UnitsToStop
{
    QStringList units; ///< As the file names them or, once it was asked, systemd
    QString orderingSlice; ///< See shutdown_order.h
    bool isOfUser = false;
    QList<QByteArray> groups = {}; ///< Directories of their processes; empty: not known
    EndsBy endsBy = EndsBy::Either;
    quint64 cleanUpSince = 0; ///< See guard::FenceUnits
    pid_t mainProcess = 0; ///< Known only for a unit with ExecStopPost=

    friend bool operator==(const UnitsToStop &, const UnitsToStop &) = default;
};
/// What the name in the file tells: enough while nothing of it runs.
[[nodiscard]] UnitsToStop unitsToStop(const QString &unit, bool isOfUser);

/// Stops them, and waits until systemd says that they have stopped. Succeeds also where there is no
/// such unit.
[[nodiscard]] Command stopCommand(const UnitsToStop &units);

/// Adds @p units to the guard's batch if a kill ends them, and otherwise their stopCommand(). False
/// if it does not fit.
[[nodiscard]] bool addUnitFence(
    guard::FencePlan &plan, const DriverConfig &driver, const UnitsToStop &units);

} // namespace clustd::drivers
