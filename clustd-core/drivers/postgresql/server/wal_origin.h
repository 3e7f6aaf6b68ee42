#pragma once

#include "drivers/postgresql/files/write_history.h"

#include <algorithm>

// Decides whether a replica's WAL belongs to a master's history (rule D14 of docs/RULES.md). A
// comparison of positions cannot show that, because more WAL arrives afterwards. A former master,
// the archive or a backup can each supply WAL that the master has abandoned.
namespace clustd::drivers {

/// The timelines that a replica's WAL is known to be on. An unknown point is zero.
struct WalEvidence
{
    WalPoint replayed = {}; ///< A point that the replay has passed.
    WalPoint newestFile = {}; ///< The end of the WAL, if the archive may have supplied it.

    [[nodiscard]] bool contradicts(const WriteHistory &history) const
    {
        return !history.contains(replayed) || !history.containsFile(newestFile);
    }
};

enum class WalOrigin {
    Master, ///< The WAL belongs to the history of the master that the replica has followed.
    Unverified, ///< A later WalEvidence::replayed is needed to decide.
    Foreign
};

/// @param followed the history of the master that the replica has followed
/// @param replayed the history in the replica's database
[[nodiscard]] inline WalOrigin judgeWalOrigin(const WriteHistory &followed,
    const WriteHistory &replayed, quint64 replayedLsn, const WalEvidence &evidence)
{
    if (evidence.contradicts(followed))
        return WalOrigin::Foreign;
    // A master begins its tenure by writing its history entry, so that entry proves the origin of
    // all earlier WAL.
    const WriteHistory reached = followed.truncatedAt(replayedLsn);
    const bool isProven
        = replayed.extendsOrEquals(reached) || evidence.replayed.lsn > reached.lastEntryStartLsn();
    return isProven || reached.lastEntry().timeline == 0 ? WalOrigin::Master
                                                         : WalOrigin::Unverified;
}

/// Whether a replica that receives nothing may be waiting for a timeline that the master has
/// abandoned. PostgreSQL chooses a timeline by its history file, and only a restart undoes that
/// choice. The result is false until the replica knows a timeline as new as the master's, because
/// an earlier restart would repeat the choice.
/// @param timelineStarts the result of readTimelineStarts()
[[nodiscard]] inline bool mayAwaitAbandonedTimeline(
    const WriteHistory &master, quint64 walEndLsn, const std::vector<WalPoint> &timelineStarts)
{
    const quint32 reached = master.truncatedAt(walEndLsn).lastEntry().timeline;
    const auto isAbandoned = [&](const WalPoint &start) {
        return start.timeline > reached
            && (!master.contains(start) || master.hasRivalTimeline(start));
    };
    return std::ranges::any_of(timelineStarts, isAbandoned)
        && timelineStarts.back().timeline >= master.lastEntry().timeline;
}

} // namespace clustd::drivers
