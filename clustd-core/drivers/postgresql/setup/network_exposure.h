#pragma once

#include "drivers/contract/finding.h"
#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/config/server_config.h"

#include <QList>
#include <QMap>

#include <optional>

/// Describes how running under clustd exposes a PostgreSQL server to the network.
/// Thread: any that may block.
namespace clustd::drivers {

/// Returns a warning if clustd overrides a listen_addresses that the administrator has set.
/// @param lastOptions the content of postmaster.opts, which is the server's last command line
[[nodiscard]] QList<Finding> examineListenAddresses(
    const PostgresqlSettings &settings, const ServerConfig &files, const QString &lastOptions);

/// Asks the servers on @p hosts whether they offer TLS, without logging in. The result omits those
/// that do not answer. Blocks for a few seconds per host at most.
[[nodiscard]] QMap<QString, bool> probeTlsSupport(const QStringList &hosts, quint16 port);

/// Returns what keeps replicas from authenticating this machine's server, or else a note about the
/// certificate that it gets. It reads the server's certificate.
/// @param config the server's files with the driver's `parameters`
/// @param ownHost the name or address at which the other machines reach this one
[[nodiscard]] QList<Finding> examineServerCertificate(
    const PostgresqlSettings &settings, const ServerConfig &config, const QString &ownHost);

/// Returns the fault for which no replica could connect if this machine became master. It also
/// covers `ssl = off`, which examineServerCertificate() accepts because the base backup of a
/// joining machine may replace that setting.
[[nodiscard]] std::optional<Finding> findTlsObstacle(
    const PostgresqlSettings &settings, const ServerConfig &config, const QString &ownHost);

/// Returns a warning if replication from this machine or from one of its peers is unencrypted, or
/// impossible for lack of TLS.
/// @param hasTlsByPeer the result of probeTlsSupport()
[[nodiscard]] QList<Finding> examineReplicationEncryption(const PostgresqlSettings &settings,
    ServerConfig files, const QMap<QString, bool> &hasTlsByPeer);

} // namespace clustd::drivers
