// What must hold after each step, whatever came before it. No rule is decided here: where one of
// these is broken the rules have a fault, and a machine that does not know what it is must not go
// on as master.

#include "election/election_engine.h"
#include "util/assert.h"

namespace clustd::election {

void ElectionEngine::checkInvariants() const
{
    // A deliberate mistake is for the simulator's judge to find, who sees all machines.
    if (isAnyMutated())
        return;
    // V4: it knows its state, or it asks for it and does nothing else.
    CLUSTD_ASSERT(bool(m_set) != m_recovery.has_value());
    const int roles = int(m_recovery.has_value()) + int(m_turn.has_value())
        + int(m_question.has_value()) + int(m_candidacy.has_value()) + int(m_mandate.has_value());
    CLUSTD_ASSERT(roles <= 1);

    // V2, S1: what is on disk is never taken back, and all that was decided is on its way there.
    CLUSTD_ASSERT(!m_gate.isTouched());
    CLUSTD_ASSERT(m_set || !m_gate.isWriting());
    if (const std::optional<DurableState> &stored = m_gate.durable()) {
        CLUSTD_ASSERT(stored->term <= m_term);
        CLUSTD_ASSERT(stored->term < m_term || !stored->votedFor || stored->votedFor == m_votedFor);
        CLUSTD_ASSERT(stored->set->epoch() <= m_set->epoch());
    }

    if (m_candidacy) {
        CLUSTD_ASSERT(m_candidacy->term == m_term && m_votedFor == m_self);
        CLUSTD_ASSERT(m_promise.holder() == m_self); // V1: its own vote promises, too
        CLUSTD_ASSERT(!m_released.covers(m_self, m_candidacy->term)); // V6
    }
    CLUSTD_ASSERT((m_master == m_self) == m_mandate.has_value());
    CLUSTD_ASSERT(!m_master || m_mandate || m_now < m_masterUntil);
    CLUSTD_ASSERT(!m_oldSet || (m_mandate && m_oldSet->epoch() < m_set->epoch())); // S3
    if (m_mandate)
        checkMandate();
    // G8: an incarnation that has begun nothing can go on, as far as it knows the state file.
    CLUSTD_ASSERT(m_memory.unfinished != IncarnationMemory::Unfinished::Nothing || !m_gate.durable()
        || goOnRefusal(m_memory, m_gate.durable(), m_timing).empty());
    CLUSTD_ASSERT(m_wakeAt > m_now);
}

void ElectionEngine::checkMandate() const
{
    const Mandate &mandate = *m_mandate;
    CLUSTD_ASSERT(mandate.token <= mandate.heartbeatTerm && mandate.heartbeatTerm <= m_term);
    CLUSTD_ASSERT(m_votedFor == m_self);
    CLUSTD_ASSERT(isDurable(mandate.heartbeatTerm)); // M2, M4: asked for after it was stored
    CLUSTD_ASSERT(mandate.phase != Phase::None);
    CLUSTD_ASSERT(mandate.phase != Phase::Stopping || mandate.handOver);
    if (mandate.isFencing()) {
        CLUSTD_ASSERT(!mandate.renewal && mandate.recoverAskers.empty());
        return;
    }
    // M3, U1: a master that is past q + L - D is stopping by force, or is suspended outside M4.
    CLUSTD_ASSERT(isSuspended() == mandate.suspension.has_value());
    CLUSTD_ASSERT(isSuspended() ? !mandate.renewal : m_now < mandate.lease.fenceAt());
    // M4
    CLUSTD_ASSERT((mandate.renewal ? mandate.renewal->term : mandate.heartbeatTerm) == m_term);
}

} // namespace clustd::election
