#include "node/role_history.h"

#include "control/event_names.h"

#include <algorithm>

namespace clustd::node {

bool RoleHistory::note(const election::Situation &situation)
{
    if (situation.master)
        m_lastKnownMaster = situation.master;
    if (situation.master == m_master && m_since.isValid())
        return false;
    m_master = situation.master;
    m_since = QDateTime::currentDateTimeUtc();
    return true;
}

void RoleHistory::recall(const storage::Journal &journal)
{
    const auto &entries = journal.entries();
    const auto last = std::find_if(
        entries.rbegin(), entries.rend(), [this](const control::EventEntry &entry) {
            return control::kindOf(entry) == EventKind::MasterElected && entry.node == m_self.id();
        });
    if (last == entries.rend())
        return;
    m_master = m_self.nodeId();
    m_since = QDateTime::fromString(last->time, Qt::ISODateWithMs);
}

std::chrono::seconds RoleHistory::servedFor() const
{
    const bool isOurs = m_master == m_self.nodeId() && m_since.isValid();
    return std::chrono::seconds(isOurs ? m_since.secsTo(QDateTime::currentDateTimeUtc()) : 0);
}

QString RoleHistory::lastKnown() const
{
    return m_lastKnownMaster ? QString::fromStdString(m_lastKnownMaster->value()) : QString();
}

} // namespace clustd::node
