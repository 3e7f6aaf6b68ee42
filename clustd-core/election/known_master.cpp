#include "election/known_master.h"

#include "election/mutation.h"
#include "election/quorum.h"
#include "election/trace_text.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

KnownMaster::KnownMaster(const StepClock &clock, Outbox &outbox, const VoteRecord &votes,
    const ClusterMembers &cluster, const LocalMachine &local, NodeIncarnation self)
    : m_clock(clock)
    , m_outbox(outbox)
    , m_votes(votes)
    , m_cluster(cluster)
    , m_local(local)
    , m_self(std::move(self))
{
}

Term KnownMaster::masterToken() const
{
    if (!m_master || !m_local.dataRules())
        return {};
    const Peer *master = m_cluster.findPeer(m_master->machine);
    const auto &data = master ? master->service.data : m_local.service().data;
    return data ? data->token : Term{};
}

void KnownMaster::beginTenure(Term token)
{
    m_lastToken = token;
    m_master = m_self;
    m_lastMaster.reset();
}

void KnownMaster::follow(const NodeIncarnation &master, Term term, Duration patience)
{
    m_masterHeardAt = m_clock.now();
    m_masterUntil = m_clock.now() + patience;
    m_masterTerm = term;
    m_lastMaster = master;
    m_awaitMasterUntil = Instant::min();
    if (m_master == master)
        return;
    m_master = master;
    m_outbox.notice(EventKind::MasterElected, master.machine, term,
        "heartbeat from " + master.machine.value() + " for term " + number(term) + " -> follow "
            + master.machine.value());
}

void KnownMaster::acknowledge(const NodeIncarnation &to, const Heartbeat &heartbeat)
{
    HeartbeatAck ack{heartbeat.term, heartbeat.seq, true, m_outbox.durableSet()};
    m_positionAck.reset();
    if (heartbeat.asksPosition && m_local.dataRules()) {
        ack.data = m_local.replicatedPosition();
        m_positionAck = ack;
        m_outbox.requestDataRead();
    }
    // The acknowledgement vouches only for the term and the promise, so other writes do not delay
    // it.
    if (m_outbox.isDurable(heartbeat.term) && m_votes.isPromiseStored())
        m_outbox.sendNow(to, std::move(ack));
    else
        m_outbox.send(to, std::move(ack));
}

void KnownMaster::refuseHeartbeat(
    const NodeIncarnation &to, const Heartbeat &heartbeat, const char *why)
{
    m_outbox.trace([&] {
        return "heartbeat from " + to.machine.value() + " for term " + number(heartbeat.term)
            + ", own term " + number(m_votes.term()) + ": " + why + " -> refuse";
    });
    HeartbeatAck ack{m_votes.term(), heartbeat.seq, false, m_outbox.durableSet()};
    if (m_outbox.isDurable(m_votes.term()))
        m_outbox.sendNow(to, std::move(ack));
    else
        m_outbox.send(to, std::move(ack));
}

void KnownMaster::reportPosition()
{
    if (!m_positionAck || !isFollowing() || m_positionAck->data == m_local.replicatedPosition())
        return;
    m_positionAck->data = m_local.replicatedPosition();
    m_outbox.send(*m_master, *m_positionAck);
}

bool KnownMaster::isHeartbeatRecent() const
{
    return isFollowing() && m_clock.now() < m_masterHeardAt + m_clock.timing().heartbeat;
}

void KnownMaster::checkTimeout()
{
    if (isFollowing() && m_clock.now() >= m_masterUntil)
        loseMaster(EventKind::MasterLost);
}

void KnownMaster::handleRelease(const ReleasedIncarnation &released)
{
    if (isFollowing() && *m_master == released.node && m_masterTerm <= released.upTo)
        loseMaster(released.upTo == kForEver ? EventKind::MasterDied : EventKind::MasterReleased);
    if (m_lastMaster == released.node && m_masterTerm <= released.upTo)
        m_lastMaster.reset();
}

void KnownMaster::recordContact(Peer &peer, bool isBehind)
{
    if (m_lastMaster && m_lastMaster->machine == peer.id
        && m_lastMaster->incarnation != peer.incarnation)
        m_lastMaster.reset();
    const bool wasIsolated = isIsolated();
    if (!isBehind)
        peer.heardAt = m_clock.now();
    if (wasIsolated && !isIsolated())
        m_awaitMasterUntil = m_clock.now() + m_clock.timing().promise;
}

bool KnownMaster::awaitsLastMaster() const
{
    return m_lastMaster && (m_clock.now() < m_awaitMasterUntil || isIsolated());
}

Instant KnownMaster::nextDeadline() const
{
    Instant next = kNever;
    if (m_lastMaster && m_clock.now() < m_awaitMasterUntil)
        next = std::min(next, m_awaitMasterUntil);
    if (isFollowing())
        next = std::min(next, m_masterUntil);
    return next;
}

void KnownMaster::loseMaster(EventKind how)
{
    const NodeId was = m_master->machine;
    m_master.reset();
    const char *fact = how == EventKind::MasterLost ? ": no heartbeat arrived before the timeout"
        : how == EventKind::MasterDied ? " has died and everything it ran has stopped: released"
                                       : ": released";
    m_outbox.notice(how, was, m_votes.term(), was.value() + fact + " -> no master known");
}

bool KnownMaster::isIsolated() const
{
    if (!m_lastMaster || !m_cluster.set()
        || m_clock.now() < m_masterHeardAt + m_clock.timing().promise * 2 / 3
        || m_clock.now() >= m_masterHeardAt + m_clock.timing().lease + m_clock.timing().suspension
        || mutated(Mutation::NoWaitForMaster))
        return false;
    return !isMajority(*m_cluster.set(), [this](const NodeId &id) {
        const Peer *peer = m_cluster.findPeer(id);
        return id == m_cluster.self()
            || (m_cluster.hears(id)
                && peer->heardAt > m_masterHeardAt + m_clock.timing().heartbeat);
    });
}

} // namespace clustd::election
