#pragma once

#include "config/config.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/type_provisioning.h"
#include "drivers/vip/vip_provisioning.h"

/// Queries the provisioning hooks of all drivers or all driver types. Thread: main.
namespace clustd::provisioning {

/// An option of `init`, together with the driver type that declares it.
struct TypeOption : drivers::InitOption
{
    const drivers::DriverType *driverType = nullptr;
};

/// The options of all driver types, in the order in which their drivers start.
[[nodiscard]] const QList<TypeOption> &typeOptions();

/// Returns an object for accessing this machine's replica of the data, such as a PostgreSQL data
/// directory. Returns null if no driver in @p config replicates data.
[[nodiscard]] std::unique_ptr<drivers::LocalData> localDataOf(const config::Config &config);
/// Like localDataOf(), but returns null on a witness, which runs no driver.
[[nodiscard]] std::unique_ptr<drivers::LocalData> managedDataOf(const config::Config &config);

/// The virtual IPs of all drivers of @p config, with their prefix lengths.
[[nodiscard]] std::vector<drivers::InterfaceAddress> floatingAddressesOf(
    const config::Config &config);

/// The same addresses, with the settings of their drivers.
[[nodiscard]] QList<drivers::VirtualIp> virtualIpsOf(const config::Config &config);

} // namespace clustd::provisioning
