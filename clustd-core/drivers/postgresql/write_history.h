#pragma once

#include "util/strong_id.h"

#include <QString>

#include <vector>

namespace clustd::drivers {

/// Lists the masters that have written to a database, with one entry per tenure, oldest first. The
/// history is stored in the database, so it is replicated with the data. PostgreSQL's timelines
/// cannot serve this purpose: two machines that are promoted independently create the same timeline
/// number.
class WriteHistory
{
public:
    struct Entry
    {
        /// The master's fencing token, which is the term in which it was elected.
        Term masterTerm;
        /// The WAL position at which this master began to write.
        quint64 startLsn = 0;
        friend bool operator==(const Entry &, const Entry &) = default;
    };

    /// Parses text such as "5@50331648,7@83886080". Malformed entries are skipped.
    [[nodiscard]] static WriteHistory fromText(const QString &text);
    [[nodiscard]] QString toText() const;

    /// Appends @p entry, and drops the oldest entry if the history is full.
    void add(const Entry &entry);
    [[nodiscard]] Term lastEntryTerm() const
    {
        return m_entries.empty() ? Term{} : m_entries.back().masterTerm;
    }

    [[nodiscard]] quint64 lastEntryStartLsn() const
    {
        return m_entries.empty() ? 0 : m_entries.back().startLsn;
    }

    /// Returns a copy of the history without the entries that begin at or after the WAL position
    /// @p end.
    [[nodiscard]] WriteHistory truncatedAt(quint64 end) const;
    /// Whether this history extends @p older or is equal to it.
    [[nodiscard]] bool extendsOrEquals(const WriteHistory &older) const;

    /// Whether the local WAL is a prefix of the master's WAL, so that the replica can follow
    /// without a rewind.
    /// @param master the master's history
    /// @param end the position at which the local WAL ends
    [[nodiscard]] bool isPrefixOf(const WriteHistory &master, quint64 end) const;

    /// Returns the WAL position at which the local data diverge from the master's data, or 0 if the
    /// two histories have no entry in common.
    /// @param master the master's history
    /// @param end the position at which the local WAL ends
    [[nodiscard]] quint64 findDivergenceLsn(const WriteHistory &master, quint64 end) const;

    friend bool operator==(const WriteHistory &, const WriteHistory &) = default;

private:
    std::vector<Entry> m_entries;
};

} // namespace clustd::drivers
