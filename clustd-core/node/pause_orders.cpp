#include "node/pause_orders.h"

#include "node/node_text.h"

#include <QCborArray>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// How long to wait for the peers to confirm a pause or resume. It is shorter than the client's
/// request timeout.
constexpr std::chrono::seconds kPauseConfirmationTimeout{3};

} // namespace

PauseOrders::PauseOrders(const OwnMachine &self, PersistentSettings &settings, Peers &peers,
    const mastership::ElectionLoop &election, const mastership::PolicyLoop &policy,
    EventLog &events)
    : m_self(self)
    , m_persistentSettings(settings)
    , m_peers(peers)
    , m_election(election)
    , m_policy(policy)
    , m_events(events)
    , m_isPaused(settings.isPaused())
{
    connect(&peers, &Peers::detailHeard, this, &PauseOrders::adoptPauseStateFromPeer);
    connect(&peers, &Peers::statusReceived, this, &PauseOrders::answer);
}

void PauseOrders::refuseAsNotMaster(
    const serving::Reply &reply, const std::optional<NodeId> &master, const QString &why)
{
    wire::ResponseError error{master ? u"not-master"_s : u"no-master"_s, why, {}};
    if (master)
        error.detail[u"master"_s] = text(*master);
    reply(tl::unexpected(error));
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
    answer();
}

void PauseOrders::answer()
{
    if (m_pendingReplies.empty())
        return;
    QCborArray unconfirmed;
    for (const auto &[id, peer] : m_peers.all()) {
        if (m_peers.isUp(id) && peer.status.paused != m_isPaused)
            unconfirmed.append(text(id));
    }
    const Instant now = m_self.clock.now();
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
