#include "election/clean_stop_wait.h"

#include "election/mutation.h"
#include "election/quorum.h"

#include <algorithm>

namespace clustd::election {

CleanStopWait::CleanStopWait(const StepClock &clock, Outbox &outbox, const VoteRecord &votes,
    const ClusterMembers &cluster, const LocalMachine &local, const KnownMaster &knownMaster,
    const ReplicaTracker &replicas, const std::optional<CleanStop> &stored)
    : m_clock(clock)
    , m_outbox(outbox)
    , m_votes(votes)
    , m_cluster(cluster)
    , m_local(local)
    , m_knownMaster(knownMaster)
    , m_replicas(replicas)
    , m_state(stored && !mutated(Mutation::CleanStopForgotten) ? State::Waiting : State::Idle)
    , m_record(stored.value_or(CleanStop{}))
{
}

void CleanStopWait::recordHeartbeat(const NodeId &master, Term term)
{
    m_record.lastMaster = master;
    m_record.term = term;
    if (isWaiting())
        m_state = State::Reconnecting;
}

void CleanStopWait::recordStatus(const NodeId &from, const NodeStatus &status)
{
    // A machine without a voter set has lost its state, so its term proves nothing (V4).
    if (!isWaiting() || !status.set)
        return;
    // A master's first status after its release still carries the placeholder of its tenure.
    const std::optional<DataPosition> &data = status.service.data;
    const bool hasJustReleased = data && data->offset == 0 && status.released
        && status.released->node.machine == from
        && (status.released->upTo == data->token || status.released->upTo == m_record.term);
    m_reports[from] = {status.term, saysEngaged(status) || hasJustReleased};
}

/// In a staggered reboot, a replica can return while the primary is shutting down. It hears the
/// last heartbeats but receives no data, so its wait begins again. A failure causes no such wait.
void CleanStopWait::recordRelease(const ReleasedIncarnation &released)
{
    if (!isReconnecting() || m_knownMaster.current() != released.node || released.upTo == kForEver
        || released.upTo < m_record.term)
        return;
    const Peer *master = m_cluster.findPeer(released.node.machine);
    if (!master || master->service.lastRun != LastRun::Good)
        return;
    m_state = State::Waiting;
    m_reports.clear();
    m_deadline = kNever;
}

void CleanStopWait::recordShutdown()
{
    if (m_record.lastMaster == NodeId{} && m_state == State::Idle)
        m_record.term = m_votes.term();
    m_state = State::Stopping;
}

bool CleanStopWait::update()
{
    if (isReconnecting()
        && (!m_knownMaster.isFollowing() || !hasAsynchronousData() || m_local.replicatedPosition()))
        m_state = State::Idle;
    if (!isWaiting() || !m_cluster.set())
        return false;
    if (m_deadline == kNever && m_cluster.heardVoters() >= m_cluster.set()->majority())
        m_deadline = m_clock.now() + kTimeout;
    const char *reason = reasonToEnd();
    if (!reason)
        return false;
    m_state = State::Idle;
    m_outbox.trace([&] { return std::string(reason) + " -> the wait after the clean stop ends"; });
    return true;
}

std::vector<NodeId> CleanStopWait::awaitedMachines() const
{
    std::vector<NodeId> awaited;
    if (!isWaiting() || !m_cluster.set())
        return awaited;
    const bool awaitsAll = !isLastMasterConfirmed();
    const std::optional<DataPosition> &local = m_local.service().data;
    for (const Peer &peer : m_cluster.peers().all()) {
        const auto report = m_reports.find(peer.id);
        const bool hasReported = report != m_reports.end();
        if (hasReported && !report->second.hasPlaceholder && peer.service.data) {
            // That peer's refusal (D1) is not enough, because the others can form a majority.
            if (local && peer.service.data > local)
                awaited.push_back(peer.id);
        } else if ((awaitsAll || peer.id == m_record.lastMaster) && mayKeepData(peer)
            && !(hasReported && mutated(Mutation::WaitEndsAtFirstContact))) {
            awaited.push_back(peer.id);
        }
    }
    // The voter set names all voters, so any further entry of the configuration is a standby.
    const WantedChanged &configured = m_cluster.configured();
    if (awaitsAll
        && configured.others.size() + configured.unmet.size() > m_cluster.peers().all().size()) {
        for (const std::string &address : configured.unmet)
            awaited.emplace_back(address);
    }
    return awaited;
}

std::string CleanStopWait::refusal() const
{
    if (!isWaiting())
        return {};
    std::string names;
    for (const NodeId &id : awaitedMachines())
        names += (names.empty() ? "" : ", ") + id.value();
    if (names.empty())
        return "it does not know its replication position yet";
    return "after its clean shutdown, it waits up to 2 minutes for " + names
        + ", which may have newer data";
}

std::optional<CleanStop> CleanStopWait::recordToStore() const
{
    return (isWaiting() || m_state == State::Stopping) && hasAsynchronousData()
        ? std::optional(m_record)
        : std::nullopt;
}

bool CleanStopWait::hasAsynchronousData() const
{
    return m_local.dataRules() && !m_replicas.isSynchronous();
}

/// A later master has left its term on a majority, so every majority would report that term.
bool CleanStopWait::isLastMasterConfirmed() const
{
    const Peer *peer = m_cluster.findPeer(m_record.lastMaster);
    const bool hasItsData = peer ? !peer->membership.isLearner && mayKeepData(*peer)
                                 : m_record.lastMaster == m_cluster.self() && !m_local.isLearner();
    // A machine that has seen no master since a power cut waits only if one was elected later.
    if (!hasItsData && m_record.lastMaster != NodeId{})
        return false;
    if (mutated(Mutation::LaterMasterOverlooked))
        return true;
    return isMajority(*m_cluster.set(), [this](const NodeId &id) {
        if (id == m_cluster.self())
            return m_votes.term() <= m_record.term;
        const auto report = m_reports.find(id);
        return report != m_reports.end() && report->second.term <= m_record.term;
    });
}

bool CleanStopWait::mayKeepData(const Peer &peer) const
{
    if (m_reports.contains(peer.id))
        return peer.membership.wantsSynchronous.has_value();
    const Member *member = m_cluster.set()->find(peer.id);
    return member ? !member->isWitness : !m_cluster.isWitnessByFile(peer.id);
}

bool CleanStopWait::hasTimedOut() const
{
    const Instant now = m_clock.now();
    return now >= m_deadline && std::ranges::none_of(awaitedMachines(), [&](const NodeId &id) {
        return m_cluster.hears(id)
            && now < std::min(m_cluster.findPeer(id)->dataKnownSince, m_deadline) + kStartTimeout;
    });
}

const char *CleanStopWait::reasonToEnd() const
{
    if (!hasAsynchronousData())
        return "this machine has no asynchronous replica";
    if (m_record.lastMaster == m_cluster.self() && isLastMasterConfirmed())
        return "this machine was the last master";
    const std::optional<DataPosition> &local = m_local.service().data;
    if (local && m_cluster.isUnwritten(*local))
        return "no master has written to the local data"; // D8 waits for all machines instead.
    if (local && awaitedMachines().empty())
        return "no machine has newer data";
    return hasTimedOut() ? "no machine with newer data has taken over in time" : nullptr;
}

} // namespace clustd::election
