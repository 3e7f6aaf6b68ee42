// M1-M6: what a machine does from the moment it wins until everything has stopped.

#include "election/election_engine.h"
#include "election/hand_over.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {

/// M2: the request for votes counts as the first heartbeat, so the lease began when it was sent.
void ElectionEngine::win()
{
    Lease lease(m_self.machine, m_timing);
    const Instant askedAt = *m_candidacy->askedAt;
    for (const NodeId &voter : m_candidacy->tally.granters())
        lease.count(voter, mutated(Mutation::LeaseFromReceipt) ? m_now : askedAt);
    lease.renew(*m_set, nullptr, m_now);
    if (m_now >= lease.fenceAt()) {
        giveUp("the votes arrived when the lease had nearly expired");
        return;
    }
    if (m_now >= m_candidacy->endsAt) {
        giveUp("the votes arrived too long after the pre-vote");
        return;
    }
    const Term term = m_candidacy->term;
    const std::size_t votes = m_candidacy->tally.granters().size();
    m_candidacy.reset();
    endCampaign();
    m_mandate.emplace(term, askedAt, std::move(lease));
    m_lastToken = term;
    m_master = m_self;
    m_lastMaster.reset();
    m_replication = {};
    endLearning("this machine was elected with its own data");
    const bool isLossAccepted = m_now < std::exchange(m_lossAcceptedUntil, Instant::min());
    if (m_machine.service.data && !isLossAccepted)
        m_mandate->lag.continueFrom(*m_machine.service.data);
    m_alarms.clear(ElectionAlarm::TimingMismatch, m_self.machine, term, m_effects.notices);
    notice(EventKind::MasterElected, m_self.machine, term,
        std::to_string(votes) + " votes for term " + number(term) + " -> master");
    notice(EventKind::Promoting, m_self.machine, term,
        "lease valid for " + milliseconds(m_mandate->lease.until() - m_now)
            + " -> arming the guard, then starting the drivers");
    command(ServiceCommand::Kind::Start, "elected for term " + number(term));
    m_effects.service.back().isLossAccepted = isLossAccepted;
    sendHeartbeats();
    m_tickAt = m_now + m_timing.heartbeat;
}

void ElectionEngine::command(ServiceCommand::Kind kind, const std::string &reason)
{
    m_effects.service.push_back({kind, m_mandate->token, m_mandate->lease.until(), reason});
}

/// Heartbeats do not wait for the disk: they say nothing that is not durable, and a slow disk must
/// not cost the lease.
void ElectionEngine::sendHeartbeats()
{
    const Heartbeat heartbeat{m_mandate->heartbeatTerm, ++m_seq, durableSet(), m_timing.promise};
    m_mandate->lease.noteSent(heartbeat.seq, heartbeat.term, m_now);
    if (limitsLag())
        m_mandate->lag.keepSampling(m_now);
    const bool pollsLag = isLeading() && m_mandate->lag.startPollIfDue(m_now);
    m_effects.isDataWanted = m_effects.isDataWanted || pollsLag;
    for (const Peer &peer : m_peers.all()) {
        Heartbeat own{heartbeat.term, heartbeat.seq, heartbeat.set, heartbeat.promise};
        own.isCaughtUp = peer.membership.isLearner && hasReachedFirstBarrier(peer.id);
        if (own.isCaughtUp)
            own.caughtUpGeneration = peer.membership.dataGeneration;
        own.asksPosition = pollsLag || m_mandate->barriers.areRequested(m_now);
        own.mayRestart = m_mandate->restartTurn == peer.id;
        own.isResuming = isSuspended();
        // J3: a later incarnation may be yet another machine.
        sendNow({peer.id, own.isCaughtUp ? peer.incarnation : Incarnation{}}, own);
    }
    for (const NodeId &id : m_strangers)
        sendNow({id, {}}, heartbeat);
}

