// G8: what another process needs in order to go on as this incarnation, and how it does.

#include "election/election_engine.h"
#include "util/assert.h"

#include <algorithm>

namespace clustd::election {

namespace {
/// Their numbers are remembered before they are used, so that not each heartbeat is news.
constexpr std::uint64_t kHeartbeatsAhead = 16;
/// For the same reason a promise is remembered as longer than it is, by so many heartbeats.
constexpr int kPromisedAhead = 3;
} // namespace

/// For the others this incarnation has paused. What is not remembered is what a pause costs, too:
/// who was heard, and whose turn it was.
void ElectionEngine::goOn(const IncarnationMemory &memory)
{
    CLUSTD_ASSERT(memory.self == m_self);
    CLUSTD_ASSERT(goOnRefusal(memory, m_outbox.gate().durable(), m_timing).empty());
    m_memory = memory;
    m_highestAnswer = memory.decided; // V6: the next campaign is for a higher term.
    m_votes.restorePromise(
        mutated(Mutation::PromiseForgotten) ? Promise(m_clock.now()) : memory.promise);
    for (const ReleasedIncarnation &released : memory.released) {
        m_released.note(released);
        if (released.node.machine == m_self.machine && released.upTo == kForEver)
            m_deadIncarnations.push_back(released.node.incarnation);
    }
    if (memory.master)
        goOnAsMaster(*memory.master);
}

/// M1: the lease is the one that it had. Each link that comes up is a chance to renew it. The
/// process before may have died before it told the guard.
void ElectionEngine::goOnAsMaster(const IncarnationMemory::Mastership &master)
{
    Lease lease(m_self.machine, m_timing);
    lease.goOn(mutated(Mutation::LeaseFromGoingOn) ? m_clock.now() : master.q);
    m_mandate.emplace(master.token, Instant::min(), std::move(lease));
    m_mandate->heartbeatTerm = master.term;
    m_mandate->grantTerm = master.term;
    m_mandate->phase = Phase::Active;
    m_seq = master.lastHeartbeat;
    m_knownMaster.beginTenure(master.token);
    m_approvals.beginTenure();
    m_outbox.moveDeadline({master.token, m_mandate->lease.until()});
}

/// Last of all in a step, so that nothing that was decided in it leaves without being remembered.
void ElectionEngine::remember(Effects &effects)
{
    bool isNews = false;
    const auto note = [&isNews](auto &known, const auto &now) {
        if (known == now)
            return;
        known = now;
        isNews = true;
    };
    note(m_memory.self, m_self);
    note(m_memory.unfinished, unfinished());
    note(m_memory.decided, std::max(m_memory.decided, m_votes.term()));
    if (const std::optional<DurableState> &stored = m_outbox.gate().durable()) {
        note(m_memory.term, stored->term);
        note(m_memory.set, stored->set->epoch());
    }
    if (!m_memory.promise.covers(m_votes.promise()))
        note(m_memory.promise, m_votes.promise().longerBy(kPromisedAhead * m_timing.heartbeat));
    // Whatever is new among them comes last.
    const std::optional<ReleasedIncarnation> last = m_released.last();
    if (last && (m_memory.released.empty() || m_memory.released.back() != *last))
        note(m_memory.released, m_released.newest(IncarnationMemory::kReleasedMax));
    std::optional<IncarnationMemory::Mastership> master;
    if (m_mandate && m_memory.unfinished == IncarnationMemory::Unfinished::Nothing)
        master = IncarnationMemory::Mastership{m_mandate->token, m_mandate->heartbeatTerm,
            (m_seq / kHeartbeatsAhead + 1) * kHeartbeatsAhead, m_mandate->lease.q(),
            m_timing.lease};
    note(m_memory.master, master);
    if (isNews)
        effects.remember = m_memory;
}

IncarnationMemory::Unfinished ElectionEngine::unfinished() const
{
    if (m_candidacy)
        return IncarnationMemory::Unfinished::Campaign;
    const bool isQuiet = !m_mandate
        || (m_mandate->phase == Phase::Active && !m_mandate->renewal && !m_cluster.oldSet()
            && !m_outbox.gate().isWriting());
    return isQuiet ? IncarnationMemory::Unfinished::Nothing
                   : IncarnationMemory::Unfinished::Mandate;
}

} // namespace clustd::election
