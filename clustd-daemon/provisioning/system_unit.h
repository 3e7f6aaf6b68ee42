#pragma once

#include "config/instance.h"
#include "drivers/contract/type_provisioning.h"
#include "util/result.h"

#include <QStringList>

/// Controls the systemd unit of a clustd instance. Thread: main; all functions block while
/// systemctl runs.
namespace clustd::provisioning {

/// Whether systemd runs here, the unit of @p instance exists, and this process runs as root.
[[nodiscard]] bool hasSystemUnit(const config::Instance &instance);
/// Whether the unit has an unedited copy of @p dropIn from an earlier release.
[[nodiscard]] bool isDropInOutdated(
    const config::Instance &instance, const drivers::SystemdDropIn &dropIn);
/// Installs the systemd drop-in file @p dropIn for clustd's unit, unless the unit already has what
/// the file grants (see SystemdDropIn). Errors: System.
[[nodiscard]] Result<void> installDropIn(
    const config::Instance &instance, const drivers::SystemdDropIn &dropIn);
enum class RestartIfRunning { No, Yes };
/// Enables and starts the unit. If it is already running, @p restart decides whether it is
/// restarted. Returns when the daemon is ready. Errors: System.
[[nodiscard]] Result<void> enableAndStartClustdUnit(
    const config::Instance &instance, RestartIfRunning restart = RestartIfRunning::Yes);
/// Disables and stops the unit. A master first hands its services over. Errors: System.
[[nodiscard]] Result<void> disableAndStopClustdUnit(const config::Instance &instance);

/// Disables the systemd @p units of a service. `systemctl disable` also deletes the symbolic links
/// that `systemctl link` created. This function restores them, so that systemd still finds the
/// units. Errors: System.
/// @param directory The systemd unit directory that holds these links.
[[nodiscard]] Result<void> disableUnits(
    const QStringList &units, const QString &directory = QStringLiteral("/etc/systemd/system"));

} // namespace clustd::provisioning