void ElectionEngine::onMessage(const Received &event, const HeartbeatAck &message)
{
    // M3: there is no way back from fencing.
    if (!m_mandate || m_mandate->isFencing() || !message.ok)
        return;
    const std::optional<Instant> sentAt = m_mandate->lease.sentAt(message.seq, message.term);
    if (!sentAt)
        return;
    // S2 under this mandate: an answer to a former term may come from who does not know this one.
    Peer *peer = m_peers.find(event.from.machine);
    if (peer && message.term == m_mandate->heartbeatTerm) {
        peer->held = message.set;
        peer->reached = message.data;
        peer->ackedAt = m_now;
        if (message.data)
            m_mandate->lag.recordReplica(peer->id, *message.data);
    }
    m_mandate->lease.count(
        event.from.machine, mutated(Mutation::LeaseFromReceipt) ? m_now : *sentAt);
    if (isSuspended())
        return considerResuming();
    renewLease();
    if (std::exchange(m_mandate->awaitsPartner, false) || m_oldSet)
        considerSetChange();
}

void ElectionEngine::renewLease()
{
    if (!m_mandate->lease.renew(*m_set, m_oldSet.get(), m_now))
        return;
    if (!m_mandate->finalCheck)
        m_effects.deadlines.push_back({m_mandate->token, m_mandate->lease.until()});
    if (!m_mandate->recoverAskers.empty())
        answerRecoverAskers();
}

/// When the service is suspended or fenced unless the lease is renewed.
Instant ElectionEngine::leaseDeadline() const
{
    return maySuspend() ? m_mandate->lease.suspendAt() : m_mandate->lease.fenceAt();
}

/// M3, U1: at q + L - D.
void ElectionEngine::considerLease()
{
    if (!isLeading())
        return;
    // M1: q of a machine that is the majority by itself is now, also after a stall.
    if (m_set->size() == 1)
        renewLease();
    if (m_now < leaseDeadline())
        return;
    const std::string why
        = "no majority answered for " + milliseconds(m_now - m_mandate->lease.q());
    // After a stall that outlasted the lease, the service has been running without one.
    if (maySuspend() && m_now < m_mandate->lease.until())
        suspend(why);
    else
        startFencing(why);
}

void ElectionEngine::startFencing(const std::string &why)
{
    m_mandate->phase = Phase::Fencing;
    m_mandate->renewal.reset();
    m_mandate->recoverAskers.clear();
    if (m_mandate->finalCheck)
        return; // The service has stopped already.
    notice(EventKind::Fencing, m_self.machine, m_mandate->token,
        m_mandate->suspension ? why + " -> killing the suspended service"
                              : why + " -> stopping by force, lease ends in "
                + milliseconds(m_mandate->lease.until() - m_now));
    command(ServiceCommand::Kind::Fence, why);
    if (mutated(Mutation::ReleasedBeforeStopped)) {
        m_promise.drop();
        sendToAll(Released{m_self.incarnation, m_term, std::nullopt, m_set});
    }
}

void ElectionEngine::on(const FenceNow &event)
{
    if (isLeading() || isSuspended())
        startFencing(event.reason);
}

void ElectionEngine::on(const ServiceStarted &event)
{
    if (!m_mandate || m_mandate->token != event.token || m_mandate->phase != Phase::Starting)
        return;
    m_mandate->phase = Phase::Active;
    notice(EventKind::Active, m_self.machine, event.token,
        "all drivers started -> active with fencing token " + number(event.token));
    sendToAll(ownStatus()); // Whoever ordered the switchover waits for it.
}

