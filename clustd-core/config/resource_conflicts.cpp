#include "config/resource_conflicts.h"

#include "config/addresses.h"
#include "config/config_checks.h"
#include "drivers/contract/driver_type.h"
#include "yaml/key_report.h"

#include <algorithm>
#include <map>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;
using drivers::DriverConfig;
using drivers::ExclusiveResource;
using drivers::RunOn;

namespace {

struct ListeningPort
{
    QString configKey;
    HttpBind endpoint;
};

std::vector<ListeningPort> listeningPortsOf(const Config &config)
{
    std::vector<ListeningPort> ports{
        {u"server.bind_port"_s, {config.server.bindAddress, config.server.bindPort}}};
    if (config.http.bind)
        ports.push_back({u"http.bind"_s, *config.http.bind});
    if (config.http.agent)
        ports.push_back({u"http.agent"_s, *config.http.agent});
    if (config.http.hostAgent)
        ports.push_back({u"http.host_agent"_s, *config.http.hostAgent});
    std::erase_if(ports, [](const ListeningPort &one) { return one.endpoint.port == 0; });
    return ports;
}

struct DriverResource
{
    ExclusiveResource resource;
    QString configKey; ///< The path of the configuration key that names the resource.
    const DriverConfig *driver = nullptr;
};

std::vector<DriverResource> driverResourcesOf(const Config &config)
{
    std::vector<DriverResource> resources;
    for (std::size_t i = 0; i < config.drivers.size(); ++i) {
        const DriverConfig &driver = config.drivers[i];
        for (const ExclusiveResource &one : driver.type->owned(driver.own))
            resources.push_back({one, u"drivers[%1].%2"_s.arg(i).arg(one.key), &driver});
    }
    return resources;
}

/// Whether both files configure machines of the same cluster, as in a test setup on one host.
bool areInSameCluster(const Config &one, const Config &other)
{
    return one.cluster.name == other.cluster.name && one.cluster.secret == other.cluster.secret
        && one.cluster.id != other.cluster.id;
}

/// Maps /dev/watchdog0 to /dev/watchdog, because both paths name the same device. Returns any other
/// path unchanged.
QString canonicalWatchdogPath(const QString &watchdog)
{
    return watchdog == u"/dev/watchdog0" ? u"/dev/watchdog"_s : watchdog;
}

QString describeResource(const ExclusiveResource &resource)
{
    return resource.kind == ExclusiveResource::Kind::Port ? u"port "_s + resource.name
                                                          : resource.name;
}

} // namespace

QList<ResourceConflict> findResourceConflicts(const Loaded &loaded, const Config &other)
{
    const Config &config = loaded.asFarAsRead;
    QList<ResourceConflict> claimed;
    const auto claim
        = [&](const QString &key, const QString &what, const QString &remedy, bool isHarmful) {
              yaml::Findings findings;
              yaml::KeyReport(loaded.lines, findings).warn(key, what, remedy);
              claimed += {findings.warnings.first(), isHarmful};
          };
    for (const ListeningPort &ourClaim : listeningPortsOf(config)) {
        for (const ListeningPort &theirClaim : listeningPortsOf(other)) {
            if (!canBothListen(ourClaim.endpoint, theirClaim.endpoint))
                claim(ourClaim.configKey,
                    u"%1 is also used by %2"_s.arg(ourClaim.endpoint.port).arg(other.file),
                    ourClaim.configKey == u"server.bind_port"
                        ? u"use another port in cluster.machines, on all machines"_s
                        : u"use another port"_s,
                    false);
        }
    }
    const auto isSamePath = [](const QString &one, const QString &another) {
        return !one.isEmpty()
            && drivers::ownedPath(one, {}).isSame(drivers::ownedPath(another, {}));
    };
    if (isSamePath(canonicalWatchdogPath(config.watchdog), canonicalWatchdogPath(other.watchdog)))
        claim(u"watchdog"_s,
            u"%1 is also used by %2 and cannot be shared"_s.arg(config.watchdog, other.file),
            u"remove this key; clustd still fences this instance's services without it"_s, false);
    if (isSamePath(config.stateDir, other.stateDir))
        claim(u"state_dir"_s, u"%1 is also used by %2"_s.arg(config.stateDir, other.file),
            u"use one path per instance"_s, false);
    if (isSamePath(config.log.journal, other.log.journal))
        claim(u"log.journal"_s, u"%1 is also used by %2"_s.arg(config.log.journal, other.file),
            u"use one path per instance"_s, false);
    if (areInSameCluster(config, other))
        return claimed;

    const QStringList hosts = hostsOf(other);
    const std::vector<DriverResource> theirs = driverResourcesOf(other);
    std::map<std::pair<const DriverConfig *, const DriverConfig *>, ExclusiveResource::Kind>
        reported;
    for (const DriverResource &ourClaim : driverResourcesOf(config)) {
        const bool isMachineAddress = ourClaim.resource.kind == ExclusiveResource::Kind::Address
            && std::any_of(hosts.begin(), hosts.end(), [&ourClaim](const QString &host) {
                   return drivers::ownedAddress(host, {}).isSame(ourClaim.resource);
               });
        if (isMachineAddress)
            claim(ourClaim.configKey,
                u"%1 is the fixed address of a machine in %2"_s.arg(
                    ourClaim.resource.name, other.file),
                u"list only addresses that move with the service"_s, true);
        const auto theirClaim
            = std::find_if(theirs.begin(), theirs.end(), [&ourClaim](const DriverResource &one) {
                  return one.resource.isSame(ourClaim.resource);
              });
        // Report only the first kind of conflict for each pair of drivers, to avoid redundant
        // warnings. For example, two drivers that share a database also share its port and its
        // systemd unit.
        if (theirClaim != theirs.end()
            && reported.try_emplace({ourClaim.driver, theirClaim->driver}, ourClaim.resource.kind)
                    .first->second
                == ourClaim.resource.kind)
            claim(ourClaim.configKey,
                u"%1 is also used by %2 (%3), so the two instances would conflict"_s.arg(
                    describeResource(ourClaim.resource), other.file, theirClaim->configKey),
                u"remove it from one of the files, or delete the file that is unused"_s,
                ourClaim.resource.kind != ExclusiveResource::Kind::Port
                    && (ourClaim.driver->runOn != RunOn::All
                        || theirClaim->driver->runOn != RunOn::All));
    }
    return claimed;
}

} // namespace clustd::config
