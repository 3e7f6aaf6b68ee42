#pragma once

#include "arguments.h"
#include "config/config_loader.h"

#include <QJsonArray>
#include <QJsonObject>

#include <optional>

namespace clustd::daemon {

/// What a command goes by.
enum class Uses {
    File, ///< The configuration alone, to speak to a daemon
    State ///< Also what is kept beside it: state, journal, fence plans
};

/// Reads and checks the configuration, and for Uses::State also that nobody else could change the
/// folders it names: a fault if one could.
[[nodiscard]] config::Loaded loadFile(const QString &file, Uses uses);

/// The configuration that the command line names (or findConfigFile() finds), or nothing after
/// every fault of it was printed to standard error, and with --json faultsJson() to standard
/// output: the command then ends with ExitCode::Config.
/// Warnings are not printed; they are in the result of loadConfig().
[[nodiscard]] std::optional<config::Config> loadConfigFor(
    const Arguments &arguments, Uses uses = Uses::File);

/// The same, with what was read.
[[nodiscard]] std::optional<config::Loaded> loadFileFor(const Arguments &arguments, Uses uses);

/// Prints every fault of @p loaded to standard error, and with --json faultsJson() to standard
/// output.
void refuse(const config::Loaded &loaded, const Arguments &arguments);

/// Why @p loaded is refused, for --json: {schema, ok: false, code, error, file, faults, warnings};
/// of each finding {line, key, what, remedy}.
[[nodiscard]] QJsonObject faultsJson(const config::Loaded &loaded);
[[nodiscard]] QJsonArray findingsJson(const QList<yaml::Finding> &findings);

/// Prints every fault of @p loaded to standard error, one a line, "file:line: key: what; remedy".
void printFaults(const config::Loaded &loaded);

/// Prints every warning to standard error: "file:line: warning: key: what; remedy".
void printWarnings(const config::Loaded &loaded);

} // namespace clustd::daemon
