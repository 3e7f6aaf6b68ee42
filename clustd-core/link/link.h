#pragma once

#include "crypto/handshake.h"
#include "link/disconnection.h"
#include "link/limits.h"
#include "link/loss_meter.h"
#include "link/ping_meter.h"
#include "link/rate_limit.h"
#include "link/read_grace.h"
#include "link/source_address.h"
#include "link/tcp_socket.h"
#include "util/clock.h"
#include "wire/messages.h"
#include "wire/sealed_channel.h"

#include <QHostAddress>
#include <QObject>
#include <QTimer>
#include <QUrl>

#include <memory>
#include <optional>
#include <vector>

QT_BEGIN_NAMESPACE
class QTcpSocket;
class QWebSocket;
QT_END_NAMESPACE

namespace clustd::link {

class ConnectionRace;
class Link;

/// Who decides whether an authenticated connection may become a link.
class Gatekeeper
{
public:
    virtual ~Gatekeeper() = default;
    /// The other side proved the name in link.peer() (server: its mac is right; client: its
    /// finished is), and nothing of ours was spent or said yet. To be answered with link.admit() or
    /// link.close(), at once or later, within the time that the handshake has.
    virtual void judge(Link &link) = 0;
};

/// How a link is watched once it is up.
struct Liveness
{
    Duration pingInterval = kClientPingInterval; ///< 0: this side asks nothing and only answers
    Duration silence = kClientSilence; ///< Closed (`timeout`) after so long without an opened frame
};

/// One authenticated, encrypted connection over a WebSocket, from either side: handshake, frame 0,
/// sealed frames, pings, an end with a reason. Never reconnects; knows nothing of votes, nor of
/// other links.
///
/// Thread: the one that made it.
/// Owner:  the QObject parent, but it deletes itself after lost().
/// Errors: every way it can end is reported once by lost(), always from the event loop, so that no
/// call into a link
///         leads back into the caller.
class Link : public QObject
{
    Q_OBJECT
public:
    /// What the side that accepted says and holds.
    struct ServerSide
    {
        std::string id;
        Incarnation incarnation;
        crypto::Levels levels;
        /// Current secret first. Shared, since a reload may replace them during a handshake.
        std::shared_ptr<const std::vector<crypto::ClusterKeys>> keys;
        wire::Ready ready;
    };
    /// What the side that dials says and holds.
    struct ClientSide
    {
        QUrl uri;
        crypto::ClientHandshake::Self self;
        crypto::Credentials credentials;
        wire::Ready ready;
        Liveness liveness; ///< When there is no gatekeeper
        std::vector<QHostAddress> failed; ///< Of the URI's host: tried last, see FailedAddresses
        SourcePolicy source = {};
    };

    /// Takes over @p socket, upgraded from @p tcp, both reparented. @p timeLeft of the handshake's
    /// 3 s.
    Link(QWebSocket *socket, QTcpSocket *tcp, ServerSide self, Gatekeeper &gatekeeper,
        Duration timeLeft, const Clock &clock, QObject *parent);
    /// @param gatekeeper may be null: everyone who proves to be of the cluster is admitted.
    Link(ClientSide self, Gatekeeper *gatekeeper, const Clock &clock, QObject *parent);
    ~Link() override;

    /// Begins; connect the signals before.
    void start();

    /// The gatekeeper's yes.
    /// @param allowance of a client, shared with its other links; null: it may send what it likes.
    void admit(const Liveness &liveness, std::shared_ptr<RateLimit> allowance = {});
    /// The gatekeeper's no, or an orderly end: bye if the link is up, a close frame, and an abort
    /// if that takes long.
    /// @param why for people; goes into the bye.
    void close(crypto::CloseReason reason, const QString &why = {});

    /// False when the link is not up, or when a heartbeat is dropped because the other side is
    /// behind. A queue that is full ends the link (`slow`).
    bool send(const wire::Content &content);
    /// Bytes sent that the kernel has not taken yet.
    [[nodiscard]] qint64 queuedBytes() const;
    /// A ping beside the regular ones.
    void pingNow();
    /// For a link to another machine that is up: gives its packets priority, counts those that are
    /// lost in @p loss, and reports stalled().
    void watchProgress(std::shared_ptr<LossMeter> loss);
    /// The network does not deliver what was written.
    [[nodiscard]] bool isStalled() const;
    /// The side that dials has no WebSocket yet.
    [[nodiscard]] bool isConnecting() const { return m_stage == Stage::Connecting; }
    /// The link is not up yet, and has not failed.
    [[nodiscard]] bool isOpening() const { return m_stage < Stage::Up; }
    /// The dialled host has not accepted the TCP connection yet.
    [[nodiscard]] bool isUnanswered() const;
    /// Data have arrived that this process has not handled yet. They may not be authentic.
    [[nodiscard]] bool hasUnreadData() const;

