// E2, E5, E6, E8, E9: what a machine does from the take-over until everything has stopped.

#include "election/hand_over.h"
#include "election/mutation.h"
#include "election/register_election.h"
#include "election/trace_text.h"
#include "util/assert.h"

#include <algorithm>

namespace clustd::election {

/// M3, G8: an inherited lease is left to the guard, which acts at q + L - D/2.
Instant RegisterElection::fenceAt() const
{
    return leaseUntil() - (m_mandate->isInherited ? m_timing.fence / 2 : m_timing.fence);
}

/// E2, E9: at once where the last write may be lost, or the value is.
Instant RegisterElection::renewAt() const
{
    const bool isSound = !m_mandate->isInherited && !m_register.isUnanswered() && m_register.known()
        && m_register.known()->record;
    return isSound ? m_mandate->q + m_timing.heartbeat : Instant::min();
}

/// E5: only now; what is found too late, or unwanted, is given back (E7).
void RegisterElection::win(const MasterRecord &record, Instant sentAt)
{
    const bool isAllowed = !m_isPaused || m_now < m_calledUntil;
    if (m_now >= sentAt + m_timing.lease - m_timing.fence || !isAllowed || !ownRefusal().empty())
        return;
    m_mandate.emplace();
    m_mandate->token = record.term;
    m_mandate->q = sentAt;
    m_lastToken = record.term;
    m_master = m_self;
    m_turnFrom.reset();
    m_successor.reset();
    setTerm(record.term, m_self);
    notice(EventKind::MasterElected, m_self.machine, record.term,
        m_registerName + " accepted this machine for term " + number(record.term) + " -> master");
    notice(EventKind::Promoting, m_self.machine, record.term,
        "lease valid for " + milliseconds(leaseUntil() - m_now)
            + " -> arming the guard, then starting the drivers");
    command(ServiceCommand::Kind::Start, "elected for term " + number(record.term));
}

void RegisterElection::renewLease(Instant sentAt)
{
    if (sentAt <= m_mandate->q)
        return;
    m_mandate->isReassertDue
        = m_mandate->isReassertDue || sentAt > m_mandate->q + 3 * m_timing.heartbeat;
    m_mandate->q = sentAt;
    m_mandate->isInherited = false;
    m_effects.deadlines.push_back({m_mandate->token, leaseUntil()});
    if (m_mandate->isReassertDue && m_mandate->phase == Phase::Active) {
        m_mandate->isReassertDue = false;
        command(ServiceCommand::Kind::Reassert, m_registerName + " is reachable again");
    }
}

void RegisterElection::considerLease()
{
    if (!isLeading())
        return;
    if (m_now >= fenceAt())
        startFencing(m_registerName + " has not renewed the lease for "
            + milliseconds(m_now - m_mandate->q));
}

/// E9. A value that is missing is written again.
void RegisterElection::considerContradiction()
{
    if (!isLeading() || !m_register.known() || !m_register.known()->record)
        return;
    const MasterRecord &record = *m_register.known()->record;
    if (record.holder == m_self && record.term == m_mandate->token && !record.isReleased)
        return;
    m_twoMastersUntil = m_now + kTwoMastersShown;
    m_alarms.raise(ElectionAlarm::TwoMasters, record.holder.machine, record.term,
        m_registerName + " names " + record.holder.machine.value() + " with term "
            + number(record.term) + " while this machine is active with token "
            + number(m_mandate->token)
            + " -> stopping by force. Check whether etcd was restored from a backup or a clock "
              "stopped",
        m_effects.notices);
    startFencing(m_registerName + " names another master");
}

void RegisterElection::startFencing(const std::string &why)
{
    m_mandate->phase = Phase::Fencing;
    notice(EventKind::Fencing, m_self.machine, m_mandate->token,
        why + " -> stopping by force, lease ends in " + milliseconds(leaseUntil() - m_now));
    command(ServiceCommand::Kind::Fence, why);
}

void RegisterElection::command(ServiceCommand::Kind kind, const std::string &reason)
{
    m_effects.service.push_back({kind, m_mandate->token, leaseUntil(), reason});
    m_effects.service.back().isAutomatic
        = m_mandate->handOver && isAutomatic(m_mandate->handOver->reason);
}

// ---- events
// --------------------------------------------------------------------------------------

void RegisterElection::on(const ServiceStarted &event)
{
    if (!m_mandate || m_mandate->token != event.token || m_mandate->phase != Phase::Starting)
        return;
    m_mandate->phase = Phase::Active;
    notice(EventKind::Active, m_self.machine, event.token,
        "all drivers started -> active with fencing token " + number(event.token));
}

void RegisterElection::on(const ServiceStopped &event)
{
    const bool isEnding = m_mandate && m_mandate->token == event.token
        && (m_mandate->phase == Phase::Stopping || m_mandate->phase == Phase::Fencing);
    if (isEnding)
        endMandate();
}

/// M5: what cannot be stopped keeps its lease as long as it can, and nobody is told otherwise.
void RegisterElection::on(const StopFailed &event)
{
    if (!m_mandate || m_mandate->token != event.token)
        return;
    m_alarms.raise(ElectionAlarm::StopFailed, m_self.machine, event.token,
        "a forced stop failed to stop the service of term " + number(event.token)
            + " -> this machine stays master and no other can take over: stop the service by hand "
              "or reset this machine",
        m_effects.notices);
}

void RegisterElection::on(const FenceNow &event)
{
    if (isLeading())
        startFencing(event.reason);
}

/// E6: the release is written as soon as the register can be asked (E7).
void RegisterElection::endMandate()
{
    const Term token = m_mandate->token;
    const bool isHandedOver = m_mandate->phase == Phase::Stopping;
    m_successor = isHandedOver && callsSuccessor(m_mandate->handOver->reason, m_isPaused)
        ? successor(m_mandate->handOver->to)
        : std::nullopt;
    m_extraTurns = isHandedOver ? 0 : 1;
    m_mandate.reset();
    m_master.reset();
    m_writesBefore = m_register.lastWrite();
    m_alarms.clear(ElectionAlarm::StopFailed, m_self.machine, token, m_effects.notices);
    notice(EventKind::Inactive, m_self.machine, token,
        "all drivers of term " + number(token) + " have stopped");
    notice(EventKind::Released, m_self.machine, token,
        std::string(isHandedOver ? "handed over" : "stopped by force") + " -> term " + number(token)
            + " released" + (m_successor ? ", successor " + m_successor->value() : ""));
}

// ---- E6
// ------------------------------------------------------------------------------------------

void RegisterElection::on(const HandOverAsked &event)
{
    MoveVerdict verdict{mandateRefusal(event, situation(), m_self.machine, m_isPaused)};
    // The machine that was checked must also be the one that is named after the stop (R13).
    HandOverAsked request = event;
    for (const Peer *peer : m_peers.eligible(kUntilExpired, m_now)) {
        if (!request.to && isPlanned(request.reason)
            && judgePreflight(request, peer->id, peer->service).obstacle.empty())
            request.to = peer->id;
    }
    if (verdict.obstacle.empty())
        verdict = successorRefusal(request, m_peers, kUntilExpired, m_now);
    const bool isAccepted = verdict.obstacle.empty();
    m_effects.answers.push_back({event.request, isAccepted, verdict.obstacle,
        isAccepted ? successor(request.to) : std::nullopt, verdict.preflight});
    if (!isAccepted || event.isTrial)
        return;
    m_mandate->handOver = HandOver{event.reason, request.to};
    m_mandate->phase = Phase::Stopping;
    notice(EventKind::Demoting, m_self.machine, m_mandate->token,
        std::string("handover (") + toText(event.reason) + ")"
            + (event.to ? " to " + event.to->value() : "") + " -> stopping the drivers");
    command(ServiceCommand::Kind::Stop, toText(event.reason));
}

std::optional<NodeId> RegisterElection::successor(const std::optional<NodeId> &to) const
{
    return successorAmong(m_peers, to, kUntilExpired, m_now);
}

// ---- E8
// ------------------------------------------------------------------------------------------

void RegisterElection::goOn(const IncarnationMemory &memory)
{
    CLUSTD_ASSERT(memory.self == m_self);
    CLUSTD_ASSERT(goOnRefusal(memory, m_gate.durable(), m_timing).empty());
    m_memory = memory;
    if (!memory.master)
        return;
    m_mandate.emplace();
    m_mandate->token = memory.master->token;
    m_mandate->q = mutated(Mutation::LeaseFromGoingOn) ? m_now : memory.master->q;
    m_mandate->isInherited = true;
    m_mandate->phase = Phase::Active;
    m_lastToken = m_mandate->token;
    m_master = m_self;
    m_effects.deadlines.push_back({m_mandate->token, leaseUntil()});
}

} // namespace clustd::election
