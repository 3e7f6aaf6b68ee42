#include "storage/disk_watch.h"

#include <utility>

namespace clustd::storage {

using namespace Qt::Literals::StringLiterals;

bool DiskWatch::takeDue(Instant now)
{
    // A slow vote makes the cluster DEGRADED, so a recovery should be seen soon.
    const Instant dueAt = m_slowVote ? m_dueAt - kInterval + std::chrono::seconds(1) : m_dueAt;
    if (m_askedAt != kNever || now < dueAt)
        return false;
    m_askedAt = now;
    return true;
}

void DiskWatch::done(const QString &why, Instant now)
{
    m_failure = why;
    if (why.isEmpty() && now - m_askedAt <= m_writeMost)
        m_slowVote.reset();
    m_askedAt = kNever;
    m_dueAt = now + kInterval;
}

void DiskWatch::noteVote(Duration took)
{
    m_slowVote = took > m_writeMost ? std::optional(took) : std::nullopt;
}

QString DiskWatch::trouble(Instant now) const
{
    if (m_askedAt != kNever && now - m_askedAt > m_patience)
        return u"a write has been blocked for %1 s: %2"_s
            .arg(std::chrono::duration_cast<std::chrono::seconds>(now - m_askedAt).count())
            .arg(QLatin1StringView(kDiskRemedy));
    return m_failure;
}

} // namespace clustd::storage
