#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/contract/replication.h"
#include "drivers/postgresql/files/data_generation.h"
#include "drivers/postgresql/files/data_volumes.h"
#include "drivers/postgresql/files/write_history.h"

#include <optional>

namespace clustd::drivers {

/// Stores facts about this machine's data directory in clustd's state files: the replication role,
/// the write history and the state of a repair (a pg_rewind or a base backup).
///
/// The database also contains the write history, but on a replica that copy changes only when the
/// WAL is replayed, which can be hours after it was received. In elections, a replica must report
/// the term of the last WAL that it received (rule D2). It therefore stores the master's write
/// history here before it receives that master's WAL.
///
/// Thread: the driver chain's.
/// Errors: Storage. After a failed write, the accessors still return the previous value.
class PersistentReplicationState
{
public:
    PersistentReplicationState(const ProcessScope &scope, const QString &driver);

    enum class Role {
        /// No role is recorded. Either clustd has never run the database, or the release that ran
        /// it did not record roles.
        Unknown,
        Primary,
        Replica,
        /// A replica after a pg_rewind or a base backup. It still needs the master's WAL to start.
        RepairedReplica
    };
    Result<void> recordRoleAndHistory(
        Role role, const QString &system, const WriteHistory &history);
    /// Records that a pg_rewind or a base backup has made the data a replica of the given database.
    /// If the record cannot be written now, storeFinishedRepair() tries again.
    void recordFinishedRepair(const QString &system, const WriteHistory &history);
    /// Succeeds if the last finished repair is on disk. The server must not start before that.
    Result<void> storeFinishedRepair();
    [[nodiscard]] Role recordedRole() const { return m_recordedRole; }
    /// Whether clustd has already run the database with the system identifier @p system on this
    /// machine. Older releases recorded no identifier. If none is recorded, this function ignores
    /// @p system and returns hasEverHadData().
    [[nodiscard]] bool isManagedSystemId(const QString &system) const
    {
        return m_recordedRole == Role::Unknown ? hasEverHadData() : system == m_systemId;
    }
    /// Returns the stored write history (which master wrote which range of WAL). The result is
    /// empty if @p system differs from the recorded system identifier.
    [[nodiscard]] WriteHistory writeHistoryForSystemId(const QString &system) const
    {
        return system == m_systemId ? m_writeHistory : WriteHistory();
    }

    /// The replica's data position before its pg_rewind or base backup began; empty if none is
    /// recorded. In elections, the machine reports this position until it has caught up (rule D5).
    [[nodiscard]] const std::optional<DataCopy> &positionBeforeRepair() const
    {
        return m_positionBeforeRepair;
    }
    Result<void> recordPositionBeforeRepair(DataCopy position);
    void clearPositionBeforeRepair();
    /// Caps positionBeforeRepair() at @p end, the master's data position, because the replica could
    /// not catch up to a higher position. This is safe: the master has every acknowledged commit.
    Result<void> limitPositionBeforeRepairTo(const DataCopy &end);

    /// The WAL position at which the local database diverged because it was promoted outside
    /// clustd. Empty if no such promotion is recorded; 0 if one is, but its position is unknown.
    [[nodiscard]] std::optional<quint64> divergenceLsn() const { return m_divergenceLsn; }
    Result<void> recordDivergenceLsn(quint64 from);
    void clearDivergenceLsn();

    /// Whether the data must not be used, for example after an interrupted pg_rewind.
    [[nodiscard]] bool isDataUnusable() const { return m_unusableDataMarker.exists(); }
    /// Must succeed before clustd changes the data. That change then starts no new generation().
    Result<void> markDataUnusable();
    void markDataUsable();

    /// Whether `clustd join --replace-data` has requested that a base backup replace the local
    /// data. The request is cleared when the data have been replaced, or when this machine becomes
    /// the primary.
    [[nodiscard]] bool isDataReplacementRequested() const
    {
        return m_dataReplacementRequestMarker.exists();
    }
    Result<void> setDataReplacementRequested(bool isRequested);

    /// The last known directories of the local tablespaces.
    [[nodiscard]] QStringList tablespacePaths() const;
    void setTablespacePaths(const QStringList &paths);

    /// Whether this machine has had data, and so may have acknowledged commits.
    [[nodiscard]] bool hasEverHadData() const { return m_everHadDataMarkerFile.exists(); }

    [[nodiscard]] DataGeneration &generation() { return m_generation; }
    /// Returns whether @p data were replaced since they were last stamped. If so, the generation
    /// has been raised, and the records about the previous data are gone. After an error, the data
    /// must not be used.
    Result<bool> detectReplacement(const DataDirectory &data);

    [[nodiscard]] const DataVolumes &volumes() const { return m_volumes; }
    /// Returns what is missing of the data that this machine has had. It changes no record, so the
    /// data count as before when they return.
    [[nodiscard]] std::optional<DataAbsence> findAbsence(const DataDirectory &data) const;
    /// Must succeed before a base backup takes the place of absent data. It raises the generation,
    /// because nobody knows which commits those data had.
    Result<void> abandonAbsentData();
    [[nodiscard]] Term lastRecordedTenure() const { return m_writeHistory.lastEntryTerm(); }

private:
    struct FinishedRepair
    {
        QString systemId;
        WriteHistory history;
    };

    Result<void> storePositionBeforeRepair(DataCopy position);

    const DriverStateFile m_roleAndHistoryFile;
    const DriverStateFile m_preRepairPositionFile;
    const DriverStateFile m_divergenceLsnFile;
    const DriverStateFile m_unusableDataMarker;
    const DriverStateFile m_everHadDataMarkerFile;
    const DriverStateFile m_tablespacePathsFile;
    const DriverStateFile m_dataReplacementRequestMarker;
    DataGeneration m_generation;
    const DataVolumes m_volumes;
    Role m_recordedRole = Role::Unknown;
    QString m_systemId;
    WriteHistory m_writeHistory;
    std::optional<DataCopy> m_positionBeforeRepair;
    std::optional<quint64> m_divergenceLsn;
    std::optional<FinishedRepair> m_unstoredRepair;
};

} // namespace clustd::drivers
