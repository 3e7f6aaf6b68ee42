// N1-N5: who becomes active, who stops, and in which order.

#include "election/hand_over.h"
#include "election/naive_election.h"
#include "election/trace_text.h"
#include "util/assert.h"

#include <algorithm>

namespace clustd::election {
bool NaiveElection::isFirst() const
{
    // Both machines must get the same order, and an earlier release knows no doubt (R13).
    ServiceRecord own = m_machine.service;
    own.isDoubted = m_other->service.isDoubted;
    return comesBefore({m_self.machine, m_machine.priority, own},
        {m_other->node.machine, m_other->priority, m_other->service}, m_workedIn);
}

std::string NaiveElection::standingRefusal() const
{
    if (m_wanted.others.size() > 1)
        return "naive election supports only two machines";
    if (!m_transition.isOver())
        return m_transition.text();
    if (m_wanted.role == MachineRole::Witness)
        return "witness";
    if (m_machine.maintenance)
        return "maintenance";
    if (m_machine.unhealthy)
        return "unhealthy";
    return m_machine.barred;
}

std::string NaiveElection::waitReason() const
{
    if (m_now < m_listenUntil)
        return "this machine is still waiting to hear from the other";
    // C4: under a pause only a person's word moves the role, and then the one called takes it.
    if (m_isPaused && m_now >= m_calledUntil)
        return "the cluster is paused";
    if (std::string why = standingRefusal(); !why.empty())
        return why;
    if (!isOtherHeard(m_now))
        return {}; // N2: alone
    if (m_other->doing == Doing::Unknown)
        return "the other machine has not reported its state yet";
    if (m_other->doing == Doing::Active)
        return "the other machine is active";
    if (!m_other->isEligible || m_now < m_calledUntil)
        return {};
    if (m_now < m_yieldUntil)
        return "this machine has just handed over";
    return isFirst() ? "" : "the other machine ranks higher";
}

void NaiveElection::consider()
{
    warn();
    if (!m_isSplit && m_now >= m_splitShownUntil)
        m_alarms.clear(ElectionAlarm::BothActive, m_self.machine, m_term, m_effects.notices);
    if (isEngaged())
        considerOtherActive();
    else if (waitReason().empty())
        becomeActive();
    considerStart();
    considerReassert();
    followMaster();
}

void NaiveElection::warn()
{
    m_alarms.raise(ElectionAlarm::NaiveElection, m_self.machine, Term{},
        "election: naive: if the two machines lose contact, both become active. To prevent split "
        "brain, add a witness and use quorum",
        m_effects.notices);
    if (m_wanted.others.size() > 1)
        m_alarms.raise(ElectionAlarm::NaiveMachines, m_self.machine, Term{},
            "election: naive is for two machines, and " + std::to_string(m_wanted.others.size() + 1)
                + " are configured -> this machine does not become active; use quorum",
            m_effects.notices);
    else
        m_alarms.clear(ElectionAlarm::NaiveMachines, m_self.machine, Term{}, m_effects.notices);
}

void NaiveElection::considerOtherActive()
{
    if (!isOtherActive()) {
        if (!m_isSplit)
            return;
        endSplit();
        m_isReassertDue = true;
        return;
    }
    if (!m_isSplit)
        m_alarms.clear(ElectionAlarm::BothActive, m_self.machine, m_term, m_effects.notices);
    m_isSplit = true;
    m_alarms.raise(ElectionAlarm::BothActive, m_self.machine, m_term,
        "both machines active at once -> "
            + (isFirst() ? m_other->node.machine : m_self.machine).value()
            + ", which ranks lower, is stopped by force; reconcile by hand the data that both have "
              "written",
        m_effects.notices);
    if (!isFirst() && m_phase != Phase::Fencing)
        stepDown(Phase::Fencing, "both machines are active, and this one ranks lower");
}

/// It ends within moments of a heal, before a person has seen it, and is news all the same.
void NaiveElection::endSplit()
{
    constexpr Duration kSplitShown = std::chrono::minutes(1);
    m_isSplit = false;
    m_splitShownUntil = m_now + kSplitShown;
}

void NaiveElection::becomeActive()
{
    m_term = Term{m_term.value() + 1}; // N5
    m_token = m_term;
    m_votedFor = m_self;
    m_gate.touch();
    m_isStartOrdered = false;
    m_calledUntil = Instant::min();
    const std::string why = !isOtherHeard(m_now) ? "the other machine does not answer"
                                                 : "no machine is active and this one is next";
    enter(Phase::Starting);
    notice(EventKind::TermChanged, m_self.machine, "term " + number(m_term));
    notice(
        EventKind::MasterElected, m_self.machine, why + " -> master with token " + number(m_token));
}

void NaiveElection::considerStart()
{
    if (m_phase != Phase::Starting || m_isStartOrdered || durableTerm() < m_token)
        return;
    m_isStartOrdered = true;
    notice(EventKind::Promoting, m_self.machine, "arming the guard, then starting the drivers");
    command(ServiceCommand::Kind::Start, "active with term " + number(m_token));
}

void NaiveElection::considerReassert()
{
    if (!isEngaged()) {
        m_isReassertDue = false;
    } else if (m_isReassertDue && m_phase == Phase::Active && isOtherHeard(m_now)
        && m_other->doing == Doing::Nothing) {
        m_isReassertDue = false;
        command(ServiceCommand::Kind::Reassert, "the other machine is reachable again");
    }
}

void NaiveElection::followMaster()
{
    std::optional<NodeIncarnation> master;
    if (isEngaged())
        master = m_self;
    else if (isOtherActive())
        master = m_other->node;
    if (master == m_master)
        return;
    if (m_master && *m_master != m_self) {
        const bool hasStopped = isOtherHeard(m_now) && m_other->doing == Doing::Nothing;
        notice(hasStopped ? EventKind::MasterReleased : EventKind::MasterLost, m_master->machine,
            m_master->machine.value()
                + (isOtherHeard(m_now) ? " is no longer active" : " stopped answering")
                + " -> no master known");
    }
    m_master = master;
    if (m_master && *m_master != m_self)
        notice(EventKind::MasterElected, m_master->machine,
            m_master->machine.value() + " is active -> follow " + m_master->machine.value());
}

MoveVerdict NaiveElection::handOverRefusal(const HandOverAsked &asked) const
{
    if (std::string why = mandateRefusal(asked, situation(), m_self.machine, m_isPaused);
        !why.empty())
        return {why};
    if (asked.to && !isTheOther(*asked.to))
        return {asked.to->value() + " is unknown"};
    if (asked.reason != HandOverReason::Shutdown && !canOtherStand())
        return {"no other eligible machine is reachable"};
    return m_other ? judgePreflight(asked, m_other->node.machine, m_other->service) : MoveVerdict();
}

void NaiveElection::stepDown(Phase phase, const std::string &why)
{
    if (m_phase == phase)
        return;
    const bool byForce = phase == Phase::Fencing;
    enter(phase);
    notice(byForce ? EventKind::Fencing : EventKind::Demoting, m_self.machine,
        why + (byForce ? " -> stopping by force" : " -> stopping the drivers"));
    if (m_isStartOrdered)
        command(byForce ? ServiceCommand::Kind::Fence : ServiceCommand::Kind::Stop, why);
    else
        finish(); // Nothing was ever given to guard or drivers.
}

void NaiveElection::finish()
{
    const bool isHandedOver = m_phase == Phase::Stopping;
    // What had to be stopped by force does not go round in a circle: it listens anew (N1).
    if (!isHandedOver)
        m_listenUntil = m_now + m_timing.promise;
    enter(Phase::None);
    m_isStartOrdered = false;
    m_yieldUntil = m_now + m_timing.promise;
    m_alarms.clear(ElectionAlarm::StopFailed, m_self.machine, m_token, m_effects.notices);
    if (m_isSplit)
        endSplit();
    Released released;
    released.incarnation = m_self.incarnation;
    released.upTo = durableTerm();
    if (isHandedOver && callsSuccessor(m_handOverReason, m_isPaused) && canOtherStand())
        released.successor = m_other->node.machine;
    notice(EventKind::Inactive, m_self.machine,
        "all drivers of term " + number(m_token) + " have stopped");
    notice(EventKind::Released, m_self.machine,
        "stepped down in term " + number(released.upTo)
            + (released.successor ? ", successor " + released.successor->value() : ""));
    sendToOther(released);
}

void NaiveElection::enter(Phase phase)
{
    m_phase = phase;
    m_tickAt = m_now; // The other one is told at once.
}

Instant NaiveElection::nextDeadline() const
{
    Instant next = m_tickAt;
    const auto consider = [&](Instant at) {
        if (at > m_now)
            next = std::min(next, at);
    };
    consider(m_listenUntil);
    consider(m_yieldUntil);
    if (m_other)
        consider(m_other->heardAt + patience());
    return std::max(next, m_now + Duration(1));
}

void NaiveElection::checkInvariants() const
{
    CLUSTD_ASSERT(!m_gate.isTouched());
    CLUSTD_ASSERT((m_master == m_self) == isEngaged());
    CLUSTD_ASSERT(!m_isSplit || isEngaged());
    CLUSTD_ASSERT(m_token <= m_term);
    // N5: guard and drivers are given a token only once it is on disk.
    CLUSTD_ASSERT(!m_isStartOrdered || (isEngaged() && m_token <= durableTerm()));
    CLUSTD_ASSERT(m_isStartOrdered || m_phase == Phase::None || m_phase == Phase::Starting);
}

} // namespace clustd::election
