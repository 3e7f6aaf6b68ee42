#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/contract/replication.h"
#include "drivers/postgresql/write_history.h"

#include <optional>

namespace clustd::drivers {

/// The state that this machine stores about its data directory. It survives restarts.
///
/// A replica acknowledges commits as soon as it receives them, but may replay them hours later if a
/// query, a configured delay or an operator holds up the replay. The history in its own tables may
/// therefore be out of date (D2 of docs/RULES.md). The history kept here is the master's, and is
/// stored before the master's WAL is received.
///
/// Thread: the driver chain's. Errors: handled as in DriverNote.
class CopyMemory
{
public:
    CopyMemory(const ProcessScope &scope, const QString &driver);

    enum class Role {
        /// No role is recorded: clustd has never run the database, or only an older release has.
        Unknown,
        Primary,
        Replica,
        Repaired ///< A repaired replica that still needs the master's WAL to start.
    };
    void record(Role role, const QString &system, const WriteHistory &history);
    [[nodiscard]] Role role() const { return m_role; }
    /// Whether @p system is the recorded system identifier. If none is recorded, whether this
    /// machine has had data.
    [[nodiscard]] bool isKnownDatabase(const QString &system) const
    {
        return m_role == Role::Unknown ? hadData() : system == m_systemId;
    }
    /// Returns the stored history, or an empty one if @p system is not the recorded system
    /// identifier.
    [[nodiscard]] WriteHistory historyOf(const QString &system) const
    {
        return system == m_systemId ? m_history : WriteHistory();
    }

    /// D5: the position before the repair began. The machine votes with it until the replica has
    /// caught up.
    [[nodiscard]] const std::optional<DataCopy> &positionBeforeRepair() const
    {
        return m_positionBeforeRepair;
    }
    void recordPositionBeforeRepair(DataCopy copy);
    void clearPositionBeforeRepair();
    /// Lowers the recorded position to the master's position @p end. This is safe because a master
    /// has every acknowledged commit.
    void limitPositionBeforeRepair(const DataCopy &end);

    /// The WAL position from which the data contain writes that no master made. It is 0 if the
    /// position is unknown, and empty if there are no such writes.
    [[nodiscard]] std::optional<quint64> divergence() const { return m_divergence; }
    void setDivergence(std::optional<quint64> from);

    /// Whether the data must not be used, for example after an interrupted pg_rewind.
    [[nodiscard]] bool isBroken() const { return m_brokenNote.isThere(); }
    void setBroken(bool isBroken);

    /// `clustd join --replace-data` has asked for a base backup. The request ends when the data
    /// have been replaced, or when this machine becomes the primary.
    [[nodiscard]] bool isReplacementAsked() const { return m_replaceNote.isThere(); }
    void setReplacementAsked(bool isAsked);

    /// The last known directories of the local tablespaces.
    [[nodiscard]] QStringList tablespaces() const;
    void setTablespaces(const QStringList &folders);

    /// Whether this machine has had data, and so may have acknowledged commits.
    [[nodiscard]] bool hadData() const { return m_hadDataNote.isThere(); }

private:
    const DriverNote m_historyNote;
    const DriverNote m_positionBeforeRepairNote;
    const DriverNote m_divergenceNote;
    const DriverNote m_brokenNote;
    const DriverNote m_hadDataNote;
    const DriverNote m_tablespacesNote;
    const DriverNote m_replaceNote;
    Role m_role = Role::Unknown;
    QString m_systemId;
    WriteHistory m_history;
    std::optional<DataCopy> m_positionBeforeRepair;
    std::optional<quint64> m_divergence;
};

} // namespace clustd::drivers
