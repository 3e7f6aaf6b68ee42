#include "election/data_judge.h"

#include "election/first_copy.h"
#include "election/mutation.h"
#include "election/set_change.h"
#include "election/trace_text.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

DataJudge::DataJudge(const StepClock &clock, const VoteRecord &votes, const ClusterMembers &cluster,
    const LocalMachine &local, const ReplicaTracker &replicas)
    : m_clock(clock)
    , m_votes(votes)
    , m_cluster(cluster)
    , m_local(local)
    , m_replicas(replicas)
{
}

std::optional<Refusal> DataJudge::dataRefusal(const NodeIncarnation &asker,
    const std::optional<DataPosition> &position, Instant since, bool isEligible) const
{
    // Skip the comparison if this machine has already promised to support this candidate. The
    // candidate's data passed the comparison when the promise was given.
    const bool isPromised
        = m_votes.promise().holder() == asker && m_clock.now() < m_votes.promise().until();
    if (isPromised || mutated(Mutation::DataIgnored))
        return std::nullopt;
    if (m_local.refusesAsLearner(position) || m_cluster.isBelowFloor(position))
        return Refusal::OlderData;
    if (!m_local.dataRules())
        return std::nullopt; // A witness has no position to compare.
    if (position == kLossAccepted)
        return std::nullopt;
    if (!m_local.lastRead()
        || (m_local.lastRead()->askedAt < since && !mutated(Mutation::OldReadingCounts)))
        return Refusal::ReadingData;
    if (m_local.areDataAbsent())
        return m_local.mayVoteWithoutData(asker.machine, position)
            ? std::nullopt
            : std::optional(Refusal::ReadingData);
    const DataPosition local = m_local.countedPosition(m_local.lastRead()->position);
    if (position && m_cluster.isUnwritten(*position) && m_cluster.isUnwritten(local)
        && !mutated(Mutation::EmptyCopyWins)) {
        const Peer *peer = m_cluster.findPeer(asker.machine);
        const FirstCopy remote{*position, peer ? peer->service.origin : 0};
        if (FirstCopy{local, m_local.lastRead()->origin}.yieldsTo(remote))
            return std::nullopt;
        if (remote.databaseId != m_local.lastRead()->origin)
            return Refusal::OlderData;
    }
    // A replica never follows a master that is missing from its configuration file, so electing
    // such a candidate would block synchronous commits. Refuse the candidate if this machine has
    // the same data and can be master instead (J1).
    const bool isListed = !m_cluster.configured().complete
        || std::ranges::count(m_cluster.configured().others, asker.machine) > 0;
    if (!isListed && m_replicas.isSynchronous() && position == local && isEligible)
        return Refusal::OlderData;
    if (position && *position >= local)
        return std::nullopt;
    // The candidate's data are older than this machine's. If this machine can be master, refuse the
    // vote, because electing this machine would lose fewer writes. Otherwise, accept a lag of up to
    // max_lag.
    return position && m_clock.now() >= m_toleratesLagFrom && m_replicas.mayLack(*position, local)
            && !isEligible
        ? std::nullopt
        : std::optional(Refusal::OlderData);
}

std::optional<DataPosition> DataJudge::claimedData() const
{
    return m_local.dataRules() && isLossAccepted() ? kLossAccepted : m_local.service().data;
}

