#include "election/nominee.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::election {

Nominee::Nominee(const StepClock &clock, const ClusterMembers &cluster, const LocalMachine &local,
    const KnownMaster &knownMaster)
    : m_clock(clock)
    , m_cluster(cluster)
    , m_local(local)
    , m_knownMaster(knownMaster)
{
}

void Nominee::record(const NodeId &successor, bool acceptsLoss, const ReleasedIncarnation &release)
{
    m_namedSuccessor = {successor, acceptsLoss, m_clock.now() + m_clock.timing().promise, release};
}

bool Nominee::isNamedSuccessor(const NodeId &id) const
{
    return id == m_namedSuccessor.id
        && m_clock.now() < std::min(m_namedSuccessor.awaitedUntil, m_calledUntil);
}

bool Nominee::awaitsSuccessor() const
{
    if (!m_local.dataRules()
        || m_clock.now() >= std::min(m_namedSuccessor.awaitedUntil, m_calledUntil))
        return false;
    const Peer *peer = m_cluster.findPeer(m_namedSuccessor.id);
    if (!peer || !m_cluster.hears(peer->id))
        return false;
    const bool isBehind = peer->service.data && peer->service.data < m_local.service().data;
    return m_namedSuccessor.acceptsLoss || (peer->isEligible && !isBehind);
}

std::optional<Nomination> Nominee::nominationToRelay(
    const std::optional<ReleasedIncarnation> &lastRelease) const
{
    const NamedSuccessor &named = m_namedSuccessor;
    if (m_knownMaster.current() || m_clock.now() >= named.awaitedUntil || named.id == NodeId{}
        || lastRelease != named.release || mutated(Mutation::RelayNamesNoSuccessor))
        return std::nullopt;
    return Nomination{named.id, named.acceptsLoss};
}

} // namespace clustd::election
