#include "provisioning/driver_hooks.h"

#include "drivers/driver_types.h"

#include <algorithm>

namespace clustd::provisioning {

const QList<TypeOption> &typeOptions()
{
    static const QList<TypeOption> sorted = [] {
        QList<TypeOption> options;
        for (const drivers::DriverType *type : drivers::driverTypes()) {
            if (const std::optional<drivers::InitOption> option
                = type->provisioning().initCommandOption())
                options += TypeOption{*option, type};
        }
        std::stable_sort(options.begin(), options.end(),
            [](const TypeOption &a, const TypeOption &b) { return a.startOrder < b.startOrder; });
        return options;
    }();
    return sorted;
}

std::unique_ptr<drivers::LocalData> localDataOf(const config::Config &config)
{
    const drivers::ProcessScope scope = config::scopeOf(config);
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (auto data = driver.type->provisioning().createLocalDataAccess(driver, scope))
            return data;
    }
    return nullptr;
}

std::unique_ptr<drivers::LocalData> managedDataOf(const config::Config &config)
{
    return config.cluster.role == election::MachineRole::Witness ? nullptr : localDataOf(config);
}

std::vector<drivers::InterfaceAddress> floatingAddressesOf(const config::Config &config)
{
    std::vector<drivers::InterfaceAddress> addresses;
    for (const drivers::DriverConfig &driver : config.drivers) {
        const auto driverAddresses = driver.type->provisioning().virtualIps(driver);
        addresses.insert(addresses.end(), driverAddresses.begin(), driverAddresses.end());
    }
    return addresses;
}

QList<drivers::VirtualIp> virtualIpsOf(const config::Config &config)
{
    QList<drivers::VirtualIp> vips;
    for (const drivers::DriverConfig &driver : config.drivers)
        vips += drivers::configuredVirtualIps(driver);
    return vips;
}

} // namespace clustd::provisioning
