#include "node/health/port_observer.h"

#include "drivers/processes/control_group.h"
#include "util/descriptor.h"
#include "util/host_lookup.h"
#include "util/run_to_end.h"

#include <QDeadlineTimer>
#include <QEventLoop>
#include <QFile>
#include <QNetworkProxy>
#include <QSslSocket>
#include <QThread>
#include <QTimer>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <netdb.h>
#include <span>

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// This allows for one lost SYN, which the kernel repeats after a second.
constexpr std::chrono::milliseconds kObservationTimeout{1500};
constexpr int kInterruptionPollMs = 20;
/// This limit keeps the daemon from running out of file descriptors.
constexpr std::size_t kHalfOpenSocketsMax = 64;
constexpr std::size_t kKnownCgroupsMax = 256;
constexpr qsizetype kCertificateNamesMax = 8;

using ResolvedEndpoint = std::pair<PortObserver::Endpoint, QHostAddress>;

QList<QHostAddress> resolveInterruptibly(const QString &host)
{
    if (const QHostAddress literal(host); !literal.isNull())
        return {literal};
    QList<QHostAddress> addresses;
    QEventLoop loop;
    lookUpHost(host, LastAddresses::WithoutAnswer, &loop, [&](const QHostInfo &info) {
        addresses = info.addresses();
        loop.quit();
    });
    loop.exec();
    return addresses;
}

/// Sends a SYN. TCP_DEFER_ACCEPT makes a client hold back its ACK for 200 ms, and closing the
/// socket within that time sends a reset instead. The server's accept() then never returns the
/// connection.
Descriptor connectHalfway(const QHostAddress &address, quint16 port)
{
    addrinfo hints{};
    hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
    addrinfo *found = nullptr;
    if (::getaddrinfo(
            qPrintable(address.toString()), QByteArray::number(port).constData(), &hints, &found)
        != 0)
        return {};
    const std::unique_ptr<addrinfo, void (*)(addrinfo *)> peer(found, ::freeaddrinfo);
    Descriptor socket(::socket(peer->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int on = 1;
    const linger reset{1, 0};
    ::setsockopt(socket.get(), IPPROTO_TCP, TCP_DEFER_ACCEPT, &on, sizeof on);
    ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    if (::connect(socket.get(), peer->ai_addr, peer->ai_addrlen) != 0 && errno != EINPROGRESS)
        return {};
    return socket;
}

void addReachable(std::span<const ResolvedEndpoint> targets, std::set<PortObserver::Endpoint> &open)
{
    std::vector<Descriptor> sockets;
    std::vector<pollfd> polled;
    for (const auto &[endpoint, address] : targets) {
        sockets.push_back(connectHalfway(address, endpoint.second));
        polled.push_back({sockets.back().get(), POLLOUT, 0});
    }
    const QDeadlineTimer deadline(kObservationTimeout);
    while (std::ranges::any_of(sockets, &Descriptor::isOpen) && !deadline.hasExpired()
        && !QThread::currentThread()->isInterruptionRequested()) {
        if (::poll(polled.data(), polled.size(), kInterruptionPollMs) <= 0)
            continue;
        for (std::size_t i = 0; i < polled.size(); ++i) {
            if (polled[i].revents == 0)
                continue;
            if (polled[i].revents == POLLOUT)
                open.insert(targets[i].first);
            sockets[i].reset();
            polled[i].fd = -1;
        }
    }
}

} // namespace

std::vector<drivers::ListeningSocket> PortObserver::sockets(bool isUdp)
{
    return drivers::readListeningSockets(isUdp);
}

EphemeralPorts PortObserver::ephemeralPorts()
{
    return EphemeralPorts::read();
}

QStringList PortObserver::cgroupPath(quint64 id)
{
    if (const auto known = m_cgroupPaths.find(id); known != m_cgroupPaths.end())
        return known->second;
    if (m_cgroupPaths.size() >= kKnownCgroupsMax)
        m_cgroupPaths.clear();
    QStringList &path = m_cgroupPaths[id];
    const QByteArray root = drivers::controlGroupDirectory(u"/."_s);
    if (root.isEmpty() || id == 0)
        return path;
    for (const QByteArray &directory : drivers::controlGroupSubtree(root)) {
        struct stat status = {};
        if (::stat(directory.constData(), &status) == 0 && status.st_ino == id)
            path = QFile::decodeName(directory.mid(root.size())).split(u'/', Qt::SkipEmptyParts);
    }
    return path;
}

QStringList PortObserver::conflictingUnits(const QString &unit)
{
    const ProgramResult shown = runToEnd({u"systemctl"_s, u"show"_s, u"--value"_s,
                                             u"--property=Conflicts,ConflictedBy"_s, u"--"_s, unit},
        {.timeout = kObservationTimeout});
    return QString::fromLocal8Bit(shown.output).simplified().split(u' ', Qt::SkipEmptyParts);
}

std::set<PortObserver::Endpoint> PortObserver::reachable(const std::set<Endpoint> &endpoints)
{
    std::vector<ResolvedEndpoint> targets;
    for (const Endpoint &endpoint : endpoints) {
        for (const QHostAddress &address : resolveInterruptibly(endpoint.first))
            targets.emplace_back(endpoint, address);
    }
    std::set<Endpoint> open;
    for (std::size_t first = 0; first < targets.size(); first += kHalfOpenSocketsMax)
        addReachable(std::span(targets).subspan(
                         first, std::min(kHalfOpenSocketsMax, targets.size() - first)),
            open);
    return open;
}

std::optional<CertificateRow> PortObserver::certificate(
    const Endpoint &endpoint, const QString &serverName)
{
    QEventLoop loop;
    QSslSocket socket;
    socket.setProxy(QNetworkProxy::NoProxy);
    // The certificate is only compared with the master's, and no data are exchanged.
    socket.setPeerVerifyMode(QSslSocket::VerifyNone);
    QObject::connect(&socket, &QSslSocket::encrypted, &loop, &QEventLoop::quit);
    QObject::connect(&socket, &QSslSocket::errorOccurred, &loop, &QEventLoop::quit);
    QTimer::singleShot(2 * kObservationTimeout, &loop, &QEventLoop::quit);
    socket.connectToHostEncrypted(endpoint.first, endpoint.second, serverName);
    loop.exec();
    const QSslCertificate presented = socket.peerCertificate();
    socket.close();
    if (presented.isNull())
        return std::nullopt;
    QStringList names = presented.subjectAlternativeNames().values();
    if (names.isEmpty())
        names = presented.subjectInfo(QSslCertificate::CommonName);
    names.sort();
    return CertificateRow{names.mid(0, kCertificateNamesMax),
        presented.effectiveDate().toSecsSinceEpoch(), presented.expiryDate().toSecsSinceEpoch()};
}

} // namespace clustd::node
