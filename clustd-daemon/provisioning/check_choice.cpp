#include "provisioning/check_choice.h"

#include "drivers/checks/address_check.h"
#include "provisioning/service_ports.h"
#include "util/socket_table.h"

#include <QEventLoop>
#include <QNetworkProxy>
#include <QTcpSocket>

#include <algorithm>
#include <tuple>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::milliseconds kProbeTimeout{2000};
constexpr int kServerBannerTimeoutMs = 300;
constexpr qsizetype kProbedPortsMax = 8;

/// Returns whether a bare TCP check is known to have side effects on this server. Such a server
/// logs, counts or blocks clients that send nothing, or starts a job for each connection.
bool tcpCheckHasSideEffects(const ListeningSocket &listener)
{
    // The ports of FTP, SSH, Telnet, mail, BGP, printers, SQL Server, Oracle, iSCSI, MySQL, RDP,
    // Galera and VNC.
    static const QList<int> ports{21, 22, 23, 25, 110, 143, 465, 587, 993, 995, 179, 515, 9100,
        1433, 1521, 3260, 3306, 3307, 3389, 4444, 4567, 4568, 5900, 5901};
    static const QStringList programs{
        u"mysqld"_s, u"mariadbd"_s, u"sshd"_s, u"squid"_s, u"stunnel"_s, u"stunnel4"_s};
    return ports.contains(listener.port) || programs.contains(listener.processName);
}

/// Returns whether the server is known not to speak plain HTTP. Such a server would treat an HTTP
/// health check as data, as a protocol error or as an attack.
bool isKnownNonHttpServer(const ListeningSocket &listener)
{
    // The ports of DNS, SMB, LDAP, TLS, syslog, MQTT, Graphite, NFS, ZooKeeper, PostgreSQL, AMQP,
    // Redis, Kafka, memcached and MongoDB.
    static const QList<int> ports{53, 139, 445, 389, 636, 443, 853, 8443, 514, 601, 1883, 8883,
        2003, 2049, 2181, 5432, 5433, 6432, 5671, 5672, 6379, 26379, 9092, 11211, 27017};
    static const QStringList programs{u"postgres"_s, u"pgbouncer"_s, u"redis-server"_s,
        u"valkey-server"_s, u"memcached"_s, u"mongod"_s, u"mosquitto"_s, u"rsyslogd"_s,
        u"syslog-ng"_s};
    return ports.contains(listener.port) || programs.contains(listener.processName);
}

bool isWildcardAddress(const QHostAddress &address)
{
    return address == QHostAddress::AnyIPv4 || address == QHostAddress::AnyIPv6;
}

/// Returns the sort key for choosing a port to check. Wildcard addresses come first, because they
/// usually serve clients. Port 80, lower ports and IPv4 are preferred next, in this order.
auto portPreferenceSortKey(const ListeningSocket &listener)
{
    return std::tuple(!isWildcardAddress(listener.address), listener.port != 80, listener.port,
        listener.address.protocol() != QAbstractSocket::IPv4Protocol);
}

QUrl loopbackUrl(const QString &scheme, const ListeningSocket &listener)
{
    bool isIpv4 = false;
    const quint32 ipv4 = listener.address.toIPv4Address(&isIpv4);
    QUrl url;
    url.setScheme(scheme);
    url.setHost(listener.address == QHostAddress::AnyIPv4 ? u"127.0.0.1"_s
            : isIpv4 && ipv4 != 0                         ? QHostAddress(ipv4).toString()
                                                          : u"::1"_s);
    url.setPort(listener.port);
    if (scheme == u"http")
        url.setPath(u"/"_s);
    return url;
}

/// Returns @p listener as an IPv4 socket if it is an IPv6 wildcard that accepts IPv4 too. The check
/// must also work on a machine that has IPv6 disabled, and so lacks ::1.
ListeningSocket preferIpv4(ListeningSocket listener)
{
    if (listener.address == QHostAddress::AnyIPv6 && !listener.isIpv6Only)
        listener.address = QHostAddress::AnyIPv4;
    return listener;
}

/// Returns why the port of @p listener is unsuitable for a check, or an empty string.
QString whyPortIsUnsuitable(const ListeningSocket &listener)
{
    if (!isWildcardAddress(listener.address) && !listener.address.isLoopback())
        return u"is bound to %1 only"_s.arg(listener.address.toString());
    if (listener.isTemporary)
        return u"may have been assigned at random"_s;
    if (tcpCheckHasSideEffects(listener))
        return u"may log or block clients that only connect"_s;
    return {};
}

} // namespace

