#include "election/local_machine.h"

#include "election/absent_data.h"
#include "election/mutation.h"
#include "election/trace_text.h"

#include <algorithm>
#include <utility>

namespace clustd::election {

LocalMachine::LocalMachine(const StepClock &clock, Outbox &outbox, const ClusterMembers &cluster,
    SelfChanged machine, const Commitment &stored)
    : m_clock(clock)
    , m_outbox(outbox)
    , m_cluster(cluster)
    , m_machine(std::move(machine))
    , m_isLearner(stored.isLearner)
    , m_dataGeneration(stored.dataGeneration)
    , m_dataDirectoryHash(stored.dataDirectoryHash)
    , m_issuedFloor(stored.issuedFloor)
{
}

Standing LocalMachine::standing() const
{
    return {m_cluster.self(), m_machine.priority, m_machine.service};
}

bool LocalMachine::update(SelfChanged fresh, bool isMaster)
{
    m_isGivingUpData = !fresh.data && m_machine.data && mustKeepData(isMaster);
    if (m_isGivingUpData)
        fresh.data = m_machine.data;
    if (fresh.data != m_machine.data) { // D9: the last read does not apply to other data.
        m_freeSince = kNever;
        m_dataRead.reset();
    } else if (fresh.data) {
        fresh.service.data = m_machine.service.data;
        fresh.service.origin = m_machine.service.origin;
        fresh.service.markedTenure = m_machine.service.markedTenure;
        fresh.service.isInNewDirectory = m_machine.service.isInNewDirectory;
    }
    m_machine.isSuspendable = fresh.isSuspendable; // The others need not know.
    const bool isNews = m_machine != fresh;
    m_machine = std::move(fresh);
    return isNews;
}

bool LocalMachine::mustKeepData(bool isMaster) const
{
    const Member *own = m_cluster.set() ? m_cluster.set()->find(m_cluster.self()) : nullptr;
    return m_cluster.configured().role == MachineRole::Witness
        && (isMaster || (own && !own->isWitness)) && !mutated(Mutation::WitnessTakesNoData);
}

bool LocalMachine::isDeparting(const NodeId &id) const
{
    const Peer *peer = m_cluster.findPeer(id);
    return id == m_cluster.self() ? m_machine.isDeparting : peer && peer->membership.isLeaving;
}

bool LocalMachine::isUnlisted(const NodeId &id) const
{
    return m_machine.data && id != m_cluster.self()
        && std::ranges::count(m_cluster.configured().others, id) == 0
        && !mutated(Mutation::MoveToUnlistedVoter);
}

bool LocalMachine::recordRead(const DataRead &read)
{
    m_dataRead = read;
    // The driver's count outlives the election's state, so the first value can be any.
    if (m_dataDirectoryHash == 0 && !m_isLearner)
        m_dataGeneration = read.generation;
    const bool isReplaced = std::exchange(m_dataGeneration, read.generation) != read.generation;
    if (isReplaced && hasOwnData())
        m_dataDirectoryHash = 0;
    if (!m_cluster.set())
        return false; // Nothing is stored during recovery (V4).
    if (isReplaced)
        m_outbox.requestWrite();
    // Before the first master there is nothing to catch up with.
    if (isReplaced && m_cluster.set()->epoch().term > Term{}
        && !mutated(Mutation::RestoredDataVote)) {
        m_isLearner = true;
        return true;
    }
    if (!areDataAbsent() || m_dataDirectoryHash == 0)
        recordDataDirectory();
    return false;
}

bool LocalMachine::withholdPosition(const std::optional<DataPosition> &placeholder)
{
    m_freeSince = kNever;
    m_machine.service.origin = 0;
    m_machine.service.markedTenure = {};
    m_machine.service.isInNewDirectory = false;
    return std::exchange(m_machine.service.data, placeholder) != placeholder;
}

void LocalMachine::beginPublishing()
{
    m_freeSince = m_clock.now();
    m_machine.service.data.reset();
    m_machine.service.origin = 0;
    m_outbox.requestDataRead();
}

bool LocalMachine::publish(const DataRead &read, const std::optional<Recovery> &recovery)
{
    ServiceRecord service = m_machine.service;
    service.data = publishedPosition(read, recovery);
    service.origin = read.origin;
    service.markedTenure = read.markedTenure;
    service.isInNewDirectory = namesNewDirectory();
    if (read.askedAt < m_freeSince || service == m_machine.service)
        return false;
    m_machine.service = service;
    m_outbox.trace([&] {
        return "local data position: " + number(read.position.token) + "/"
            + std::to_string(read.position.offset) + (read.isWhole ? "" : ", inconsistent");
    });
    return true;
}

bool LocalMachine::isDataKnown() const
{
    return !m_machine.data || m_machine.service.data;
}

bool LocalMachine::areDataAbsent() const
{
    return m_dataRead && AbsentData::fromPosition(m_dataRead->position);
}

bool LocalMachine::hasNoData() const
{
    // A driver reports an empty database at offset 1.
    return m_dataRead
        && (areDataAbsent()
            || (m_dataRead->origin == 0 && m_dataRead->position <= DataPosition{Term{}, 1}));
}

bool LocalMachine::isReplicaUnfit(bool isLossAccepted) const
{
    const bool isChosen = isLossAccepted
        && (m_machine.isReplicaRunning || mutated(Mutation::StoppedReplicaIsChosen));
    return m_machine.data && m_dataRead && !m_dataRead->isWhole && (!isChosen || areDataAbsent());
}

DataPosition LocalMachine::countedPosition(
    const DataPosition &position, const std::optional<Recovery> &recovery) const
{
    // A crash can cut an unfinished record off the primary's log. That does not put the primary
    // below its own floor (D12).
    if (!recovery && !isLearner() && position.token == m_issuedFloor.token
        && !mutated(Mutation::FloorBarsItsPrimary))
        return std::max(position, m_issuedFloor);
    const bool isForeignData
        = !hasOwnData() && (recovery ? recovery->knowsOfMaster() : isLearner());
    return isForeignData && !mutated(Mutation::BroughtDataCompete)
        ? DataPosition{Term{}, position.offset}
        : position;
}

std::optional<DataPosition> LocalMachine::replicatedPosition() const
{
    return m_dataRead && m_dataRead->isWhole && m_dataRead->isReplicating
        ? std::optional(m_dataRead->position)
        : std::nullopt;
}

bool LocalMachine::isLocalReplicaBelowFloor() const
{
    return m_dataRead && m_cluster.isBelowFloor(countedPosition(m_dataRead->position));
}

bool LocalMachine::isLearner() const
{
    return m_isLearner && m_machine.data;
}

bool LocalMachine::hasOwnData() const
{
    return m_machine.data && m_dataDirectoryHash != 0
        && m_dataDirectoryHash == m_machine.data->dataDirectoryHash;
}

void LocalMachine::inheritData(const Commitment &leftover)
{
    m_dataGeneration = leftover.dataGeneration;
    m_dataDirectoryHash = leftover.dataDirectoryHash;
    // Earlier releases did not record the directory.
    if (leftover.dataDirectoryHash == 0 && !leftover.isLearner && m_machine.data)
        m_dataDirectoryHash = m_machine.data->dataDirectoryHash;
}

void LocalMachine::finishRecovery()
{
    // J3: before the first master there is nothing to catch up with, and D8 compares the data.
    const bool needsData = m_machine.data
        || (m_cluster.set()->isSynchronous() && !m_cluster.isWitnessByFile(m_cluster.self()));
    m_isLearner = !(hasOwnData() && mutated(Mutation::RestoredMachineVotes)) && needsData
        && m_cluster.set()->epoch().term > Term{};
    m_freeSince = kNever; // The position that this machine reports may have changed.
}

void LocalMachine::considerCaughtUp(const NodeId &master, const Heartbeat &heartbeat)
{
    const std::uint64_t generation = m_dataGeneration;
    if (heartbeat.isCaughtUp && heartbeat.caughtUpGeneration.value_or(generation) == generation)
        endLearning(master.value() + " has confirmed that the data here have caught up");
}

void LocalMachine::endLearning(const std::string &why)
{
    if (!std::exchange(m_isLearner, false))
        return;
    m_outbox.requestWrite();
    recordDataDirectory();
    m_outbox.trace([&] { return why + " -> this machine's vote now counts fully"; });
}

bool LocalMachine::beginsNewDatabase(const std::optional<DataPosition> &candidateData) const
{
    return namesNewDirectory() && candidateData && m_cluster.isUnwritten(*candidateData);
}

bool LocalMachine::namesNewDirectory() const
{
    return (isLearner() || areDataAbsent()) && m_dataDirectoryHash != 0 && !hasOwnData();
}

bool LocalMachine::votesAsLearner(const std::optional<DataPosition> &candidateData) const
{
    if (candidateData == kLossAccepted || mutated(Mutation::LearnerVotes))
        return false;
    if (!m_machine.data) {
        const Member *own = m_cluster.set()->find(m_cluster.self());
        const bool hasServiceData = m_cluster.set()->isSynchronous()
            || (candidateData && !mutated(Mutation::WitnessTakesNoData));
        return hasServiceData && own && !own->isWitness;
    }
    return (isLearner() || areDataAbsent()) && !beginsNewDatabase(candidateData);
}

bool LocalMachine::refusesAsLearner(const std::optional<DataPosition> &candidateData) const
{
    return votesAsLearner(candidateData) && !candidateData
        && m_cluster.set()->policy().floor != DataPosition{};
}

bool LocalMachine::mayVoteWithoutData(
    const NodeId &candidate, const std::optional<DataPosition> &candidateData) const
{
    if (beginsNewDatabase(candidateData) || mutated(Mutation::AbsentDataAreEmpty))
        return true;
    const std::optional<AbsentData> absent
        = m_dataRead ? AbsentData::fromPosition(m_dataRead->position) : std::nullopt;
    if (!absent || !candidateData || candidateData->token < absent->lastTenure)
        return false;
    if (absent->lastTenure != Term{} && candidateData->token > absent->lastTenure)
        return true;
    const auto comparesItsData = [&](const NodeId &id) {
        const Peer *peer = m_cluster.findPeer(id);
        return peer && !peer->membership.isLearner
            && (id == candidate || m_cluster.set()->contains(id));
    };
    return !absent->wasPrimary && m_cluster.configured().complete
        && std::ranges::all_of(m_cluster.configured().others, comparesItsData);
}

Commitment LocalMachine::withDataState(Commitment commitment) const
{
    commitment.isLearner = m_isLearner;
    commitment.dataGeneration = m_dataGeneration;
    commitment.dataDirectoryHash = m_dataDirectoryHash;
    commitment.issuedFloor = m_issuedFloor;
    return commitment;
}

std::optional<DataPosition> LocalMachine::publishedPosition(
    const DataRead &read, const std::optional<Recovery> &recovery) const
{
    if (!AbsentData::fromPosition(read.position))
        return countedPosition(read.position, recovery);
    return beginsNewDatabase(DataPosition{}) ? std::optional(DataPosition{}) : std::nullopt;
}

void LocalMachine::recordDataDirectory()
{
    if (!m_machine.data || m_isLearner)
        return;
    const std::uint64_t hash = m_machine.data->dataDirectoryHash;
    if (std::exchange(m_dataDirectoryHash, hash) != hash)
        m_outbox.requestWrite();
}

} // namespace clustd::election
