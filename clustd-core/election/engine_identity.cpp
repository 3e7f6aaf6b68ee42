// S6: which cluster this is, and what becomes of the state of another one.

#include "election/election_engine.h"
#include "election/quorum.h"

#include <algorithm>

namespace clustd::election {

bool ElectionEngine::isForeign(const SharedVoterSet &set) const
{
    if (!set || !m_set || mutated(Mutation::ForeignersCount))
        return false;
    const Identity &own = m_set->identity();
    const Identity &its = set->identity();
    if (own.isSettled || !its.isSettled || own.number == its.number)
        return own.contradicts(its);
    // In its first moments a cluster has no settled number and knows another one by its members:
    // most of them are named neither by the file nor by the set in force.
    return !isMajority(*set, [this](const NodeId &id) {
        return m_set->contains(id) || id == m_self.machine
            || std::find(m_wanted.others.begin(), m_wanted.others.end(), id)
            != m_wanted.others.end();
    });
}

/// Name, ids and secret are the same, the cluster is not: a disk or a state folder was moved, or an
/// address leads elsewhere. Whose state is the wrong one? That of a machine which hears no majority
/// of its own cluster, while the other one has a master, and is the one that its file names.
void ElectionEngine::onForeigner(const Received &event, const SharedVoterSet &itsSet)
{
    const NodeId &from = event.from.machine;
    if (Peer *peer = m_peers.find(from)) {
        peer->foreignAt = m_now;
        peer->isEligible = false;
    }
    m_alarms.raise(ElectionAlarm::ForeignState, from, m_term,
        from.value()
            + " has the state of another cluster and is ignored. A disk or state_dir was moved, or "
              "an address in cluster.machines is wrong. That machine joins when it hears from this "
              "cluster's master. If there is no master, or each cluster has one (split brain), "
              "give up one of the two clusters. The data that only that cluster has written will "
              "be LOST, and may be the newest: save them first. Then stop clustd on its machines, "
              "delete 'vote' and 'commitment' in their state_dir and start clustd again. See 'A "
              "lost machine has come back' in /usr/share/doc/clustd/TROUBLESHOOTING.md",
        m_effects.notices);
    const auto isOfFile = [this](const NodeId &id) {
        return id == m_self.machine
            || std::find(m_wanted.others.begin(), m_wanted.others.end(), id)
            != m_wanted.others.end();
    };
    // Of two that are a majority by themselves one yields, by what both see alike.
    const auto rank
        = [](const VoterSet &set) { return std::pair(set.epoch().term, set.identity().number); };
    const bool isAlone = m_set->size() == 1 ? itsSet->size() > 1 || rank(*itsSet) > rank(*m_set)
                                            : heardVoters() < m_set->majority();
    if (!std::holds_alternative<Heartbeat>(event.message) || !isMajority(*itsSet, isOfFile)
        || m_promise.isStartingUp(m_now) || !isAlone || !m_foreignState.empty())
        return;
    m_foreignState
        = "the state stored here does not belong to the configured cluster, whose master is "
        + from.value();
    if (m_candidacy)
        giveUp("this machine's state file belongs to another cluster");
    endCampaign();
    if (isLeading())
        startFencing(m_foreignState);
}

/// A machine that knows of no number, or of one that is not settled, takes that of the same set: a
/// release that knew no numbers has stored it without.
void ElectionEngine::takeNumber(const VoterSet &set)
{
    const Identity &own = m_set->identity();
    const bool isBetter = set.identity().number != 0 && !own.isSettled
        && (own.number == 0 || set.identity().isSettled);
    // The same holds for the policy (J1).
    const bool hasPolicy = m_set->policy() == SetPolicy{} && set.policy() != SetPolicy{};
    if ((!isBetter && !hasPolicy) || set.epoch() != m_set->epoch()
        || set.members() != m_set->members())
        return;
    m_set = std::make_shared<const VoterSet>(set.epoch(), set.members(),
        isBetter ? set.identity() : own, hasPolicy ? set.policy() : m_set->policy());
    m_gate.touch();
}

/// A set that a master without numbers made belongs to this cluster all the same.
SharedVoterSet ElectionEngine::withOwnNumber(const SharedVoterSet &set) const
{
    const Identity &own = m_set->identity();
    if (own.number == 0 || set->identity().number != 0)
        return set;
    return std::make_shared<const VoterSet>(set->epoch(), set->members(), own, set->policy());
}

/// The master gives the cluster a number in two steps, each a set like any other (S1, S2): one that
/// is proposed may be lost with its master, and another one be proposed. Once a majority holds it
/// every later master knows it, so it is settled, and from then on it tells clusters apart.
/// @return whether a set was issued
bool ElectionEngine::considerIdentity()
{
    const Identity own = m_set->identity();
    if (own.isSettled)
        return false;
    const auto doesMajority = [this](auto holds) {
        return isMajority(*m_set, [&](const NodeId &id) {
            const Peer *peer = m_peers.find(id);
            const SharedVoterSet &held = id == m_self.machine ? durableSet()
                : peer                                        ? peer->held
                                                              : SharedVoterSet{};
            return held && holds(*held);
        });
    };
    if (own.number == 0) {
        // One of any majority would have told a number that is settled already.
        if (!doesMajority([](const VoterSet &) { return true; }))
            return false;
        issueSet(m_set->members(), Identity{(m_random.next() >> 1U) | 1U, false}, m_set->policy(),
            "cluster id proposed");
        return true;
    }
    if (m_set->epoch().term != m_term) {
        issueSet(m_set->members(), "same voters, new term");
        return true;
    }
    if (!doesMajority([this](const VoterSet &held) {
            return held.epoch() == m_set->epoch() && held.identity() == m_set->identity();
        }))
        return false;
    issueSet(m_set->members(), Identity{own.number, true}, m_set->policy(), "cluster id confirmed");
    return true;
}

} // namespace clustd::election
