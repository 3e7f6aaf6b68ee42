#pragma once

#include "drivers/postgresql/config/server_config.h"

/// Interprets the settings that decide whether replication uses TLS. Thread: any; no I/O.
namespace clustd::drivers {

/// Returns the value of the libpq option @p name in the driver's `connection`, or an empty string.
[[nodiscard]] QString connectionOption(const PostgresqlSettings &settings, const QString &name);

/// Whether `connection` asks for SCRAM's channel binding. clustd then runs every server with TLS.
/// With `prefer`, a cluster can turn TLS on everywhere before its replicas require it.
[[nodiscard]] bool usesChannelBinding(const PostgresqlSettings &settings);

[[nodiscard]] bool isSslEnabled(const ServerConfig &config);

/// Whether clustd turns TLS on with a self-signed certificate, because @p config leaves it off.
[[nodiscard]] bool needsSelfSignedCertificate(
    const PostgresqlSettings &settings, const ServerConfig &config);

} // namespace clustd::drivers
