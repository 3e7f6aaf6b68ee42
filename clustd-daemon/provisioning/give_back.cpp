#include "provisioning/give_back.h"

#include "drivers/check_only/check_settings.h"
#include "drivers/contract/unit_replacement.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/keepalived.h"

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

drivers::HandBackContext handBackContextOf(const config::Config &config)
{
    const std::vector<drivers::InterfaceAddress> virtualIps = floatingAddressesOf(config);
    return {.processScope = config::scopeOf(config),
        .serviceAddress = virtualIps.empty() ? config.server.remoteAddress.host()
                                             : virtualIps.front().address.section(u'/', 0, 0),
        .areVipsManagedByKeepalived = !addressOfKeepalived(config).isEmpty() && isKeepalivedOn()};
}

QString describeHandBack(const drivers::DriverConfig &driver, const Result<QString> &result)
{
    return driver.type->describe(driver)
        + (result ? u' ' + *result : u" does NOT work: "_s + result.error().text());
}

const drivers::ReplacesSystemdUnit *unitReplacementOf(const drivers::DriverConfig &driver)
{
    return dynamic_cast<const drivers::ReplacesSystemdUnit *>(&driver.type->provisioning());
}

} // namespace

bool returnServicesToOs(const config::Config &config, const ProgressCallback &report)
{
    const drivers::HandBackContext context = handBackContextOf(config);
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
        report(describeHandBack(driver, result));
    }
    return haveAllSucceeded;
}

QStringList describeServiceInterruptions(const config::Config &config)
{
    QStringList lines;
    for (const drivers::DriverConfig &driver : drivers::withoutChecks(config.drivers)) {
        const QString effect = driver.runOn == drivers::RunOn::Others
            ? u"will be STOPPED on all machines (run_on: others)"_s
            : driver.type->provisioning().handBackEffect(driver);
        if (!effect.isEmpty())
            lines += u"%1 (%2) %3"_s.arg(driver.name, driver.type->describe(driver), effect);
    }
    return lines;
}

QJsonObject captureServiceStates(const config::Config &config, QJsonObject earlier)
{
    for (const drivers::DriverConfig &driver : drivers::withoutChecks(config.drivers)) {
        const QString service = driver.type->describe(driver);
        QJsonObject state = driver.type->provisioning().captureServiceState(driver);
        const QJsonObject known = earlier.value(service).toObject();
        for (auto it = known.begin(); it != known.end(); ++it)
            state.insert(it.key(), it.value());
        earlier.insert(service, state);
    }
    return earlier;
}

bool restoreServiceStates(const config::Config &config, const QJsonObject &states,
    const QStringList &units, const ProgressCallback &report)
{
    const Result<QString> enabled
        = units.isEmpty() ? QString() : systemctl(QStringList{u"enable"_s} + units);
    if (!enabled)
        report(enabled.error().text());
    bool haveAllSucceeded = enabled.has_value();
    const drivers::HandBackContext context = handBackContextOf(config);
    std::vector<drivers::DriverConfig> services = drivers::withoutChecks(config.drivers);
    // The virtual IPs come first, because any service may have been bound to one.
    std::stable_partition(services.begin(), services.end(), [](const drivers::DriverConfig &one) {
        return !one.type->provisioning().virtualIps(one).empty();
    });
    for (const drivers::DriverConfig &driver : services) {
        const drivers::TypeProvisioning &hooks = driver.type->provisioning();
        // The state is missing if the file was edited, or if an earlier release began the `init`.
        const QJsonValue state = states.value(driver.type->describe(driver));
        const Result<QString> result = state.isObject()
            ? hooks.restoreServiceState(driver, state.toObject(), context)
            : hooks.handServiceBackToOs(driver, context);
        haveAllSucceeded = haveAllSucceeded && result;
        report(describeHandBack(driver, result));
    }
    return haveAllSucceeded;
}

Result<void> claimReplacedUnits(const config::Config &config)
{
    if (config.cluster.role == election::MachineRole::Witness)
        return {};
    for (const drivers::DriverConfig &driver : config.drivers) {
        const auto *hooks = unitReplacementOf(driver);
        if (Result<void> claimed = hooks ? hooks->claimUnit(driver) : Result<void>(); !claimed)
            return claimed;
    }
    return {};
}

void releaseReplacedUnits(const config::Config &config)
{
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (const auto *hooks = unitReplacementOf(driver))
            hooks->releaseUnit(driver);
    }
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

void closeDatabaseToCluster(const config::Config &config, const ProgressCallback &report)
{
    const auto database = managedDataOf(config);
    if (!database)
        return;
    const Result<bool> isRejected = database->rejectClusterLogin();
    if (!isRejected)
        report(u"warning: %1; add a first rule to %2 that rejects clustd's login"_s.arg(
            isRejected.error().text(), database->accessFileName()));
    else if (*isRejected)
        report(u"%1 of %2 now rejects clustd's login"_s.arg(
            database->accessFileName(), database->name()));
}

} // namespace clustd::provisioning
