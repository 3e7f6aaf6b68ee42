// E3-E5, E7, E10: who takes over, when, and what is asked of the register.

#include "election/mutation.h"
#include "election/register_election.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {

void RegisterElection::decide()
{
    considerLease();
    considerTurn();
    considerCall();
    followMaster();
    watchRegister();
    if (m_now >= m_twoMastersUntil)
        m_alarms.clearAll(ElectionAlarm::TwoMasters, m_term, m_effects.notices);
}

// ---- who may
// ------------------------------------------------------------------------------------

std::string RegisterElection::ownRefusal() const
{
    if (m_wanted.role == MachineRole::Witness)
        return "witness";
    if (m_machine.maintenance)
        return "maintenance";
    if (m_machine.unhealthy)
        return "unhealthy";
    if (m_isForeign)
        return "its state belongs to another etcd, prefix or cluster name";
    if (m_transition && !m_transition->isOver())
        return m_transition->text();
    return m_machine.barred;
}

Duration RegisterElection::patience() const
{
    const std::optional<MasterRecord> &record = m_register.known()->record;
    // A value without a holder is unreadable, so no version of clustd has written it.
    if (!record || record->holder.machine == NodeId{} || mutated(Mutation::PromiseOfOwnFile))
        return m_timing.promise;
    if (record->promise > Duration::zero())
        return record->promise;
    // T3: a writer that names no promise may hold the longest lease that can be configured.
    return mutated(Mutation::UnnamedPromiseIsOwn) ? m_timing.promise : kPromiseMax;
}

std::string RegisterElection::standingRefusal(Instant now) const
{
    std::string why = ownRefusal();
    return why.empty() && !isReached(now) ? m_registerName + " does not answer" : why;
}

bool RegisterElection::isReached(Instant now) const
{
    return m_register.known() && now < m_register.heardAt() + m_timing.promise;
}

bool RegisterElection::isDead(const NodeIncarnation &node) const
{
    return std::find(m_deadIncarnations.begin(), m_deadIncarnations.end(), node)
        != m_deadIncarnations.end();
}

Instant RegisterElection::freeAt() const
{
    if (!m_register.known() || isReleaseDue())
        return kNever;
    const std::optional<MasterRecord> &record = m_register.known()->record;
    const Instant earliest = std::max(m_movedUntil, m_awaitsTermsUntil);
    if (record && (record->isReleased || isDead(record->holder)))
        return earliest;
    const bool isMutated = record && mutated(Mutation::PatienceFromTakeOver);
    const Duration patience
        = mutated(Mutation::PromiseShorterThanLease) ? m_timing.lease / 2 : this->patience();
    return std::max(earliest, (isMutated ? m_masterSince : m_register.knownSince()) + patience);
}

bool RegisterElection::mayStand() const
{
    // C4: a person's word covers the election that follows.
    const bool isAllowed = !m_isPaused || m_now < m_calledUntil;
    return !m_mandate && isAllowed && m_now >= freeAt() && standingRefusal(m_now).empty();
}

std::size_t RegisterElection::rank(Instant now) const
{
    return m_peers.rankOf(standing(), kUntilExpired, now);
}

bool RegisterElection::canWait() const
{
    constexpr std::size_t kNextInLine = 3;
    if (m_mandate || isReleaseDue())
        return false;
    // This runs in every step, so it stops counting as soon as the answer is known.
    const Standing self = standing();
    std::size_t ahead = 0;
    for (const Peer &peer : m_peers.all()) {
        if (peer.isEligible && peer.isHeardWithin(kUntilExpired, m_now)
            && m_peers.precedes(peer, self) && ++ahead == kNextInLine)
            return true;
    }
    return false;
}

void RegisterElection::considerTurn()
{
    if (!mayStand())
        m_turnFrom.reset();
    else if (!m_turnFrom)
        m_turnFrom = m_now;
}

Instant RegisterElection::turnDueAt() const
{
    if (!m_turnFrom)
        return kNever;
    const std::optional<MasterRecord> &record = m_register.known()->record;
    const bool isNamed = record && record->successor;
    if (isNamed && record->successor == m_self.machine)
        return *m_turnFrom;
    const std::size_t turns = rank(m_now) + m_extraTurns + (isNamed ? 2 : 0);
    return *m_turnFrom + Duration::rep(turns) * m_timing.stagger;
}

// ---- what is asked
// ------------------------------------------------------------------------------

