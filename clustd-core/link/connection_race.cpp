#include "link/connection_race.h"

#include "link/address.h"
#include "link/limits.h"
#include "link/read_grace.h"
#include "link/tcp_socket.h"
#include "util/host_lookup.h"

#include <QNetworkProxy>
#include <QNetworkRequest>
#include <QTcpSocket>
#include <QWebSocket>
#include <QWebSocketHandshakeOptions>

#include <algorithm>
#include <chrono>
#include <utility>

namespace clustd::link {

using crypto::CloseReason;
using namespace Qt::Literals::StringLiterals;

struct ConnectionRace::Attempt
{
    QHostAddress address;
    QWebSocket *socket = nullptr; ///< Child of the race; null before the attempt and after its end
    Instant since{};
    Instant deadline{};
    ReadGrace grace;
    bool isSilent = false; ///< Given up without an answer
    QString failure;

    /// By TCP; the upgrade may still be to come.
    [[nodiscard]] bool isAccepted() const
    {
        const auto *tcp = socket == nullptr ? nullptr : socket->findChild<QTcpSocket *>();
        return tcp != nullptr && isEstablished(tcp->socketDescriptor());
    }
};

ConnectionRace::ConnectionRace(QUrl uri, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_uri(std::move(uri))
    , m_clock(clock)
{
    m_timer.setSingleShot(true);
    connect(&m_timer, &QTimer::timeout, this, &ConnectionRace::goOn);
}

ConnectionRace::~ConnectionRace()
{
    for (const auto &attempt : m_attempts)
        drop(*attempt);
}

void ConnectionRace::start(const std::vector<QHostAddress> &failed)
{
    const QHostAddress literal(m_uri.host());
    if (!literal.isNull())
        return startWith({literal});
    m_timer.start(std::chrono::ceil<std::chrono::milliseconds>(kLookupTime));
    // The resolver may be a service of this cluster, which cannot start before the election.
    lookUpHost(
        m_uri.host(), LastAddresses::WithoutAnswer, this, [this, failed](const QHostInfo &host) {
            if (m_isOver)
                return;
            if (host.addresses().isEmpty())
                return lose({std::nullopt, false, false,
                    u"no address for '%1': %2"_s.arg(m_uri.host(), host.errorString())});
            startWith(orderToTry(host.addresses(), failed));
        });
}

void ConnectionRace::startWith(const std::vector<QHostAddress> &addresses)
{
    for (const QHostAddress &address : addresses) {
        m_attempts.push_back(std::make_unique<Attempt>());
        m_attempts.back()->address = address;
    }
    goOn();
}

void ConnectionRace::goOn()
{
    if (m_isOver)
        return;
    if (m_attempts.empty())
        return lose({CloseReason::Timeout, false, false,
            u"looking up the name '%1' timed out"_s.arg(m_uri.host())});
    const Instant now = m_clock.now();
    for (const auto &attempt : m_attempts) {
        if (attempt->socket == nullptr || now < attempt->deadline)
            continue;
        if (attempt->grace.postpones(hasUnreadBytes(attempt->socket->findChild<QTcpSocket *>()))) {
            attempt->deadline = now + ReadGrace::kTime;
            continue;
        }
        attempt->isSilent = true;
        attempt->failure = attempt->isAccepted() ? u"accepts connections, but does not respond"_s
                                                 : u"no answer"_s;
        drop(*attempt);
    }
    if (m_begun < m_attempts.size() && nextIsDue() <= now)
        open(*m_attempts[m_begun++]);

    Instant wakeAt = m_begun < m_attempts.size() ? nextIsDue() : kNever;
    for (const auto &attempt : m_attempts) {
        if (attempt->socket != nullptr)
            wakeAt = std::min(wakeAt, attempt->deadline);
    }
    if (wakeAt == kNever) {
        const bool isSilent = std::all_of(m_attempts.begin(), m_attempts.end(),
            [](const auto &attempt) { return attempt->isSilent; });
        return lose({isSilent ? std::optional(CloseReason::Timeout) : std::nullopt, false, false,
            failures()});
    }
    const Duration wait = std::max(wakeAt - m_clock.now(), Duration::zero());
    m_timer.start(std::chrono::ceil<std::chrono::milliseconds>(wait));
}

bool ConnectionRace::isAccepted() const
{
    return std::ranges::any_of(
        m_attempts, [](const auto &attempt) { return attempt->isAccepted(); });
}

Instant ConnectionRace::nextIsDue() const
{
    if (m_begun == 0 || m_attempts[m_begun - 1]->socket == nullptr)
        return {};
    const Attempt &last = *m_attempts[m_begun - 1];
    return last.since + (last.isAccepted() ? kNextAddressAfterAccept : kNextAddressAfter);
}

void ConnectionRace::open(Attempt &attempt)
{
    attempt.since = m_clock.now();
    attempt.deadline = attempt.since + kHandshakeTime;
    auto *socket = new QWebSocket(QString(), QWebSocketProtocol::VersionLatest, this);
    attempt.socket = socket;
    connect(
        socket, &QWebSocket::stateChanged, this, [this, &attempt] { prepareSocketOf(attempt); });
    // Otherwise the application's or the system's proxy is asked.
    socket->setProxy(QNetworkProxy::NoProxy);
    connect(socket, &QWebSocket::connected, this, [this, &attempt] { onUpgraded(attempt); });
    // Spelt errorOccurred from Qt 6.5 on. A socket whose upgrade is refused stays connecting for
    // ever in 6.4.2, so nothing more is waited for after an error.
    connect(socket, qOverload<QAbstractSocket::SocketError>(&QWebSocket::error), this,
        [this, &attempt] {
            const QString said = socketErrorText(attempt.socket->errorString());
            onFailed(attempt, said.isEmpty() ? u"the connection broke"_s : said);
        });
    // Queued, since the error that says why comes after this signal.
    connect(
        socket, &QWebSocket::disconnected, this,
        [this, &attempt, socket] {
            if (attempt.socket == socket)
                onFailed(attempt, u"the connection was closed"_s);
        },
        Qt::QueuedConnection);

    // The socket would look the name up once more, and choose for itself.
    QUrl uri = m_uri;
    uri.setHost(attempt.address.toString());
    QWebSocketHandshakeOptions options;
    options.setSubprotocols({QString::fromLatin1(kSubprotocol)});
    socket->open(QNetworkRequest(uri), options);
}

void ConnectionRace::prepareSocketOf(const Attempt &attempt) const
{
    // The first change of state says that the TCP socket was made. It has no descriptor until it is
    // bound, and the segments are agreed when it connects.
    auto *tcp = attempt.socket->findChild<QTcpSocket *>();
    if (tcp == nullptr || tcp->state() != QAbstractSocket::UnconnectedState)
        return;
    const bool isIpv6 = attempt.address.protocol() == QAbstractSocket::IPv6Protocol;
    const QHostAddress source = m_source.sourceFor(attempt.address);
    if ((!source.isNull() && tcp->bind(source))
        || tcp->bind(QHostAddress(isIpv6 ? QHostAddress::AnyIPv6 : QHostAddress::AnyIPv4)))
        limitSegments(tcp->socketDescriptor());
}

void ConnectionRace::onUpgraded(Attempt &attempt)
{
    QWebSocket *socket = std::exchange(attempt.socket, nullptr);
    socket->disconnect(this);
    m_isOver = true;
    m_timer.stop();
    const Instant now = m_clock.now();
    for (const auto &other : m_attempts) {
        if (other->socket == nullptr)
            continue;
        const auto silence = std::chrono::floor<std::chrono::milliseconds>(now - other->since);
        other->failure = u"no answer for %1 ms"_s.arg(silence.count());
        drop(*other);
    }
    m_winner = &attempt;
    Q_EMIT won(socket);
}

void ConnectionRace::onFailed(Attempt &attempt, const QString &why)
{
    attempt.failure = why;
    drop(attempt);
    // Not from here: this may be called while the attempt is still being opened.
    m_timer.start(0);
}

void ConnectionRace::drop(Attempt &attempt)
{
    QWebSocket *socket = std::exchange(attempt.socket, nullptr);
    if (socket == nullptr)
        return;
    socket->disconnect(socket->parent());
    socket->abort();
    socket->deleteLater();
}

void ConnectionRace::lose(const Disconnection &ending)
{
    m_isOver = true;
    m_timer.stop();
    Q_EMIT lost(ending);
}

std::vector<QHostAddress> ConnectionRace::addressesOf(Whose whose) const
{
    std::vector<QHostAddress> addresses;
    for (const auto &attempt : m_attempts) {
        if (attempt.get() != m_winner && (whose == Whose::AllOthers || !attempt->failure.isEmpty()))
            addresses.push_back(plainAddress(attempt->address));
    }
    return addresses;
}

QString ConnectionRace::failures() const
{
    const bool isName = QHostAddress(m_uri.host()).isNull();
    QStringList failures;
    for (const auto &attempt : m_attempts) {
        if (!attempt->failure.isEmpty())
            failures << (isName ? attempt->address.toString() + u": "_s : QString())
                    + attempt->failure;
    }
    return failures.join(u"; "_s);
}

} // namespace clustd::link
