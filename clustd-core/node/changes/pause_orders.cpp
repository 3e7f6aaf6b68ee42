#include "node/changes/pause_orders.h"

#include "control/event_names.h"
#include "node/node_text.h"
#include "node/state/etcd_fleet.h"

#include <QCborArray>
#include <QSet>
#include <QTimer>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// How long to wait for the peers to confirm a pause or resume. It is shorter than the client's
/// request timeout.
constexpr std::chrono::seconds kPauseConfirmationTimeout{3};
/// For this time after its start, a daemon expects the machines of its journal to register in etcd.
constexpr std::chrono::minutes kFleetReturnTimeout{1};

/// Returns the other machines that were running according to @p journal.
QStringList peersInJournal(const storage::Journal &journal)
{
    QSet<QString> seen;
    QSet<QString> stopped;
    for (const control::EventEntry &event : journal.entries()) {
        seen.insert(event.node);
        const EventKind kind = control::kindOf(event);
        if (kind == EventKind::Stopping)
            stopped.insert(event.node);
        else if (kind == EventKind::Started)
            stopped.remove(event.node);
    }
    seen.remove(journal.node());
    return seen.subtract(stopped).values();
}

} // namespace

PauseOrders::PauseOrders(const OwnMachine &self, PersistentSettings &settings, Peers &peers,
    const mastership::ElectionLoop &election, const mastership::PolicyLoop &policy,
    EventLog &events, const EtcdFleet *fleet)
    : m_self(self)
    , m_persistentSettings(settings)
    , m_peers(peers)
    , m_election(election)
    , m_policy(policy)
    , m_events(events)
    , m_fleet(fleet)
    , m_isPaused(settings.isPaused())
{
    connect(&peers, &Peers::detailHeard, this, &PauseOrders::adoptPauseStateFromPeer);
    connect(&peers, &Peers::statusReceived, this, &PauseOrders::answer);
    if (fleet != nullptr)
        connect(fleet, &EtcdFleet::machinesListed, this, &PauseOrders::answer);
}

void PauseOrders::refuseAsNotMaster(
    const serving::Reply &reply, const std::optional<NodeId> &master, const QString &why)
{
    wire::ResponseError error{master ? u"not-master"_s : u"no-master"_s, why, {}};
    if (master)
        error.detail[u"master"_s] = text(*master);
    reply(std::unexpected(error));
}

void PauseOrders::pause(const serving::PauseRequest &request, serving::Reply reply)
{
    const election::View view = m_election.view();
    if (view.role != election::Role::Master)
        return refuseAsNotMaster(reply, m_peers.displayedMaster(view),
            u"only the master can pause or resume the cluster"_s);
    m_persistentSettings.modifyAndSave([&](storage::Settings &settings) {
        settings.pause = settings.pause.next(view.token);
        settings.pause.on = true;
        settings.pause.until = endOf(request.forMs);
        settings.pause.by = request.asker;
        settings.pause.reason = request.reason;
    });
    QCborMap detail{{u"by"_s, request.asker}, {u"reason"_s, request.reason}};
    if (const QDateTime &until = m_persistentSettings.current().pause.until; until.isValid())
        detail[u"until"_s] = until.toString(Qt::ISODateWithMs);
    m_events.record(EventKind::Paused, detail);
    refreshPauseState();
    replyOncePeersConfirmPause(std::move(reply));
}

void PauseOrders::resume(const serving::Asker &asker, serving::Reply reply)
{
    const election::View view = m_election.view();
    const bool isMaster = view.role == election::Role::Master;
    if (const std::optional<NodeId> master = m_peers.displayedMaster(view); !isMaster && master)
        return refuseAsNotMaster(reply, master, u"the master is %1"_s.arg(text(*master)));
    // End the pause. If there is no master, any machine may do so, because a paused cluster would
    // never elect one.
    //
    // next() returns the state 'not paused' with a newer version, so that the peers adopt it. A
    // version is a term and a sequence number. Only a master may raise the term.
    m_persistentSettings.modifyAndSave([&](storage::Settings &settings) {
        settings.pause = settings.pause.next(isMaster ? view.token : settings.pause.term);
    });
    m_events.record(EventKind::Resumed, {{u"by"_s, asker}});
    refreshPauseState();
    replyOncePeersConfirmPause(std::move(reply));
}

void PauseOrders::look()
{
    if (m_persistentSettings.isPaused() != m_isPaused) {
        refreshPauseState();
        m_events.record(
            m_isPaused ? EventKind::Paused : EventKind::Resumed, {{u"by"_s, u"time is over"_s}});
    }
    answer();
}

void PauseOrders::refreshPauseState()
{
    m_isPaused = m_persistentSettings.isPaused();
    Q_EMIT changed(m_isPaused);
}

