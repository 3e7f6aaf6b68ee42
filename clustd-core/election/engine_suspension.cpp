// U1-U6: a master whose lease runs out suspends its service, and resumes it if no other machine was
// elected meanwhile.

#include "election/election_engine.h"
#include "election/quorum.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {

using namespace std::chrono_literals;

// ---- On the master

/// Whether this master may suspend its service, instead of fencing it, when the lease runs out
/// (U1).
///
/// It may not suspend while it seeks re-election in a higher term (M4). To resume, it needs proof
/// that no voter has moved to a higher term (U3). Heartbeat acknowledgements normally prove that,
/// but during a re-election even voters in the higher term send them.
bool ElectionEngine::maySuspend() const
{
    return m_local.state().isSuspendable && m_mandate->phase == Phase::Active
        && !m_mandate->renewal;
}

void ElectionEngine::suspend(const std::string &why)
{
    m_mandate->phase = Phase::Suspended;
    m_mandate->suspension = Suspension{m_clock.now(), m_clock.now()};
    m_outbox.notice(EventKind::ServiceSuspended, m_self.machine, m_mandate->token,
        why + " -> the service is suspended. It resumes if no other machine is elected, and is "
            + "killed after " + milliseconds(m_timing.suspension));
    m_outbox.command(*m_mandate, ServiceCommand::Kind::Suspend, why);
    m_cluster.sendToAll(ownStatus());
}

/// While the service is suspended, probes the voters (U2), or gives up and fences the service (U4).
void ElectionEngine::considerSuspension()
{
    const Suspension &suspension = *m_mandate->suspension;
    const bool isBlocking = m_clock.now() < suspension.heartbeatAt + m_timing.promise
        && suspension.heartbeatAt >= suspension.heartbeatsSince + m_timing.failoverWithin;
    if (m_clock.now() >= suspension.since + m_timing.suspension
        && !mutated(Mutation::SuspendedForEver))
        startFencing("no majority answered during a suspension of "
            + milliseconds(m_clock.now() - suspension.since));
    else if (isBlocking)
        startFencing("the voters answer, but a majority does not renew the lease in time");
    else if (m_clock.now() >= suspension.probeAt)
        sendProbe();
}

/// Tests whether the voters are reachable while the service is suspended (U2). The probe is a
/// pre-vote, because a voter promises nothing by answering it. A heartbeat would renew the voter's
/// promise to this master, and could block an election. The probe's nonce is its send time, from
/// which the round-trip time is computed.
void ElectionEngine::sendProbe()
{
    Suspension &suspension = *m_mandate->suspension;
    suspension.probeAt = m_clock.now() + m_timing.heartbeat / 4;
    suspension.mayHeartbeat = true;
    const auto nonce = std::uint64_t(m_clock.now().time_since_epoch().count());
    m_cluster.sendToVoters(
        PreVote{nonce, m_released.last(), m_cluster.set(), m_dataJudge.claimedData()});
    if (mutated(Mutation::HeartbeatsWhileSuspended))
        sendHeartbeats();
}

void ElectionEngine::onProbeAnswered(const NodeId &voter, const PreVoteReply &reply)
{
    if (reply.term > m_votes.term())
        return; // The engine handles the higher term after this call, and fences the service (U4).
    // Ignore a slow answer. Once a majority has answered, this function sends a heartbeat, and the
    // service resumes only if that heartbeat is acknowledged quickly. Over a slow link, the
    // heartbeat would only do harm: each voter that receives it refuses to elect another master for
    // a while.
    const Instant sentAt{Duration(Duration::rep(reply.nonce))};
    if (sentAt > m_clock.now() || sentAt < m_clock.now() - m_timing.resumeRoundTripMax())
        return;
    Suspension &suspension = *m_mandate->suspension;
    if (std::ranges::count(suspension.answered, voter) == 0)
        suspension.answered.push_back(voter);
    const auto hasAnswered = [&](const NodeId &id) {
        return id == m_self.machine || std::ranges::count(suspension.answered, id) > 0;
    };
    if (!suspension.mayHeartbeat || !isMajority(*m_cluster.set(), hasAnswered)
        || (m_cluster.oldSet() && !isMajority(*m_cluster.oldSet(), hasAnswered)))
        return;
    suspension.answered.clear();
    suspension.mayHeartbeat = false;
    if (m_clock.now() >= suspension.heartbeatAt + m_timing.promise)
        suspension.heartbeatsSince = m_clock.now();
    suspension.heartbeatAt = m_clock.now();
    sendHeartbeats();
}

/// Resumes the service once a majority has acknowledged a heartbeat of this master's term (U3).
/// Those acknowledgements prove that no other master was elected. An election would have moved a
/// majority to a higher term, and any two majorities share a voter.
void ElectionEngine::considerResuming()
{
    Lease &lease = m_mandate->lease;
    if (mutated(Mutation::ResumeWithoutMajority)) {
        for (const Member &member : m_cluster.set()->members())
            lease.count(member.id, m_clock.now());
    }
    const Instant q = std::min(lease.majorityAt(*m_cluster.set(), m_clock.now()),
        m_cluster.oldSet() ? lease.majorityAt(*m_cluster.oldSet(), m_clock.now()) : kNever);
    if (m_clock.now() > q + m_timing.resumeRoundTripMax())
        return;
    const Duration span = m_clock.now() - m_mandate->suspension->since;
    m_mandate->suspension.reset();
    m_mandate->phase = Phase::Active;
    renewLease();
    m_outbox.notice(EventKind::ServiceResumed, m_self.machine, m_mandate->token,
        "a majority acknowledged term " + number(m_votes.term()) + " -> the service resumes after "
            + milliseconds(span));
    m_outbox.command(*m_mandate, ServiceCommand::Kind::Resume, "a majority answers again");
    // Send the next heartbeat at once. Voters that missed the last heartbeat may be about to start
    // an election, because their timeout has expired or soon will.
    m_clock.scheduleTick(m_clock.now());
}

// ---- On the other machines

/// Returns the deadline by which a candidate must win, given the time of its pre-vote (U5).
///
/// A suspended master may resume after the pre-vote and commit writes that the candidate lacks. The
/// candidate must then lose. It does, because a majority refuses to vote until after the deadline:
/// 1. To resume, the master needs a majority to acknowledge a heartbeat at most `lease / 4` old.
/// 2. It resumes after `preVoteAt`, so it sent that heartbeat after `preVoteAt - lease / 4`.
/// 3. Each voter that acknowledges the heartbeat refuses all candidates for the duration `promise`.
/// 4. So a majority refuses until at least `preVoteAt - lease / 4 + promise`.
Instant ElectionEngine::campaignEnd(Instant preVoteAt) const
{
    if (!m_replicas.isSynchronous())
        return kNever;
    const Duration promise = m_votes.commitment().promise > 0ms
        ? std::min(m_votes.commitment().promise, m_timing.promise)
        : m_timing.promise;
    // The deadline must come before `preVoteAt + promise - lease / 4`. The master's lease duration
    // is unknown here, but it never exceeds the duration `promise`. So 75% of `promise` is safe.
    // A further margin allows for clock error.
    return preVoteAt + promise * (75 - 2 * kClockErrorPercent) / 100;
}

} // namespace clustd::election
