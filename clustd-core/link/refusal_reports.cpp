#include "link/refusal_reports.h"

#include <algorithm>
#include <utility>

namespace clustd::link {

RefusalReports::RefusalReports(std::vector<std::chrono::milliseconds> pauses, QObject *parent)
    : QObject(parent)
    , m_pauses(std::move(pauses))
{
}

void RefusalReports::note(
    const QString &address, const QString &node, const QString &reason, int count)
{
    const auto [known, isNew] = m_waiting.try_emplace(reason);
    Waiting &waiting = known->second;
    if (!isNew && waiting.sinceLast.hasExpired(m_pauses.back().count()))
        waiting.reports = 0;
    waiting.sinceLast.start();
    waiting.address = address;
    waiting.node = node;
    waiting.count += count;
    if (isNew) {
        waiting.pause.setSingleShot(true);
        connect(&waiting.pause, &QTimer::timeout, this, [this, reason, &waiting] {
            if (waiting.count > 0)
                tell(reason, waiting);
        });
    }
    if (!waiting.pause.isActive())
        tell(reason, waiting);
}

void RefusalReports::tell(const QString &reason, Waiting &waiting)
{
    waiting.pause.start(m_pauses[std::min(waiting.reports, m_pauses.size() - 1)]);
    ++waiting.reports;
    Q_EMIT report(waiting.address, waiting.node, reason, std::exchange(waiting.count, 0));
}

} // namespace clustd::link
