#pragma once

#include "drivers/contract/driver_type.h"

/// The types of drivers that clustd has, each defined in `<type>/<type>_type.cpp`.
namespace clustd::drivers {

/// `type: exec`: commands, or one long-running program. See ExecDriver.
[[nodiscard]] const DriverType *execType();
/// `type: app`: a program that is told whether it is master. See AppDriver.
[[nodiscard]] const DriverType *appType();
/// `type: vip`: addresses that move with the master.
[[nodiscard]] const DriverType *vipType();
/// `type: systemd`: a unit of systemd. See SystemdDriver.
[[nodiscard]] const DriverType *systemdType();
/// `type: container`: a project of Docker Compose. See ContainerDriver.
[[nodiscard]] const DriverType *containerType();
/// `type: postgresql`: a server that is the primary on the master, and a replica of it elsewhere.
[[nodiscard]] const DriverType *postgresqlType();
/// `type: pgbouncer`: holds clients while the role moves. See PgbouncerDriver.
[[nodiscard]] const DriverType *pgbouncerType();
/// `type: ocf`: an agent made for Pacemaker. See OcfDriver.
[[nodiscard]] const DriverType *ocfType();
/// `type: webhook`: requests to a web server. See WebhookDriver.
[[nodiscard]] const DriverType *webhookType();
/// `type: dns`: a name that points to the master. See DnsDriver.
[[nodiscard]] const DriverType *dnsType();

} // namespace clustd::drivers
