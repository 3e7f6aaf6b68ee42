#pragma once

#include "election/election.h"
#include "util/clock.h"
#include "util/event_kind.h"

#include <QCborMap>
#include <QString>

#include <optional>

namespace clustd::node {

/// Tracks why the master changes and since when the service has been down, for the event `active`.
/// A master that steps down sends both to its successor in its final message. For a master that was
/// lost, only the time of its last heartbeat is known.
///
/// Thread: the cluster thread.
class RoleChange
{
public:
    /// @p clock must outlive this object.
    RoleChange(NodeId self, const Clock &clock)
        : m_self(std::move(self))
        , m_clock(clock)
    {
    }

    // ---- this machine as master

    /// Tracks this machine's phase as master. Call it after each step of the election.
    void note(const election::Situation &situation);
    /// Records which operator requested the coming step-down, and why.
    void noteOrder(const QString &by, const QString &reason);
    /// Records the cause that @p command gives for stopping or fencing the service.
    void noteStop(const election::ServiceCommand &command);
    /// Records that the service has failed on this machine, or works again.
    void noteService(bool isFailing);
    /// Returns how this machine's tenure as master ended, or nothing unless it has just ended.
    [[nodiscard]] std::optional<election::MandateEnd> lastEnd() const;

    // ---- another machine as master

    /// Records the final message of @p master, which says why it has stepped down.
    void noteEnd(const NodeId &master, const election::MandateEnd &end);
    /// Records that @p master was lost.
    /// @param kind MasterLost, MasterReleased or MasterDied
    /// @param since when that master was last known to be active
    void noteLoss(const NodeId &master, EventKind kind, Instant since);
    void recordOtherMasterActive() { m_gap.reset(); }
    /// Records that a peer heard @p master as active until @p at, although this machine did not.
    void recordServedUntil(const NodeId &master, Instant at);

    /// Returns the detail for an `active` event that is recorded now.
    [[nodiscard]] QCborMap detail() const;

    /// A period of downtime, in which no master is active.
    struct Gap
    {
        NodeId from; ///< The last active master.
        Instant since;
        election::MandateEnd end;
    };
    [[nodiscard]] const std::optional<Gap> &gap() const { return m_gap; }

private:
    const NodeId m_self;
    const Clock &m_clock;
    election::Phase m_phase = election::Phase::None;
    std::optional<Instant> m_failingSince;
    /// Why the current tenure as master ends, as far as that is known.
    election::MandateEnd m_tenureEnd;
    std::optional<Instant> m_tenureEndedAt; ///< When this machine's last tenure as master ended.
    std::optional<Gap> m_gap;
};

} // namespace clustd::node
