#pragma once

#include "drivers/postgresql/config/server_config.h"

/// Interprets the settings that decide whether replication uses TLS. Thread: any; no I/O.
namespace clustd::drivers {

/// Returns the value of the libpq option @p name in the driver's `connection`, or an empty string.
[[nodiscard]] QString connectionOption(const PostgresqlSettings &settings, const QString &name);

/// Whether `connection` asks for SCRAM's channel binding. clustd then runs every server with TLS.
/// With `prefer`, a cluster can turn TLS on everywhere before its replicas require it.
[[nodiscard]] bool usesChannelBinding(const PostgresqlSettings &settings);

/// Returns the driver's `connection`, with options that keep libpq from using certificates in
/// ~/.postgresql that it does not ask for. Such a file, meant for another database, would make
/// libpq reject the next primary.
[[nodiscard]] QString effectiveConnectionOptions(const PostgresqlSettings &settings);

/// Whether `connection` has `sslmode=verify-ca` or `verify-full`.
[[nodiscard]] bool asksForVerification(const PostgresqlSettings &settings);

/// Whether replicas refuse a server without TLS.
[[nodiscard]] bool requiresTls(const PostgresqlSettings &settings);

/// Returns the absolute path of the server's `ssl_cert_file`.
[[nodiscard]] QString certificatePath(
    const PostgresqlSettings &settings, const ServerConfig &config);
/// Returns the absolute path of the server's `ssl_key_file`.
[[nodiscard]] QString privateKeyPath(
    const PostgresqlSettings &settings, const ServerConfig &config);

[[nodiscard]] bool isSslEnabled(const ServerConfig &config);

/// Whether clustd turns TLS on with a self-signed certificate, because @p config leaves it off.
[[nodiscard]] bool needsSelfSignedCertificate(
    const PostgresqlSettings &settings, const ServerConfig &config);

} // namespace clustd::drivers