void ElectionEngine::on(const ServiceStopped &event)
{
    if (!m_mandate || m_mandate->token != event.token)
        return;
    // A single voter may have renewed its lease earlier in this step, but a service that has
    // stopped needs no deadline.
    if (m_mandate->phase == Phase::Stopping)
        m_effects.deadlines.clear();
    if (m_mandate->phase == Phase::Stopping
        && !callsSuccessor(m_mandate->handOver->reason, m_isPaused))
        endMandate(std::nullopt, "stopped during a pause");
    else if (m_mandate->phase == Phase::Stopping && m_mandate->handOver->needsFinalCheck)
        m_mandate->finalCheck = m_mandate->finalCheck.value_or(FinalCheck{m_now});
    else if (m_mandate->phase == Phase::Stopping)
        endMandate(successor(m_mandate->handOver->to), "handed over");
    else if (m_mandate->phase == Phase::Fencing)
        endMandate(std::nullopt, "stopped by force");
}

/// M5: what cannot be stopped keeps its lease as long as it can, and nobody is told otherwise.
void ElectionEngine::on(const StopFailed &event)
{
    if (!m_mandate || m_mandate->token != event.token)
        return;
    m_alarms.raise(ElectionAlarm::StopFailed, m_self.machine, event.token,
        "a forced stop failed to stop the service of term " + number(event.token)
            + " -> this machine stays master and no other can take over: stop the service by hand "
              "or reset this machine",
        m_effects.notices);
}

/// M3, M5, M6: everything has stopped.
void ElectionEngine::endMandate(const std::optional<NodeId> &successor, const std::string &why)
{
    const Term token = m_mandate->token;
    // M3: a machine that lost its lease lets others go first, as does a former master under M6.
    // After only one turn, it would campaign together with the next in rank.
    m_extraTurns = m_mandate->isFencing() || successor ? 2 : 0;
    if (successor)
        m_calledUntil = m_now + m_timing.failoverWithin;
    const std::optional<HandOver> &handOver = m_mandate->handOver;
    const bool acceptsLoss = successor && handOver->acceptsLoss && handOver->to == successor;
    m_namedSuccessor
        = {successor.value_or(NodeId{}), acceptsLoss, m_now + m_timing.promise, {m_self, m_term}};
    dropMandate();
    notice(EventKind::Released, m_self.machine, token,
        why + " -> stepped down in term " + number(m_term)
            + (successor ? ", successor " + successor->value() : ""));
    m_released.note({m_self, m_term});
    sendToAll(Released{m_self.incarnation, m_term, successor, m_set, {}, acceptsLoss});
    m_tickAt = m_now; // The next master may be asked for a switchover back.
}

/// Ends the tenure on this machine, without telling the voters.
void ElectionEngine::dropMandate()
{
    const Term token = m_mandate->token;
    m_mandate.reset();
    if (m_oldSet && !m_provenSet)
        m_provenSet = m_oldSet;
    m_oldSet.reset();
    meetMembers();
    m_master.reset();
    m_alarms.clear(ElectionAlarm::StopFailed, m_self.machine, token, m_effects.notices);
    notice(EventKind::Inactive, m_self.machine, token,
        "all drivers of term " + number(token) + " have stopped");
    m_effects.deadlines.clear(); // A single voter may have renewed its lease earlier in this step.
    m_promise.forget({m_self, m_term});
}

// ---- M4
// ------------------------------------------------------------------------------------------

void ElectionEngine::seeNumber(Term seen, const NodeId &where)
{
    if (m_mandate->isFencing() || seen <= m_term)
        return;
    const std::string why = where.value() + " is at term " + number(seen);
    // U4: without a lease, the higher term may be that of an elected master.
    if ((isSuspended() && !mutated(Mutation::RenewalWhileSuspended))
        || mutated(Mutation::FenceOnAnyHigherTerm))
        startFencing(why);
    else
        startRenewal(Term{seen.value() + 1}, why);
}

/// M4: the master goes on and asks its voters to follow it to a higher number. Nobody else could
/// win it meanwhile: they hold a promise to this machine.
void ElectionEngine::startRenewal(Term term, const std::string &why)
{
    setTerm(term, m_self, true, why + ", so this master seeks re-election");
    promiseTo(m_self, term, m_timing.promise);
    m_mandate->renewal.emplace(term, VoteTally(m_set, m_oldSet));
    m_mandate->renewal->tally.count(m_self.machine);
    if (mutated(Mutation::ReleasedDuringRenewal))
        sendToAll(Released{m_self.incarnation, m_mandate->heartbeatTerm, std::nullopt, m_set});
    considerRenewal();
}

