#pragma once

#include "election/cluster_members.h"
#include "election/outbox.h"
#include "election/recovery.h"
#include "election/step_clock.h"

#include <cstdint>
#include <optional>
#include <string>

namespace clustd::election {

/// The condition of this machine and its replica: which data position it publishes (D2),
/// whether its data are absent (D10), and whether it is a learner, which may lack writes that
/// it once acknowledged (J3).
class LocalMachine
{
public:
    LocalMachine(const StepClock &clock, Outbox &outbox, const ClusterMembers &cluster,
        SelfChanged machine, const Commitment &stored);

    [[nodiscard]] const SelfChanged &state() const { return m_machine; }
    /// Empty if this machine keeps no replicated data.
    [[nodiscard]] const std::optional<DataRules> &dataRules() const { return m_machine.data; }
    [[nodiscard]] const ServiceRecord &service() const { return m_machine.service; }
    [[nodiscard]] Standing standing() const;
    /// Returns true if the peers need to learn of the change.
    [[nodiscard]] bool update(SelfChanged fresh, bool isMaster);
    /// Whether a reload has turned this machine into a witness, but the cluster still relies on its
    /// data (J2). Its database keeps running, so the data count until the voter set records the new
    /// role.
    [[nodiscard]] bool mustKeepData(bool isMaster) const;
    /// Whether the last update() kept the data rules because of mustKeepData().
    [[nodiscard]] bool isGivingUpData() const { return m_isGivingUpData; }
    [[nodiscard]] bool isDeparting(const NodeId &id) const;
    /// Whether this machine's replica would refuse to follow @p id, because its configuration does
    /// not list that machine (J1). Such a machine remains a voter until the voter set has changed.
    [[nodiscard]] bool isUnlisted(const NodeId &id) const;

    // The data position
    /// Returns true if the database was replaced or restored, which makes this machine a learner.
    [[nodiscard]] bool recordRead(const DataRead &read);
    [[nodiscard]] const std::optional<DataRead> &lastRead() const { return m_dataRead; }
    /// Publishes @p placeholder while a master may be writing. Returns true if that is a change.
    [[nodiscard]] bool withholdPosition(const std::optional<DataPosition> &placeholder);
    /// Requests the position, now that no master can be writing.
    void beginPublishing();
    /// The time of beginPublishing(), or kNever while the position is withheld.
    [[nodiscard]] Instant freeSince() const { return m_freeSince; }
    /// Publishes @p read unless it began before freeSince(). Returns true if that is a change.
    [[nodiscard]] bool publish(const DataRead &read, const std::optional<Recovery> &recovery);
    [[nodiscard]] bool isDataKnown() const;
    [[nodiscard]] bool areDataAbsent() const;
    /// Whether this machine should have data, but the last read has found none or an empty
    /// database.
    [[nodiscard]] bool hasNoData() const;
    /// Whether the replica's state keeps this machine from campaigning (D5). An operator may choose
    /// a running replica that has less than the position with which it votes.
    [[nodiscard]] bool isReplicaUnfit(bool isLossAccepted) const;
    /// Returns the data position that this machine uses in elections. A learner's data may come
    /// from another cluster (D8). Unless they are known not to, the term in the position is set to
    /// 0, so that they cannot outrank this cluster's data.
    [[nodiscard]] DataPosition countedPosition(
        const DataPosition &position, const std::optional<Recovery> &recovery = std::nullopt) const;
    /// Empty unless the replica is consistent and follows the master.
    [[nodiscard]] std::optional<DataPosition> replicatedPosition() const;
    [[nodiscard]] bool isLocalReplicaBelowFloor() const;
    void recordIssuedFloor(const DataPosition &floor) { m_issuedFloor = floor; }

    // Learners
    [[nodiscard]] bool isLearner() const;
    [[nodiscard]] std::uint64_t dataGeneration() const { return m_dataGeneration; }
    /// Whether the local data are known to belong to this cluster. They may be outdated
    /// nevertheless.
    [[nodiscard]] bool hasOwnData() const;
    /// Takes over what the state directory knows of the data, although it has lost the vote.
    void inheritData(const Commitment &leftover);
    /// Decides whether this machine is a learner, once it has recovered the voter set (V4).
    void finishRecovery();
    /// Promotes this machine from learner to full voter once the master confirms that the local
    /// replica has caught up.
    void considerCaughtUp(const NodeId &master, const Heartbeat &heartbeat);
    void endLearning(const std::string &why);
    /// Whether the cluster changes over to another database, as after pg_upgrade. This machine
    /// names a new data directory, and the candidate has heard from all machines that none has
    /// written data (D8).
    [[nodiscard]] bool beginsNewDatabase(const std::optional<DataPosition> &candidateData) const;
    /// Whether this machine may lack committed writes, and must therefore vote as a learner. Such a
    /// vote counts only in a unanimous election (J3). The result is true for a learner, and while
    /// the data are absent (D10). It is also true for a machine that has given up its database,
    /// until the voter set lists it as a witness.
    /// @param candidateData the candidate's data position. If it is kLossAccepted
    /// (`--accept-loss`), the result is false.
    [[nodiscard]] bool votesAsLearner(const std::optional<DataPosition> &candidateData) const;
    /// Whether this machine, as a learner, must refuse a candidate because that has no data,
    /// although the voter set requires a minimum position of a master.
    [[nodiscard]] bool refusesAsLearner(const std::optional<DataPosition> &candidateData) const;
    /// Whether a machine with absent data may give @p candidate a learner's vote, which counts only
    /// if every voter grants. No replica has more than the last primary, so it is enough that the
    /// last primary is the candidate, or is among the voters that compare their data.
    [[nodiscard]] bool mayVoteWithoutData(
        const NodeId &candidate, const std::optional<DataPosition> &candidateData) const;
    /// Fills in the fields of the durable state that this class owns.
    [[nodiscard]] Commitment withDataState(Commitment commitment) const;

private:
    /// Returns the position that the peers learn after @p read. Absent data have none, but a
    /// directory that the configuration has only just named is empty (D8).
    [[nodiscard]] std::optional<DataPosition> publishedPosition(
        const DataRead &read, const std::optional<Recovery> &recovery) const;
    [[nodiscard]] bool namesNewDirectory() const;
    void recordDataDirectory();

    const StepClock &m_clock;
    Outbox &m_outbox;
    const ClusterMembers &m_cluster;

    SelfChanged m_machine;
    bool m_isGivingUpData = false;
    std::optional<DataRead> m_dataRead;
    Instant m_freeSince = kNever;

    // These are durable. See Commitment for their meaning.
    bool m_isLearner;
    std::uint64_t m_dataGeneration;
    std::uint64_t m_dataDirectoryHash;
    DataPosition m_issuedFloor;
};

} // namespace clustd::election
