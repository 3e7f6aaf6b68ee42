#pragma once

#include "election/election.h"
#include "node/own_machine.h"
#include "storage/journal.h"

#include <QDateTime>

#include <optional>

namespace clustd::node {

/// Who is master as seen from here, and since when. Thread: the cluster thread.
class RoleHistory
{
public:
    /// @param self outlives this
    explicit RoleHistory(const OwnMachine &self)
        : m_self(self)
    {
    }

    /// With each step of the election. True: another one is master, or nobody.
    bool note(const election::Situation &situation);
    /// This machine is master since the last time that @p journal says so.
    void recall(const storage::Journal &journal);

    /// The beginning of the present master, or of having none.
    [[nodiscard]] const QDateTime &since() const { return m_since; }
    /// This machine as master, until now.
    [[nodiscard]] std::chrono::seconds servedFor() const;
    /// The last master, also while there is none; empty: none is known.
    [[nodiscard]] QString lastKnown() const;

private:
    const OwnMachine &m_self;
    std::optional<NodeId> m_master;
    std::optional<NodeId> m_lastKnownMaster;
    QDateTime m_since;
};

} // namespace clustd::node
