#pragma once

#include "util/strong_id.h"

#include <QString>

#include <vector>

namespace clustd::drivers {

/// The tenures in which a database was written, oldest first. The history is stored in the
/// database, so it is replicated with the data. Timelines are not enough: two machines that are
/// promoted independently create the same timeline number.
class WriteHistory
{
public:
    struct Entry
    {
        Term token;
        quint64 from = 0; ///< The WAL position at which the tenure began.
        friend bool operator==(const Entry &, const Entry &) = default;
    };

    /// Parses text such as "5@50331648,7@83886080". Malformed entries are skipped.
    [[nodiscard]] static WriteHistory fromText(const QString &text);
    [[nodiscard]] QString toText() const;

    /// Appends @p entry, and drops the oldest entry if the history is full.
    void add(const Entry &entry);
    [[nodiscard]] Term last() const { return m_entries.empty() ? Term{} : m_entries.back().token; }

    [[nodiscard]] quint64 lastStart() const
    {
        return m_entries.empty() ? 0 : m_entries.back().from;
    }

    /// Returns the history without the tenures that began at or after the WAL position @p end.
    [[nodiscard]] WriteHistory upTo(quint64 end) const;
    /// Whether this history extends @p older or is equal to it.
    [[nodiscard]] bool includes(const WriteHistory &older) const;

    /// Whether data with this history that end at the WAL position @p end are a prefix of the data
    /// of @p master.
    [[nodiscard]] bool isPrefixOf(const WriteHistory &master, quint64 end) const;

    /// Returns the WAL position at which data with this history that end at @p end diverge from @p
    /// master, or 0 if the histories share no tenure.
    [[nodiscard]] quint64 divergenceFrom(const WriteHistory &master, quint64 end) const;

    friend bool operator==(const WriteHistory &, const WriteHistory &) = default;

private:
    std::vector<Entry> m_entries;
};

} // namespace clustd::drivers
