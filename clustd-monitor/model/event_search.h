#pragma once

#include "model/event_store.h"

#include <QByteArray>
#include <QSet>
#include <QStringList>

#include <array>
#include <optional>
#include <vector>

namespace clustd::monitor {

/// Which events are shown; the default is all.
struct EventFilter
{
    QString text; ///< Each of its words must occur in machine, event or text, in any case
    QSet<EventGroup> hidden;
    EventWeight weightMin = EventWeight::Quiet;
    QStringList machines; ///< Only these; empty: all
    std::optional<qint64> fromMs; ///< Milliseconds since 1970 UTC, both included
    std::optional<qint64> toMs;

    friend bool operator==(const EventFilter &, const EventFilter &) = default;
};

/// All that a filter asks for but its text.
class EventSieve
{
public:
    EventSieve(const EventStore &store, const EventFilter &filter);
    [[nodiscard]] bool passes(const Event &event) const;

private:
    std::vector<bool> m_isMachineShown;
    std::array<bool, static_cast<std::size_t>(EventKind::Other) + 1> m_isKindShown{};
    qint64 m_fromMs;
    qint64 m_toMs;
};

/// Finds words in the events of a store. What it searches is made when somebody searches for the
/// first time. Thread: any, one at a time.
class EventSearch
{
public:
    void clear();
    /// The words of @p text; each must occur. Empty: all events are found.
    void setText(const QString &text);
    [[nodiscard]] bool isOff() const { return m_words.empty(); }
    /// The first @p count events of @p store are those known; it reads the others.
    void read(const EventStore &store, std::size_t count);
    /// The numbers of those from @p first on that have all words and pass @p sieve, ascending.
    [[nodiscard]] std::vector<quint32> find(
        const EventStore &store, const EventSieve &sieve, std::size_t first) const;
    [[nodiscard]] bool hasAllWords(const QString &text) const;

private:
    std::vector<QByteArray> m_words; ///< Folded; the longest first
    /// Machine, event and text of all events, folded, one after the other.
    QByteArray m_letters;
    std::vector<quint32> m_ends; ///< Where in m_letters each event ends
};

} // namespace clustd::monitor
