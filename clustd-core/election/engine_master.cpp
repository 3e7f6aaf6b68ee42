// M1-M6: what a machine does from the moment it wins until everything has stopped.

#include "election/election_engine.h"
#include "election/hand_over.h"
#include "election/trace_text.h"

namespace clustd::election {

/// M2: the request for votes counts as the first heartbeat, so the lease began when it was sent.
void ElectionEngine::win()
{
    Lease lease(m_self.machine, m_timing);
    const Instant askedAt = *m_candidacy->askedAt;
    for (const NodeId &voter : m_candidacy->tally.granters())
        lease.count(voter, mutated(Mutation::LeaseFromReceipt) ? m_clock.now() : askedAt);
    lease.renew(*m_cluster.set(), nullptr, m_clock.now());
    if (m_clock.now() >= lease.fenceAt()) {
        giveUp("the votes arrived when the lease had nearly expired");
        return;
    }
    if (m_clock.now() >= m_candidacy->endsAt) {
        giveUp("the votes arrived too long after the pre-vote");
        return;
    }
    const Term term = m_candidacy->term;
    const std::size_t votes = m_candidacy->tally.granters().size();
    m_candidacy.reset();
    m_preVoter.endCampaign();
    m_mandate.emplace(term, askedAt, std::move(lease));
    m_knownMaster.beginTenure(term);
    const bool isLossAccepted = m_dataJudge.isLossAccepted();
    const std::optional<DataPosition> &data = m_local.service().data;
    using Win = ReplicaTracker::Win;
    m_replicas.beginTenure(data && m_cluster.isUnwritten(*data) ? Win::ReplacedData
            : isLossAccepted                                    ? Win::LossAccepted
                                                                : Win::Ordinary);
    m_approvals.beginTenure();
    m_local.endLearning("this machine was elected with its own data");
    m_dataJudge.endLossAcceptance();
    if (data && !isLossAccepted)
        m_mandate->lag.continueFrom(*data);
    m_outbox.clearAlarm(ElectionAlarm::TimingMismatch, m_self.machine, term);
    m_outbox.notice(EventKind::MasterElected, m_self.machine, term,
        std::to_string(votes) + " votes for term " + number(term) + " -> master");
    m_outbox.notice(EventKind::Promoting, m_self.machine, term,
        "lease valid for " + milliseconds(m_mandate->lease.until() - m_clock.now())
            + " -> arming the guard, then starting the drivers");
    m_outbox.command(*m_mandate, ServiceCommand::Kind::Start, "elected for term " + number(term),
        isLossAccepted);
    sendHeartbeats();
    m_clock.scheduleTick(m_clock.now() + m_timing.heartbeat);
}

/// Heartbeats do not wait for the disk: they say nothing that is not durable, and a slow disk must
/// not cost the lease.
void ElectionEngine::sendHeartbeats()
{
    const Heartbeat heartbeat{
        m_mandate->heartbeatTerm, ++m_seq, m_outbox.durableSet(), m_timing.promise};
    m_mandate->lease.noteSent(heartbeat.seq, heartbeat.term, m_clock.now());
    if (m_replicas.limitsLag())
        m_mandate->lag.keepSampling(m_clock.now());
    const bool pollsLag = isLeading()
        && (m_mandate->lag.startPollIfDue(m_clock.now())
            || m_setChanger.isTokenFloorDue(*m_mandate));
    if (pollsLag)
        m_outbox.requestDataRead();
    const bool seeksSuccessor = m_local.dataRules() && m_local.state().unhealthy; // R14
    for (const Peer &peer : m_cluster.peers().all()) {
        Heartbeat own{heartbeat.term, heartbeat.seq, heartbeat.set, heartbeat.promise};
        own.isCaughtUp
            = peer.membership.isLearner && m_replicas.hasReachedFirstBarrier(*m_mandate, peer.id);
        if (own.isCaughtUp)
            own.caughtUpGeneration = peer.membership.dataGeneration;
        own.asksPosition
            = pollsLag || seeksSuccessor || m_mandate->barriers.areRequested(m_clock.now());
        own.mayRestart = m_restarts.isTurnOf(peer.id);
        own.isResuming = isSuspended();
        // J3: a later incarnation may be yet another machine.
        m_outbox.sendNow({peer.id, own.isCaughtUp ? peer.incarnation : Incarnation{}}, own);
    }
    for (const NodeId &id : m_cluster.nonMembers())
        m_outbox.sendNow({id, {}}, heartbeat);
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
    Peer *peer = m_cluster.findPeer(event.from.machine);
    if (peer && message.term == m_mandate->heartbeatTerm) {
        peer->held = message.set;
        peer->reached = message.data;
        peer->ackedAt = m_clock.now();
        if (message.data)
            m_mandate->lag.recordReplica(peer->id, *message.data);
    }
    m_mandate->lease.count(
        event.from.machine, mutated(Mutation::LeaseFromReceipt) ? m_clock.now() : *sentAt);
    if (isSuspended())
        return considerResuming();
    renewLease();
    if (m_setChanger.endWaitForPartner() || m_cluster.oldSet())
        considerSetChange();
}

void ElectionEngine::renewLease()
{
    if (!m_mandate->lease.renew(*m_cluster.set(), m_cluster.oldSet().get(), m_clock.now()))
        return;
    if (!m_mandate->finalCheck)
        m_outbox.moveDeadline({m_mandate->token, m_mandate->lease.until()});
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
    if (m_cluster.set()->size() == 1)
        renewLease();
    if (m_clock.now() < leaseDeadline())
        return;
    const std::string why
        = "no majority answered for " + milliseconds(m_clock.now() - m_mandate->lease.q());
    // After a stall that outlasted the lease, the service has been running without one.
    if (maySuspend() && m_clock.now() < m_mandate->lease.until())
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
    m_outbox.notice(EventKind::Fencing, m_self.machine, m_mandate->token,
        m_mandate->suspension ? why + " -> killing the suspended service"
                              : why + " -> stopping by force, lease ends in "
                + milliseconds(m_mandate->lease.until() - m_clock.now()));
    m_outbox.command(*m_mandate, ServiceCommand::Kind::Fence, why);
    if (mutated(Mutation::ReleasedBeforeStopped)) {
        m_votes.dropPromise();
        m_cluster.sendToAll(
            Released{m_self.incarnation, m_votes.term(), std::nullopt, m_cluster.set()});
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
    m_outbox.notice(EventKind::Active, m_self.machine, event.token,
        "all drivers started -> active with fencing token " + number(event.token));
    m_cluster.sendToAll(ownStatus()); // Whoever ordered the switchover waits for it.
}

void ElectionEngine::on(const ServiceStopped &event)
{
    if (!m_mandate || m_mandate->token != event.token)
        return;
    // A single voter may have renewed its lease earlier in this step, but a service that has
    // stopped needs no deadline.
    if (m_mandate->phase == Phase::Stopping)
        m_outbox.discardDeadlines();
    if (m_mandate->phase == Phase::Stopping
        && !callsSuccessor(m_mandate->handOver->reason, m_isPaused))
        endMandate(std::nullopt, "stopped during a pause");
    else if (m_mandate->phase == Phase::Stopping && m_mandate->handOver->needsFinalCheck)
        m_mandate->finalCheck = m_mandate->finalCheck.value_or(FinalCheck{m_clock.now()});
    else if (m_mandate->phase == Phase::Stopping)
        endMandate(m_moves.successor(*m_mandate, m_mandate->handOver->to), "handed over");
    else if (m_mandate->phase == Phase::Fencing)
        endMandate(std::nullopt, "stopped by force");
}

/// M5: what cannot be stopped keeps its lease as long as it can, and nobody is told otherwise.
void ElectionEngine::on(const StopFailed &event)
{
    if (!m_mandate || m_mandate->token != event.token)
        return;
    m_outbox.raiseAlarm(ElectionAlarm::StopFailed, m_self.machine, event.token,
        "a forced stop failed to stop the service of term " + number(event.token)
            + " -> this machine stays master and no other can take over: stop the service by hand "
              "or reset this machine");
}

/// M3, M5, M6: everything has stopped.
void ElectionEngine::endMandate(const std::optional<NodeId> &successor, const std::string &why)
{
    const Term token = m_mandate->token;
    // M3: a machine that lost its lease lets others go first, as does a former master under M6.
    // After only one turn, it would campaign together with the next in rank.
    m_preVoter.setExtraTurns(m_mandate->isFencing() || successor ? 2 : 0);
    if (successor)
        m_nominee.callElection(m_clock.now() + m_timing.failoverWithin);
    const std::optional<HandOver> &handOver = m_mandate->handOver;
    const bool acceptsLoss = successor && handOver->acceptsLoss && handOver->to == successor;
    m_nominee.record(successor.value_or(NodeId{}), acceptsLoss, {m_self, m_votes.term()});
    dropMandate();
    m_outbox.notice(EventKind::Released, m_self.machine, token,
        why + " -> stepped down in term " + number(m_votes.term())
            + (successor ? ", successor " + successor->value() : ""));
    m_released.note({m_self, m_votes.term()});
    m_cluster.sendToAll(
        Released{m_self.incarnation, m_votes.term(), successor, m_cluster.set(), {}, acceptsLoss});
    m_clock.scheduleTick(m_clock.now()); // The next master may be asked for a switchover back.
}

/// Ends the tenure on this machine, without telling the voters.
void ElectionEngine::dropMandate()
{
    const Term token = m_mandate->token;
    m_mandate.reset();
    m_restarts.endTenure();
    m_setChanger.endTenure();
    m_approvals.endTenure();
    m_cluster.abandonChange();
    m_knownMaster.endTenure();
    m_outbox.clearAlarm(ElectionAlarm::StopFailed, m_self.machine, token);
    m_outbox.notice(EventKind::Inactive, m_self.machine, token,
        "all drivers of term " + number(token) + " have stopped");
    m_outbox.discardDeadlines(); // A single voter may have renewed its lease earlier in this step.
    m_votes.forgetPromise({m_self, m_votes.term()});
}

// ---- M4
// ------------------------------------------------------------------------------------------

void ElectionEngine::seeNumber(Term seen, const NodeId &where)
{
    if (m_mandate->isFencing() || seen <= m_votes.term())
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
    m_votes.setTerm(term, m_self, true, why + ", so this master seeks re-election");
    m_votes.promiseTo(m_self, term, m_timing.promise);
    m_mandate->renewal.emplace(term, VoteTally(m_cluster.set(), m_cluster.oldSet()));
    m_mandate->renewal->tally.count(m_self.machine);
    if (mutated(Mutation::ReleasedDuringRenewal))
        m_cluster.sendToAll(
            Released{m_self.incarnation, m_mandate->heartbeatTerm, std::nullopt, m_cluster.set()});
    considerRenewal();
}

void ElectionEngine::considerRenewal()
{
    Renewal &renewal = *m_mandate->renewal;
    if (!renewal.askedAt) {
        if (!m_outbox.isDurable(renewal.term) && !mutated(Mutation::VotesNotDurable))
            return;
        renewal.askedAt = m_clock.now();
        askForRenewal();
    }
    // S3 by the sets of now: the change that was under way may be done since.
    if (!isLeading() || !renewal.tally.isWonIn(*m_cluster.set(), m_cluster.oldSet().get()))
        return;
    m_mandate->heartbeatTerm = renewal.term;
    m_mandate->grantTerm = renewal.term;
    m_mandate->grantsCountFrom = *renewal.askedAt;
    m_mandate->renewal.reset();
    m_mandate->isReassertDue = true;
    m_outbox.notice(EventKind::MasterElected, m_self.machine, m_votes.term(),
        "a majority granted term " + number(m_votes.term())
            + " -> still master, with fencing token " + number(m_mandate->token));
    sendHeartbeats();
}

void ElectionEngine::askForRenewal()
{
    m_cluster.sendToVoters(RequestVote{
        m_mandate->renewal->term, m_released.last(), m_cluster.set(), {}, m_timing.promise});
}

// ---- M5, M6
// --------------------------------------------------------------------------------------

void ElectionEngine::on(const HandOverAsked &event)
{
    // A trial counts too, because a follower's shutdown gets no further than that.
    if (event.reason == HandOverReason::Shutdown)
        m_cleanStopWait.recordShutdown();
    if (isSuspended() && event.reason == HandOverReason::Shutdown && !event.isTrial)
        startFencing("clustd is stopping");
    if (PendingMove move{event, m_clock.now()}; !answerMove(move))
        m_pendingMoves.push_back(std::move(move));
}

/// M5: the lease is renewed for as long as the ordinary stop takes.
/// @param checked the successor that judgeMove() has found
void ElectionEngine::startHandOver(const HandOverAsked &asked, const std::optional<NodeId> &checked)
{
    const bool isCompared = m_moves.comparesPositions(asked);
    m_mandate->handOver = HandOver{asked.reason, isPlanned(asked.reason) ? checked : asked.to,
        asked.acceptsLoss, isCompared && !mutated(Mutation::MoveWithoutFinalCheck)};
    m_mandate->phase = Phase::Stopping;
    m_outbox.notice(EventKind::Demoting, m_self.machine, m_mandate->token,
        std::string("handover (") + toText(asked.reason) + ")"
            + (asked.to ? " to " + asked.to->value() : "") + " -> stopping the drivers");
    m_outbox.command(*m_mandate, ServiceCommand::Kind::Stop, toText(asked.reason));
}

} // namespace clustd::election
