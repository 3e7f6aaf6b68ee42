#include "drivers/vip/vip_provisioning.h"

#include "drivers/contract/driver_type.h"
#include "drivers/contract/system_programs.h"
#include "drivers/vip/announcer.h"
#include "drivers/vip/interface_choice.h"
#include "drop_in.h"

#include <QHostAddress>
#include <QNetworkInterface>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

VipSettings settingsHere(const DriverConfig &driver)
{
    const auto &own = driver.own.as<VipSettings>();
    return withInterface(own, chooseInterface(own).name);
}

bool isAssignedOnThisHost(const InterfaceAddress &vip)
{
    const QHostAddress host(vip.address.section(u'/', 0, 0));
    const QList<QNetworkInterface> interfaces = QNetworkInterface::allInterfaces();
    for (const QNetworkInterface &interface : interfaces) {
        const QList<QNetworkAddressEntry> entries = interface.addressEntries();
        for (const QNetworkAddressEntry &entry : entries) {
            if (entry.ip() == host)
                return true;
        }
    }
    return false;
}

/// Adds the virtual IP to its interface and announces it, unless this host already has it. This
/// keeps the service reachable when the cluster is dissolved and clustd no longer manages the IP.
Result<void> addVipIfMissing(const InterfaceAddress &vip)
{
    if (isAssignedOnThisHost(vip))
        return {};
    const Result<QString> added
        = runProgram({u"ip"_s, u"address"_s, u"add"_s, vip.address, u"dev"_s, vip.interface});
    if (!added)
        return fail(added.error());
    RouteSocket routes;
    NetworkInterface interface;
    Announcer announcer;
    const std::optional<IpPrefix> prefix = parseIpPrefix(vip.address.toStdString());
    if (prefix && findInterface(routes, vip.interface.toStdString(), interface) == 0
        && announcer.open(interface, {*prefix}).isEmpty())
        announcer.announce();
    return {};
}

Result<void> removeVipIfPresent(const InterfaceAddress &vip)
{
    if (!isAssignedOnThisHost(vip))
        return {};
    const Result<QString> removed
        = runProgram({u"ip"_s, u"address"_s, u"del"_s, vip.address, u"dev"_s, vip.interface});
    return removed ? Result<void>() : fail(removed.error());
}

/// Removes clustd's copy of the virtual IP if the interface has the address twice. This can happen
/// when clustd hands the address back to keepalived, which may add it with another prefix length.
/// keepalived removes only its own copy on a failover, so clustd's copy would stay on this machine.
void removeVipIfDuplicate(const InterfaceAddress &vip)
{
    const QString host = vip.address.section(u'/', 0, 0);
    const Result<QString> listing = runProgram(
        {u"ip"_s, u"-o"_s, u"address"_s, u"show"_s, u"dev"_s, vip.interface, u"to"_s, host});
    if (listing && listing->contains(u'\n'))
        static_cast<void>(removeVipIfPresent(vip));
}

/// Returns a driver's key with one value or a list. Without a value, the key is omitted.
QString yamlLineWithValues(const QString &key, QStringList values)
{
    values.removeAll(QString());
    values.removeDuplicates();
    if (values.isEmpty())
        return {};
    for (QString &value : values)
        value = yamlQuoted(value);
    return (values.size() == 1 ? u"    %1: %2\n"_s : u"    %1: [%2]\n"_s)
        .arg(key, values.join(u", "_s));
}

class VipProvisioning final : public TypeProvisioning
{
public:
    [[nodiscard]] std::vector<InterfaceAddress> virtualIps(
        const DriverConfig &driver) const override
    {
        return settingsHere(driver).addresses;
    }

    /// Reports a fault if a virtual IP is also the address at which the other machines reach this
    /// one. The configuration parser misses that case if the machine is listed by host name.
    [[nodiscard]] QList<Finding> checkOwnAddressNotManaged(const DriverConfig &driver,
        const QString &host, const std::function<QString()> &resolve) const override
    {
        const auto &settings = driver.own.as<VipSettings>();
        const QString address
            = driver.needsLease() && settings.mayBeOnlyAddress ? resolve() : QString();
        if (address.isEmpty())
            return {};
        for (const InterfaceAddress &vip : settings.addresses) {
            if (QHostAddress(address) == QHostAddress(vip.address.section(u'/', 0, 0)))
                return {{u"driver"_s, Health::Fault,
                    u"%1: the other machines reach this one at %2 (%3), so it cannot be a virtual "
                    u"IP"_s.arg(driver.name, address, host),
                    u"correct `address`, or remove `only_address`"_s}};
        }
        return {};
    }

    [[nodiscard]] QList<Finding> checkHeartbeatInterface(
        const DriverConfig &driver, const QString &interface) const override
    {
        const VipSettings settings = settingsHere(driver);
        if (!driver.needsLease()
            || settings.interface == interface || settings.interface == kUnknownInterface)
            return {};
        QStringList remedies;
        if (settings.trackedInterfaces.isEmpty())
            remedies += u"if %1 keeps its carrier without a cable, as a bridge does, name its "
                        u"uplink in `track_interface`"_s.arg(settings.interface);
        remedies += settings.isProbed
            ? u"run 'clustd switchover' if the alarm address-unreachable is raised"_s
            : u"remove `probe: false` to get the alarm address-unreachable"_s;
        return {{u"driver"_s, Health::Warning,
            u"%1: heartbeats use %2 and the virtual IP uses %3, so a master that clients cannot "
            u"reach stays master as long as its interfaces have a carrier"_s.arg(
                driver.name, interface, settings.interface),
            remedies.join(u"; "_s)}};
    }

