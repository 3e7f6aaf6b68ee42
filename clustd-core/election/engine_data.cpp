// Ensures that a machine with the most recent data becomes master (rules D1, D2, D4, D5 and D8).

#include "election/election_engine.h"
#include "election/first_copy.h"

#include <algorithm>

namespace clustd::election {

/// Updates the data position that this machine publishes to its peers. While no master is known, it
/// reads the position from the service, because the positions determine the order of candidates.
void ElectionEngine::considerData()
{
    if (m_local.isGivingUpData() && m_cluster.configured().role == MachineRole::Witness
        && !m_local.mustKeepData(m_mandate.has_value())) {
        SelfChanged witness = m_local.state();
        witness.data.reset();
        on(witness);
    }
    // Do not publish the service's data position while a master may still be writing. That is the
    // case while this machine is master or has promised to support a master. A candidate's promise
    // to itself does not count.
    const bool isBound
        = m_mandate || (m_clock.now() < m_votes.promise().freeForAll() && !m_candidacy);
    if (!m_local.dataRules() || isBound) {
        m_heldQuestion.reset();
        std::optional<DataPosition> now;
        // A master's published position contains its fencing token, with a placeholder offset of 0.
        if (m_local.dataRules() && m_mandate)
            now = DataPosition{m_mandate->token, 0};
        // Publish the position. If this master has a new fencing token, send it to the peers at
        // once. Replicas need the token to follow this master, and synchronous commits block until
        // they do.
        if (m_local.withholdPosition(now) && now)
            m_cluster.sendToAll(ownStatus());
    } else if (m_local.freeSince() == kNever) {
        m_local.beginPublishing();
    }
}

void ElectionEngine::on(const DataRead &event)
{
    if (!m_local.dataRules())
        return;
    if (m_local.recordRead(event)) {
        const char *why = "the database on this machine was replaced or restored";
        m_outbox.trace(
            [&] { return std::string(why) + " -> it must catch up before its vote counts"; });
        endCampaign();
        if (m_candidacy)
            giveUp(why);
        on(FenceNow{why}); // A tenure covers only the data with which it was won (D9).
    }
    if (m_local.areDataAbsent())
        on(FenceNow{"the database on this machine is missing"});
    reportPosition();
    if (isLeading() && event.position.token == m_mandate->token) {
        m_mandate->lag.recordPrimary(event.position, m_clock.now());
        if (event.isWhole && event.isReplicating && m_mandate->barriers.areRequested(event.askedAt))
            m_mandate->barriers.recordPrimaryPosition(event.position, event.askedAt);
    }
    trackRestart(event);
    if (m_local.publish(event, m_recovery))
        m_cluster.sendToAll(ownStatus());
    if (m_heldRequest && event.askedAt >= m_heldRequest->arrivedAt) {
        const HeldRequest held = *std::exchange(m_heldRequest, std::nullopt);
        answerRequest(held.from, held.message, held.arrivedAt);
    }
    if (m_heldQuestion && event.askedAt >= m_local.freeSince()) {
        const HeldQuestion held = *std::exchange(m_heldQuestion, std::nullopt);
        answerQuestion(held.from, held.message);
    }
}

/// Compares a candidate's data position with the local one. Returns the reason for refusing the
/// vote, or nothing if the candidate's data are recent enough (D1).
/// @param since a local position that was read before this time may be stale, and must be read
/// again (D2)
std::optional<Refusal> ElectionEngine::dataRefusal(
    const NodeIncarnation &asker, const std::optional<DataPosition> &position, Instant since) const
{
    // Skip the comparison if this machine has already promised to support this candidate. The
    // candidate's data passed the comparison when the promise was given.
    const bool isPromised
        = m_votes.promise().holder() == asker && m_clock.now() < m_votes.promise().until();
    if (isPromised || mutated(Mutation::DataIgnored))
        return std::nullopt;
    if (m_local.refusesAsLearner(asker.machine, position) || m_cluster.isBelowFloor(position))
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
    if (!isListed && isSynchronous() && position == local && standingRefusal().empty())
        return Refusal::OlderData;
    if (position && *position >= local)
        return std::nullopt;
    // The candidate's data are older than this machine's. If this machine can be master, refuse the
    // vote, because electing this machine would lose fewer writes. Otherwise, accept a lag of up to
    // max_lag.
    return position && m_clock.now() >= m_toleratesLagFrom && mayLack(*position, local)
            && !standingRefusal().empty()
        ? std::nullopt
        : std::optional(Refusal::OlderData);
}

/// Whether a machine whose data are at @p behind may become master although another machine has
/// newer data. Only asynchronous replication allows this, and only for a lag of up to max_lag (D6).
bool ElectionEngine::mayLack(const DataPosition &behind, const DataPosition &newest) const
{
    return !isSynchronous() && !m_cluster.isBelowFloor(behind) && behind.token == newest.token
        && newest.offset - behind.offset <= m_local.dataRules()->candidateLagMax;
}

/// Returns the voters on which a failover cannot rely. A machine in maintenance does not campaign,
/// but it may have the newest data when the master fails, and then refuses the other candidates.
std::vector<NodeId> ElectionEngine::blockingVoters() const
{
    std::vector<NodeId> voters;
    if (!m_cluster.set() || (m_local.dataRules() && !isSynchronous() && !limitsLag()))
        return voters;
    for (const Member &member : m_cluster.set()->members()) {
        const Peer *peer = m_cluster.findPeer(member.id);
        const bool mayBlock = member.id == m_self.machine
            ? m_local.state().maintenance && m_local.dataRules() && !m_mandate
            : m_cluster.hears(member.id) && peer->isInMaintenance
                && peer->membership.wantsSynchronous.has_value();
        if (mayBlock)
            voters.push_back(member.id);
    }
    return voters;
}

/// Returns the reason why this machine must not campaign at the cluster's first start (D8), or an
/// empty string if it may. The check keeps an empty machine from winning while the machine with the
/// real data is down or slow. It applies until a master of this cluster writes to the local data.
std::string ElectionEngine::firstStartRefusal() const
{
    const std::optional<DataPosition> &position = m_local.service().data;
    if (!m_local.dataRules() || !position || !m_cluster.isUnwritten(*position)
        || m_clock.now() < m_lossAcceptedUntil || mutated(Mutation::EmptyCopyWins))
        return {};
    const FirstCopy local{*position, m_local.service().origin};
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
                = local.position.offset != 0 && mayLack(local.position, remote.position);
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
            missing = id.value()
                + " does not answer, and may have the only data: if it is permanently lost, "
                  "'clustd switchover --to "
                + m_self.machine.value() + " --accept-loss' starts without it";
        }
    }
    // Do not wait for the other machines to report their data if `clustd init` made this machine
    // the only voter and it has a database (S7). The operator has chosen that database for the
    // cluster.
    if (m_cluster.set()->size() == 1 && m_cluster.set()->contains(m_self.machine)
        && !local.isEmpty() && m_cluster.set()->epoch().term != Term{} && !m_local.isLearner())
        missing.clear();
    const std::string rivals = missing.empty() ? rivalsText() : std::string();
    return !rivals.empty() ? rivals : !newer.empty() ? newer : missing;
}

