#include "provisioning/driver_checks.h"

#include "drivers/contract/driver_type.h"
#include "drivers/vip/vip_settings.h"
#include "provisioning/neighbours.h"

#include <QHostAddress>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Null unless @p driver is a vip that moves with the master.
const drivers::VipSettings *floatingVipOf(const drivers::DriverConfig &driver)
{
    return driver.type->name() == u"vip" && driver.needsLease()
        ? &driver.own.as<drivers::VipSettings>()
        : nullptr;
}

/// The configuration refuses a machine's own address only where it is not behind a host name.
QList<Finding> examineOnlyAddress(const drivers::DriverConfig &driver, const QUrl &self)
{
    const drivers::VipSettings *vip = floatingVipOf(driver);
    if (vip == nullptr || !vip->mayBeOnlyAddress)
        return {};
    const Result<QString> own = addressTowards(self);
    for (const drivers::InterfaceAddress &one : vip->addresses) {
        if (own && QHostAddress(*own) == QHostAddress(one.address.section(u'/', 0, 0)))
            return {{u"driver"_s, Health::Fault,
                u"%1: the other machines reach this one at %2 (%3), so it must not move"_s.arg(
                    driver.name, *own, self.host()),
                u"correct `address`, or remove `only_address`"_s}};
    }
    return {};
}

} // namespace

QString factOf(const Finding &one)
{
    return one.output.isEmpty() ? one.what : u"%1 (%2)"_s.arg(one.what, one.output);
}

QList<Finding> examineDrivers(const config::Config &config)
{
    QList<Finding> list;
    if (config.cluster.role == election::MachineRole::Witness)
        return list;
    drivers::ProcessScope scope = config::scopeOf(config);
    scope.isReadOnly = true;
    for (const drivers::DriverConfig &driver : config.drivers)
        list += driver.type->examine(driver, scope)
            + examineOnlyAddress(driver, config.server.remoteAddress);
    if (config.lastResort == config::LastResort::Reset)
        list.removeIf([](const Finding &one) { return one.isForLastResort; });
    return list;
}

QList<Finding> examineHeartbeatInterface(const config::Config &config)
{
    if (config.cluster.role == election::MachineRole::Witness
        || std::none_of(config.drivers.begin(), config.drivers.end(), floatingVipOf))
        return {};
    // The own entry comes last, for a machine that is still alone or whose name leads nowhere else.
    QList<QUrl> uris;
    for (const config::Machine &machine : config.cluster.machines)
        uris += machine.uri;
    uris += config.server.remoteAddress;
    QString heartbeats;
    for (auto uri = uris.cbegin(); uri != uris.cend() && heartbeats.isEmpty(); ++uri) {
        const Result<QString> source = addressTowards(*uri);
        if (source && !QHostAddress(*source).isLoopback())
            heartbeats = interfaceOf(*source).section(u':', 0, 0);
    }
    QList<Finding> list;
    for (const drivers::DriverConfig &driver : config.drivers) {
        const drivers::VipSettings *vip = floatingVipOf(driver);
        if (vip == nullptr || heartbeats.isEmpty() || vip->interface == heartbeats)
            continue;
        QStringList remedies;
        if (vip->trackedInterfaces.isEmpty())
            remedies += u"if %1 keeps its carrier without a cable, as a bridge does, name its "
                        u"uplink in `track_interface`"_s.arg(vip->interface);
        remedies += vip->isProbed
            ? u"watch the alarm address-unreachable, and run 'clustd switchover' when it comes"_s
            : u"remove `probe: false` to get the alarm address-unreachable"_s;
        list.push_back({u"driver"_s, Health::Warning,
            u"%1: heartbeats use %2 and the virtual IP uses %3, so a master that clients cannot "
            u"reach stays master as long as its interfaces have a carrier"_s.arg(
                driver.name, heartbeats, vip->interface),
            remedies.join(u"; "_s)});
    }
    return list;
}

} // namespace clustd::provisioning