    [[nodiscard]] wire::Side side() const { return m_side; }
    [[nodiscard]] bool isUp() const { return m_stage == Stage::Up; }
    /// Whether the other side has proven its name.
    [[nodiscard]] bool isAuthenticated() const { return m_peer.has_value(); }
    /// Only when authenticated.
    [[nodiscard]] const crypto::PeerIdentity &peer() const { return *m_peer; }
    /// The other's frame 0; only once up.
    [[nodiscard]] const wire::Ready &peerReady() const { return *m_peerReady; }
    /// If the peer is too old (see isTooOld()), the link ends with CloseReason::Version before it
    /// is up, so it delivers no message. Call this before admit().
    void refuseOldVersion() { m_refusesOldVersion = true; }
    /// An IPv4-mapped address (::ffff:10.0.0.1) is shown as IPv4.
    [[nodiscard]] QHostAddress peerAddress() const { return m_peerAddress; }
    /// The addresses of the dialled name that this link does not lead to.
    struct Others
    {
        std::vector<QHostAddress> all;
        std::vector<QHostAddress> failed; ///< Of all: those that were tried and did not answer
    };
    [[nodiscard]] const Others &otherAddresses() const { return m_otherAddresses; }
    /// "10.0.0.1:41234", or what is dialled: "db1:3001 (10.0.0.1)", the address once it answered.
    [[nodiscard]] QString address() const { return m_address; }
    [[nodiscard]] const PingMeter &meter() const { return m_meter; }
    /// The round trip that TCP measured during the handshake. Set by watchProgress().
    [[nodiscard]] Duration initialRoundTrip() const { return m_initialRoundTrip; }
    /// The smoothed round trip, or initialRoundTrip() before the first pong.
    [[nodiscard]] Duration roundTrip() const;
    [[nodiscard]] Instant upSince() const { return m_upSince; }
    /// When the last frame opened.
    [[nodiscard]] Instant lastOpened() const { return m_lastOpened; }

Q_SIGNALS:
    /// The other side's name is proven; judge() follows.
    void authenticated();
    void up();
    /// All but Ready, Bye, Ping and Pong, which are answered here. @p at was read after the read
    /// returned (T1).
    void received(const clustd::wire::Content &content, clustd::Instant at);
    void roundTripMeasured(clustd::Duration roundTrip, clustd::Instant at);
    void stalled();
    void lost(const clustd::link::Disconnection &ending);

private:
    enum class Stage { Connecting, Handshake, Judging, Frame0, Up, Closing, Lost };

    void prepareTimers();
    void adoptSocket(QWebSocket *socket);
    void connectToHost();
    void onConnected(QWebSocket *socket);
    void endRace();
    void onMessage(const QByteArray &message);
    void onDisconnected();
    void endAfterReading();
    void onDeadline();
    void readTicket(const QByteArray &ticket);
    void readHello(const QByteArray &hello);
    void readWelcome(const QByteArray &welcome);
    void readFrame(const QByteArray &frame, Instant at);
    void takeIn(const wire::Content &content, Instant at);
    void judge();
    void readLate(const QByteArray &frame, Instant at);
    void becomeUpIfReady();
    void watchSilence(Instant now);
    /// Sees whatever stands on the connection, before the WebSocket looks at it.
    void onBytes(QTcpSocket *tcp);
    void watchBytes(QTcpSocket *tcp);
    [[nodiscard]] bool isFromClient() const;
    void write(const QByteArray &bytes);
    bool writeSealed(const wire::Content &content);
    [[nodiscard]] qint64 messageMaxToPeer() const;
    void fail(crypto::CloseReason reason, const QString &detail = {});
    void closeSocket(crypto::CloseReason reason);
    void end();
    void armDeadline(Duration span);
    void setUserTimeout(Duration span);
    [[nodiscard]] qintptr socketDescriptor() const;
    void checkProgress();

    const wire::Side m_side;
    const Clock &m_clock;
    Gatekeeper *m_gatekeeper = nullptr;
    std::optional<ServerSide> m_server;
    std::optional<ClientSide> m_client;
    std::optional<crypto::ServerHandshake> m_serverHandshake;
    std::optional<crypto::ClientHandshake> m_clientHandshake;
    std::optional<wire::SealedChannel> m_channel;
    ConnectionRace *m_race = nullptr; ///< Child; while the side that dials is connecting
    QWebSocket *m_socket = nullptr; ///< Child; null until then
    Stage m_stage = Stage::Connecting;
    bool m_isHelloSent = false;
    Duration m_timeLeft = kHandshakeTime;
    std::optional<crypto::PeerIdentity> m_peer;
    std::optional<wire::Ready> m_peerReady;
    bool m_refusesOldVersion = false;
    Liveness m_liveness;
    QHostAddress m_peerAddress;
    QString m_address;
    Others m_otherAddresses;
    PingMeter m_meter;
    Duration m_initialRoundTrip{};
    std::shared_ptr<LossMeter> m_loss; ///< Shared by the links to one machine; null for a client.
    TcpCounters m_counters; ///< At the last check of the progress.
    Instant m_checkedAt{}; ///< That check, or the first write to the kernel after it.
    bool m_hasWrittenSinceCheck = false;
    bool m_isStalled = false;
    Instant m_upSince{};
    Instant m_lastOpened{};
    std::shared_ptr<RateLimit> m_allowance;
    quint64 m_received = 0; ///< Bytes since the upgrade
    quint64 m_receivedBefore = 0; ///< Those of the upgrade
    QTimer m_deadline; ///< Of the handshake, then of silence, then of closing
    Instant m_deadlineDue{};
    ReadGrace m_grace;
    QTimer m_ping;
    Disconnection m_ending;
};

} // namespace clustd::link
