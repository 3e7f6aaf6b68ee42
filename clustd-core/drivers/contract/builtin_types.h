#pragma once

#include "drivers/contract/driver_type.h"

/// The built-in driver types. Each is defined in `<type>/<type>_type.cpp`.
namespace clustd::drivers {

/// `type: exec`: commands, or one long-running program. See ExecDriver.
[[nodiscard]] const DriverType *execType();
/// `type: app`: a program that is told whether it is master. See AppDriver.
[[nodiscard]] const DriverType *appType();
/// `type: vip`: virtual IPs that move with the master.
[[nodiscard]] const DriverType *vipType();
/// `type: systemd`: a systemd unit. See SystemdDriver.
[[nodiscard]] const DriverType *systemdType();
/// `type: container`: a Docker Compose project or a single container. See ContainerDriver.
[[nodiscard]] const DriverType *containerType();
/// `type: postgresql`: a PostgreSQL primary on the master, and replicas on the other machines.
[[nodiscard]] const DriverType *postgresqlType();
/// `type: pgbouncer`: a PgBouncer connection pooler, which makes database clients wait while the
/// master changes. See PgbouncerDriver.
[[nodiscard]] const DriverType *pgbouncerType();
/// `type: ocf`: an OCF resource agent, as used by Pacemaker. See OcfDriver.
[[nodiscard]] const DriverType *ocfType();
/// `type: webhook`: HTTP requests to a web server. See WebhookDriver.
[[nodiscard]] const DriverType *webhookType();
/// `type: dns`: a DNS record that points to the master. See DnsDriver.
[[nodiscard]] const DriverType *dnsType();
/// `type: check`: a health check of something that clustd does not manage. See CheckThread.
[[nodiscard]] const DriverType *checkType();

} // namespace clustd::drivers
