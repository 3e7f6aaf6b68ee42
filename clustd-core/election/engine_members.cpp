// S5: whose word counts here, and what becomes of everybody else's.

#include "election/election_engine.h"

namespace clustd::election {

bool ElectionEngine::counts(const NodeIncarnation &who) const
{
    const Peer *peer = m_cluster.findPeer(who.machine);
    const bool isForeigner
        = peer && peer->foreignAt != Instant::min() && peer->foreignAt >= peer->heardAt;
    return m_cluster.isTrusted(who) && !isForeigner; // S6
}

/// Its question is answered, which changes nothing here; what it claims is dropped as if it had
/// been lost on the way, so the promises hold as they do under loss.
void ElectionEngine::onStranger(const Received &event, const SharedVoterSet &itsSet)
{
    m_outbox.trace([&] {
        return event.from.machine.value() + " is not a machine of this cluster -> ignored";
    });
    if (const auto *question = std::get_if<Recover>(&event.message))
        onMessage(event, *question);
    else if (m_recovery)
        m_recovery->noteStranger(event.from.machine, itsSet);
}

} // namespace clustd::election
