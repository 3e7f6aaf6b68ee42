#include "drivers/vip/drain/drain_key.h"

#include "drivers/contract/drain_message.h"
#include "drivers/contract/driver_type.h"
#include "drivers/vip/forwarding_rules.h"
#include "drivers/vip/vip_settings.h"
#include "util/duration_text.h"
#include "util/words.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kDrainKey = "drain"_L1;

/// A timer, such as the one that renews a certificate, serves no clients.
bool isTimerUnit(const ExclusiveResource &resource)
{
    return resource.kind == ExclusiveResource::Kind::Unit && resource.name.endsWith(u".timer");
}

/// Returns why @p other rules out a drain, or an empty string if it does not.
QString drainObstacleOf(const DriverConfig &other)
{
    if (other.type->directsClients(other.own))
        return u"which redirects clients through a provider; a drain needs an address that moves "
               u"by ARP alone"_s;
    if (other.runOn == RunOn::Promotable || other.type->data(other.own))
        return u"which is replicated; during a drain, clients would use two machines at once"_s;
    if (other.runOn == RunOn::Master
        && std::ranges::none_of(other.type->owned(other.own), isTimerUnit))
        return u"which runs only on the master; a drain needs the service on both machines, and `notify.command` can replace a notify script"_s;
    return {};
}

} // namespace

Duration readDrain(const yaml::Section &section)
{
    if (section.textOrNone(kDrainKey).value_or(QString()).isEmpty())
        return {};
    const Duration drain = section.duration(kDrainKey).value_or(Duration::zero());
    if (drain <= kDrainDurationMax)
        return drain;
    section.fault(kDrainKey,
        u"%1 is too long, because a stop of clustd waits for the drain"_s.arg(durationText(drain)),
        u"use %1s or less"_s.arg(kDrainDurationMax.count()));
    return {};
}

Duration longestDrain(const std::vector<DriverConfig> &drivers)
{
    Duration longest{};
    for (const DriverConfig &driver : drivers) {
        if (driver.type != nullptr && driver.type->name() == u"vip")
            longest = std::max(longest, driver.own.as<VipSettings>().drain);
    }
    return longest;
}

void checkDrain(
    const DriverConfig &driver, const Combination &combination, const yaml::KeyReport &report)
{
    const auto &own = driver.own.as<VipSettings>();
    if (own.drain == Duration::zero())
        return;
    const auto refuse = [&report](const QString &conflict) {
        report.fault(kDrainKey, u"cannot be combined with "_s + conflict, u"remove `drain`"_s);
    };
    if (!own.resetsConnections)
        report.fault(kDrainKey,
            u"contradicts `reset_connections: false`: a drain ends with a reset"_s,
            u"remove one of the two"_s);
    if (own.interface == u"lo")
        refuse(u"`interface: lo`, because a drain forwards packets over Ethernet"_s);
    if (combination.usesEtcd)
        refuse(u"`election: etcd`, because the machines then have no links to each other"_s);
    std::vector<const DriverConfig *> draining;
    for (const DriverConfig &other : combination.drivers) {
        if (other.type != driver.type) {
            if (const QString why = drainObstacleOf(other); !why.isEmpty())
                refuse(u"the driver %1, %2"_s.arg(quoted(other.name), why));
        } else if (other.own.as<VipSettings>().drain > Duration::zero()) {
            draining.push_back(&other);
        }
    }
    if (std::ssize(draining) <= kDrainingDriversMax || draining[kDrainingDriversMax] != &driver)
        return;
    const QString excess
        = u"%1 drivers have this key, but a move can drain only %2, so none would be drained"_s
              .arg(draining.size())
              .arg(kDrainingDriversMax);
    const QString remedy = u"list several addresses in one driver, or remove `drain`"_s;
    if (combination.isProposed)
        report.fault(kDrainKey, excess, remedy);
    else
        report.warn(kDrainKey, excess, remedy);
}

QList<Finding> examineDrain(const DriverConfig &driver)
{
    if (driver.own.as<VipSettings>().drain == Duration::zero()
        || !findFirewallProgram(u"nft"_s).isEmpty())
        return {};
    return {{u"driver"_s, Health::Warning,
        u"%1: the program nft is missing, so a planned move to or from this machine resets the "
        u"connections instead of draining them"_s.arg(driver.name),
        u"install the package nftables"_s}};
}

} // namespace clustd::drivers