PortProbes PortProbes::createRealProbes()
{
    const auto connect = [](const QUrl &address) {
        QTcpSocket socket;
        socket.setProxy(QNetworkProxy::NoProxy);
        socket.connectToHost(address.host(), quint16(address.port()));
        if (!socket.waitForConnected(int(kProbeTimeout.count())))
            return ConnectResult::Refused;
        if (socket.waitForReadyRead(kServerBannerTimeoutMs))
            return ConnectResult::SendsBanner;
        return socket.error() == QAbstractSocket::SocketTimeoutError
            ? ConnectResult::WaitsForRequest
            : ConnectResult::Refused;
    };
    const auto passes = [](const QUrl &address) {
        QEventLoop loop;
        drivers::AddressCheck check;
        check.start(address, kProbeTimeout,
            [&loop](const drivers::Outcome &outcome) { loop.exit(outcome.isOk ? 0 : 1); });
        return loop.exec() == 0;
    };
    return {connect, passes};
}

HealthCheckChoice chooseHealthCheck(
    QList<ListeningSocket> listeners, bool mayUseHttp, const PortProbes &probes)
{
    std::sort(
        listeners.begin(), listeners.end(), [](const ListeningSocket &a, const ListeningSocket &b) {
            return portPreferenceSortKey(a) < portPreferenceSortKey(b);
        });
    QStringList obstacles;
    QList<quint16> probed;
    QUrl tcp;
    for (const ListeningSocket &listener : std::as_const(listeners)) {
        if (listener.isUdp || probed.contains(listener.port) || probed.size() == kProbedPortsMax)
            continue;
        ListeningSocket target = preferIpv4(listener);
        QUrl address = loopbackUrl(u"tcp"_s, target);
        QString obstacle = whyPortIsUnsuitable(listener);
        if (obstacle.isEmpty()) {
            probed += listener.port;
            PortProbes::ConnectResult reaction = probes.tryConnect(address);
            if (reaction == PortProbes::ConnectResult::Refused
                && target.address != listener.address) {
                target = listener; // IPV6_V6ONLY cannot always be read.
                address = loopbackUrl(u"tcp"_s, target);
                reaction = probes.tryConnect(address);
            }
            if (reaction == PortProbes::ConnectResult::SendsBanner)
                obstacle = u"opens a session for every connection"_s;
            else if (reaction == PortProbes::ConnectResult::Refused)
                obstacle = u"refuses connections from "_s + address.host();
        }
        if (!obstacle.isEmpty()) {
            obstacles += u"port %1 %2"_s.arg(QString::number(listener.port), obstacle);
            continue;
        }
        if (const QUrl http = loopbackUrl(u"http"_s, target);
            mayUseHttp && !isKnownNonHttpServer(listener) && probes.passesHealthCheck(http))
            return {http,
                u"'check: %1' requests this page every second. It must answer with a status below "
                u"400 on every machine"_s.arg(http.toString())};
        if (tcp.isEmpty() && probes.passesHealthCheck(address))
            tcp = address;
    }
    if (!tcp.isEmpty())
        return {tcp,
            u"'check: %1' notices a closed port, but not a process that hangs. %2"_s.arg(
                tcp.toString(),
                mayUseHttp ? u"No HTTP page with a status below 400 was found"_s
                           : u"An HTTP check might need a driver that starts later"_s)};
    obstacles.removeDuplicates();
    return {{},
        u"no check is written, because %1. Add a 'check' to its driver, or a hang goes unnoticed"_s
            .arg(obstacles.isEmpty() ? u"no listening TCP port was found"_s
                                     : obstacles.join(u", and "_s))};
}

bool startsAfterItsDependencies(const QString &unit, const NewCluster &cluster)
{
    const QStringList later = cluster.services.mid(cluster.services.indexOf(unit) + 1);
    // Assume that the unit depends on every service listed after it, and on every driver added by
    // an `init` option such as `--postgresql`. Even a database that starts first may be unreachable
    // through the virtual IP, which comes up after the units that run everywhere.
    return std::none_of(later.begin(), later.end(), isServiceUnit)
        && cluster.optionValues.isEmpty();
}

QStringList addHealthChecks(NewCluster &cluster)
{
    QStringList notes;
    for (const QString &unit : std::as_const(cluster.services)) {
        if (!isServiceUnit(unit))
            continue;
        QList<ListeningSocket> sockets = listeningSocketsOfUnit(unit);
        markTemporarySockets(sockets, EphemeralPorts::read());
        const HealthCheckChoice choice = chooseHealthCheck(
            sockets, startsAfterItsDependencies(unit, cluster), PortProbes::createRealProbes());
        if (!choice.url.isEmpty())
            cluster.checks.insert(unit, choice.url);
        notes += u"%1: %2"_s.arg(unit, choice.explanation);
    }
    return notes;
}

} // namespace clustd::provisioning
