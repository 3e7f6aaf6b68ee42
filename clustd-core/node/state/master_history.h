#pragma once

#include "election/election.h"
#include "node/state/own_machine.h"
#include "storage/journal.h"

#include <QDateTime>

#include <optional>

namespace clustd::node {

/// Tracks which machine is master, as seen from this machine, and since when. Thread: the cluster
/// thread.
class MasterHistory
{
public:
    /// @p self must outlive this object.
    explicit MasterHistory(const OwnMachine &self)
        : m_self(self)
    {
    }

    /// Records the current master. Returns true if the master has changed or was lost. Call it
    /// after each step of the election.
    bool note(const election::Situation &situation);
    /// Restores the history when the daemon restarts on the master. If @p journal shows that this
    /// machine was elected, records it as master since its latest election.
    void recall(const storage::Journal &journal);

    /// Returns the time at which the current master took over. If there is no master, returns the
    /// time at which the last one was lost.
    [[nodiscard]] const QDateTime &masterChangedAt() const { return m_masterChangedAt; }
    /// Returns how long this machine has been master, or zero if it is not master.
    [[nodiscard]] std::chrono::seconds timeAsMaster() const;
    /// Returns the most recent master, even if there is none now; empty if none is known.
    [[nodiscard]] QString lastKnown() const;

private:
    const OwnMachine &m_self;
    std::optional<NodeId> m_master;
    std::optional<NodeId> m_lastKnownMaster;
    QDateTime m_masterChangedAt;
};

} // namespace clustd::node
