#include "election/cluster_members.h"

#include "election/mutation.h"
#include "election/quorum.h"

#include <algorithm>
#include <memory>

namespace clustd::election {

namespace {
/// Bounds the broadcasts, because a machine that has the secret can use any number of names.
constexpr std::size_t kNonMembersMax = 16;

std::string describe(const std::vector<Member> &members)
{
    std::string text;
    for (const Member &member : members)
        text += (text.empty() ? "" : ", ") + member.id.value()
            + (member.isWitness ? " (witness)" : "");
    return "{" + text + "}";
}

std::string describe(const Epoch &epoch)
{
    return std::to_string(epoch.term.value()) + "." + std::to_string(epoch.n);
}
} // namespace

ClusterMembers::ClusterMembers(const StepClock &clock, Outbox &outbox, const VoteRecord &votes,
    NodeId self, WantedChanged wanted)
    : m_clock(clock)
    , m_outbox(outbox)
    , m_votes(votes)
    , m_self(std::move(self))
    , m_wanted(std::move(wanted))
{
}

void ClusterMembers::configure(const WantedChanged &wanted, const std::optional<Recovery> &recovery)
{
    m_wanted = wanted;
    applySetFromFile();
    updateMembers(recovery);
    for (const Peer &peer : m_peers.all())
        compareWanted(peer);
}

bool ClusterMembers::isWitnessByFile(const NodeId &id) const
{
    const WantedMembers &wanted = m_wanted.wanted;
    return wanted && std::any_of((*wanted).begin(), (*wanted).end(), [&id](const Member &member) {
        return member.id == id && member.isWitness;
    });
}

void ClusterMembers::compareWanted(const Peer &peer)
{
    const bool isComparable = peer.wanted && m_wanted.complete && m_wanted.wanted;
    if (isComparable && *peer.wanted != *m_wanted.wanted) {
        m_outbox.raiseAlarm(ElectionAlarm::VoterSetMismatch, peer.id, m_votes.term(),
            "the configuration of " + peer.id.value() + " names the voters "
                + describe(*peer.wanted) + ", but this one names " + describe(*m_wanted.wanted)
                + " -> the current voter set stays in force until both agree");
    } else {
        m_outbox.clearAlarm(ElectionAlarm::VoterSetMismatch, peer.id, m_votes.term());
    }
}

void ClusterMembers::applySetFromFile()
{
    if (!mutated(Mutation::SetFromFiles) && !mutated(Mutation::SetFromFilesWithHash))
        return;
    if (m_set && m_wanted.wanted) {
        m_set = std::make_shared<const VoterSet>(m_set->epoch(), *m_wanted.wanted);
        m_outbox.requestWrite();
    }
}

void ClusterMembers::adopt(const SharedVoterSet &set, const NodeId &from)
{
    m_outbox.trace([&] {
        return "voter set " + describe(set->epoch()) + " " + describe(set->members()) + " from "
            + from.value() + " is newer than " + describe(m_set->epoch()) + " -> adopted";
    });
    m_set = withClusterId(set);
    m_provenSet.reset();
    m_outbox.requestWrite();
    updateMembers();
}

void ClusterMembers::adoptMissingFields(const VoterSet &set)
{
    const Identity &own = m_set->identity();
    const bool isBetter = set.identity().number != 0 && !own.isSettled
        && (own.number == 0 || set.identity().isSettled);
    const bool hasPolicy = m_set->policy() == SetPolicy{} && set.policy() != SetPolicy{};
    if ((!isBetter && !hasPolicy) || set.epoch() != m_set->epoch()
        || set.members() != m_set->members())
        return;
    m_set = std::make_shared<const VoterSet>(set.epoch(), set.members(),
        isBetter ? set.identity() : own, hasPolicy ? set.policy() : m_set->policy());
    m_outbox.requestWrite();
}

void ClusterMembers::beginChange(VoterSet next, const std::string &what)
{
    m_oldSet = std::exchange(m_set, std::make_shared<const VoterSet>(std::move(next)));
    m_outbox.requestWrite();
    m_outbox.trace([&] {
        return "voter set " + describe(m_oldSet->epoch()) + " -> " + describe(m_set->epoch()) + " "
            + describe(m_set->members()) + ": " + what;
    });
    updateMembers();
}

void ClusterMembers::completeChange()
{
    m_outbox.trace([&] {
        return "voter set " + describe(m_set->epoch())
            + " is stored by a majority -> change complete";
    });
    m_oldSet.reset();
    m_provenSet.reset();
    updateMembers();
}

void ClusterMembers::abandonChange()
{
    if (m_oldSet && !m_provenSet)
        m_provenSet = m_oldSet;
    m_oldSet.reset();
    updateMembers();
}

bool ClusterMembers::isVoter() const
{
    return m_set && m_set->contains(m_self);
}

bool ClusterMembers::isSetHeld() const
{
    return isMajority(*m_set, [this](const NodeId &id) {
        if (id == m_self)
            return m_outbox.durableSet() && m_outbox.durableSet()->epoch() == m_set->epoch();
        const Peer *peer = m_peers.find(id);
        return peer && peer->held && peer->held->epoch() == m_set->epoch();
    });
}

bool ClusterMembers::isSetOfOwnTerm(const Mandate &mandate) const
{
    return m_set->epoch().term >= mandate.token;
}

bool ClusterMembers::isForeign(const SharedVoterSet &set) const
{
    if (!set || !m_set || mutated(Mutation::ForeignersCount))
        return false;
    const Identity &own = m_set->identity();
    const Identity &its = set->identity();
    if (own.isSettled || !its.isSettled || own.number == its.number)
        return own.contradicts(its);
    // A new cluster has no confirmed id yet. It recognizes another cluster by its members, most of
    // which are in neither the configuration nor the voter set.
    return !isMajority(*set, [this](const NodeId &id) {
        return m_set->contains(id) || id == m_self
            || std::find(m_wanted.others.begin(), m_wanted.others.end(), id)
            != m_wanted.others.end();
    });
}

bool ClusterMembers::isUnwritten(const DataPosition &position) const
{
    return position.token == Term{} || m_set->epoch().term == Term{};
}

bool ClusterMembers::isBelowFloor(const std::optional<DataPosition> &position) const
{
    return m_set && position && !isUnwritten(*position) && *position < m_set->policy().floor
        && !mutated(Mutation::NoFloor);
}

void ClusterMembers::updateMembers(const std::optional<Recovery> &recovery)
{
    std::vector<NodeId> members = m_wanted.others;
    for (const SharedVoterSet &set : {m_set, m_oldSet}) {
        if (!set)
            continue;
        for (const Member &member : set->members())
            members.push_back(member.id);
    }
    if (recovery)
        members.insert(members.end(), recovery->known().begin(), recovery->known().end());
    std::erase(members, m_self);
    for (const NodeId &gone : m_peers.keepOnly(members)) {
        m_outbox.clearAlarm(ElectionAlarm::InvalidTerm, gone, m_votes.term());
        m_outbox.clearAlarm(ElectionAlarm::ForeignState, gone, m_votes.term());
        m_outbox.clearAlarm(ElectionAlarm::VoterSetMismatch, gone, m_votes.term());
        // It keeps receiving the voter set, from which it learns of its removal.
        addNonMember(gone);
    }
    std::erase_if(m_nonMembers, [this](const NodeId &id) { return isMember(id); });
}

void ClusterMembers::addNonMember(const NodeId &id)
{
    if (std::find(m_nonMembers.begin(), m_nonMembers.end(), id) != m_nonMembers.end())
        return;
    if (m_nonMembers.size() >= kNonMembersMax)
        m_nonMembers.erase(m_nonMembers.begin());
    m_nonMembers.push_back(id);
}

bool ClusterMembers::isTrusted(const NodeIncarnation &who) const
{
    return isMember(who.machine) || mutated(Mutation::StrangersCount)
        || (m_votes.promise().holder() == who && m_clock.now() < m_votes.promise().until());
}

void ClusterMembers::recordIncarnation(Peer &peer, Incarnation incarnation)
{
    if (peer.incarnation == incarnation)
        return;
    peer.incarnation = incarnation;
    m_newestIncarnationAt = m_clock.now();
    peer.isEligible = false;
    peer.service.data.reset();
    peer.service.origin = 0;
    peer.held.reset();
    peer.forgetData(m_clock.now());
    peer.quietUntil.reset();
}

bool ClusterMembers::hears(const NodeId &id) const
{
    if (id == m_self)
        return true;
    const Peer *peer = m_peers.find(id);
    return peer && peer->isHeardWithin(3 * m_clock.timing().heartbeat, m_clock.now());
}

std::size_t ClusterMembers::heardVoters() const
{
    std::size_t heard = 0;
    for (const Member &member : m_set->members())
        heard += hears(member.id) ? 1U : 0U;
    return heard;
}

void ClusterMembers::watchQuorum()
{
    if (!m_set)
        return;
    const std::size_t heard = heardVoters();
    const bool isHeard = heard >= m_set->majority();
    if (m_isQuorumHeard == isHeard)
        return;
    if (!m_isQuorumHeard
        && (isHeard || m_clock.now() < m_clock.startedAt() + m_clock.timing().promise)) {
        // A process that has just started reports nothing.
        if (isHeard)
            m_isQuorumHeard = true;
        return;
    }
    m_isQuorumHeard = isHeard;
    m_outbox.notice(isHeard ? EventKind::QuorumRegained : EventKind::QuorumLost, m_self,
        m_votes.term(),
        "voters reachable: " + std::to_string(heard) + " of " + std::to_string(m_set->size()) + ", "
            + std::to_string(m_set->majority()) + " needed -> "
            + (isHeard ? "a master can be elected" : "no master can be elected"));
}

bool ClusterMembers::isMember(const NodeId &machine) const
{
    return machine == m_self || m_peers.find(machine) != nullptr;
}

SharedVoterSet ClusterMembers::withClusterId(const SharedVoterSet &set) const
{
    const Identity &own = m_set->identity();
    if (own.number == 0 || set->identity().number != 0)
        return set;
    return std::make_shared<const VoterSet>(set->epoch(), set->members(), own, set->policy());
}

} // namespace clustd::election
