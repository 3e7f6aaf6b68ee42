#pragma once

#include "control/control_api.h"
#include "util/clock.h"

#include <cstdint>
#include <optional>

namespace clustd::node {

/// Decides when to probe which virtual IP, and computes the downtime from the answers. This class
/// has no sockets and no timers; AddressProbe supplies both.
/// The addresses are probed in turn. An address is probed repeatedly until it answers.
class ProbeSchedule
{
public:
    /// Sets the number of virtual IPs to probe, and starts again with the first one.
    void setAddressCount(std::size_t count);
    /// Records the term of the active master, or 0 if no master is active. Returns true if the term
    /// has changed.
    bool updateActiveMasterTerm(std::uint64_t term, Instant now);
    /// Abandons the current downtime measurement. Call it when this machine stops probing the
    /// virtual IPs.
    void abortDowntimeMeasurement();

    /// Records that a connection attempt has started, and returns the delay until the next attempt.
    [[nodiscard]] Duration recordAttemptAndGetDelay(Instant now);
    /// Records that the current address has answered, and returns the time until the next attempt.
    [[nodiscard]] Duration recordAnswerAndGetDelay(Instant now);

    [[nodiscard]] std::size_t currentAddressIndex() const { return m_currentAddressIndex; }
    /// Returns the time since which the current virtual IP has not answered. Returns nothing if no
    /// master is active. Also returns nothing until several probes have failed, because a lost
    /// packet or a stall of this machine could explain fewer failures.
    [[nodiscard]] std::optional<Instant> unansweredSince() const;
    [[nodiscard]] const control::ProbeRow &lastMeasuredDowntime() const
    {
        return m_lastMeasuredDowntime;
    }

private:
    [[nodiscard]] bool hasMasterJustChanged(Instant now) const;

    std::size_t m_addressCount = 1;
    std::size_t m_currentAddressIndex = 0;
    std::uint64_t m_activeMasterTerm = 0;
    Instant m_termChangedAt{};
    /// Downtime is measured as the longest gap between answers during a change of master. This is
    /// the start of the current gap: the last answer, or else the start of the measurement.
    /// Empty if no measurement is running.
    std::optional<Instant> m_lastAnswerAt;
    Duration m_longestObservedAnswerGap{};
    /// The number of consecutive unanswered probes, not counting the rapid probes just after a
    /// change of master.
    int m_unansweredRetryCount = 0;
    Instant m_unansweredRetriesSince{};
    control::ProbeRow m_lastMeasuredDowntime;
};

} // namespace clustd::node
