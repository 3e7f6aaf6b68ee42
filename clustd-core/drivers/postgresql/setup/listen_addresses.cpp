#include "drivers/postgresql/setup/listen_addresses.h"

#include "util/manual_path.h"
#include "util/read_file.h"

#include <QHostInfo>
#include <QNetworkInterface>
#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

QStringList splitListenAddresses(const QString &value)
{
    static const QRegularExpression separator(u"[\\s,\"]+"_s);
    QStringList entries = value.split(separator, Qt::SkipEmptyParts);
    if (entries.removeAll(u"*"_s) > 0)
        entries += {u"0.0.0.0"_s, u"::"_s};
    return entries;
}

/// Omits the loopback address to which Debian resolves a machine's own name.
QList<QHostAddress> resolveListenHost(const QString &host)
{
    if (const QHostAddress address(host); !address.isNull())
        return {address};
    QList<QHostAddress> addresses = QHostInfo::fromName(host).addresses();
    addresses.removeIf([](const QHostAddress &address) { return address.isLoopback(); });
    return addresses;
}

bool isIpv6(const QHostAddress &address)
{
    return address.protocol() == QAbstractSocket::IPv6Protocol;
}

QHostAddress wildcardFor(const QHostAddress &address)
{
    return QHostAddress(isIpv6(address) ? QHostAddress::AnyIPv6 : QHostAddress::AnyIPv4);
}

/// Returns what a list of @p addresses lacks, such as "the virtual IP 10.0.0.100".
QStringList findUnlistedAddresses(
    const QList<QHostAddress> &addresses, const ExposureContext &context)
{
    const auto isCovered = [&addresses](const QHostAddress &address) {
        return addresses.contains(address) || addresses.contains(wildcardFor(address));
    };
    QStringList missing;
    const QList<QHostAddress> local = QNetworkInterface::allAddresses();
    // Behind NAT, the machine's address in the cluster is not one on which it can listen.
    QList<QHostAddress> own = resolveListenHost(context.ownHost);
    own.removeIf([&local](const QHostAddress &address) { return !local.contains(address); });
    if (!own.isEmpty() && std::ranges::none_of(own, isCovered))
        missing += u"this machine's address "_s + context.ownHost;
    if (!context.isNewCluster)
        return missing;
    for (const QString &vip : context.virtualIps) {
        if (!isCovered(QHostAddress(vip)))
            missing += u"the virtual IP "_s + vip;
    }
    if (std::ranges::all_of(addresses, [&](const QHostAddress &address) {
            return address.isLoopback() || local.contains(address)
                || context.virtualIps.contains(address.toString());
        }))
        missing += u"the addresses of the machines that will join"_s;
    return missing;
}

} // namespace

QString listenAddressesUnderClustd(const PostgresqlSettings &settings)
{
    for (const auto &[name, value] : settings.serverParameters) {
        if (name.toLower() == u"listen_addresses")
            return value;
    }
    return u"*"_s;
}

std::optional<QString> findOverriddenListenAddresses(
    const PostgresqlSettings &settings, const ServerConfig &files, const QString &lastOptions)
{
    static const QRegularExpression option(
        u"\"(?:(?:-c|--)?listen[_-]addresses=|-h(?:\" \")?)([^\"]*)\""_s);
    const QString effective = listenAddressesUnderClustd(settings);
    QString chosen = effective;
    for (const QRegularExpressionMatch &match : option.globalMatch(lastOptions))
        chosen = match.captured(1);
    // If the option has clustd's value, clustd itself has probably started the server.
    if (chosen == effective && files.contains(u"listen_addresses"_s))
        chosen = files.value(u"listen_addresses"_s);
    if (chosen == effective || !addsWildcardAddress(u"*"_s, chosen))
        return std::nullopt;
    return chosen;
}

bool addsWildcardAddress(const QString &wide, const QString &narrow)
{
    return std::ranges::any_of(QStringList{u"0.0.0.0"_s, u"::"_s}, [&](const QString &wildcard) {
        return splitListenAddresses(wide).contains(wildcard)
            && !splitListenAddresses(narrow).contains(wildcard);
    });
}

QList<Finding> examineListenCoverage(
    const PostgresqlSettings &settings, const ExposureContext &context)
{
    const QString value = listenAddressesUnderClustd(settings);
    if (!addsWildcardAddress(u"*"_s, value))
        return {};
    QList<QHostAddress> addresses;
    for (const QString &entry : splitListenAddresses(value))
        addresses += resolveListenHost(entry);
    QList<Finding> faults;
    if (const QStringList missing = findUnlistedAddresses(addresses, context); !missing.isEmpty())
        faults += Finding{u"access"_s, Health::Fault,
            u"all machines use listen_addresses = '%1', which lacks %2"_s.arg(
                value, missing.join(u" and "_s)),
            context.isNewCluster
                ? withManualPath(u"complete the list (/usr/share/doc/clustd/SECURITY.md), or add "
                                 u"--%1 to open the port on every interface"_s)
                      .arg(kListenOnAllOption)
                : u"on a machine of the cluster, add it to listen_addresses in the driver's "
                  u"parameters, and run 'clustd apply'"_s};
    for (const QString &vip : context.virtualIps) {
        const QHostAddress address(vip);
        const QString sysctl = u"net.ipv%1.ip_nonlocal_bind"_s.arg(isIpv6(address) ? 6 : 4);
        if (addresses.contains(address)
            && !readFileOrEmpty(u"/proc/sys/"_s + QString(sysctl).replace(u'.', u'/'))
                    .startsWith('1'))
            faults += Finding{u"access"_s, Health::Fault,
                u"listen_addresses names %1, but the server starts before this machine has that "
                u"virtual IP"_s.arg(vip),
                u"add the line '%1=1' to /etc/sysctl.d/clustd.conf, and run 'sysctl -p "
                u"/etc/sysctl.d/clustd.conf'"_s.arg(sysctl)};
    }
    return faults;
}

} // namespace clustd::drivers
