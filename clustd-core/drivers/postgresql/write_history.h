#pragma once

#include "util/strong_id.h"

#include <QString>

#include <vector>

namespace clustd::drivers {

/// Under which masterships a copy of the data was written, the oldest first. It is kept in the
/// data, so it travels with them. Timelines alone do not tell: two machines that are promoted
/// without hearing of each other make the same one.
class WriteHistory
{
public:
    struct Entry
    {
        Term token;
        quint64 from = 0; ///< WAL position where it began
        friend bool operator==(const Entry &, const Entry &) = default;
    };

    /// "5@50331648,7@83886080"; what is not of that form is left out.
    [[nodiscard]] static WriteHistory fromText(const QString &text);
    [[nodiscard]] QString toText() const;

    /// The newest ones are kept.
    void add(const Entry &entry);
    [[nodiscard]] Term last() const { return m_entries.empty() ? Term{} : m_entries.back().token; }

    [[nodiscard]] quint64 lastStart() const
    {
        return m_entries.empty() ? 0 : m_entries.back().from;
    }

    /// The history of data that reach up to @p end: without what began there or later.
    [[nodiscard]] WriteHistory upTo(quint64 end) const;
    /// Whether it goes on from @p older, or is the same.
    [[nodiscard]] bool includes(const WriteHistory &older) const;

    /// Whether data with this history, that reach up to @p end, are the beginning of those of @p
    /// master.
    [[nodiscard]] bool isPrefixOf(const WriteHistory &master, quint64 end) const;

    /// Where these data, which reach up to @p end and are not continued by @p master, part from it.
    [[nodiscard]] quint64 divergenceFrom(const WriteHistory &master, quint64 end) const;

    friend bool operator==(const WriteHistory &, const WriteHistory &) = default;

private:
    std::vector<Entry> m_entries;
};

} // namespace clustd::drivers
