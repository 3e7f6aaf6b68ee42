#pragma once

#include "drivers/container/rules/decide.h"

namespace clustd::drivers::container_rules {

/// Records commands, replies and actions in the State that decide() reads. After each call, and
/// after decisionInterval(), the owner executes next() until it returns Action::Wait.
class ContainerRules
{
public:
    [[nodiscard]] const State &state() const { return m_state; }

    void start(Instant now);
    void stop(StopKind kind, Duration killAfter, Duration killWithin, Instant now);
    void abort() { want({}); }
    [[nodiscard]] bool keepRunningAfterFailedStart();

    /// Decides, and records the action as begun. State::requests then has the ID of a request.
    [[nodiscard]] Decision next(const Facts &facts, Instant now);

    /// The owner must drop a reply for which this returns false.
    [[nodiscard]] bool isAwaited(Action action, RequestId id) const;
    void recordReply(Action action, const Outcome &outcome, Instant now);
    void recordList(const Containers &listed, const Facts &facts, Instant now);
    void recordServices(const std::optional<DeclaredServices> &declared, Instant now);
    /// Call this before a kill. Docker undoes it if a container still has its restart policy.
    void recordKill(const Facts &facts);
    void requestList() { m_state.isListOutdated = true; }
    /// Returns the outcome to report. During an update, a failure only counts towards the alarm.
    [[nodiscard]] Outcome recordCheck(const Outcome &outcome, const Facts &facts, Instant now);

private:
    void want(const Wanted &wanted);
    void recordFacts(const Facts &facts, Instant now);
    void recordAction(const Decision &decision, const Facts &facts, Instant now);
    [[nodiscard]] Containers withDeclarations(Containers containers) const;
    [[nodiscard]] History updatedHistory(const Container &one, const Facts &facts, Instant now);
    void recordForeignChange(
        const Container &one, History &history, const Facts &facts, Instant now);

    State m_state;
    bool m_isOnlyCheckLate = false; ///< The start has timed out while the containers were running.
};

} // namespace clustd::drivers::container_rules
