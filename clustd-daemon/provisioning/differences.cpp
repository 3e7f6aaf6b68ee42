#include "provisioning/differences.h"

#include "drivers/check_only/check_settings.h"
#include "drivers/vip/vip_settings.h"
#include "provisioning/driver_hooks.h"
#include "util/duration_text.h"

#include <QHostAddress>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

bool isSameVirtualIp(const QString &a, const QString &b)
{
    return QHostAddress(a.section(u'/', 0, 0)) == QHostAddress(b.section(u'/', 0, 0))
        && a.section(u'/', 1) == b.section(u'/', 1);
}

QString describeVirtualIpDifference(const drivers::VirtualIp &vip, const config::Config &config)
{
    QStringList configured;
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config)) {
        configured += one.address;
        if (!isSameVirtualIp(one.address, vip.address))
            continue;
        if (vip.interface.isEmpty() || vip.interface == one.interface)
            return {};
        return u"%1 is on the interface %2, not on %3"_s.arg(
            one.address, one.interface, vip.interface);
    }
    return configured.isEmpty()
        ? u"no driver has the virtual IP "_s + vip.address
        : u"the virtual IP is %1, not %2"_s.arg(configured.join(u", "_s), vip.address);
}

QString describeDrainDifference(const NewCluster &cluster, const config::Config &config)
{
    const auto isRequested = [&cluster](const drivers::VirtualIp &vip) {
        return std::ranges::count(cluster.vips, vip.host(), &drivers::VirtualIp::host) > 0;
    };
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (cluster.drain > Duration::zero()
            && std::ranges::any_of(drivers::configuredVirtualIps(driver), isRequested)
            && driver.own.as<drivers::VipSettings>().drain != cluster.drain)
            return u"%1 does not have 'drain: %2'"_s.arg(driver.name, durationText(cluster.drain));
    }
    return {};
}

QString describeUnitDifference(
    const QString &unit, drivers::RunOn runOn, const config::Config &config)
{
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (!driver.type->provisioning().runsUnit(driver, unit))
            continue;
        if (driver.runOn == runOn)
            return {};
        return u"%1 has 'run_on: %2', not 'run_on: %3'"_s.arg(
            unit, toText(driver.runOn), toText(runOn));
    }
    return u"no driver runs the unit "_s + unit;
}

QString describeServiceDifference(
    const TypeOption &option, const QString &value, const config::Config &config)
{
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (driver.type == option.driverType
            && driver.type->provisioning().runsServiceNamedByInitOption(driver, value))
            return {};
    }
    return u"no driver runs the %1 %2"_s.arg(option.serviceKindLabel, value);
}

bool isMachineListedInConfig(const Member &member, const config::Config &config)
{
    return std::ranges::any_of(config.cluster.machines, [&](const config::Machine &machine) {
        return machine.uri == member.uri
            && (member.id.isEmpty()
                || (machine.id && machine.id->value() == member.id.toStdString()));
    });
}

/// Whether @p config ranks the machines in @p preferred above all others, in the listed order.
bool matchesPreferredOrder(const QStringList &preferred, const config::Config &config)
{
    const config::Cluster &cluster = config.cluster;
    std::vector<config::Machine> machines = cluster.machines;
    machines.push_back({config.server.remoteAddress, cluster.id, cluster.role, cluster.priority});
    for (const QString &name : preferred) {
        const auto named = std::ranges::find_if(machines, [&](const config::Machine &machine) {
            const QString id = machine.id ? QString::fromStdString(machine.id->value()) : QString();
            return QStringList{id, machine.uri.host()}.contains(name, Qt::CaseInsensitive);
        });
        if (named == machines.end()) {
            if (!cluster.preferredUnseen.contains(name, Qt::CaseInsensitive))
                return false;
            continue;
        }
        const std::int64_t defaultPriority = config::Cluster().priority;
        const std::int64_t priority = named->priority.value_or(defaultPriority);
        machines.erase(named);
        const auto isNotBelow
            = [&](const config::Machine &other) { return other.priority >= priority; };
        if (priority <= defaultPriority || std::ranges::any_of(machines, isNotBelow))
            return false;
    }
    return true;
}

} // namespace

QStringList differencesFrom(const Member &self, const config::Config &config)
{
    QStringList differences;
    const QString id = QString::fromStdString(config.cluster.id.value());
    if (!self.id.isEmpty() && self.id != id)
        differences += u"this machine is named %1, not %2"_s.arg(id, self.id);
    if (!self.uri.isEmpty() && self.uri != config.server.remoteAddress)
        differences += u"this machine has the address %1, not %2"_s.arg(
            config.server.remoteAddress.toString(), self.uri.toString());
    return differences;
}

QStringList differencesFrom(const NewCluster &cluster, const config::Config &config)
{
    QStringList differences = differencesFrom(cluster.self, config);
    if (!cluster.name.isEmpty() && cluster.name != config.cluster.name)
        differences += u"the cluster is named %1, not %2"_s.arg(config.cluster.name, cluster.name);
    for (const drivers::VirtualIp &vip : cluster.vips)
        differences += describeVirtualIpDifference(vip, config);
    differences += describeDrainDifference(cluster, config);
    for (const QString &unit : cluster.services)
        differences += describeUnitDifference(unit,
            cluster.areServicesEverywhere ? drivers::RunOn::All : drivers::RunOn::Master, config);
    for (const TypeOption &option : typeOptions()) {
        if (cluster.optionValues.contains(option.name))
            differences += describeServiceDifference(
                option, cluster.optionValues.value(option.name), config);
    }
    for (const QString &check : cluster.machineChecks) {
        const auto runsCheck = [&](const drivers::DriverConfig &driver) {
            const auto &own = driver.own.as<drivers::CheckSettings>();
            return (own.isRedundancy || !cluster.areChecksOfRedundancy)
                && (own.check.command.isEmpty() ? own.check.address == QUrl(check)
                                                : own.check.command.argv.last() == check);
        };
        if (std::ranges::none_of(drivers::checksAmong(config.drivers, false), runsCheck))
            differences += u"no driver runs the check '%1'%2"_s.arg(
                check, cluster.areChecksOfRedundancy ? u" with 'redundancy: true'"_s : QString());
    }
    for (const Member &other : cluster.others) {
        if (!isMachineListedInConfig(other, config))
            differences += u"cluster.machines does not list %1%2"_s.arg(
                other.id.isEmpty() ? QString() : other.id + u" at "_s, other.uri.toString());
    }
    if (!matchesPreferredOrder(cluster.preferred, config))
        differences += u"cluster.prefer does not begin with "_s + cluster.preferred.join(u", "_s);
    const bool resets = config.lastResort == config::LastResort::Reset;
    if (!cluster.lastResort.isEmpty() && (cluster.lastResort == u"reset") != resets)
        differences += u"last_resort is not "_s + cluster.lastResort;
    differences.removeAll(QString());
    return differences;
}

} // namespace clustd::provisioning
