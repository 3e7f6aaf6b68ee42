#include "provisioning/give_back.h"

#include "drivers/check_only/check_settings.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/keepalived.h"

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

bool returnServicesToOs(const config::Config &config, const ProgressCallback &report)
{
    const std::vector<drivers::InterfaceAddress> virtualIps = floatingAddressesOf(config);
    const drivers::HandBackContext context{.processScope = config::scopeOf(config),
        .serviceAddress = virtualIps.empty() ? config.server.remoteAddress.host()
                                             : virtualIps.front().address.section(u'/', 0, 0),
        .areVipsManagedByKeepalived = !addressOfKeepalived(config).isEmpty() && isKeepalivedOn()};
    std::vector<Result<QString>> results;
    const std::vector<drivers::DriverConfig> services = drivers::withoutChecks(config.drivers);
    results.reserve(services.size());
    for (const drivers::DriverConfig &driver : services)
        results.push_back(driver.runOn == drivers::RunOn::Others
                ? Result<QString>(u"stays stopped"_s)
                : driver.type->provisioning().handServiceBackToOs(driver, context));
    bool haveAllSucceeded = true;
    for (std::size_t i = 0; i < results.size(); ++i) {
        const drivers::DriverConfig &driver = services[i];
        Result<QString> &result = results[i];
        // Verify the services only now that the operating system has taken over all of them from
        // clustd. A service may need a virtual IP that comes later in the list of drivers.
        if (result && driver.runOn != drivers::RunOn::Others) {
            if (const auto verified
                = driver.type->provisioning().verifyServiceStillReachable(driver, context);
                !verified)
                result = fail(verified.error());
        }
        haveAllSucceeded = haveAllSucceeded && result;
        report(driver.type->describe(driver)
            + (result ? u' ' + *result : u" does NOT work: "_s + result.error().text()));
    }
    return haveAllSucceeded;
}

void keepServicesStopped(const config::Config &config, const ProgressCallback &report)
{
    if (config.cluster.role == election::MachineRole::Witness)
        return;
    for (const drivers::DriverConfig &driver : drivers::withoutChecks(config.drivers)) {
        const bool runs = driver.runOn == drivers::RunOn::All
            && driver.type->provisioning().tryRestartAfterLeavingCluster(driver);
        report(driver.type->describe(driver)
            + (runs ? u" keeps running"_s
                    : u" stays down here, since it may be active on another machine"_s));
    }
}

} // namespace clustd::provisioning
