#include "drivers/contract/builtin_types.h"
#include "drivers/contract/earlier_drivers.h"
#include "drivers/vip/drain/drain_key.h"
#include "drivers/vip/interface_choice.h"
#include "drivers/vip/vip_driver.h"
#include "drivers/vip/vip_interface.h"
#include "drivers/vip/vip_provisioning.h"
#include "drivers/vip/vip_settings.h"
#include "util/capability.h"
#include "util/ip_prefix.h"
#include "util/words.h"

#include <QHostAddress>

#include <algorithm>
#include <cerrno>
#include <span>

#include <linux/capability.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using yaml::Reading;
using yaml::Section;
using yaml::YamlNode;

constexpr qsizetype kLabelLettersMax = 15; ///< IFNAMSIZ of Linux without its NUL
constexpr std::size_t kRoutesMax = 16;
constexpr std::size_t kPortsMax = 64;
constexpr auto kOutOfReachRemedy
    = "correct `address` or `interface`, unless the clients or a router are in that network"_L1;

bool isV6(const QString &address)
{
    return address.contains(u':');
}

bool isBroadcastOfItsNetwork(const QString &address)
{
    constexpr int kLongestWithBroadcast = 30; ///< RFC 3021
    const int length = address.section(u'/', 1).toInt();
    if (isV6(address) || length > kLongestWithBroadcast)
        return false;
    const quint32 hostBits = ~quint32{0} >> length;
    return (QHostAddress(address.section(u'/', 0, 0)).toIPv4Address() & hostBits) == hostBits;
}

/// One address, or a list of them.
std::vector<InterfaceAddress> readAddresses(
    const Section &section, const QString &interface, Reading &reading)
{
    const QString key = u"address"_s;
    const YamlNode *node = section.find(key);
    if (node == nullptr) {
        section.fault(key, u"is missing"_s, u"write the virtual IP, such as 10.0.0.100/24"_s);
        return {};
    }
    if (node->kind != YamlNode::Kind::List) {
        if (const std::optional<QString> one = readServiceAddress(section, key))
            return {{*one, interface}};
        return {};
    }
    std::vector<InterfaceAddress> result;
    for (std::size_t i = 0; i < node->children.size(); ++i) {
        const QString path = u"%1[%2]"_s.arg(section.path(key)).arg(i);
        const std::optional<QString> text = yaml::elementText(
            node->children[i], path, u"an address such as 10.0.0.100/24"_s, reading);
        if (!text)
            continue;
        if (const std::optional<AddressFault> fault = faultOfServiceAddress(*text))
            reading.findings.fault({node->children[i].line, path, fault->what, fault->remedy});
        else
            result.push_back({*text, interface});
    }
    if (node->children.empty() || node->children.size() > kFloatingAddressesMax)
        section.fault(key, u"has %1 entries"_s.arg(node->children.size()),
            u"list 1 to %1 addresses; all drivers share this limit"_s.arg(kFloatingAddressesMax));
    return result;
}

/// One name, or a list of them.
QStringList readTrackedInterfaces(const Section &section, Reading &reading)
{
    const QString key = u"track_interface"_s;
    const YamlNode *node = section.find(key);
    if (node == nullptr || node->kind != YamlNode::Kind::List) {
        const std::optional<QString> one = readInterface(section, key);
        return one ? QStringList{*one} : QStringList();
    }
    QStringList names;
    for (std::size_t i = 0; i < node->children.size(); ++i) {
        const QString path = u"%1[%2]"_s.arg(section.path(key)).arg(i);
        const std::optional<QString> name
            = yaml::elementText(node->children[i], path, u"an interface, such as eth1"_s, reading);
        if (!name)
            continue;
        if (const std::optional<AddressFault> fault = faultOfInterfaceName(*name))
            reading.findings.fault({node->children[i].line, path, fault->what, fault->remedy});
        else
            names += *name;
    }
    return names;
}

