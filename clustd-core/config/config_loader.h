#pragma once

#include "config/config.h"
#include "config/host.h"
#include "drivers/contract/driver_type.h"
#include "yaml/findings.h"

#include <QByteArray>

#include <optional>

namespace clustd::config {

/// What reading a file came to.
struct Loaded
{
    QString file; ///< As it is named in messages
    QByteArray yaml; ///< What was read
    std::optional<Config> config; ///< Nothing when there is any fault
    /// The configuration with all faults passed over, and defaults in their place: for what must go
    /// on beside a faulty file. Never to run a daemon with.
    Config asFarAsRead;
    /// Others could have written the file, or the folders that it names: nothing of it counts, not
    /// even as far as read.
    bool isOfOthers = false;
    yaml::Findings findings; ///< In order of lines
    yaml::LineMap lines; ///< Where its keys stand
    Host host; ///< Whose entry was looked for in it

    /// One line for each fault, each as Finding::text(), without a final line feed.
    [[nodiscard]] QString faultText() const;
};

struct LoadOptions
{
    bool allowsPortZero = false; ///< For tests: `bind_port: 0` takes any free port
    /// The types that `drivers:` may name; empty: those of this build.
    drivers::DriverTypes driverTypes = {};
    /// The machine that the file is read for; nothing: this one.
    std::optional<Host> host = {};
};

/// Reads, checks and completes the configuration in @p path, and the secret_file that it names.
/// Reports every fault at once; a file that cannot be read is one. Lets no exception out.
/// Thread: any; reads files, so not the one that decides while a lease is held.
[[nodiscard]] Loaded loadConfig(const QString &path, LoadOptions options = {});

/// Reads a configuration from memory. @p file names it in messages and its folder is where relative
/// paths start; it need not exist.
[[nodiscard]] Loaded parseConfig(
    const QByteArray &yaml, const QString &file, LoadOptions options = {});

/// Loads the configurations of the other clustd instances on this machine. An invalid file is
/// included as far as it can be parsed, because its instance may still be running with an earlier
/// version.
[[nodiscard]] std::vector<Config> otherInstanceConfigs(const QString &file);

} // namespace clustd::config
