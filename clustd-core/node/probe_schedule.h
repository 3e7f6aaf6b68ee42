#pragma once

#include "control/control_api.h"
#include "util/clock.h"

#include <cstdint>
#include <optional>

namespace clustd::node {

/// Decides when a machine probes which virtual IP, and what the answers mean. It has no sockets and
/// no timers; AddressProbe supplies both.
///
/// The addresses are probed in turn. The schedule stays at an address until that answers.
class ProbeSchedule
{
public:
    /// Starts again at the first of @p count addresses.
    void setAddressCount(std::size_t count);
    /// Records which term's master is active, or 0 if none is. Returns true if that has changed.
    bool setActiveTerm(std::uint64_t term, Instant now);
    /// Stops measuring the current downtime, because this machine stops probing.
    void interrupt();

    /// Records that an attempt was started, and returns the time until the next one.
    [[nodiscard]] Duration recordAttempt(Instant now);
    /// Records that the current address has answered, and returns the time until the next attempt.
    [[nodiscard]] Duration recordAnswer(Instant now);

    [[nodiscard]] std::size_t addressIndex() const { return m_addressIndex; }
    /// Returns since when the current address of an active master has been silent, once that has
    /// lasted too long to be a lost packet or a stall of this machine.
    [[nodiscard]] std::optional<Instant> silentSince() const;
    [[nodiscard]] const control::ProbeRow &result() const { return m_result; }

private:
    [[nodiscard]] bool isAddressMoving(Instant now) const;

    std::size_t m_addressCount = 1;
    std::size_t m_addressIndex = 0;
    std::uint64_t m_activeTerm = 0;
    Instant m_termChangedAt{};
    /// Set while downtime is measured: when the master changed, or the latest answer since then.
    std::optional<Instant> m_answeredAt;
    Duration m_longestGap{};
    int m_slowAttempts = 0; ///< Unanswered attempts at the retry interval.
    Instant m_firstSlowAttemptAt{};
    control::ProbeRow m_result;
};

} // namespace clustd::node
