// S5: whose word counts here, and what becomes of everybody else's.

#include "election/election_engine.h"

#include <algorithm>

namespace clustd::election {
namespace {

/// Whoever holds the secret may name itself as it likes, but is not spoken to without end.
constexpr std::size_t kStrangersMax = 16;

} // namespace

bool ElectionEngine::isMember(const NodeId &machine) const
{
    return machine == m_self.machine || m_peers.find(machine) != nullptr;
}

/// A master that was taken out of the files stays master until it hands over: the promise to it was
/// made while it was a member, and editing a file moves no service.
bool ElectionEngine::isHeard(const NodeIncarnation &who) const
{
    return isMember(who.machine) || mutated(Mutation::StrangersCount)
        || (m_promise.holder() == who && m_now < m_promise.until());
}

bool ElectionEngine::counts(const NodeIncarnation &who) const
{
    const Peer *peer = m_peers.find(who.machine);
    const bool isForeigner
        = peer && peer->foreignAt != Instant::min() && peer->foreignAt >= peer->heardAt;
    return isHeard(who) && !isForeigner; // S6
}

/// Members are the machines of the file and of the set in force, S3: of both sets, V4: of every set
/// that a member told.
void ElectionEngine::meetMembers()
{
    std::vector<NodeId> members = m_wanted.others;
    for (const SharedVoterSet &set : {m_set, m_oldSet}) {
        if (!set)
            continue;
        for (const Member &member : set->members())
            members.push_back(member.id);
    }
    if (m_recovery)
        members.insert(members.end(), m_recovery->known().begin(), m_recovery->known().end());
    std::erase(members, m_self.machine);
    for (const NodeId &gone : m_peers.keepOnly(members)) {
        m_alarms.clear(ElectionAlarm::InvalidTerm, gone, m_term, m_effects.notices);
        m_alarms.clear(ElectionAlarm::ForeignState, gone, m_term, m_effects.notices);
        m_alarms.clear(ElectionAlarm::VoterSetMismatch, gone, m_term, m_effects.notices);
        // It is to learn that it was taken out, by the set that it is told.
        meetStranger(gone);
    }
    std::erase_if(m_strangers, [this](const NodeId &id) { return isMember(id); });
}

void ElectionEngine::meetStranger(const NodeId &id)
{
    if (std::find(m_strangers.begin(), m_strangers.end(), id) != m_strangers.end())
        return;
    if (m_strangers.size() >= kStrangersMax)
        m_strangers.erase(m_strangers.begin());
    m_strangers.push_back(id);
}

/// Its question is answered, which changes nothing here; what it claims is dropped as if it had
/// been lost on the way, so the promises hold as they do under loss.
void ElectionEngine::onStranger(const Received &event, const SharedVoterSet &itsSet)
{
    trace([&] {
        return event.from.machine.value() + " is not a machine of this cluster -> ignored";
    });
    if (const auto *question = std::get_if<Recover>(&event.message))
        onMessage(event, *question);
    else if (m_recovery)
        m_recovery->noteStranger(event.from.machine, itsSet);
}

} // namespace clustd::election