void RegisterElection::considerCall()
{
    if (!m_register.isFree(m_now))
        return;
    if (m_mandate && !isLeading()) { // M3
        if (mutated(Mutation::ReleasedBeforeStopped) && m_register.known()->record)
            release();
        return;
    }
    if (!m_register.known()) {
        m_effects.call = m_register.look(m_now);
    } else if (m_mandate) {
        if (m_now < renewAt())
            return;
        m_effects.call
            = m_register.write({m_self, m_mandate->token, 0, false, {}, {}, m_movedFrom}, m_now);
        if (mutated(Mutation::UnansweredWriteCounts))
            renewLease(m_now);
    } else if (isReleaseDue()) {
        release();
    } else if (m_register.isUnanswered() || m_now >= m_register.silentFrom(canWait())) {
        m_effects.call = m_register.look(m_now, canWait());
    } else if (m_now >= turnDueAt()) {
        takeOver();
    }
}

/// E5. Whoever was faster makes it fail.
void RegisterElection::takeOver()
{
    const Term term{std::max(m_term, m_highestSaid).value() + 1};
    if (m_isTracing)
        m_effects.trace.push_back({"election timeout (rank " + std::to_string(rank(m_now))
                + ") -> asking " + m_registerName + " for term " + number(term),
            false});
    m_extraTurns = 0;
    m_effects.call = m_register.write({m_self, term, 0, false, {}}, m_now);
}

bool RegisterElection::isReleaseDue() const
{
    if (m_mandate || m_isForeign || !m_register.known() || !m_register.known()->record)
        return false;
    const MasterRecord &record = *m_register.known()->record;
    return !record.isReleased && record.holder.machine == m_self.machine
        && (record.holder == m_self || isDead(record.holder));
}

void RegisterElection::release()
{
    const MasterRecord &record = *m_register.known()->record;
    // E9: others take a released value over at once, so it must not keep the term of a backup.
    const Term term
        = mutated(Mutation::ReleaseKeepsOldTerm) ? record.term : std::max(record.term, m_term);
    m_effects.call = m_register.write({record.holder, term, 0, true, m_successor}, m_now);
    // What is found from now on may be void in the next moment.
    m_writesBefore = m_register.lastWrite();
}

// ---- what is told
// -------------------------------------------------------------------------------

void RegisterElection::followMaster()
{
    std::optional<NodeIncarnation> master;
    const MasterRecord *record
        = m_register.known() && m_register.known()->record ? &*m_register.known()->record : nullptr;
    const bool isHeld = record && !record->isReleased && !isDead(record->holder);
    if (m_mandate)
        master = m_self;
    else if (isHeld && record->holder.machine != m_self.machine
        && m_now < m_register.knownSince() + patience())
        master = record->holder;
    if (master == m_master)
        return;
    if (m_master && m_master != m_self) {
        const bool isReplaced = record && record->holder != m_master;
        const bool isSilent = isHeld && !isReplaced;
        notice(isSilent             ? EventKind::MasterLost
                : isDead(*m_master) ? EventKind::MasterDied
                                    : EventKind::MasterReleased,
            m_master->machine, m_term,
            m_master->machine.value()
                + (isSilent ? " has not renewed its lease for " + milliseconds(patience())
                            : " is no longer active")
                + " -> no master known");
    }
    m_master = master;
    m_masterSince = m_now;
    if (m_master && m_master != m_self) {
        m_extraTurns = 0;
        notice(EventKind::MasterElected, m_master->machine, record->term,
            m_master->machine.value() + " is master in term " + number(record->term) + " -> follow "
                + m_master->machine.value());
    }
}

/// The one voter: without it nobody can be elected.
void RegisterElection::watchRegister()
{
    const bool isHeard = m_now < m_register.heardAt() + m_timing.promise;
    if (m_isRegisterHeard == isHeard)
        return;
    m_isRegisterHeard = isHeard;
    notice(isHeard ? EventKind::QuorumRegained : EventKind::QuorumLost, m_self.machine, m_term,
        m_registerName
            + (isHeard ? " answers again -> a master can be elected"
                       : " has not answered for " + milliseconds(m_timing.promise)
                        + " -> no master can be elected"));
}

Instant RegisterElection::nextDeadline() const
{
    Instant next = kNever;
    const auto consider = [&](Instant at) {
        if (at > m_now)
            next = std::min(next, at);
    };
    if (m_mandate && !isLeading())
        return next;
    const Instant canAsk = m_register.freeAt();
    if (isLeading()) {
        consider(fenceAt());
        consider(std::max(renewAt(), canAsk));
    } else {
        consider(m_register.isUnanswered() || isReleaseDue() ? canAsk : kNever);
        consider(freeAt());
        consider(std::max(turnDueAt(), canAsk));
        consider(std::max(m_register.silentFrom(canWait()), canAsk));
        consider(m_register.known() ? m_register.knownSince() + patience() : kNever);
    }
    consider(m_register.heardAt() + m_timing.promise);
    // Whatever is left over from now is done within this moment's next event.
    return next;
}

} // namespace clustd::election
