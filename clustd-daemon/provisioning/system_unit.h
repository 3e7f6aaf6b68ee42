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
/// Adds @p dropIn to the unit, unless the unit already has its capabilities. Errors: System.
[[nodiscard]] Result<void> installDropIn(
    const config::Instance &instance, const drivers::DropIn &dropIn);
enum class Restart { No, Yes };
/// Enables and starts the unit. If it is already running, @p restart decides whether it is
/// restarted. Returns when the daemon is ready. Errors: System.
[[nodiscard]] Result<void> startSystemUnit(
    const config::Instance &instance, Restart restart = Restart::Yes);
/// Disables and stops the unit. A master first hands its services over. Errors: System.
[[nodiscard]] Result<void> stopSystemUnit(const config::Instance &instance);

/// Disables the @p units of a service. Units that are linked into @p directory stay known to
/// systemd. Errors: System.
[[nodiscard]] Result<void> disableUnits(
    const QStringList &units, const QString &directory = QStringLiteral("/etc/systemd/system"));

} // namespace clustd::provisioning
