#include "drivers/postgresql/primary/aged_commits.h"

namespace clustd::drivers {

quint64 AgedCommits::record(const Sample &sample, Duration age)
{
    // An unfinished bulk load or a WAL switch advances the position, but commits nothing.
    if (sample.snapshotHash != m_last.snapshotHash)
        m_young.push_back(sample);
    m_last = sample;
    // Commits age only while the primary is known to serve, which it did when it was asked.
    quint64 aged = 0;
    while (!m_young.empty() && m_young.front().answeredAt + age <= sample.askedAt) {
        aged = m_young.front().flushedLsn;
        m_young.pop_front();
    }
    return aged;
}

} // namespace clustd::drivers
