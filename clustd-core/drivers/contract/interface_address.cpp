#include "drivers/contract/interface_address.h"

#include "guard/addresses.h"
#include "util/interfaces.h"
#include "util/ip_prefix.h"
#include "util/words.h"

#include <QHostAddress>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using yaml::Section;

namespace {

constexpr qsizetype kInterfaceLettersMax = 15; ///< IFNAMSIZ of Linux without its NUL
constexpr int kLooksMax = 16;

/// Taking these away would harm the machine, or help nobody.
bool isOfAService(const QHostAddress &address)
{
    return !address.isLoopback() && !address.isMulticast() && !address.isBroadcast()
        && address != QHostAddress(QHostAddress::AnyIPv4)
        && address != QHostAddress(QHostAddress::AnyIPv6);
}

} // namespace

QString joinFirstFew(const QStringList &texts, const QString &separator)
{
    constexpr qsizetype kNamedMax = 16;
    if (texts.size() <= kNamedMax)
        return texts.join(separator);
    return texts.mid(0, kNamedMax).join(separator) + separator
        + u"and %1 more"_s.arg(texts.size() - kNamedMax);
}

std::optional<AddressFault> faultOfServiceAddress(const QString &text)
{
    if (!parseIpPrefix(text.toStdString()))
        return AddressFault{quoted(text) + u" is not an address with a prefix length"_s,
            u"write it as 10.0.0.100/24 or 2001:db8::100/64"_s};
    if (!isOfAService(QHostAddress(text.section(u'/', 0, 0))))
        return AddressFault{quoted(text) + u" cannot be used as a virtual IP"_s,
            u"list only addresses that move with the service"_s};
    return std::nullopt;
}

std::optional<AddressFault> faultOfInterfaceName(const QString &text)
{
    const bool isName = text.size() <= kInterfaceLettersMax && !meansNone(text)
        && std::none_of(text.begin(), text.end(),
            [](QChar letter) { return letter == u'/' || letter == u':' || letter.isSpace(); });
    if (isName)
        return std::nullopt;
    return AddressFault{quoted(text) + u" is not an interface name"_s,
        u"use a name that `ip link` shows, such as eth0"_s};
}

std::optional<QString> readServiceAddress(const Section &section, const QString &key)
{
    std::optional<QString> address = section.text(key);
    if (!address)
        return std::nullopt;
    const std::optional<AddressFault> fault = faultOfServiceAddress(*address);
    if (!fault)
        return address;
    section.fault(key, fault->what, fault->remedy);
    return std::nullopt;
}

std::optional<QString> readInterface(const Section &section, const QString &key)
{
    std::optional<QString> interface = section.text(key);
    if (!interface)
        return std::nullopt;
    const std::optional<AddressFault> fault = faultOfInterfaceName(*interface);
    if (!fault)
        return interface;
    section.fault(key, fault->what, fault->remedy);
    return std::nullopt;
}

std::vector<InterfaceAddress> readInterfaceAddresses(
    const Section &above, const QString &key, yaml::Reading &reading)
{
    const QString form = u"write {address: 10.0.0.100/24, interface: eth0}"_s;
    std::vector<InterfaceAddress> result;
    const std::vector<yaml::YamlNode> elements = above.list(key);
    for (std::size_t i = 0; i < elements.size(); ++i) {
        const QString path = u"%1[%2]"_s.arg(above.path(key)).arg(i);
        if (elements[i].kind != yaml::YamlNode::Kind::Map) {
            reading.findings.fault(
                {elements[i].line, path, u"is %1"_s.arg(yaml::kindText(elements[i].kind)), form});
            continue;
        }
        const Section entry(&elements[i], path, {u"address"_s, u"interface"_s}, reading);
        for (const QString &needed : {u"address"_s, u"interface"_s}) {
            if (!entry.has(needed))
                entry.fault(needed, u"is missing"_s, form);
        }
        const std::optional<QString> address = readServiceAddress(entry, u"address"_s);
        const std::optional<QString> interface = readInterface(entry, u"interface"_s);
        if (address && interface)
            result.push_back({*address, *interface});
    }
    if (elements.size() > kAddressesMax)
        above.fault(key, u"has %1 entries"_s.arg(elements.size()),
            u"list at most %1; move the others to another driver"_s.arg(kAddressesMax));
    return result;
}

QList<ExclusiveResource> ownedAddresses(
    const std::vector<InterfaceAddress> &addresses, const QString &key)
{
    QList<ExclusiveResource> owned;
    for (const InterfaceAddress &one : addresses)
        owned += ownedAddress(one.address, key);
    return owned;
}

std::vector<InterfaceAddress> addressesThere(const std::vector<InterfaceAddress> &addresses)
{
    std::vector<InterfaceAddress> result;
    RouteSocket routes;
    for (const InterfaceAddress &one : addresses) {
        const IpPrefix prefix = parseIpPrefix(one.address.toStdString()).value_or(IpPrefix());
        NetworkInterface on;
        int error = findInterface(routes, one.interface.toLocal8Bit().toStdString(), on);
        if (error == ENODEV)
            continue;
        bool isThere = false;
        for (int i = 0; i < kLooksMax && !isThere && (i == 0 || error == EINTR); ++i)
            error = eachAddress(routes, [&](const AddressEntry &entry) {
                isThere = isThere || (entry.interface == on.index && entry.isSameHost(prefix));
            });
        if (isThere || error != 0)
            result.push_back(one);
    }
    return result;
}

QStringList removeAddresses(const std::vector<InterfaceAddress> &addresses)
{
    std::map<QString, std::vector<IpPrefix>> byInterface;
    for (const InterfaceAddress &one : addresses)
        byInterface[one.interface].push_back(
            parseIpPrefix(one.address.toStdString()).value_or(IpPrefix()));
    if (std::all_of(byInterface.begin(), byInterface.end(), [](const auto &group) {
            return guard::removeAddresses(group.first.toLocal8Bit().constData(), group.second) == 0;
        }))
        return {};
    // One by one, to name those that stay.
    QStringList faults;
    for (const InterfaceAddress &one : addresses) {
        const int error = guard::removeAddress(
            one.interface.toLocal8Bit().constData(), one.address.toLatin1().constData());
        if (error != 0)
            faults += u"address %1 on %2: %3%4"_s.arg(one.address, one.interface,
                QString::fromLocal8Bit(std::strerror(error)),
                error == EPERM ? u" (clustd needs CAP_NET_ADMIN)"_s : QString());
    }
    return faults;
}

bool addRemoval(guard::FencePlan &plan, const std::vector<InterfaceAddress> &addresses)
{
    return std::all_of(addresses.begin(), addresses.end(), [&plan](const InterfaceAddress &one) {
        return plan.removeAddress(one.interface.toStdString(), one.address.toStdString());
    });
}

} // namespace clustd::drivers