/// "10.2.0.0/16", or nothing after a fault.
std::optional<QString> readDestination(const Section &route, const QString &via)
{
    const QString key = u"to"_s;
    const std::optional<QString> text = route.text(key);
    if (!text)
        return std::nullopt;
    if (route.isKeyword(key, u"default"_s)) {
        if (!via.isEmpty())
            return isV6(via) ? u"::/0"_s : u"0.0.0.0/0"_s;
        route.fault(u"via"_s, u"is missing"_s, u"name the gateway of the default route"_s);
        return std::nullopt;
    }
    if (parseIpPrefix(text->toStdString())
        && QHostAddress::parseSubnet(*text).first == QHostAddress(text->section(u'/', 0, 0)))
        return *text;
    route.fault(key, quoted(*text) + u" is not a network"_s,
        u"write it as 10.2.0.0/16, without host bits, or 'default'"_s);
    return std::nullopt;
}

std::vector<VipRoute> readRoutes(const Section &section, const VipSettings &own, Reading &reading)
{
    const QString key = u"routes"_s;
    const QString form = u"write {to: 10.2.0.0/16, via: 10.0.0.1}"_s;
    std::vector<VipRoute> result;
    const std::vector<YamlNode> elements = section.list(key);
    for (std::size_t i = 0; i < elements.size(); ++i) {
        const QString path = u"%1[%2]"_s.arg(section.path(key)).arg(i);
        if (elements[i].kind != YamlNode::Kind::Map) {
            reading.findings.fault(
                {elements[i].line, path, u"is %1"_s.arg(yaml::kindText(elements[i].kind)), form});
            continue;
        }
        const Section route(&elements[i], path, {u"to"_s, u"via"_s}, reading);
        if (!route.has(u"to"_s))
            route.fault(u"to"_s, u"is missing"_s, form);
        const QString via = route.text(u"via"_s).value_or(QString());
        const std::optional<QString> to = readDestination(route, via);
        if (!via.isEmpty() && !parseIpPrefix((via + u"/0"_s).toStdString())) {
            route.fault(u"via"_s, quoted(via) + u" is not an address"_s, u"name a gateway"_s);
        } else if (to && !via.isEmpty() && isV6(*to) != isV6(via)) {
            route.fault(u"via"_s, u"is not of the same address family as `to`"_s,
                u"use IPv4 for both, or IPv6 for both"_s);
        } else if (to) {
            result.push_back({*to, via});
            if (std::none_of(own.addresses.begin(), own.addresses.end(),
                    [&to](const auto &one) { return isV6(one.address) == isV6(*to); }))
                route.fault(u"to"_s, u"is not of the same address family as `address`"_s,
                    u"add an address that can be the source of traffic to %1"_s.arg(*to));
        }
    }
    if (elements.size() > kRoutesMax)
        section.fault(
            key, u"has %1 entries"_s.arg(elements.size()), u"name at most %1"_s.arg(kRoutesMax));
    if (!elements.empty() && !own.isSource)
        section.fault(key,
            u"contradicts `source: false`: these routes use the virtual IP as their source"_s,
            u"remove one of the two"_s);
    return result;
}

QString readLabel(const Section &section, const VipSettings &own)
{
    const QString key = u"label"_s;
    const std::optional<QString> label = section.text(key);
    if (!label)
        return {};
    const bool isLabel = label->size() <= kLabelLettersMax
        && label->startsWith(own.interface + u':')
        && std::none_of(
            label->begin(), label->end(), [](QChar letter) { return letter.isSpace(); });
    if (!isLabel)
        section.fault(key, quoted(*label) + u" is not a valid label for %1"_s.arg(own.interface),
            u"write %1:NAME, at most %2 characters"_s.arg(own.interface).arg(kLabelLettersMax));
    else if (std::all_of(own.addresses.begin(), own.addresses.end(),
                 [](const auto &one) { return isV6(one.address); }))
        section.fault(key, u"only applies to IPv4 addresses, and there is none"_s, u"remove it"_s);
    return *label;
}

