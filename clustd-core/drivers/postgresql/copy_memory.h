#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/contract/replication.h"
#include "drivers/postgresql/write_history.h"

#include <optional>

namespace clustd::drivers {

/// Stores facts about this machine's data directory in clustd's state files: the replication role,
/// the repair state and the write history. The write history records which master wrote which range
/// of WAL.
///
/// The database also contains the write history, but on a replica that version may be out of date.
/// A replica acknowledges commits when it receives them, and may replay them hours later. Its data
/// position must include those commits (D2 of docs/RULES.md). The master's history is therefore
/// stored here before the replica receives that master's WAL.
///
/// Thread: the driver chain's. Errors: handled as in DriverStateFile.
class CopyMemory
{
public:
    CopyMemory(const ProcessScope &scope, const QString &driver);

    enum class Role {
        /// No role is recorded. Either clustd has never run the database, or the release that ran
        /// it did not record roles.
        Unknown,
        Primary,
        Replica,
        Repaired ///< A repaired replica that still needs the master's WAL to start.
    };
    void record(Role role, const QString &system, const WriteHistory &history);
    [[nodiscard]] Role role() const { return m_role; }
    /// Whether @p system is the system identifier of the database that clustd has run on this
    /// machine. If no identifier is recorded, returns whether this machine has ever had data.
    [[nodiscard]] bool isKnownDatabase(const QString &system) const
    {
        return m_role == Role::Unknown ? hadData() : system == m_systemId;
    }
    /// Returns the stored write history (which master wrote which range of WAL). The result is
    /// empty if @p system differs from the recorded system identifier.
    [[nodiscard]] WriteHistory historyOf(const QString &system) const
    {
        return system == m_systemId ? m_history : WriteHistory();
    }

    /// The replica's WAL position before its repair began; empty if none is recorded. In elections,
    /// the machine reports this position until the repaired replica has caught up (rule D5).
    [[nodiscard]] const std::optional<DataCopy> &positionBeforeRepair() const
    {
        return m_positionBeforeRepair;
    }
    void recordPositionBeforeRepair(DataCopy copy);
    void clearPositionBeforeRepair();
    /// Caps positionBeforeRepair() at @p end, the master's WAL position. Lowering the position is
    /// safe, because the master has every acknowledged commit.
    void limitPositionBeforeRepair(const DataCopy &end);

    /// The WAL position at which the local data diverge from the history of the cluster's masters.
    /// It is 0 if the data diverge at an unknown position, and empty if they do not diverge.
    [[nodiscard]] std::optional<quint64> divergence() const { return m_divergencePoint; }
    void setDivergence(std::optional<quint64> from);

    /// Whether the data must not be used, for example after an interrupted pg_rewind.
    [[nodiscard]] bool isBroken() const { return m_unusableDataMarker.exists(); }
    void setBroken(bool isBroken);

    /// Whether `clustd join --replace-data` has requested that a base backup replace the local
    /// data. The request is cleared when the data have been replaced, or when this machine becomes
    /// the primary.
    [[nodiscard]] bool isReplacementAsked() const { return m_replacementRequestMarker.exists(); }
    void setReplacementAsked(bool isAsked);

    /// The last known directories of the local tablespaces.
    [[nodiscard]] QStringList tablespaces() const;
    void setTablespaces(const QStringList &folders);

    /// Whether this machine has had data, and so may have acknowledged commits.
    [[nodiscard]] bool hadData() const { return m_hadDataMarker.exists(); }

private:
    const DriverStateFile m_historyFile;
    const DriverStateFile m_positionBeforeRepairFile;
    const DriverStateFile m_divergencePointFile;
    const DriverStateFile m_unusableDataMarker;
    const DriverStateFile m_hadDataMarker;
    const DriverStateFile m_tablespacePathsFile;
    const DriverStateFile m_replacementRequestMarker;
    Role m_role = Role::Unknown;
    QString m_systemId;
    WriteHistory m_history;
    std::optional<DataCopy> m_positionBeforeRepair;
    std::optional<quint64> m_divergencePoint;
};

} // namespace clustd::drivers
