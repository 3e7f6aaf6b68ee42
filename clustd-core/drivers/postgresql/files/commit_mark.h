#pragma once

#include "drivers/postgresql/files/write_history.h"

#include <QByteArray>

#include <optional>

// Decides whether clustd may rewind or replace the local data (D11 of docs/RULES.md).
namespace clustd::drivers {

/// Records under which cluster the local database was written, and up to which WAL position its
/// commits must survive a failover.
struct CommitMark
{
    quint64 clusterNumber = 0; ///< The settled cluster number (S6); 0 if there was none.
    QString systemId; ///< The database's system identifier; empty if nothing is recorded.
    /// The end of a complete WAL record; 0 if no synchronous commit is known. On a replica, it may
    /// lie beyond the end of the local WAL.
    quint64 acknowledgedLsn = 0;
    WriteHistory::Entry tenure = {}; ///< The tenure that wrote the record.
    /// The number of the cluster that the database has left, while its new cluster has none yet.
    quint64 formerClusterNumber = 0;
    /// The end of the asynchronous commits that are old enough for max_lag to bound their loss; 0
    /// if none is known. It too may lie beyond the end of a replica's WAL.
    quint64 agedLsn = 0;
    WriteHistory::Entry agedTenure = {}; ///< The tenure that wrote those commits.

    /// Returns the newest tenure that is known to have committed, in either mode (D18).
    [[nodiscard]] election::Tenure newestTenure() const
    {
        const WriteHistory::Entry &newest
            = agedTenure.masterTerm > tenure.masterTerm ? agedTenure : tenure;
        return {newest.masterTerm, newest.id};
    }

    /// Parses the result of toText(). Returns nothing if @p text is malformed.
    [[nodiscard]] static std::optional<CommitMark> fromText(const QByteArray &text);
    [[nodiscard]] QByteArray toText() const;

    friend bool operator==(const CommitMark &, const CommitMark &) = default;
};

/// Local data that clustd is about to rewind or to replace with the master's.
struct DiscardInputs
{
    QString localSystemId;
    WriteHistory localHistory;
    std::optional<quint64> localEndLsn; ///< The end of the local WAL, if it is known.
    WriteHistory masterHistory;
    quint64 lagBytesMax = 0; ///< How much asynchronous WAL a failover may lose.
};

/// The verdicts are in ascending order of severity.
enum class DiscardVerdict {
    NoCommitLost, ///< The master has every local commit that it must have.
    LossAccepted, ///< An operator has accepted the loss with `--accept-loss`.
    /// Commits are lost, but a master of an earlier release could not have recorded consent.
    ConsentUnknown,
    CommitsMissing, ///< The master lacks acknowledged commits, and nobody has consented.
    HistoryTooOld, ///< The master's history no longer reaches back to the mark.
    OtherCluster ///< The data were written under another cluster number.
};

/// @param clusterNumber the settled number of the master's cluster, or 0
[[nodiscard]] DiscardVerdict judgeDiscard(
    const CommitMark &mark, const DiscardInputs &data, quint64 clusterNumber);

} // namespace clustd::drivers
