#pragma once

#include "election/election.h"
#include "node/own_machine.h"
#include "storage/journal.h"

#include <QDateTime>

#include <optional>

namespace clustd::node {

/// Tracks which machine this one sees as master, and since when. Thread: the cluster thread.
class RoleHistory
{
public:
    /// @p self must outlive this object.
    explicit RoleHistory(const OwnMachine &self)
        : m_self(self)
    {
    }

    /// Call it after each step of the election. Returns true if the master has changed or was lost.
    bool note(const election::Situation &situation);
    /// Restores this machine as master, since its last election that @p journal records.
    void recall(const storage::Journal &journal);

    /// Returns since when the current master has been master, or since when there has been none.
    [[nodiscard]] const QDateTime &since() const { return m_since; }
    /// Returns how long this machine has been master, or zero if it is not master.
    [[nodiscard]] std::chrono::seconds servedFor() const;
    /// Returns the most recent master, even if there is none now; empty if none is known.
    [[nodiscard]] QString lastKnown() const;

private:
    const OwnMachine &m_self;
    std::optional<NodeId> m_master;
    std::optional<NodeId> m_lastKnownMaster;
    QDateTime m_since;
};

} // namespace clustd::node
