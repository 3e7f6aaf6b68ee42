#pragma once

#include "util/instant.h"

#include <QString>

#include <optional>

namespace clustd::storage {

/// For a disk that is full, fails or hangs.
inline constexpr auto kDiskRemedy = "free disk space, repair the disk, or move state_dir";

/// Does the state folder still take what is written to it? A machine that cannot store a vote is of
/// no use as a master and should not find that out in the middle of an election. So a small file is
/// stored there every few seconds, durably, by the thread that stores the votes: a full disk, a
/// read-only one and one that hangs are seen while all is quiet.
///
/// By the same writes a disk that was slow is seen to be fast again.
///
/// Pure: is told the time and what came of the write. One question is under way at most.
class DiskWatch
{
public:
    static constexpr Duration kInterval = std::chrono::seconds(5);

    /// @param patience after which a write under way means that the disk hangs
    /// @param writeMost that elections reckon with for a write (W of docs/RULES.md)
    DiskWatch(Duration patience, Duration writeMost)
        : m_patience(patience)
        , m_writeMost(writeMost)
    {
    }

    /// The caller starts a write now, and says done() later.
    [[nodiscard]] bool takeDue(Instant now);
    /// @param why the folder cannot be relied on; empty: it can
    void done(const QString &why, Instant now);
    /// The vote was stored; only it makes a disk slow, since only it holds up an election.
    void noteVote(Duration took);

    /// Why the state folder cannot be relied on, with the remedy, or nothing.
    [[nodiscard]] QString trouble(Instant now) const;
    /// How long the last vote took, if that was too long and no write has been faster since.
    [[nodiscard]] std::optional<Duration> slowVote() const { return m_slowVote; }

private:
    Duration m_patience;
    Duration m_writeMost;
    Instant m_dueAt{};
    Instant m_askedAt = kNever; ///< Under way since
    QString m_failure;
    std::optional<Duration> m_slowVote;
};

} // namespace clustd::storage