/// Reads one port, or a list of them.
std::vector<ServicePort> readPorts(const Section &section, const VipSettings &own, Reading &reading)
{
    const QString key = u"ports"_s;
    std::vector<ServicePort> ports;
    const auto add = [&](const QString &text, const YamlNode &at, const QString &path) {
        const std::optional<ServicePort> port = parseServicePort(text);
        const auto isItsAddress = [&port](const InterfaceAddress &one) {
            return QHostAddress(one.address.section(u'/', 0, 0)) == QHostAddress(port->address);
        };
        if (!port)
            reading.findings.fault({at.line, path, quoted(text) + u" is not a port"_s,
                u"write a number from 1 to 65535, as in 80/tcp, 53/udp or '10.0.0.100:80/tcp'"_s});
        else if (!port->address.isEmpty() && !own.addresses.empty()
            && std::ranges::none_of(own.addresses, isItsAddress))
            reading.findings.fault({at.line, path, port->address + u" is not in `address`"_s,
                u"name a virtual IP of this driver, or only the port"_s});
        else if (std::ranges::find(ports, *port) == ports.end())
            ports.push_back(*port);
    };
    const YamlNode *node = section.find(key);
    if (node == nullptr)
        return ports;
    if (node->kind != YamlNode::Kind::List) {
        if (const std::optional<QString> text = section.text(key))
            add(*text, *node, section.path(key));
    } else if (node->children.size() > kPortsMax) {
        section.fault(key, u"has %1 entries"_s.arg(node->children.size()),
            u"list at most %1 ports"_s.arg(kPortsMax));
    } else {
        for (std::size_t i = 0; i < node->children.size(); ++i) {
            const QString path = u"%1[%2]"_s.arg(section.path(key)).arg(i);
            if (const std::optional<QString> text
                = yaml::elementText(node->children[i], path, u"a port such as 80/tcp"_s, reading))
                add(*text, node->children[i], path);
        }
    }
    return ports;
}

bool isInterfaceMissing(const QString &name)
{
    RouteSocket routes;
    NetworkInterface found;
    return findInterface(routes, name.toLocal8Bit().toStdString(), found) == ENODEV;
}

bool waitsForInterface(const DriverConfig &driver, const QString &name)
{
    return std::ranges::any_of(driver.waitFor,
        [&name](const Needed &needed) { return needed.what == u"/sys/class/net/"_s + name; });
}

