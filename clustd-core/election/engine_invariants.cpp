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
    CLUSTD_ASSERT(bool(m_cluster.set()) != m_recovery.has_value());
    const int roles = int(m_recovery.has_value()) + int(m_preVoter.hasTurn())
        + int(m_preVoter.isAsking()) + int(m_candidacy.has_value()) + int(m_mandate.has_value());
    CLUSTD_ASSERT(roles <= 1);

    // V2, S1: what is on disk is never taken back, and all that was decided is on its way there.
    CLUSTD_ASSERT(!m_outbox.gate().isTouched());
    CLUSTD_ASSERT(m_cluster.set() || !m_outbox.gate().isWriting());
    if (const std::optional<DurableState> &stored = m_outbox.gate().durable()) {
        CLUSTD_ASSERT(stored->term <= m_votes.term());
        CLUSTD_ASSERT(stored->term < m_votes.term() || !stored->votedFor
            || stored->votedFor == m_votes.votedFor());
        CLUSTD_ASSERT(stored->set->epoch() <= m_cluster.set()->epoch());
    }

    if (m_candidacy) {
        CLUSTD_ASSERT(m_candidacy->term == m_votes.term() && m_votes.votedFor() == m_self);
        CLUSTD_ASSERT(m_votes.promise().holder() == m_self); // V1: its own vote promises, too
        CLUSTD_ASSERT(!m_released.covers(m_self, m_candidacy->term)); // V6
    }
    CLUSTD_ASSERT((m_knownMaster.current() == m_self) == m_mandate.has_value());
    CLUSTD_ASSERT(
        !m_knownMaster.current() || m_mandate || m_clock.now() < m_knownMaster.expiresAt());
    CLUSTD_ASSERT(!m_cluster.oldSet()
        || (m_mandate && m_cluster.oldSet()->epoch() < m_cluster.set()->epoch())); // S3
    if (m_mandate)
        checkMandate();
    // G8: an incarnation that has begun nothing can go on, as far as it knows the state file.
    CLUSTD_ASSERT(m_memory.unfinished != IncarnationMemory::Unfinished::Nothing
        || !m_outbox.gate().durable()
        || goOnRefusal(m_memory, m_outbox.gate().durable(), m_timing).empty());
    CLUSTD_ASSERT(m_wakeAt > m_clock.now());
}

void ElectionEngine::checkMandate() const
{
    const Mandate &mandate = *m_mandate;
    CLUSTD_ASSERT(
        mandate.token <= mandate.heartbeatTerm && mandate.heartbeatTerm <= m_votes.term());
    CLUSTD_ASSERT(m_votes.votedFor() == m_self);
    CLUSTD_ASSERT(
        m_outbox.isDurable(mandate.heartbeatTerm)); // M2, M4: asked for after it was stored
    CLUSTD_ASSERT(mandate.phase != Phase::None);
    CLUSTD_ASSERT(mandate.phase != Phase::Stopping || mandate.handOver);
    if (mandate.isFencing()) {
        CLUSTD_ASSERT(!mandate.renewal && mandate.recoverAskers.empty());
        return;
    }
    // M3, U1: a master that is past q + L - D is stopping by force, or is suspended outside M4.
    CLUSTD_ASSERT(isSuspended() == mandate.suspension.has_value());
    CLUSTD_ASSERT(isSuspended() ? !mandate.renewal : m_clock.now() < mandate.lease.fenceAt());
    // M4
    CLUSTD_ASSERT(
        (mandate.renewal ? mandate.renewal->term : mandate.heartbeatTerm) == m_votes.term());
}

} // namespace clustd::election
