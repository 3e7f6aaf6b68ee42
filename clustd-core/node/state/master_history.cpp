#include "node/state/master_history.h"

#include "control/event_names.h"

#include <algorithm>

namespace clustd::node {

bool MasterHistory::note(const election::Situation &situation)
{
    if (situation.master)
        m_lastKnownMaster = situation.master;
    if (situation.master == m_master && m_masterChangedAt.isValid())
        return false;
    m_master = situation.master;
    m_masterChangedAt = QDateTime::currentDateTimeUtc();
    return true;
}

void MasterHistory::recall(const storage::Journal &journal)
{
    const auto &entries = journal.entries();
    const auto last = std::find_if(
        entries.rbegin(), entries.rend(), [this](const control::EventEntry &entry) {
            return control::kindOf(entry) == EventKind::MasterElected && entry.node == m_self.id();
        });
    if (last == entries.rend())
        return;
    m_master = m_self.nodeId();
    m_masterChangedAt = QDateTime::fromString(last->time, Qt::ISODateWithMs);
}

std::chrono::seconds MasterHistory::timeAsMaster() const
{
    const bool isLocalMaster = m_master == m_self.nodeId() && m_masterChangedAt.isValid();
    return std::chrono::seconds(
        isLocalMaster ? m_masterChangedAt.secsTo(QDateTime::currentDateTimeUtc()) : 0);
}

QString MasterHistory::lastKnown() const
{
    return m_lastKnownMaster ? QString::fromStdString(m_lastKnownMaster->value()) : QString();
}

} // namespace clustd::node