/// Detects that two machines brought unrelated databases to the cluster's first start (D8). Returns
/// an error message, or an empty string if there is no such conflict. All machines report the
/// conflict, including those without data.
std::string ElectionEngine::rivalsText() const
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
    consider(m_self.machine, m_local.service());
    for (const Peer &peer : m_cluster.peers().all()) {
        if (m_cluster.hears(peer.id))
            consider(peer.id, peer.service);
    }
    return rivals;
}

/// Returns the highest fencing token in the data position of any machine. A candidate chooses a
/// term above this token, so that its writes rank as newer than all existing data. The token can be
/// higher than every stored term if the machines lost their state directories but kept their data.
Term ElectionEngine::highestToken() const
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

/// Handles an operator's `--accept-loss`. This machine starts an election at once, even if the
/// cluster is paused.
void ElectionEngine::on(const LossAccepted &event)
{
    if (m_mandate || m_candidacy || m_recovery || m_master)
        return;
    m_lossAcceptedUntil = m_calledUntil = event.until;
    m_lossAcceptedInTerm = kForEver;
    m_question.reset();
    startTurn(0);
}

std::optional<DataPosition> ElectionEngine::claimedData() const
{
    return m_local.dataRules() && m_clock.now() < m_lossAcceptedUntil ? kLossAccepted
                                                                      : m_local.service().data;
}

