#pragma once

#include "control/timeline_event.h"

#include <QHash>

#include <optional>

namespace clustd::control {

/// A change of master or a suspension: how long no machine was active.
struct Gap
{
    std::int64_t timeMs = 0; ///< When the successor became active, or the service resumed
    QString from; ///< May be empty: the first master that is known
    QString to;
    std::int64_t gapMs = 0; ///< From the last sign that the old one served to the new one being
                            ///< active
    bool isSuspension = false;
};

/// Who serves, and for how long nobody did. A new master says that itself; of one of an earlier
/// release it is found out from the other events: a master whose service has failed does not serve,
/// and one that dies is gone since its last heartbeat, since it closes no connection and is missed
/// later. Between machines it compares wall clocks, so it is as good as those. Thread: any, one at
/// a time.
class Downtime
{
public:
    /// The next event in the order in which things happened. @return the gap that it ends
    std::optional<Gap> take(const TimelineEvent &event);

    /// A journal may begin while somebody serves; whoever is lost first has served. So has whoever
    /// was elected and is lost without a word of its own: a power cut took that from its disk.
    /// take() does so too. @return who is known to have served since such an election
    std::optional<QString> meet(const TimelineEvent &event);

    /// Who was active last; empty: nobody yet.
    [[nodiscard]] const QString &serving() const { return m_serving; }

private:
    void lose(const QString &node, std::int64_t timeMs);
    void lose(const TimelineEvent &event, std::int64_t timeMs);

    QString m_serving;
    QString m_elected; ///< The last one
    std::uint64_t m_electedIn = 0; ///< The term
    bool m_hasSaidSo = false; ///< The master has told something itself since
    bool m_isLost = false; ///< Since m_lostMs nobody is active
    std::int64_t m_lostMs = 0;
    std::uint64_t m_missedIn = 0; ///< The term, where only others say so: they may hear it again
    std::int64_t m_failedMs = 0; ///< Since when its service is unhealthy; 0: it is not
    QHash<QString, std::int64_t>
        m_unheard; ///< Since when somebody does not hear a machine any more
};

} // namespace clustd::control
