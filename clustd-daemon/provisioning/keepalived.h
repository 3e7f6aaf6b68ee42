#pragma once

#include "config/config.h"
#include "provisioning/keepalived_parser.h"
#include "util/result.h"

#include <QStringList>

/// Functions that detect, stop and restore a keepalived that manages the same virtual IP as clustd.
/// They all block, and run on the main thread.
namespace clustd::provisioning {

inline const QString kKeepalivedConfigDirectory = QStringLiteral("/etc/keepalived");

/// Returns the first virtual IP of @p config that keepalived's files also name, or an empty string.
[[nodiscard]] QString addressOfKeepalived(
    const config::Config &config, const QString &directory = kKeepalivedConfigDirectory);

/// Parses the file that keepalived's options name, or else keepalived.conf in @p directory. If that
/// does not exist, it parses the other *.conf files there.
[[nodiscard]] KeepalivedFile readKeepalivedConfig(
    const QString &directory = kKeepalivedConfigDirectory);

/// Whether keepalived is running or enabled.
[[nodiscard]] bool isKeepalivedOn();

/// Disables keepalived and kills it with SIGKILL. The virtual IPs then stay on this machine,
/// whereas a normal stop would remove them. Errors: System.
[[nodiscard]] Result<void> disableAndKillKeepalived();

/// Returns whether keepalived on another machine takes over the virtual IP @p floating. Call this
/// after disableAndKillKeepalived() has stopped the local keepalived. It blocks for at most the
/// time that a VRRP backup waits before it takes over.
[[nodiscard]] bool doesBackupTakeOver(const QString &floating, int port);

/// Enables and starts keepalived, and waits long enough for it to become VRRP master. keepalived
/// removes the virtual IP when it starts, so keep clustd running during this call: clustd restores
/// the IP, and the service stays reachable. Errors: System.
[[nodiscard]] Result<void> enableAndStartKeepalived();

} // namespace clustd::provisioning
