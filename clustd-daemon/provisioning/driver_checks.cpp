#include "provisioning/driver_checks.h"

#include "drivers/check_only/check_settings.h"
#include "drivers/contract/earlier_drivers.h"
#include "drivers/systemd/unstarted_parts.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/neighbours.h"
#include "provisioning/unit_sandbox.h"
#include "runner/start_gate.h"

#include <QHostAddress>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

bool managesVirtualIp(const drivers::DriverConfig &driver)
{
    return driver.needsLease() && !driver.type->provisioning().virtualIps(driver).empty();
}

} // namespace

QString factOf(const Finding &finding)
{
    return finding.programOutput.isEmpty() ? finding.what
                                           : u"%1 (%2)"_s.arg(finding.what, finding.programOutput);
}

QList<Finding> examineDrivers(const config::Config &config)
{
    QList<Finding> findings;
    const bool isWitness = config.cluster.role == election::MachineRole::Witness;
    drivers::ProcessScope scope = config::scopeOf(config);
    scope.isReadOnly = true;
    const QUrl &self = config.server.remoteAddress;
    const auto resolve = [&self] { return addressTowards(self).value_or(QString()); };
    for (const drivers::DriverConfig &driver :
        isWitness ? drivers::checksAmong(config.drivers, true) : config.drivers)
        findings += drivers::examineInList(config.drivers, driver, scope)
            + driver.type->provisioning().checkOwnAddressNotManaged(driver, self.host(), resolve);
    if (config.lastResort == config::LastResort::Reset)
        findings.removeIf([](const Finding &finding) { return finding.isForLastResort; });
    return findings + examineSandbox(config) + examineUnitParts(config);
}

QList<Finding> examineUnitParts(const config::Config &config)
{
    const drivers::ConfiguredUnits units = drivers::configuredUnitsOf(config.drivers);
    if (config.cluster.role == election::MachineRole::Witness || units.gated.isEmpty())
        return {};
    const auto instance = config::Instance::ofFile(config.file);
    return drivers::findUnstartedParts(
        units, instance ? runner::unitsOfOtherInstances(*instance) : QStringList());
}

QList<Finding> examineHeartbeatInterface(const config::Config &config)
{
    if (config.cluster.role == election::MachineRole::Witness
        || std::none_of(config.drivers.begin(), config.drivers.end(), managesVirtualIp))
        return {};
    // Find the network interface that carries the heartbeats: the first non-loopback interface
    // through which another machine is reached. If there is none, use the interface that holds this
    // machine's own address.
    QList<QUrl> uris;
    for (const config::Machine &machine : config.cluster.machines)
        uris += machine.uri;
    uris += config.server.remoteAddress;
    QString heartbeatInterface;
    for (auto uri = uris.cbegin(); uri != uris.cend() && heartbeatInterface.isEmpty(); ++uri) {
        const Result<QString> source = addressTowards(*uri);
        if (source && !QHostAddress(*source).isLoopback())
            heartbeatInterface = interfaceOf(*source).section(u':', 0, 0);
    }
    if (heartbeatInterface.isEmpty())
        return {};
    QList<Finding> findings;
    for (const drivers::DriverConfig &driver : config.drivers)
        findings += driver.type->provisioning().checkHeartbeatInterface(driver, heartbeatInterface);
    return findings;
}

QStringList dataPeersOf(const config::Config &config)
{
    QStringList hosts;
    for (const config::Machine &machine : config.cluster.machines) {
        if (machine.role != election::MachineRole::Witness)
            hosts += machine.uri.host();
    }
    return hosts;
}

QList<Finding> examineDatabaseExposure(
    const config::Config &config, const QStringList &peers, bool isNewCluster)
{
    const auto database = managedDataOf(config);
    if (!database)
        return {};
    QStringList vips;
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config))
        vips += one.address.section(u'/', 0, 0);
    QList<Finding> findings = database->examineExposure({.peers = peers,
        .ownHost = config.server.remoteAddress.host(),
        .virtualIps = vips,
        .isNewCluster = isNewCluster});
    for (Finding &finding : findings)
        finding.what.prepend(database->name() + u": "_s);
    return findings;
}

} // namespace clustd::provisioning