    [[nodiscard]] std::optional<SystemdDropIn> systemdDropIn() const override
    {
        return SystemdDropIn{QString::fromLatin1(kDropInSource), kDropInText,
            {u"cap_net_admin"_s, u"cap_net_raw"_s}};
    }

    [[nodiscard]] QJsonObject captureServiceState(const DriverConfig &driver) const override
    {
        QJsonObject assigned;
        for (const InterfaceAddress &vip : settingsHere(driver).addresses) {
            if (isAssignedOnThisHost(vip))
                assigned[vip.address] = true;
        }
        return assigned;
    }

    [[nodiscard]] Result<QString> restoreServiceState(const DriverConfig &driver,
        const QJsonObject &state, const HandBackContext &context) const override
    {
        if (context.areVipsManagedByKeepalived)
            return handServiceBackToOs(driver, context);
        for (const InterfaceAddress &vip : settingsHere(driver).addresses) {
            if (const Result<void> done
                = state.contains(vip.address) ? addVipIfMissing(vip) : removeVipIfPresent(vip);
                !done)
                return fail(done.error());
        }
        return state.isEmpty() ? u"is not assigned, as before"_s : u"is assigned as before"_s;
    }

    [[nodiscard]] QString handBackEffect(const DriverConfig & /*driver*/) const override
    {
        return {};
    }

    [[nodiscard]] Result<QString> handServiceBackToOs(
        const DriverConfig &driver, const HandBackContext &context) const override
    {
        for (const InterfaceAddress &vip : settingsHere(driver).addresses) {
            if (context.areVipsManagedByKeepalived)
                removeVipIfDuplicate(vip);
            else if (const Result<void> added = addVipIfMissing(vip); !added)
                return fail(added.error());
        }
        return context.areVipsManagedByKeepalived
            ? u"is managed by keepalived again; on the BACKUP nodes, run 'systemctl enable "
              u"--now keepalived'"_s
            : u"stays until the next boot: add it to this machine's network configuration"_s;
    }
};

} // namespace

const TypeProvisioning &vipProvisioning()
{
    static const VipProvisioning hooks;
    return hooks;
}

QList<VirtualIp> configuredVirtualIps(const DriverConfig &driver)
{
    QList<VirtualIp> vips;
    if (&driver.type->provisioning() != &vipProvisioning())
        return vips;
    const VipSettings own = settingsHere(driver);
    for (const InterfaceAddress &one : own.addresses)
        vips += VirtualIp{
            one.address, one.interface, own.label, own.trackedInterfaces, {}, own.mayBeOnlyAddress};
    return vips;
}

QList<ServicePort> configuredTcpEndpoints(const DriverConfig &driver)
{
    QList<ServicePort> endpoints;
    if (&driver.type->provisioning() != &vipProvisioning())
        return endpoints;
    for (const InterfaceAddress &vip : driver.own.as<VipSettings>().addresses) {
        const QString address = QHostAddress(vip.address.section(u'/', 0, 0)).toString();
        for (const ServicePort &port : driver.own.as<VipSettings>().ports) {
            if (!port.isUdp && (port.address.isEmpty() || port.address == address))
                endpoints += ServicePort{port.number, false, address};
        }
    }
    return endpoints;
}

bool isChosenWithoutInterfaceKey(const VirtualIp &vip)
{
    VipSettings own;
    own.addresses = {{vip.address, {}}};
    const InterfaceChoice choice = chooseInterface(own);
    return vip.label.isEmpty() && choice.problem.isEmpty() && choice.name == vip.interface;
}

QString vipDriverYaml(const QString &name, const QList<VirtualIp> &vips)
{
    constexpr qsizetype kWrittenPortsMax = 64;
    QStringList addresses;
    QStringList tracked;
    QStringList ports;
    bool isOnlyAddress = false;
    for (const VirtualIp &vip : vips) {
        addresses += vip.address;
        tracked += vip.trackedInterfaces;
        ports += vip.ports;
        isOnlyAddress = isOnlyAddress || vip.isOnlyAddress;
    }
    ports.removeDuplicates();
    const bool isImplied = std::ranges::all_of(vips, &VirtualIp::isInterfaceImplied);
    QString text = u"  - name: %1\n    type: vip\n"_s.arg(name)
        + yamlLineWithValues(u"address"_s, addresses)
        + yamlLineWithValues(u"interface"_s, {isImplied ? QString() : vips.first().interface})
        + yamlLineWithValues(u"label"_s, {vips.first().label})
        + yamlLineWithValues(u"track_interface"_s, tracked);
    if (!ports.isEmpty())
        text
            += u"    ports: [%1]  # raise an alarm if the master does not listen on one of them\n"_s
                   .arg(ports.mid(0, kWrittenPortsMax).join(u", "_s));
    if (isOnlyAddress)
        text += u"    only_address: true  # it moves although the interface has no other\n"_s;
    return text;
}

} // namespace clustd::drivers