void ElectionEngine::on(const ReplicationSeen &event)
{
    if (event.number == m_replication.number)
        return;
    m_replication = event;
    m_replicationAt = m_clock.now();
    considerSetChange();
}

/// Returns the target membership of the voter set, which is normally the configured membership.
/// Under synchronous replication (D4), a replica's machine is listed as a witness, which votes but
/// cannot be elected, in two cases:
/// - The replica is still catching up with the committed writes.
/// - It is the only replica and has been lost. The change lets the master commit alone.
std::vector<Member> ElectionEngine::aimedMembers() const
{
    std::vector<Member> members = *m_cluster.configured().wanted;
    if (!isSynchronous())
        return members;
    const auto replicaCount = std::count_if(
        members.begin(), members.end(), [](const Member &member) { return !member.isWitness; });
    // A standby is a machine that does not vote but can be elected. The master must not commit
    // alone if there is one, because the standby could become master without those commits.
    const bool hasStandbys = m_cluster.configured().others.size() + 1 > members.size();
    // Look up this master's own entry, because --accept-loss can elect a machine that the voter set
    // lists as a witness. In that case, making the replica a witness too would leave only
    // witnesses.
    const Member *local = m_cluster.set()->find(m_self.machine);
    const bool mayCommitAlone = replicaCount == 2 && !hasStandbys && m_replication.number != 0
        && local && !local->isWitness;
    const bool isLate = m_clock.now() >= m_replicationAt + m_timing.failoverWithin;
    for (Member &member : members) {
        const auto &upToDate = m_replication.whole;
        if (member.isWitness || member.id == m_self.machine
            || std::find(upToDate.begin(), upToDate.end(), member.id) != upToDate.end())
            continue;
        const Member *present = m_cluster.set()->find(member.id);
        member.isWitness = !present || present->isWitness
            || (mayCommitAlone && (isLate || !m_cluster.hears(member.id)));
    }
    return members;
}

/// Whether this machine is master and no other machine can be elected. Committing alone is then
/// safe, because only this master can make another machine electable, by changing the voter set
/// (D4).
bool ElectionEngine::isAlone() const
{
    const auto &members = m_cluster.set()->members();
    // Check that neither another voter nor a standby (a non-voting machine) can be elected:
    // - Every other voter must be a witness.
    // - There must be no standbys, unless the voter set is marked as synchronous. That mark makes
    //   the voters reject standbys (D4). Voter sets from earlier releases lack the mark.
    return isLeading()
        && (m_cluster.set()->isSynchronous()
            || m_cluster.configured().others.size() + 1 == members.size())
        && std::all_of(members.begin(), members.end(), [this](const Member &member) {
               return member.isWitness || member.id == m_self.machine;
           });
}

std::uint64_t ElectionEngine::aloneSince() const
{
    const bool isHeld = !m_cluster.oldSet() || mutated(Mutation::AloneBeforeHeld);
    return m_replication.number != 0 && isAlone() && isHeld && m_cluster.isSetOfOwnTerm(*m_mandate)
        ? m_replication.number
        : 0;
}

} // namespace clustd::election
