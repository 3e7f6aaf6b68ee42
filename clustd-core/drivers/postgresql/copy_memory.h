#pragma once

#include "drivers/contract/driver_note.h"
#include "drivers/contract/replication.h"
#include "drivers/postgresql/write_history.h"

#include <optional>

namespace clustd::drivers {

/// What this machine remembers of its copy of a database, also after a restart.
///
/// A copy confirms writes as soon as it has received them, and replays them later: hours later,
/// where a query, a delay or a person holds that up. So the history that it finds in its own tables
/// may be old (D2 of docs/RULES.md). This one is the master's, and is stored before its writes
/// are received.
///
/// Thread: the chain's. Errors: as DriverNote.
class CopyMemory
{
public:
    CopyMemory(const ProcessScope &scope, const QString &driver);

    enum class Role {
        Unknown, ///< Nothing was noted: it was never clustd's, or is that of an older release
        Primary,
        Replica,
        Repaired ///< A replica that does not have all yet that it needs to start from
    };
    void record(Role role, const QString &system, const WriteHistory &history);
    [[nodiscard]] Role role() const { return m_role; }
    /// Whether data of database @p system are what was noted, as far as anything was.
    [[nodiscard]] bool isKnownDatabase(const QString &system) const
    {
        return m_role == Role::Unknown ? hadData() : system == m_systemId;
    }
    /// The history of the copy of database @p system; empty: it is another one than was noted.
    [[nodiscard]] WriteHistory historyOf(const QString &system) const
    {
        return system == m_systemId ? m_history : WriteHistory();
    }

    /// D5: what the copy had before it was touched. It counts until the copy is as far again.
    [[nodiscard]] const std::optional<DataCopy> &positionBeforeRepair() const
    {
        return m_positionBeforeRepair;
    }
    void recordPositionBeforeRepair(DataCopy copy);
    void clearPositionBeforeRepair();
    /// A master has all that was ever confirmed, up to @p end.
    void limitPositionBeforeRepair(const DataCopy &end);

    /// From where on it has writes that no master has made; 0: nobody knows from where on; nothing:
    /// it has none.
    [[nodiscard]] std::optional<quint64> divergence() const { return m_divergence; }
    void setDivergence(std::optional<quint64> from);

    /// What an interrupted pg_rewind has left cannot be trusted.
    [[nodiscard]] bool isBroken() const { return m_brokenNote.isThere(); }
    void setBroken(bool isBroken);

    /// `clustd join --replace-data` has asked for a base backup. The request ends when the data
    /// have been replaced, or when this machine becomes the primary.
    [[nodiscard]] bool isReplacementAsked() const { return m_replaceNote.isThere(); }
    void setReplacementAsked(bool isAsked);

    /// The folders of the tablespaces that the copy here had last.
    [[nodiscard]] QStringList tablespaces() const;
    void setTablespaces(const QStringList &folders);

    /// This machine has had a copy that may have confirmed writes.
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
