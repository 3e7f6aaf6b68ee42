#include "provisioning/neighbours.h"

#include "provisioning/programs.h"

#include <QNetworkInterface>
#include <QTcpSocket>
#include <QUdpSocket>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kLookupMs = 5000;
constexpr int kAnswerMs = 1200; ///< So long that one lost packet is sent again

/// Bridges that only containers and virtual machines of this host are on.
bool isInternal(const QString &interface)
{
    return interface.startsWith(u"docker") || interface.startsWith(u"br-")
        || interface.startsWith(u"virbr") || interface.startsWith(u"podman")
        || interface.startsWith(u"lxcbr") || interface.startsWith(u"lxdbr");
}

QHostAddress hostOf(const QString &floating)
{
    return QHostAddress(floating.section(u'/', 0, 0));
}

QList<QNetworkAddressEntry> outerEntries()
{
    QList<QNetworkAddressEntry> entries;
    for (const QNetworkInterface &interface : QNetworkInterface::allInterfaces()) {
        if (isInternal(interface.name()) || !interface.flags().testFlag(QNetworkInterface::IsUp)
            || interface.flags().testFlag(QNetworkInterface::IsLoopBack))
            continue;
        for (const QNetworkAddressEntry &entry : interface.addressEntries()) {
            if (!entry.ip().isLinkLocal()
                && entry.dnsEligibility() != QNetworkAddressEntry::DnsIneligible)
                entries += entry;
        }
    }
    return entries;
}

} // namespace

Result<QString> addressTowards(const QUrl &other)
{
    QUdpSocket socket;
    socket.connectToHost(other.host(), static_cast<quint16>(other.port()));
    if (!socket.waitForConnected(kLookupMs) || socket.localAddress().isNull())
        return fail(ErrorCode::Usage, u"--machine"_s,
            u"there is no way to %1: %2"_s.arg(other.host(), socket.errorString()),
            u"correct it, or give this machine's own address with --address"_s);
    QHostAddress address = socket.localAddress();
    address.setScopeId({});
    return address.toString();
}

QStringList ownAddresses(const QString &floating)
{
    QStringList beside;
    QStringList four;
    QStringList six;
    for (const QNetworkAddressEntry &entry : outerEntries()) {
        if (entry.ip() == hostOf(floating))
            continue;
        const QString text = entry.ip().toString();
        if (hostOf(floating).isInSubnet(entry.ip(), entry.prefixLength()))
            beside += text;
        (entry.ip().protocol() == QAbstractSocket::IPv4Protocol ? four : six) += text;
    }
    return !beside.isEmpty() ? beside : !four.isEmpty() ? four : six;
}

QString interfaceOf(const QString &host)
{
    const QHostAddress own(host);
    for (const QNetworkInterface &interface : QNetworkInterface::allInterfaces()) {
        for (const QNetworkAddressEntry &entry : interface.addressEntries()) {
            if (entry.ip() == own)
                return interface.name();
        }
    }
    return {};
}

bool isListening(const QString &host, int port)
{
    QTcpSocket socket;
    socket.connectToHost(host, quint16(port));
    return socket.waitForConnected(kAnswerMs);
}

bool isTakenElsewhere(const QString &floating, int port)
{
    const QHostAddress address = hostOf(floating);
    const QList<QNetworkAddressEntry> entries = outerEntries();
    const bool isOnLink = std::any_of(entries.begin(), entries.end(),
        [&](const auto &entry) { return address.isInSubnet(entry.ip(), entry.prefixLength()); });
    if (!isOnLink || !interfaceOf(address.toString()).isEmpty())
        return false;
    QTcpSocket socket;
    socket.connectToHost(address, quint16(port));
    if (socket.waitForConnected(kAnswerMs)
        || socket.error() == QAbstractSocket::ConnectionRefusedError)
        return true;
    // Behind a firewall it has still answered the kernel's question for its hardware address.
    const Result<QString> known = runProgram(
        {u"ip"_s, u"neighbour"_s, u"show"_s, address.toString(), u"nud"_s, u"reachable"_s});
    return known && !known->isEmpty();
}

} // namespace clustd::provisioning
