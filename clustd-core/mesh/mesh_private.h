#pragma once

#include "link/dialer.h"
#include "link/listener.h"
#include "link/refusal_reports.h"
#include "link/round_trip_window.h"
#include "mesh/client_limit.h"
#include "mesh/dial_slots.h"
#include "mesh/mesh.h"
#include "mesh/mesh_alarms.h"
#include "mesh/roster.h"
#include "mesh/secret_keys.h"

#include <QTimer>

#include <map>
#include <memory>
#include <vector>

namespace clustd::mesh {

/// Behind Mesh. Six concerns, a file each: what it is told (mesh.cpp), which links may be and
/// stay (mesh_links.cpp), whom it dials (mesh_dialing.cpp) and when (mesh_scheduling.cpp),
/// stalled links (mesh_redialing.cpp), strangers (mesh_strangers.cpp).
class Mesh::Private final : public QObject, public link::Gatekeeper
{
public:
    Private(Mesh &mesh, MeshConfig config, const Clock &clock);
    ~Private() override;

    /// An entry of the file with what dials it.
    struct Target
    {
        struct Attempt
        {
            QPointer<link::Link> link;
            Instant expiresAt; ///< It is closed if it is still unanswered by then.
        };

        [[nodiscard]] bool isRedialing() const { return redialUntil != Instant{}; }
        [[nodiscard]] bool isRedialDue(Instant now) const
        {
            return isRedialing() && now >= redialAt;
        }

        QUrl uri;
        std::unique_ptr<link::Dialer> dialer;
        std::optional<link::Disconnection> lastEnding; ///< Of an attempt since the last link
        QHostAddress lastAddress; ///< Where its last link led. A name may not resolve in an outage.
        Instant redialUntil{}; ///< While its link is stalled; else 0.
        Instant redialAt{};
        Instant dialledAt{}; ///< The start of the latest attempt of either kind.
        std::vector<Attempt> attempts; ///< Those of the fast redial, oldest first.
    };

    /// A link whose incarnation differs from the one linked, until we know whether that one is
    /// still there.
    struct Waiting
    {
        link::Link *link = nullptr;
        Incarnation linkedIncarnation;
        Instant askedAt;
        link::ReadGrace grace = {};
    };

    /// A machine that was met.
    struct Peer
    {
        election::NodeIncarnation
            node; ///< That the links join; of the last one while there is none
        std::vector<link::Link *> links; ///< Up, oldest first; the newest is written
        /// The time at which the newest link that has delivered a status came up.
        Instant statusLinkUpSince{};
        std::vector<Waiting> waiting;
        /// Where this incarnation dialled us from, by protocol: whose name has an IPv6 and an IPv4
        /// address uses now one, now the other.
        std::map<QAbstractSocket::NetworkLayerProtocol, QHostAddress> cameFrom;
        std::optional<wire::Ready> ready;
        QString lastEnding;
        std::shared_ptr<link::LossMeter> loss = std::make_shared<link::LossMeter>();
        link::RoundTripWindow roundTrips; ///< Outlasts the replacement of a stalled link.
        Duration rtt{}; ///< When a link last stalled.
        std::size_t keyIndex = 0; ///< In `keys`, of the link that last stalled.
    };

    /// What is known of a link beside itself.
    struct LinkNote
    {
        Target *target = nullptr; ///< Whose dialer made it; null when accepted
        std::optional<Incarnation> replaces; ///< The former incarnation that did not answer
        ClientLimit::Number place = 0; ///< Of an admitted client
        ClientId client = 0; ///< Once up
    };

    // mesh.cpp
    void reconfigure(MeshConfig config);
    [[nodiscard]] wire::Ready ownReady() const;
    [[nodiscard]] PeerView viewOf(
        const QUrl &uri, const std::optional<NodeId> &id, const Target *target) const;
    [[nodiscard]] link::Link *writtenLink(const election::NodeIncarnation &to) const;
    void deriveKeys();
    void closeWhatIsNoLongerAccepted();
    [[nodiscard]] bool isKeyAccepted(const crypto::PeerIdentity &identity) const;
    void finishIfEmpty();

