#pragma once

#include "drivers/systemd/rules/decide.h"

namespace clustd::drivers::unit_rules {

/// Identifies the action that a reply belongs to.
struct Ticket
{
    Action action = Action::Wait;
    RequestId id = 0;
};

/// Records commands, replies and actions in the State that decide() reads.
///
/// After each call, the owner repeats three steps until the decision is Action::Wait: decide(),
/// recordAction(), and the action itself. Requests must reach systemd in the order in which they
/// were sent. Replies and signals may be late, lost or reordered.
class UnitRules
{
public:
    [[nodiscard]] const State &state() const { return m_state; }
    [[nodiscard]] Goal goal() const { return m_state.wanted.goal; }
    /// Returns true if the unit has started, and was up when it was last seen.
    [[nodiscard]] bool isUp() const
    {
        return goal() == Goal::KeepUp && !m_state.observed.interruptedAt;
    }
    /// Returns true if a query must identify Job::Start, because the unit may be supervised by the
    /// time of the reply.
    [[nodiscard]] bool needsJobType() const
    {
        return goal() == Goal::KeepUp || m_state.requests[Action::RunCheck].isSent();
    }

    // The commands of the Driver with the same names.
    void start(Instant now);
    void stop(StopLimits limits, Instant now);
    /// Returns false if the unit must wait for its turn.
    bool beginFence(StopLimits limits, const Facts &facts, Instant now);
    void fence(StopLimits limits, const Facts &facts, Instant now);
    void cutShort(Instant now);
    [[nodiscard]] bool keepRunningAfterFailedStart();

    /// Call this before executing @p decision.
    Ticket recordAction(const Decision &decision, const Facts &facts, Instant now);
    /// Returns false if the request is outdated. Its reply is then ignored.
    [[nodiscard]] bool isCurrent(Ticket ticket) const;
    /// Action::StopUnits may get one reply for each unit.
    void recordReply(Ticket ticket, RequestStatus status, Instant now);
    void recordSnapshot(Ticket ticket, Snapshot snapshot, Instant now);
    void recordPlanHeld(Instant now);
    void recordCheck(bool hasPassed) { m_state.observed.isWorking = hasPassed; }
    /// See Observed::awaitsPackage.
    void recordPackageWork(bool isAwaited) { m_state.observed.awaitsPackage = isAwaited; }
    /// A signal says that a unit may have changed.
    void recordChange() { m_state.observed.isOutdated = true; }
    /// The connection to systemd was lost or established, so no pending call will be answered.
    void recordConnectionChange(Instant now);
    /// Earlier snapshots and stop requests no longer apply, because the units have other names than
    /// assumed, or because a suspension has stopped and started them.
    void recordUnitsReplaced(Instant now);

private:
    void want(const Wanted &wanted);
    void dropSnapshots();
    void recordRestart(Duration window, Instant now);
    void recordUp();

    State m_state;
};

} // namespace clustd::drivers::unit_rules