std::string DataJudge::firstStartRefusal() const
{
    const std::optional<DataPosition> &position = m_local.service().data;
    if (!m_local.dataRules() || !position || !m_cluster.isUnwritten(*position) || isLossAccepted()
        || mutated(Mutation::EmptyCopyWins))
        return {};
    const FirstCopy local{*position, m_local.service().origin};
    const std::string choice
        = "'clustd switchover --to " + m_cluster.self().value() + " --accept-loss'";
    // D16: the replicas cannot tell what a primary has committed alone.
    const auto isSetAside = [this](const Member &member) {
        return member.isWitness && !m_cluster.isWitnessByFile(member.id);
    };
    if (m_local.isLearner() && !m_local.service().isInNewDirectory
        && countElectable(m_cluster.set()->members()) == 1
        && std::ranges::any_of(m_cluster.set()->members(), isSetAside)
        && !mutated(Mutation::RestoredSoleCopyWins))
        return "its data were replaced or its state was lost, so it may lack what it has committed "
               "alone: "
            + choice + " accepts that";
    std::string missing;
    std::string newer;
    if (!m_cluster.configured().complete || !m_cluster.configured().wanted)
        missing = "a configured machine has never connected, and may have data";
    std::vector<NodeId> holders = m_cluster.configured().others;
    std::erase_if(holders, [this](const NodeId &id) { return m_cluster.isWitnessByFile(id); });
    // A voter of the stored set may have data, whatever the configuration says of it (J1).
    for (const Member &member : m_cluster.set()->members()) {
        if (m_local.isLearner() && !member.isWitness && !m_cluster.hears(member.id))
            holders.push_back(member.id);
    }
    for (const NodeId &id : holders) {
        const Peer *peer = m_cluster.findPeer(id);
        const bool isReachable = peer && m_cluster.hears(id);
        if (isReachable && peer->service.data) {
            const FirstCopy remote{*peer->service.data, peer->service.origin};
            if (!m_cluster.isUnwritten(remote.position))
                return id.value() + " has newer data";
            const bool isLagTolerable
                = local.position.offset != 0 && m_replicas.mayLack(local.position, remote.position);
            if (local.isEmpty() && !remote.isEmpty())
                newer = id.value() + " has data, and this machine has none yet";
            else if (!local.isUnrelatedDatabase(remote) && !remote.yieldsTo(local)
                && !isLagTolerable)
                newer = id.value() + " has newer data";
        } else if (std::find(m_gone.begin(), m_gone.end(), id) != m_gone.end()) {
            continue;
        } else if (isReachable) {
            missing = id.value() + " has not reported its data position yet";
        } else {
            missing = id.value() + " does not answer, and may have the only data"
                + (m_local.hasNoData()
                        ? std::string()
                        : ": if it is permanently lost, " + choice + " starts without it");
        }
    }
    // Do not wait for the other machines to report their data if `clustd init` made this machine
    // the only voter and it has a database (S7). The operator has chosen that database for the
    // cluster.
    if (m_cluster.set()->size() == 1 && m_cluster.set()->contains(m_cluster.self())
        && !local.isEmpty() && m_cluster.set()->epoch().term != Term{} && !m_local.isLearner())
        missing.clear();
    const std::string rivals = missing.empty() ? rivalsText() : std::string();
    if (!rivals.empty() || !newer.empty() || !missing.empty())
        return !rivals.empty() ? rivals : !newer.empty() ? newer : missing;
    const std::optional<Term> lost = findMissingTenure();
    if (!lost)
        return {};
    return "its database " + std::string(m_local.hasNoData() ? "is empty, and " : "")
        + "lacks the commits of term " + number(*lost)
        + ", which the previous data directories have"
        + (m_local.hasNoData() ? std::string() : ": " + choice + " gives them up");
}

std::optional<Term> DataJudge::findMissingTenure() const
{
    const ServiceRecord &own = m_local.service();
    if (!own.data || !m_local.lastRead() || !m_cluster.set() || !m_cluster.isUnwritten(*own.data)
        || mutated(Mutation::OutdatedCopyWins))
        return std::nullopt;
    bool isNewDirectory = own.isInNewDirectory;
    Tenure newest = own.markedTenure;
    for (const Peer &peer : m_cluster.peers().all()) {
        isNewDirectory = isNewDirectory || peer.service.isInNewDirectory;
        newest = std::max(newest, peer.service.markedTenure);
    }
    const bool isContained = std::ranges::any_of(m_local.lastRead()->history,
        [&newest](const Tenure &tenure) { return tenure.isSameAs(newest); });
    return isNewDirectory && newest.term != Term{} && !isContained ? std::optional(newest.term)
                                                                   : std::nullopt;
}