class VipType final : public DriverType, public UsesEarlierDrivers, public ChecksCombination
{
public:
    [[nodiscard]] QString name() const override { return u"vip"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"virtual IPs that move with the master"_s;
    }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        return {{u"address"_s, u"`10.0.0.100/24`, or a list"_s, u"required"_s,
                    u"the virtual IP with its prefix length, IPv4 or IPv6"_s},
            {u"interface"_s, u"name"_s,
                u"each machine's one interface in the virtual IP's subnet"_s,
                u"the network interface that gets the address, named as in `ip link`"_s},
            {u"ports"_s, u"`80/tcp`, `53/udp`, or a list"_s, u"none"_s,
                u"ports on which the service must listen at the virtual IP; a closed port raises "
                u"an alarm"_s},
            {u"track_interface"_s, u"name, or a list"_s, u"none"_s,
                u"other interfaces that must be up and have a carrier, such as the uplink of a "
                u"bridge"_s},
            {u"only_address"_s, u"`true`, `false`"_s, u"false"_s,
                u"whether clustd manages the virtual IP even if it is the only address of the "
                u"interface"_s},
            {u"source"_s, u"`true`, `false`"_s, u"true"_s,
                u"whether outgoing connections may use the virtual IP as their source address"_s},
            {u"routes"_s, u"list of `{to: 10.2.0.0/16, via: 10.0.0.1}`"_s, u"none"_s,
                u"networks, or `default`, for which outgoing connections always use the "
                u"virtual IP as their source address"_s},
            {u"label"_s, u"`eth0:web`"_s, u"none"_s,
                u"an address label, which `ip` and `ifconfig` show"_s},
            {u"probe"_s, u"`true`, `false`"_s, u"true"_s,
                u"whether the other machines check that the virtual IP answers"_s},
            {u"reset_connections"_s, u"`true`, `false`"_s, u"true"_s,
                u"whether a move resets the TCP connections of clients, so that they reconnect"_s},
            {u"drain"_s, u"time, up to 60s"_s, u"none"_s,
                u"how long the old master keeps serving its TCP connections after a planned "
                u"move"_s}};
    }

    [[nodiscard]] Settings read(const Section &section, Reading &reading) const override
    {
        VipSettings own;
        own.interface = readInterface(section, u"interface"_s).value_or(QString());
        own.addresses = readAddresses(section, own.interface, reading);
        own.isSource = section.choice<bool>(u"source"_s, {{u"true"_s, true}, {u"false"_s, false}})
                           .value_or(true);
        own.isProbed = section.choice<bool>(u"probe"_s, {{u"true"_s, true}, {u"false"_s, false}})
                           .value_or(true);
        own.resetsConnections
            = section.choice<bool>(u"reset_connections"_s, {{u"true"_s, true}, {u"false"_s, false}})
                  .value_or(true);
        own.trackedInterfaces = readTrackedInterfaces(section, reading);
        own.drain = readDrain(section);
        own.mayBeOnlyAddress
            = section.choice<bool>(u"only_address"_s, {{u"true"_s, true}, {u"false"_s, false}})
                  .value_or(false);
        own.ports = readPorts(section, own, reading);
        own.routes = readRoutes(section, own, reading);
        if (!own.interface.isEmpty())
            own.label = readLabel(section, own);
        else if (section.has(u"label"_s) && !section.has(u"interface"_s)
            && !section.isInDoubt(u"interface"_s))
            section.fault(u"interface"_s, u"is missing: label requires interface"_s,
                u"name the interface, such as eth0, or remove label"_s);
        return Settings(own);
    }

    [[nodiscard]] QList<ExclusiveResource> owned(const Settings &own) const override
    {
        return ownedAddresses(own.as<VipSettings>().addresses, u"address"_s);
    }

    [[nodiscard]] QStringList virtualIps(const Settings &own) const override
    {
        QStringList addresses;
        for (const ExclusiveResource &address : owned(own))
            addresses << address.name;
        return addresses;
    }

    [[nodiscard]] QList<ExclusiveResource> clientAddresses(const Settings &own) const override
    {
        return own.as<VipSettings>().isProbed ? owned(own) : QList<ExclusiveResource>();
    }

    void check(
        const DriverConfig &driver, const Site &site, const yaml::KeyReport &report) const override
    {
        const auto &own = driver.own.as<VipSettings>();
        // On their loopbacks several may have it: the servers behind a load balancer.
        if (driver.runOn != RunOn::Master && own.interface != u"lo"
            && !report.isInDoubt(u"interface"_s))
            report.fault(u"run_on"_s,
                u"assigns the address to several machines of the same network"_s,
                u"remove this key: only the master may have the virtual IP"_s);
        for (const InterfaceAddress &one : own.addresses) {
            if (isBroadcastOfItsNetwork(one.address))
                report.warn(u"address"_s,
                    quoted(one.address)
                        + u" is the broadcast address of its network, which no client can connect to"_s,
                    u"choose a free address in that network"_s);
        }
        // The file may be that of another machine, whose interfaces are not known here.
        if (own.interface.isEmpty())
            return;
        VipInterface interface(own);
        if (const QString far = interface.outOfReach();
            !far.isEmpty() && interface.hasAnyOf(site.hosts))
            report.warn(u"address"_s, far, kOutOfReachRemedy);
    }

    void checkCombination(const DriverConfig &driver, const Combination &combination,
        const yaml::KeyReport &report) const override
    {
        checkDrain(driver, combination, report);
    }

    /// These three keys concern every address. VipDriver::onAdjusted() applies the others.
    [[nodiscard]] bool isSameService(const Settings &running, const Settings &fresh) const override
    {
        const auto &before = running.as<VipSettings>();
        const auto &after = fresh.as<VipSettings>();
        return before.interface == after.interface && before.label == after.label
            && before.isSource == after.isSource
            && (!after.interface.isEmpty() || shareSubnet(before, after));
    }

    [[nodiscard]] bool standsAlone() const override { return true; }

    [[nodiscard]] Advice advice(const Settings & /*own*/) const override
    {
        Advice advice;
        advice.suspends = true;
        return advice;
    }

    [[nodiscard]] bool hasProcesses() const override { return false; }
    [[nodiscard]] QString suspensionObstacle(const Settings & /*own*/) const override { return {}; }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        const auto &own = driver.own.as<VipSettings>();
        QStringList addresses;
        for (const InterfaceAddress &one : own.addresses)
            addresses += one.address;
        return u"%1 on %2"_s.arg(joinFirstFew(addresses, u", "_s),
            own.interface.isEmpty() ? u"the interface in that subnet"_s : own.interface);
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return examineAfter({}, driver, scope);
    }

    [[nodiscard]] QList<Finding> examineAfter(std::span<const DriverConfig> earlier,
        const DriverConfig &driver, const ProcessScope & /*scope*/) const override
    {
        const InterfaceChoice choice = chooseInterface(driver.own.as<VipSettings>());
        if (!choice.problem.isEmpty())
            return {Finding::faultOf(driver.name, choice.problem,
                u"correct the machine's network, or set `interface`"_s)};
        VipSettings own = withInterface(driver.own.as<VipSettings>(), choice.name);
        QList<Finding> list;
        const bool mayBeCreated = std::ranges::any_of(earlier,
            [](const DriverConfig &one) { return one.needsLease() && one.type->hasProcesses(); });
        // A missing `interface` usually has another name on this machine, so only `wait_for`
        // excuses it.
        const auto comesLater = [&](const QString &name) {
            const bool isAwaited = waitsForInterface(driver, name);
            if (!isAwaited && (!mayBeCreated || name == own.interface || !isInterfaceMissing(name)))
                return false;
            if (isAwaited)
                list.push_back({u"driver"_s, Health::Ok,
                    u"%1: waits for the interface %2 when it starts"_s.arg(driver.name, name), {}});
            else
                list.push_back({u"driver"_s, Health::Warning,
                    u"%1: the tracked interface %2 does not exist yet"_s.arg(driver.name, name),
                    u"correct `track_interface`, unless an earlier driver creates the interface"_s});
            return true;
        };
        own.trackedInterfaces.clear();
        for (const QString &name : driver.own.as<VipSettings>().trackedInterfaces) {
            if (!comesLater(name))
                own.trackedInterfaces += name;
        }
        const auto miss = [&](const QString &what, const QString &remedy) {
            list.push_back({u"driver"_s, Health::Fault, driver.name + u": "_s + what, remedy});
        };
        VipInterface interface(own);
        if (const QString trouble = interface.trouble();
            !trouble.isEmpty() && !comesLater(own.interface)) {
            QString remedy = u"correct `interface`, or the machine's network"_s;
            if (isInterfaceMissing(own.interface)
                && chooseInterface(withInterface(own, {})).problem.isEmpty())
                remedy += u"; if the machines' interfaces have different names, remove `interface` "
                          u"and any `label` from the configuration of a member, and run 'clustd "
                          u"apply' there"_s;
            if (mayBeCreated && isInterfaceMissing(own.interface))
                remedy += u"; if an earlier driver creates the interface, add "
                          u"`wait_for: {file: /sys/class/net/%1}`"_s.arg(own.interface);
            miss(trouble, remedy);
        }
        if (const QString trouble = interface.trackedTrouble(); !trouble.isEmpty())
            miss(trouble, u"correct `track_interface`, or the machine's network"_s);
        if (const QString address = interface.machinesOwn(); !address.isEmpty())
            miss(address, u"correct `address`"_s);
        const QString unit
            = u"run clustd as root; in a unit add CapabilityBoundingSet=%1 ('systemctl "
              "edit clustd')"_s;
        if (!hasCapability(CAP_NET_ADMIN))
            miss(u"clustd cannot add addresses without CAP_NET_ADMIN"_s,
                unit.arg(u"CAP_NET_ADMIN"_s));
        if (!hasCapability(CAP_NET_RAW))
            miss(u"clustd cannot announce addresses to the neighbours without CAP_NET_RAW"_s,
                unit.arg(u"CAP_NET_RAW"_s));
        if (list.isEmpty())
            list.push_back({u"driver"_s, Health::Ok,
                u"%1: %2 is up, and addresses can be added"_s.arg(driver.name, own.interface), {}});
        if (own.resetsConnections && driver.runOn == RunOn::Master)
            list += ClientTracker::examine(driver.name) + examineDrain(driver);
        if (const QString far = interface.outOfReach(); !far.isEmpty())
            list.push_back(
                {u"driver"_s, Health::Warning, driver.name + u": "_s + far, kOutOfReachRemedy});
        return list;
    }

    [[nodiscard]] const TypeProvisioning &provisioning() const override
    {
        return vipProvisioning();
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<VipDriver>(driver, scope);
    }

    [[nodiscard]] bool addFence(guard::FencePlan &plan, const DriverConfig &driver,
        const ProcessScope & /*scope*/, const Activation & /*activation*/) const override
    {
        const auto &own = driver.own.as<VipSettings>();
        // Only the driver object knows its choice, and the plan must be valid until it exists.
        return addRemoval(plan,
            (own.interface.isEmpty() ? withInterface(own, kUnknownInterface) : own).addresses);
    }
};

} // namespace

const DriverType *vipType()
{
    static const VipType type;
    return &type;
}

} // namespace clustd::drivers
