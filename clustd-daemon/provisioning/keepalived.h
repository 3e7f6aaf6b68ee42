#pragma once

#include "config/config.h"
#include "util/result.h"

#include <QStringList>

/// A keepalived that moves the same floating address. Thread: main; all block.
namespace clustd::provisioning {

inline const QString kKeepalivedDirectory = QStringLiteral("/etc/keepalived");

/// The first floating address of @p config that the files of keepalived name too; empty: none.
[[nodiscard]] QString addressOfKeepalived(
    const config::Config &config, const QString &directory = kKeepalivedDirectory);

/// Those of its keywords that check a service or run a script, and are in its files.
[[nodiscard]] QStringList keepalivedExtras();
/// Whether it puts addresses on an interface of its own, from which clustd would not remove them.
[[nodiscard]] bool keepalivedUsesOwnInterface(const QString &directory = kKeepalivedDirectory);
/// The addresses that it moves and that no driver of @p config has.
[[nodiscard]] QStringList otherAddressesOfKeepalived(
    const config::Config &config, const QString &directory = kKeepalivedDirectory);

/// Whether it runs, or would after a boot.
[[nodiscard]] bool isKeepalivedOn();

/// Ends it for good, so abruptly that it takes no address away. Errors: System.
[[nodiscard]] Result<void> replaceKeepalived();

/// Whether a backup takes @p floating over after replaceKeepalived(). Blocks for as long as a
/// backup would wait.
[[nodiscard]] bool doesBackupTakeOver(const QString &floating, int port);

/// Starts it for good, and waits until it is master. It takes the address away first, which a
/// clustd that still runs puts back. Errors: System.
[[nodiscard]] Result<void> restoreKeepalived();

} // namespace clustd::provisioning
