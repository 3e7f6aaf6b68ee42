#pragma once

#include "config/config.h"
#include "util/result.h"

#include <QStringList>

/// Detects, stops and restores a keepalived that moves the same virtual IP as clustd. Thread: main;
/// all block.
namespace clustd::provisioning {

inline const QString kKeepalivedDirectory = QStringLiteral("/etc/keepalived");

/// Returns the first virtual IP of @p config that keepalived's files also name, or an empty string.
[[nodiscard]] QString addressOfKeepalived(
    const config::Config &config, const QString &directory = kKeepalivedDirectory);

/// Returns the keywords in keepalived's files for features that clustd does not take over, such as
/// health checks, notification scripts and routes.
[[nodiscard]] QStringList keepalivedExtras();
/// Whether keepalived puts addresses on an interface of its own, from which clustd would not remove
/// them.
[[nodiscard]] bool keepalivedUsesOwnInterface(const QString &directory = kKeepalivedDirectory);
/// Returns the addresses that keepalived moves and that no driver of @p config has.
[[nodiscard]] QStringList otherAddressesOfKeepalived(
    const config::Config &config, const QString &directory = kKeepalivedDirectory);

/// Whether keepalived is running or enabled.
[[nodiscard]] bool isKeepalivedOn();

/// Disables keepalived and kills it, so that it cannot remove its addresses. Errors: System.
[[nodiscard]] Result<void> replaceKeepalived();

/// Whether a keepalived backup on another machine takes over the virtual IP @p floating after
/// replaceKeepalived(). Blocks for as long as a backup would wait.
[[nodiscard]] bool doesBackupTakeOver(const QString &floating, int port);

/// Enables and starts keepalived, and waits long enough for it to become master. keepalived first
/// removes the virtual IP, and a clustd that is still running adds it again. Errors: System.
[[nodiscard]] Result<void> restoreKeepalived();

} // namespace clustd::provisioning
