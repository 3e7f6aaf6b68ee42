#pragma once

#include "drivers/contract/local_data.h"
#include "drivers/postgresql/config/server_config.h"

#include <optional>

/// Compares the addresses on which a PostgreSQL server listens with and without clustd.
/// Thread: the main thread of a command.
namespace clustd::drivers {

/// Returns the value of listen_addresses with which clustd runs the server.
[[nodiscard]] QString listenAddressesUnderClustd(const PostgresqlSettings &settings);

/// Returns the administrator's listen_addresses, if it excludes some addresses and clustd uses
/// another value.
/// @param lastOptions the content of postmaster.opts, which is the server's last command line
[[nodiscard]] std::optional<QString> findOverriddenListenAddresses(
    const PostgresqlSettings &settings, const ServerConfig &files, const QString &lastOptions);

/// Whether @p wide has a wildcard, such as * or 0.0.0.0, that @p narrow lacks.
[[nodiscard]] bool addsWildcardAddress(const QString &wide, const QString &narrow);

/// Returns a fault if the driver's listen_addresses would keep replicas or clients out. It may
/// resolve host names.
[[nodiscard]] QList<Finding> examineListenCoverage(
    const PostgresqlSettings &settings, const ExposureContext &context);

} // namespace clustd::drivers
