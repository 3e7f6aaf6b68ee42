// Which rows EventModel has, and how they change while events come in.

#include "model/event_model.h"
#include "model/story_words.h"

#include <algorithm>

namespace clustd::monitor {

using control::Story;

namespace {

/// Beyond so many rows to be exchanged a view is better told to begin anew.
constexpr std::size_t kExchangedMax = 2000;

} // namespace

void EventModel::setStore(const EventStore *store)
{
    if (store == m_store)
        return;
    if (m_store)
        m_store->disconnect(this);
    m_store = store;
    m_seen.clear();
    m_search.clear();
    m_stories = {};
    if (m_store) {
        connect(m_store, &EventStore::appended, this, &EventModel::append);
        connect(m_store, &EventStore::rebuilt, this, &EventModel::renew);
        connect(m_store, &QObject::destroyed, this, &EventModel::drop);
        takeFrom(0);
    }
    beginAnew();
}

/// The store is going away, and is no store any more.
void EventModel::drop()
{
    beginResetModel();
    m_store.clear();
    m_rows.clear();
    m_found.clear();
    m_seen.clear();
    m_search.clear();
    m_stories = {};
    endResetModel();
}

void EventModel::beginAnew()
{
    beginResetModel();
    m_found.clear();
    m_rows = m_store ? rowsFrom(0) : std::vector<Row>();
    endResetModel();
}

void EventModel::setFilter(const EventFilter &filter)
{
    if (filter == m_filter)
        return;
    m_filter = filter;
    m_search.setText(filter.text);
    if (!m_store)
        return;
    m_search.read(*m_store, m_store->size());
    const std::vector<Row> rows = rowsFrom(0);
    const auto isSame = [](const Row &a, const Row &b) { return !(a < b) && !(b < a); };
    if (!std::equal(rows.begin(), rows.end(), m_rows.begin(), m_rows.end(), isSame))
        beginAnew();
}

void EventModel::setGrouped(bool isGrouped)
{
    if (isGrouped == m_isGrouped)
        return;
    m_isGrouped = isGrouped;
    m_stories = {};
    if (m_store)
        tellFrom(0);
    beginAnew();
}

/// Events before number @p same are those known already.
void EventModel::takeFrom(std::size_t same)
{
    m_seen.take(*m_store, same);
    m_search.read(*m_store, same);
    tellFrom(same);
}

void EventModel::tellFrom(std::size_t first)
{
    if (!m_isGrouped)
        return;
    for (std::size_t i = m_stories.rewind(first); i < m_store->size(); ++i)
        m_stories.add(timelineEventOf(*m_store, m_store->events()[i]));
}

const Story *EventModel::storyOf(std::size_t event) const
{
    return m_isGrouped ? m_stories.storyOf(event) : nullptr;
}

/// A story that is still going on may begin with another event than before.
bool EventModel::isUnfolded(const Story &story) const
{
    return !m_unfolded.isEmpty()
        && std::any_of(story.events.begin(), story.events.end(),
            [this](std::uint32_t event) { return m_unfolded.contains(m_seen.key(event)); });
}

/// The rows of the events from @p first on. A story that begins earlier must be closed, and keeps
/// the rows that it has.
std::vector<EventModel::Row> EventModel::rowsFrom(std::size_t first)
{
    const EventSieve sieve(*m_store, m_filter);
    const std::vector<Event> &events = m_store->events();
    std::vector<Row> rows;
    const auto addStory = [&](const Story &story) {
        const bool hasUnfolded = isUnfolded(story);
        const quint32 anchor = story.events.front();
        rows.push_back({anchor, story.key, hasUnfolded ? Place::Unfolded : Place::Story});
        // All that the filter allows: who looks for a word wants to see what it was part of.
        for (const quint32 event : story.events) {
            if (hasUnfolded && sieve.passes(events[event]))
                rows.push_back({anchor, event, Place::InStory});
        }
    };
    std::vector<bool> hasStory(events.size() - std::min(first, events.size()));
    const std::vector<quint32> found = m_search.find(*m_store, sieve, first);
    m_found.erase(std::lower_bound(m_found.begin(), m_found.end(), first), m_found.end());
    m_found.insert(m_found.end(), found.begin(), found.end());
    for (const quint32 event : found) {
        const Story *story = storyOf(event);
        if (!story) {
            rows.push_back({event, event, Place::Alone});
        } else if (story->events.front() >= first && !hasStory[story->events.front() - first]) {
            hasStory[story->events.front() - first] = true;
            addStory(*story);
        }
    }
    for (std::size_t i = first; i < events.size() && m_isGrouped && !m_search.isOff(); ++i) {
        const Story *story = storyOf(i);
        if (story && story->events.front() == i && !hasStory[i - first]
            && sieve.passes(events[story->key]) && m_search.hasAllWords(storyWords(*story)))
            addStory(*story);
    }
    std::sort(rows.begin(), rows.end());
    return rows;
}

std::vector<quint64> EventModel::identitiesFrom(std::size_t row) const
{
    std::vector<quint64> identities;
    identities.reserve(m_rows.size() - row);
    for (std::size_t i = row; i < m_rows.size(); ++i)
        identities.push_back(identityOf(m_rows[i]));
    return identities;
}

void EventModel::append(std::size_t first)
{
    const std::size_t touched = m_isGrouped ? std::min(m_stories.settled(), first) : first;
    const auto kept = static_cast<std::size_t>(
        std::lower_bound(m_rows.begin(), m_rows.end(), Row{static_cast<quint32>(touched), 0, {}})
        - m_rows.begin());
    const std::vector<quint64> before = identitiesFrom(kept);
    takeFrom(first);
    exchange(kept, before, rowsFrom(touched));
}

/// Most often a few events came late and belong a little before the newest: only these rows are
/// exchanged, so that nobody loses his place.
void EventModel::renew()
{
    const std::size_t same = m_seen.commonWith(*m_store);
    std::size_t touched = same;
    if (m_isGrouped) {
        touched = std::min(touched, m_stories.rewind(same));
        touched = std::min(touched, m_stories.settled());
    }
    const auto kept = static_cast<std::size_t>(
        std::lower_bound(m_rows.begin(), m_rows.end(), Row{static_cast<quint32>(touched), 0, {}})
        - m_rows.begin());
    const std::vector<quint64> before = identitiesFrom(kept);
    takeFrom(same);
    exchange(kept, before, rowsFrom(touched));
}

/// In place of all rows but the oldest @p kept come others; those that are the same stay.
/// @param before the identities of those that go
void EventModel::exchange(
    std::size_t kept, const std::vector<quint64> &before, const std::vector<Row> &comes)
{
    std::vector<quint64> after;
    after.reserve(comes.size());
    for (const Row &row : comes)
        after.push_back(identityOf(row));
    const std::size_t most = std::min(before.size(), after.size());
    std::size_t older = 0;
    while (older < most && before[older] == after[older])
        ++older;
    std::size_t newer = 0;
    while (newer < most - older
        && before[before.size() - 1 - newer] == after[after.size() - 1 - newer])
        ++newer;
    const std::size_t goes = before.size() - older - newer;
    const std::size_t fresh = after.size() - older - newer;
    const auto all = [&] {
        m_rows.resize(kept);
        m_rows.insert(m_rows.end(), comes.begin(), comes.end());
    };
    if (goes + fresh > kExchangedMax || (kept == 0 && older + newer == 0)) {
        beginResetModel();
        all();
        endResetModel();
        return;
    }
    // Those that stay may have other numbers in the store now; whoever looks finds them right.
    const auto place
        = [this](std::size_t i) { return m_rows.begin() + static_cast<std::ptrdiff_t>(i); };
    std::copy_n(comes.begin(), older, place(kept));
    std::copy_n(
        comes.end() - static_cast<std::ptrdiff_t>(newer), newer, place(kept + older + goes));
    // The newest row is number 0.
    const auto first = static_cast<int>(newer);
    if (goes > 0) {
        beginRemoveRows({}, first, first + static_cast<int>(goes) - 1);
        m_rows.erase(place(kept + older), place(kept + older + goes));
        endRemoveRows();
    }
    if (fresh > 0) {
        beginInsertRows({}, first, first + static_cast<int>(fresh) - 1);
        all();
        endInsertRows();
    }
    // The words of a story change with what is learnt of it.
    if (m_isGrouped && older + newer > 0)
        Q_EMIT dataChanged(
            index(0, 0), index(static_cast<int>(comes.size()) - 1, columnCount() - 1));
}

void EventModel::setUnfolded(int row, bool isUnfolded)
{
    const Row own = at(row);
    const Story *story = own.isStory() ? storyOf(own.event) : nullptr;
    if (!story || isUnfolded == (own.place == Place::Unfolded))
        return;
    const auto kept = static_cast<std::size_t>(
        std::lower_bound(m_rows.begin(), m_rows.end(), Row{own.anchor, 0, {}}) - m_rows.begin());
    const std::vector<quint64> before = identitiesFrom(kept);
    for (const std::uint32_t event : story->events) {
        if (isUnfolded)
            m_unfolded.insert(m_seen.key(event));
        else
            m_unfolded.remove(m_seen.key(event));
    }
    std::vector<Row> comes(m_rows.begin() + static_cast<std::ptrdiff_t>(kept), m_rows.end());
    comes.erase(std::remove_if(comes.begin(), comes.end(),
                    [&own](const Row &one) { return one.anchor == own.anchor; }),
        comes.end());
    std::vector<Row> changed;
    const EventSieve sieve(*m_store, m_filter);
    for (const quint32 event : story->events) {
        if (isUnfolded && sieve.passes(m_store->events()[event]))
            changed.push_back({own.anchor, event, Place::InStory});
    }
    changed.push_back({own.anchor, own.event, isUnfolded ? Place::Unfolded : Place::Story});
    comes.insert(comes.begin(), changed.begin(), changed.end());
    exchange(kept, before, comes);
}

} // namespace clustd::monitor
