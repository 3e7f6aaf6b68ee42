// T4, E11: whether this machine may campaign in the register that answers, and what it stores to
// decide that after a restart.

#include "election/kept_set.h"
#include "election/mutation.h"
#include "election/register_election.h"

#include <algorithm>

namespace clustd::election {
namespace {

constexpr const char *kByRegister = "etcd ";

} // namespace

/// No single property identifies an etcd. A restore can change its cluster ID, two installations
/// with default settings share one, and its endpoints change with its members.
bool RegisterElection::isOwnRegister(bool hasValue) const
{
    const std::string &stored = m_commitment.elector;
    if (stored.empty() || mutated(Mutation::AnyRegisterIsOwn))
        return true;
    // Transition handles another mode, but needs the voter set of the state file.
    if (!stored.starts_with(kByRegister))
        return m_gate.durable().has_value();
    const bool isSameId = stored == m_elector;
    if (!isSameId && mutated(Mutation::RestoreNeedsConfirmation))
        return false;
    const bool isSamePlace
        = m_commitment.endpoints.empty() ? isSameId : m_commitment.endpoints == m_registerEndpoints;
    return stored.ends_with(' ' + m_registerKey)
        && int(isSameId) + int(isSamePlace) + int(hasValue) >= 2;
}

void RegisterElection::identifyRegister(const RegisterSeen &event, bool isRenewal)
{
    const std::string before
        = std::exchange(m_elector, kByRegister + event.store + ' ' + m_registerKey);
    const std::optional<MasterRecord> &record = event.state.record;
    // A value that appears later was written by a new machine, and is no sign of a restore.
    const bool staysForeign = m_isForeign && before == m_elector;
    m_isForeign = staysForeign || !isOwnRegister(record.has_value());
    if (!m_isForeign)
        return considerTransition();
    if (staysForeign && isRenewal && record
        && (record->movedFrom == m_commitment.elector || mutated(Mutation::AnyMasterConfirms)))
        return confirmMove();
    m_alarms.raise(ElectionAlarm::RegisterChanged, m_self.machine, m_term,
        "the state of " + m_self.machine.value() + " belongs to '" + m_commitment.elector
            + "', but its configuration leads to '" + m_elector + "', so it cannot become master",
        m_effects.notices);
    if (isLeading())
        startFencing("another " + m_registerName + " answers at the configured endpoints");
}

void RegisterElection::confirmMove()
{
    m_isForeign = false;
    m_movedFrom = m_commitment.elector;
    considerTransition();
    if (m_highestSaid > m_term) // The term of a state file that was set aside must not be lost.
        setTerm(m_highestSaid, std::nullopt);
    followRegisterTerm();
}

void RegisterElection::considerTransition()
{
    m_alarms.clear(ElectionAlarm::RegisterChanged, m_self.machine, m_term, m_effects.notices);
    if (!m_transition) {
        const bool isSameMode = m_commitment.elector.starts_with(kByRegister);
        m_transition.emplace(
            isSameMode ? std::nullopt : m_gate.durable(), m_elector, m_self.machine);
        for (const NodeId &id : presentMachines()) {
            if (std::ranges::count(m_stillBound, id) == 0)
                m_transition->noteHere(id);
        }
    }
    if (!m_transition->isOver()) {
        m_alarms.raise(ElectionAlarm::Recovering, m_self.machine, m_term,
            m_transition->text()
                + " -> this machine cannot become master until they use the same method. If they "
                  "are permanently lost, run 'clustd adopt'.",
            m_effects.notices);
        return;
    }
    m_alarms.clear(ElectionAlarm::Recovering, m_self.machine, m_term, m_effects.notices);
    if (!m_commitment.endpoints.empty() && m_commitment.endpoints != m_registerEndpoints)
        m_gate.touch();
    m_commitment.endpoints = m_registerEndpoints;
    if (m_commitment.elector == m_elector)
        return;
    if (!m_commitment.elector.empty()) {
        m_movedUntil = m_now + std::max(m_timing.promise, m_commitment.promise);
        m_gate.touch();
    }
    m_commitment.elector = m_elector;
    m_commitment.promise = {};
}

void RegisterElection::on(const Adopted &event)
{
    if (m_isForeign) {
        confirmMove();
    } else if (m_transition) {
        m_transition->giveUp(event.gone);
        considerTransition();
    }
}

void RegisterElection::storeState()
{
    const bool isMember = !m_isForeign && m_transition && m_transition->isOver();
    // What an earlier release did not store can wait until the start is over.
    if (const std::optional<DurableState> &stored = m_gate.durable(); isMember && stored
        && !m_gate.isWriting()
        && (m_now >= m_storePeersAt
            || (m_now >= m_settledAt && stored->commitment != m_commitment)))
        m_gate.touch();
    if (!m_gate.isTouched())
        return;
    // A file that names nobody else does not mean that this machine may elect itself.
    m_set = keptSet(m_set, m_wanted.others.empty() ? WantedChanged{} : m_wanted, m_self.machine);
    if (isMember) {
        m_commitment.others = presentMachines();
        m_storePeersAt = kNever;
    }
    m_effects.persist = m_gate.begin({m_term, m_votedFor, m_set, m_commitment});
}

std::vector<NodeId> RegisterElection::presentMachines() const
{
    std::vector<NodeId> present;
    for (const Peer &peer : m_peers.all()) {
        if (peer.incarnation != Incarnation{})
            present.push_back(peer.id);
    }
    return present;
}

} // namespace clustd::election
