#pragma once

#include "config/instance.h"
#include "drivers/contract/type_provisioning.h"
#include "util/result.h"

#include <QStringList>

/// The unit of an instance in this machine's systemd. Thread: main; all block while systemctl
/// works.
namespace clustd::provisioning {

/// Whether systemd runs here, has that unit, and this user may start it.
[[nodiscard]] bool hasSystemUnit(const config::Instance &instance);
/// Adds @p dropIn to the unit, unless the unit already has its capabilities. Errors: System.
[[nodiscard]] Result<void> installDropIn(
    const config::Instance &instance, const drivers::DropIn &dropIn);
enum class Restart { No, Yes };
/// Starts it now and at every boot; if it is running, @p restart decides. Returns when the daemon
/// is ready. Errors: System.
[[nodiscard]] Result<void> startSystemUnit(
    const config::Instance &instance, Restart restart = Restart::Yes);
/// Stops it, which hands over first; it no longer starts at boot. Errors: System.
[[nodiscard]] Result<void> stopSystemUnit(const config::Instance &instance);

/// Disables the @p units of a service. Units that are linked into @p directory stay known to
/// systemd. Errors: System.
[[nodiscard]] Result<void> disableUnits(
    const QStringList &units, const QString &directory = QStringLiteral("/etc/systemd/system"));

} // namespace clustd::provisioning
