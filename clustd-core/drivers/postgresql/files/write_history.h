#pragma once

#include "election/data_position.h"
#include "util/strong_id.h"

#include <QString>

#include <optional>
#include <vector>

namespace clustd::drivers {

/// A position in the WAL, and the timeline of the byte before it.
struct WalPoint
{
    quint32 timeline = 0;
    quint64 lsn = 0;
};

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
        /// A random number, because two clusters with copies of one database can begin the same
        /// term at the same position. It is 0 if an earlier release has stored the entry.
        quint64 id = 0;
        bool isLossAccepted = false; ///< An operator chose this master with `--accept-loss`.
        /// The timeline on which this master wrote. It is 0 until the promotion has ended, and if
        /// an earlier release has stored the entry.
        quint32 timeline = 0;

        /// Whether both entries describe one tenure. A missing identifier matches every other.
        [[nodiscard]] bool isSameTenure(const Entry &other) const
        {
            return masterTerm == other.masterTerm && startLsn == other.startLsn
                && (id == other.id || id == 0 || other.id == 0);
        }
        friend bool operator==(const Entry &, const Entry &) = default;
    };

    /// Parses text such as "5@50331648,7@83886080,id-3fa9,timeline-3,loss-accepted". Malformed
    /// items are skipped. An entry's other fields follow it as separate items, because earlier
    /// releases skip those, but would drop an extended entry.
    [[nodiscard]] static WriteHistory fromText(const QString &text);
    [[nodiscard]] QString toText() const;

    /// Appends @p entry, and drops the oldest entry if the history is full.
    void add(const Entry &entry);
    [[nodiscard]] std::vector<election::Tenure> tenures() const;
    [[nodiscard]] Entry lastEntry() const { return m_entries.empty() ? Entry() : m_entries.back(); }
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
    /// Returns a copy of the history without the entry of @p term.
    [[nodiscard]] WriteHistory without(Term term) const;
    /// Whether this history, as read from a database, cannot have developed from @p recorded. The
    /// history is a setting of a role, so loading a dump of the roles overwrites it.
    /// @param recorded a history that the same data are known to have followed
    /// @param end the position at which the database's WAL ends
    [[nodiscard]] bool wasOverwrittenSince(const WriteHistory &recorded, quint64 end) const;
    /// Whether this history extends @p older or is equal to it.
    [[nodiscard]] bool extendsOrEquals(const WriteHistory &older) const;

    /// Whether the local WAL is a prefix of the master's WAL, so that the replica can follow
    /// without a rewind.
    /// @param master the master's history
    /// @param end the position at which the local WAL ends
    [[nodiscard]] bool isPrefixOf(const WriteHistory &master, quint64 end) const;

    /// Whether the WAL at @p point is on the timeline of the tenure that covers it (D14). An
    /// unknown timeline matches every other.
    [[nodiscard]] bool contains(const WalPoint &point) const;
    /// Like contains(), for the end of a segment file and the timeline in its name. The first file
    /// of a timeline begins with a copy of earlier WAL, so later tenures match too.
    [[nodiscard]] bool containsFile(const WalPoint &end) const;
    /// Whether this history has the timeline of @p start, but began it at another position. Two
    /// masters have then chosen the same number.
    /// @param start the first byte of a timeline
    [[nodiscard]] bool hasRivalTimeline(const WalPoint &start) const;

    /// Returns the WAL position at which the local data diverge from the master's data, or 0 if the
    /// two histories have no entry in common.
    /// @param master the master's history
    /// @param end the position at which the local WAL ends
    [[nodiscard]] quint64 findDivergenceLsn(const WriteHistory &master, quint64 end) const;

    /// Returns the position at which the WAL of @p tenure ends, but at most @p limit. Returns 0 if
    /// the history lacks that tenure.
    [[nodiscard]] quint64 findTenureEndLsn(const Entry &tenure, quint64 limit) const;
    /// Returns the oldest entry whose term is above @p term.
    [[nodiscard]] std::optional<Entry> findFirstEntryAfter(Term term) const;
    /// Whether the history is full and begins after @p term.
    [[nodiscard]] bool mayHaveDropped(Term term) const;

    friend bool operator==(const WriteHistory &, const WriteHistory &) = default;

private:
    [[nodiscard]] std::vector<Entry>::const_iterator find(const Entry &tenure) const;

    std::vector<Entry> m_entries;
};

} // namespace clustd::drivers