    // mesh_links.cpp
    void judge(link::Link &link) override;
    void watch(link::Link *link, Target *target);
    void onUp(link::Link *link);
    void onMachineUp(link::Link *link);
    /// Records a status on @p link. Returns false if a newer link has already delivered one: after
    /// an outage, TCP still delivers what it had queued on the replaced link.
    [[nodiscard]] bool acceptStatus(const link::Link &link);
    /// Raises `cloned-machine` if a link from another address still answers after @p incoming has
    /// come up. If the peer's address has merely changed, that link is dead.
    void checkForClone(Peer &peer, const link::Link &incoming);
    void recordRoundTrip(link::Link &link, Duration roundTrip, Instant at);
    void onClientUp(link::Link *link);
    void onLost(link::Link *link, const link::Disconnection &ending);
    void resolveWaiting(link::Link *link);
    /// Leaves one link; returns whether it closed another.
    bool decideDuplicates(Peer &peer);
    /// Who was refused, or refused us.
    struct Refused
    {
        QString address; ///< As the log says it
        QString node; ///< Empty while it has not proven who it is
        QString place; ///< What stays the same at the next try, for the alarm
        bool isDialled = false; ///< By us
    };
    void noteRefusal(const Refused &refused, const link::Disconnection &ending, bool isOfMachine);
    void clearRefusals(const NodeId &machine);
    void judgeClient(link::Link &link, LinkNote &note);
    void noteUse(const link::Link *link);
    [[nodiscard]] std::shared_ptr<link::RateLimit> allowanceOf(const link::Link &client);
    [[nodiscard]] bool isRevoked(const crypto::PeerIdentity &identity) const;
    /// By the wall clock of this machine.
    [[nodiscard]] static bool hasEnded(const crypto::PeerIdentity &identity);
    void endWithItsToken(link::Link &link);
    [[nodiscard]] link::Liveness machineLiveness() const;

    // mesh_redialing.cpp
    void onStalled(const link::Link &link);
    /// Closes the expired attempts, and ends the fast redial if it is no longer needed.
    void updateRedialing(Target &target, const MachineAddress &entry, Instant now);
    void redial(Target &target, const Peer &peer, Instant now);
    void endRedialing(Target &target);
    /// Closes @p attempt, which may be null, without reporting a failure.
    void cancelIfUnanswered(link::Link *attempt);

    // mesh_scheduling.cpp
    /// Runs startDueDials() from the event loop, once for all changes until then.
    void scheduleDials();
    void startDueDials();
    /// Whether reconnecting to @p entry can wait. After an outage of a large cluster, hundreds of
    /// simultaneous handshakes would delay the few that the master needs.
    [[nodiscard]] bool isPaced(const MachineAddress &entry) const;
    [[nodiscard]] DialState dialStateOf(
        const Target &target, const MachineAddress &entry, Instant now) const;

    // mesh_strangers.cpp
    [[nodiscard]] bool isNamed(const NodeId &machine) const;
    [[nodiscard]] bool isRoomForStranger() const;
    void forgetStranger(const NodeId &machine);
    void takeClaim(const link::Link &link);

    // mesh_dialing.cpp
    void configureTargets();
    void updateDialers();
    void settleDialers(const NodeId &machine);
    /// Whether @p link was made with a previous secret, or with the current one without stretching.
    [[nodiscard]] bool isOfOldSecret(const link::Link &link) const;
    void noteOldSecret(const NodeId &machine, const Peer &peer);
    /// Notes an old secret for whoever comes with the token of @p client. Commands on the machine
    /// itself make their own from its file, and are left out.
    void noteOldToken(const crypto::PeerIdentity &client);
    /// Dials machines that are linked under a previous secret alone once more, with the current
    /// one. A link that comes of it takes the place of the other; until both sides have the current
    /// secret none does, so it is tried again.
    void renewLinks();
    void updateRoster();
    void updateMachineAddresses();
    [[nodiscard]] link::Dialer::Settings dialerSettings(const QUrl &uri) const;

    Mesh &q;
    MeshConfig config;
    const Clock &clock;
    SecretKeys secretKeys;
    std::optional<MeshConfig> nextConfig; ///< Waits for the keys of its secrets
    int preparing = 0; ///< How many times keys are being made
    /// What is accepted, the current secret's first. Shared with handshakes under way.
    std::shared_ptr<const std::vector<crypto::ClusterKeys>> keys
        = std::make_shared<const std::vector<crypto::ClusterKeys>>();
    std::size_t keysToDial = 0; ///< So many of them, from the first
    std::optional<Error> keysError;
    std::function<bool(const NodeId &)> isMember; ///< Empty: nobody beside the file's machines
    std::function<bool(const std::string &)> isInvited; ///< By the name of a joiner; empty: nobody
    mesh::Roster roster;
    Mesh::Roster lastRoster;
    std::vector<mesh::Roster::Problem> lastProblems;
    std::vector<std::unique_ptr<Target>> targets; ///< In the file's order
    std::map<NodeId, Peer> machines;
    std::map<link::Link *, LinkNote> links; ///< Every link from its making to its end
    std::map<ClientId, link::Link *> clientLinks;
    ClientLimit places;
    /// By role and name. Shared with the links of each, so that they count together.
    std::map<std::string, std::shared_ptr<link::RateLimit>> allowances;
    ClientId nextClient = 1;
    std::vector<QHostAddress> dialledAddresses; ///< Where dialled links led, for URIs with names
    bool isStarted = false;
    bool isClosing = false;
    bool isFinished = false;
    QTimer renewAgain;
    QTimer dialTimer;
    NodeId lastMaster; ///< Empty until a master is known.
    MeshAlarms alarms;
    link::RefusalReports reports{{std::chrono::seconds(1)}};
    link::Listener listener; ///< After what its links refer to
};

} // namespace clustd::mesh