void PauseOrders::adoptPauseStateFromPeer(const NodeId &machine)
{
    const storage::Pause &pause = m_peers.find(machine)->detail.pause;
    // Reject a peer's pause record if its term or sequence number is implausibly high. Such a
    // record is corrupt, and it would override every later pause.
    const std::uint64_t term = m_election.situation().term.value();
    const bool isDamaged
        = pause.term.value() > term + election::kTermJumpMax || pause.n > election::kTermJumpMax;
    if (isDamaged || !pause.isNewerThan(m_persistentSettings.current().pause))
        return;
    const bool before = m_isPaused;
    m_persistentSettings.modifyAndSave(
        [&pause](storage::Settings &settings) { settings.pause = pause; });
    refreshPauseState();
    if (m_isPaused != before)
        m_events.record(
            m_isPaused ? EventKind::Paused : EventKind::Resumed, {{u"by"_s, text(machine)}});
}

void PauseOrders::replyOncePeersConfirmPause(serving::Reply reply)
{
    const Duration timeout
        = std::min<Duration>(m_self.config.timing.failoverWithin, kPauseConfirmationTimeout);
    m_pendingReplies.push_back({std::move(reply), m_self.clock.now() + timeout});
    // look() may come a second too late for a machine that has forwarded the request.
    QTimer::singleShot(std::chrono::ceil<std::chrono::milliseconds>(timeout), Qt::PreciseTimer,
        this, &PauseOrders::answer);
    answer();
}

/// Names a machine by its address if its id is unknown.
QStringList PauseOrders::possibleSuccessors() const
{
    QStringList machines;
    const bool isUnlisted = m_fleet != nullptr && !m_fleet->knowsMachines();
    if (isUnlisted
        || (m_fleet != nullptr && m_self.clock.now() < m_self.startedAt + kFleetReturnTimeout))
        machines = peersInJournal(m_events.journal());
    // Only etcd knows all machines, so the pause is unconfirmed even if none can be named.
    if (isUnlisted && machines.isEmpty())
        return {u"etcd"_s};
    QStringList addresses;
    for (const mesh::PeerView &peer : m_peers.machinesWithLinkState()) {
        const bool isWitness = std::ranges::any_of(
            m_self.config.cluster.machines, [&peer](const config::Machine &listed) {
                return listed.uri == peer.uri && listed.role == election::MachineRole::Witness;
            });
        if (!isWitness && peer.id == NodeId{})
            addresses += peer.uri.toString();
        else if (!isWitness)
            machines += text(peer.id);
    }
    const qsizetype configured = machines.size() + addresses.size();
    // A voter can be elected even if this machine's configuration does not list it.
    if (const election::SharedVoterSet voters = m_election.view().set) {
        for (const election::Member &member : voters->members()) {
            if (!member.isWitness && member.id != m_self.nodeId()
                && !machines.contains(text(member.id)))
                machines += text(member.id);
        }
    }
    // The voter set usually supplies the ids that the links have not revealed yet.
    return machines.size() < configured ? machines + addresses : machines;
}

QStringList PauseOrders::unconfirmedMachines() const
{
    QStringList machines = m_isPaused ? possibleSuccessors() : QStringList();
    // A machine stores the pause, so its confirmation remains valid after it has disconnected.
    machines.removeIf([this](const QString &name) {
        const NodeId id{name.toStdString()};
        const HeardPeer *peer = m_peers.find(id);
        return peer != nullptr && peer->status.paused
            && (m_peers.isUp(id)
                || !m_persistentSettings.current().pause.isNewerThan(peer->detail.pause));
    });
    for (const auto &[id, peer] : m_peers.all()) {
        if (m_peers.isUp(id) && peer.status.paused != m_isPaused)
            machines += text(id);
    }
    machines.removeDuplicates();
    machines.sort();
    return machines;
}

void PauseOrders::answer()
{
    if (m_pendingReplies.empty())
        return;
    // This runs for every status message, so avoid the full list while a peer is plainly missing.
    const Instant now = m_self.clock.now();
    if (now < m_pendingReplies.front().deadline
        && std::ranges::any_of(m_peers.all(), [this](const auto &peer) {
               return peer.second.status.paused != m_isPaused && m_peers.isUp(peer.first);
           }))
        return;
    const QCborArray unconfirmed = QCborArray::fromStringList(unconfirmedMachines());
    QCborMap answer{{u"paused"_s, m_isPaused}};
    if (!unconfirmed.isEmpty())
        answer[u"unconfirmed"_s] = unconfirmed;
    // Delay the reply while the service is being restarted. Otherwise an operator could see
    // 'paused' and stop the service by hand, and the unfinished restart would start it again.
    const bool isBusy = m_isPaused && m_policy.policy().service().isRestarting();
    // Empty the list first, because a reply may close a link, which calls this function again.
    for (PendingReply &pending : std::exchange(m_pendingReplies, {})) {
        if ((unconfirmed.isEmpty() && !isBusy) || now >= pending.deadline)
            pending.reply(answer);
        else
            m_pendingReplies.push_back(std::move(pending));
    }
}

} // namespace clustd::node
