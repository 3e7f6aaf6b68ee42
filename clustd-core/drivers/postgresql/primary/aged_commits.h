#pragma once

#include "util/instant.h"

#include <QString>

#include <deque>

namespace clustd::drivers {

/// Finds out up to which WAL position a primary's asynchronous commits have reached a given age
/// during its tenure (D11 of docs/RULES.md).
class AgedCommits
{
public:
    /// One reply of the primary.
    struct Sample
    {
        quint64 flushedLsn = 0;
        QString snapshotHash; ///< Changes whenever a writing transaction ends.
        Instant askedAt;
        Instant answeredAt;
    };

    /// Records @p sample. Returns the position that has thereby reached @p age, or 0.
    [[nodiscard]] quint64 record(const Sample &sample, Duration age);
    /// Whether more samples could advance the result, given that the WAL reaches @p position.
    [[nodiscard]] bool needsSample(quint64 position) const
    {
        return !m_young.empty() || position > m_last.flushedLsn;
    }

private:
    Sample m_last;
    std::deque<Sample> m_young; ///< The samples that follow a commit and are not old enough yet.
};

} // namespace clustd::drivers
