#pragma once

#include "election/timing.h"

namespace clustd::election {

/// The time of the current step, and the schedule of the election's periodic work (the tick).
/// It reads no real clock.
class StepClock
{
public:
    StepClock(const Timing &timing, Instant start);

    [[nodiscard]] const Timing &timing() const { return m_timing; }
    /// When this process started. The incarnation may be older.
    [[nodiscard]] Instant startedAt() const { return m_startedAt; }
    [[nodiscard]] Instant now() const { return m_now; }
    /// Ignores a time in the past.
    void advanceTo(Instant time);

    [[nodiscard]] Instant nextTickAt() const { return m_tickAt; }
    [[nodiscard]] Instant lastTickAt() const { return m_tickedAt; }
    void recordTick() { m_tickedAt = m_now; }
    void scheduleTick(Instant time) { m_tickAt = time; }
    void tickNoLaterThan(Instant time);

private:
    const Timing m_timing;
    const Instant m_startedAt;
    Instant m_now;
    Instant m_tickAt;
    Instant m_tickedAt = Instant::min();
};

} // namespace clustd::election