bool DataJudge::isDatabaseOutdated() const
{
    return findMissingTenure() && !m_local.hasNoData();
}

std::vector<NodeId> DataJudge::machinesWithOlderData() const
{
    std::vector<std::pair<NodeId, FirstCopy>> copies;
    const auto add = [&](const NodeId &id, const ServiceRecord &record) {
        if (record.data && m_cluster.hears(id))
            copies.push_back({id, {*record.data, record.origin}});
    };
    add(m_cluster.self(), m_local.service());
    for (const Peer &peer : m_cluster.peers().all())
        add(peer.id, peer.service);
    std::vector<NodeId> machines;
    for (const auto &one : copies) {
        // A changed data directory publishes no token, however new its data are.
        if (std::ranges::any_of(copies, [&one](const auto &other) {
                return other.second.position > one.second.position
                    && (one.second.position.token != Term{}
                        || other.second.position.token == Term{})
                    && !one.second.isUnrelatedDatabase(other.second);
            }))
            machines.push_back(one.first);
    }
    return machines;
}

std::string DataJudge::onlyVoterRefusal() const
{
    if (!m_local.isLearner() || !m_local.hasOwnData() || m_cluster.set()->size() != 1
        || !m_cluster.isVoter())
        return {};
    for (const Peer &peer : m_cluster.peers().all()) {
        if (m_cluster.isWitnessByFile(peer.id) || std::ranges::count(m_gone, peer.id) > 0)
            continue;
        if (!m_cluster.hears(peer.id) || !peer.service.data)
            return peer.id.value() + " has not reported its data position yet";
        if (peer.service.data > m_local.service().data)
            return peer.id.value() + " has newer data";
    }
    return {};
}

std::string DataJudge::rivalsText() const
{
    const NodeId *first = nullptr;
    FirstCopy firstReplica;
    std::string rivals;
    const auto consider = [&](const NodeId &id, const ServiceRecord &record) {
        if (!record.data || record.origin == 0 || !m_cluster.isUnwritten(*record.data))
            return;
        const FirstCopy other{*record.data, record.origin};
        if (!first) {
            first = &id;
            firstReplica = other;
        } else if (rivals.empty() && firstReplica.isUnrelatedDatabase(other)) {
            rivals = first->value() + " and " + id.value()
                + " hold different databases: 'clustd switchover --to ID --accept-loss' decides "
                  "which one stays";
        }
    };
    consider(m_cluster.self(), m_local.service());
    for (const Peer &peer : m_cluster.peers().all()) {
        if (m_cluster.hears(peer.id))
            consider(peer.id, peer.service);
    }
    return rivals;
}

Term DataJudge::highestToken() const
{
    Term highest;
    // Treat a token that is billions of terms ahead as corrupt, and ignore it. Real elections never
    // get that far, and the other machines drop messages with such a term.
    const Term credible{m_votes.term().value() + kTermJumpMax / 2};
    const auto consider = [&](const std::optional<DataPosition> &data) {
        if (data && data->token <= credible)
            highest = std::max(highest, data->token);
    };
    consider(m_local.service().data);
    // If this machine is a learner, also consider the token that it read from its own data. A
    // learner's published position always has token 0, which hides the real token.
    if (m_local.isLearner() && m_local.lastRead())
        consider(m_local.lastRead()->position);
    for (const Peer &peer : m_cluster.peers().all())
        consider(peer.service.data);
    return highest;
}

void DataJudge::acceptLoss(Instant until, Term term)
{
    m_lossAcceptedUntil = until;
    m_lossAcceptedInTerm = term;
}

void DataJudge::recordPeerTerm(Term term)
{
    if (term > m_lossAcceptedInTerm)
        endLossAcceptance();
}

void DataJudge::stopWaitingFor(const std::vector<NodeId> &gone)
{
    m_gone.insert(m_gone.end(), gone.begin(), gone.end());
}

} // namespace clustd::election
