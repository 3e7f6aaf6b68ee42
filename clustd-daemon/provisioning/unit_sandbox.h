#pragma once

#include "config/config.h"
#include "drivers/contract/finding.h"

#include <QMap>

/// Predicts from outside clustd's unit which of the configured programs its sandbox hides.
/// Thread: main; the functions block while systemctl runs.
namespace clustd::provisioning {

/// The properties of a unit by name, as `systemctl show` prints them.
using UnitProperties = QMap<QString, QString>;

/// Returns a fault for each program of @p command that @p unit cannot see.
/// @param owner the driver or key that has the command
[[nodiscard]] QList<drivers::Finding> examineCommandInSandbox(const QString &owner,
    const drivers::Command &command, const QString &directory, const UnitProperties &unit);

/// Examines all commands of @p config, assuming that the unit has the drivers' drop-ins. The result
/// is empty if the file does not belong to a systemd unit.
[[nodiscard]] QList<drivers::Finding> examineSandbox(const config::Config &config);

/// Returns a fault for each driver whose capabilities the unit lacks.
[[nodiscard]] QList<drivers::Finding> examineDropIns(const config::Config &config);

} // namespace clustd::provisioning