void ElectionEngine::considerRenewal()
{
    Renewal &renewal = *m_mandate->renewal;
    if (!renewal.askedAt) {
        if (!isDurable(renewal.term) && !mutated(Mutation::VotesNotDurable))
            return;
        renewal.askedAt = m_now;
        askForRenewal();
    }
    // S3 by the sets of now: the change that was under way may be done since.
    if (!isLeading() || !renewal.tally.isWonIn(*m_set, m_oldSet.get()))
        return;
    m_mandate->heartbeatTerm = renewal.term;
    m_mandate->grantTerm = renewal.term;
    m_mandate->grantsCountFrom = *renewal.askedAt;
    m_mandate->renewal.reset();
    m_mandate->isReassertDue = true;
    notice(EventKind::MasterElected, m_self.machine, m_term,
        "a majority granted term " + number(m_term) + " -> still master, with fencing token "
            + number(m_mandate->token));
    sendHeartbeats();
}

void ElectionEngine::askForRenewal()
{
    sendToVoters(
        RequestVote{m_mandate->renewal->term, m_released.last(), m_set, {}, m_timing.promise});
}

// ---- M5, M6
// --------------------------------------------------------------------------------------

void ElectionEngine::on(const HandOverAsked &event)
{
    if (isSuspended() && event.reason == HandOverReason::Shutdown && !event.isTrial)
        startFencing("clustd is stopping");
    if (PendingMove move{event, m_now}; !answerMove(move))
        m_pendingMoves.push_back(std::move(move));
}

/// M5: why the role cannot be handed over as asked; empty if it can.
std::string ElectionEngine::handOverRefusal(const HandOverAsked &asked) const
{
    const std::string why = mandateRefusal(asked, situation(), m_self.machine, m_isPaused);
    return why.empty() ? successorRefusal(asked, m_peers, 2 * m_timing.heartbeat, m_now) : why;
}

/// M5: the lease is renewed for as long as the ordinary stop takes.
/// @param checked the successor that judgeMove() has found
void ElectionEngine::startHandOver(const HandOverAsked &asked, const std::optional<NodeId> &checked)
{
    const bool isCompared = comparesPositions(asked);
    m_mandate->handOver = HandOver{asked.reason, isPlanned(asked.reason) ? checked : asked.to,
        asked.acceptsLoss, isCompared && !mutated(Mutation::MoveWithoutFinalCheck)};
    m_mandate->phase = Phase::Stopping;
    notice(EventKind::Demoting, m_self.machine, m_mandate->token,
        std::string("handover (") + toText(asked.reason) + ")"
            + (asked.to ? " to " + asked.to->value() : "") + " -> stopping the drivers");
    command(ServiceCommand::Kind::Stop, toText(asked.reason));
}

std::optional<NodeId> ElectionEngine::successor(const std::optional<NodeId> &to) const
{
    // M7: the operator's choice stands although the machine's data make it ineligible.
    if (to && m_mandate && m_mandate->handOver && m_mandate->handOver->acceptsLoss && hears(*to))
        return to;
    std::optional<NodeId> next = successorAmong(m_peers, to, 2 * m_timing.heartbeat, m_now);
    const bool isPlannedMove
        = m_mandate && m_mandate->handOver && isPlanned(m_mandate->handOver->reason);
    if (!isPlannedMove || !next || !isUnlisted(*next))
        return next;
    // The successor that M7 checked has dropped out during the stop.
    for (const Peer *peer : m_peers.eligible(2 * m_timing.heartbeat, m_now)) {
        if (!isUnlisted(peer->id))
            return peer->id;
    }
    return std::nullopt;
}

} // namespace clustd::election
