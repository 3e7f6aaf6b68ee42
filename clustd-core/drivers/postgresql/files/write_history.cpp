#include "drivers/postgresql/files/write_history.h"

#include <QStringList>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::size_t kWriteHistoryEntriesMax = 100;
constexpr QLatin1StringView kTenureIdPrefix{"id-"};
constexpr QLatin1StringView kTimelinePrefix{"timeline-"};
constexpr QLatin1StringView kLossAcceptedItem{"loss-accepted"};

} // namespace

WriteHistory WriteHistory::fromText(const QString &text)
{
    WriteHistory history;
    for (const QString &part : text.split(u',', Qt::SkipEmptyParts)) {
        const QStringList words = part.split(u'@');
        bool isToken = false;
        bool isPosition = false;
        const Entry entry{
            Term{words.value(0).toULongLong(&isToken)}, words.value(1).toULongLong(&isPosition)};
        if (isToken && isPosition && words.size() == 2)
            history.m_entries.push_back(entry);
        else if (!history.m_entries.empty() && part.startsWith(kTenureIdPrefix))
            history.m_entries.back().id = part.mid(kTenureIdPrefix.size()).toULongLong(nullptr, 16);
        else if (!history.m_entries.empty() && part.startsWith(kTimelinePrefix))
            history.m_entries.back().timeline = part.mid(kTimelinePrefix.size()).toUInt();
        else if (!history.m_entries.empty() && part == kLossAcceptedItem)
            history.m_entries.back().isLossAccepted = true;
    }
    return history;
}

QString WriteHistory::toText() const
{
    QStringList parts;
    for (const Entry &entry : m_entries) {
        parts += u"%1@%2"_s.arg(entry.masterTerm.value()).arg(entry.startLsn);
        if (entry.id != 0)
            parts += kTenureIdPrefix + QString::number(entry.id, 16);
        if (entry.timeline != 0)
            parts += kTimelinePrefix + QString::number(entry.timeline);
        if (entry.isLossAccepted)
            parts += kLossAcceptedItem;
    }
    return parts.join(u',');
}

void WriteHistory::add(const Entry &entry)
{
    m_entries.push_back(entry);
    if (m_entries.size() > kWriteHistoryEntriesMax)
        m_entries.erase(m_entries.begin());
}

std::vector<election::Tenure> WriteHistory::tenures() const
{
    std::vector<election::Tenure> tenures;
    tenures.reserve(m_entries.size());
    for (const Entry &entry : m_entries)
        tenures.push_back({entry.masterTerm, entry.id});
    return tenures;
}

WriteHistory WriteHistory::truncatedAt(quint64 end) const
{
    WriteHistory part = *this;
    std::erase_if(part.m_entries, [end](const Entry &entry) { return entry.startLsn >= end; });
    return part;
}

WriteHistory WriteHistory::without(Term term) const
{
    WriteHistory part = *this;
    std::erase_if(part.m_entries, [term](const Entry &entry) { return entry.masterTerm == term; });
    return part;
}

bool WriteHistory::wasOverwrittenSince(const WriteHistory &recorded, quint64 end) const
{
    if (recorded.m_entries.empty() || lastEntry().isSameTenure(recorded.lastEntry()))
        return false;
    const bool isRelated = mayHaveDropped(recorded.lastEntryTerm())
        || std::ranges::any_of(recorded.m_entries,
            [this](const Entry &entry) { return find(entry) != m_entries.end(); });
    return !isRelated || lastEntryTerm() <= recorded.lastEntryTerm() || lastEntryStartLsn() > end;
}

bool WriteHistory::extendsOrEquals(const WriteHistory &older) const
{
    return older.m_entries.empty() || find(older.m_entries.back()) != m_entries.end();
}

bool WriteHistory::isPrefixOf(const WriteHistory &master, quint64 end) const
{
    auto next = master.m_entries.begin();
    if (!m_entries.empty()) {
        next = master.find(m_entries.back());
        if (next == master.m_entries.end())
            return false;
        ++next;
    }
    // `next` is the master's first entry after the local history ends. The local WAL matches the
    // master's only if it does not extend into that entry.
    return next == master.m_entries.end() || end <= next->startLsn;
}

bool WriteHistory::contains(const WalPoint &point) const
{
    const quint32 timeline = truncatedAt(point.lsn).lastEntry().timeline;
    return timeline == 0 || point.timeline == 0 || timeline == point.timeline;
}

bool WriteHistory::containsFile(const WalPoint &end) const
{
    return contains(end) || std::ranges::any_of(m_entries, [&end](const Entry &entry) {
        return entry.startLsn >= end.lsn && entry.timeline == end.timeline;
    });
}

bool WriteHistory::hasRivalTimeline(const WalPoint &start) const
{
    const auto first = std::ranges::find(m_entries, start.timeline, &Entry::timeline);
    // Without a known predecessor, the timeline may have begun in an earlier tenure.
    return first != m_entries.end() && first != m_entries.begin() && std::prev(first)->timeline != 0
        && first->startLsn + 1 != start.lsn;
}

quint64 WriteHistory::findDivergenceLsn(const WriteHistory &master, quint64 end) const
{
    // Find the first common entry, because either history may have dropped its oldest entries.
    auto localEntry = m_entries.begin();
    auto masterEntry = master.m_entries.end();
    for (; localEntry != m_entries.end() && masterEntry == master.m_entries.end(); ++localEntry)
        masterEntry = master.find(*localEntry);
    if (masterEntry == master.m_entries.end())
        return 0;
    ++masterEntry;
    while (localEntry != m_entries.end() && masterEntry != master.m_entries.end()
        && localEntry->isSameTenure(*masterEntry)) {
        ++localEntry;
        ++masterEntry;
    }
    const quint64 localNextLsn = localEntry == m_entries.end() ? end : localEntry->startLsn;
    return masterEntry == master.m_entries.end() ? localNextLsn
                                                 : std::min(localNextLsn, masterEntry->startLsn);
}

quint64 WriteHistory::findTenureEndLsn(const Entry &tenure, quint64 limit) const
{
    const auto entry = find(tenure);
    if (entry == m_entries.end())
        return 0;
    const auto next = std::next(entry);
    return next == m_entries.end() ? limit : std::min(limit, next->startLsn);
}

std::optional<WriteHistory::Entry> WriteHistory::findFirstEntryAfter(Term term) const
{
    const auto found = std::find_if(m_entries.begin(), m_entries.end(),
        [term](const Entry &entry) { return entry.masterTerm > term; });
    return found == m_entries.end() ? std::nullopt : std::optional(*found);
}

bool WriteHistory::mayHaveDropped(Term term) const
{
    return m_entries.size() >= kWriteHistoryEntriesMax && m_entries.front().masterTerm > term;
}

std::vector<WriteHistory::Entry>::const_iterator WriteHistory::find(const Entry &tenure) const
{
    return std::find_if(m_entries.begin(), m_entries.end(),
        [&tenure](const Entry &entry) { return entry.isSameTenure(tenure); });
}

} // namespace clustd::drivers
