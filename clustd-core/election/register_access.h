#pragma once

#include "election/effects.h"
#include "election/timing.h"
#include "util/random.h"

#include <optional>
#include <vector>

namespace clustd::election {

/// What this machine knows of the register, and its calls to it, one at a time (E1, E10).
class RegisterAccess
{
public:
    /// @param random for the numbers of this process's writes (E8)
    RegisterAccess(const Timing &timing, Random random, Instant start);

    /// Takes in an answer or a change. True if the register holds another value than was known.
    bool meet(const RegisterSeen &event, Instant now);
    void fail(const RegisterFailed &event, Instant now);

    /// The next call; only where isFree().
    /// @param canWait Many machines ask at once, and none of them needs the answer soon (E10).
    [[nodiscard]] RegisterCall look(Instant now, bool canWait = false);
    /// A call that writes @p record, which gets a number of its own, returned in the call.
    [[nodiscard]] RegisterCall write(MasterRecord record, Instant now);

    /// Whether no call is under way, or the last one has waited for its answer long enough.
    [[nodiscard]] bool isFree(Instant now) const { return now >= m_freeAt; }
    [[nodiscard]] Instant freeAt() const { return m_freeAt; }
    /// The last call has had no answer, so what became of it is not known.
    [[nodiscard]] bool isUnanswered() const { return m_isUnanswered; }
    /// E10: from when on a silent register is to be asked.
    [[nodiscard]] Instant silentFrom(bool canWait) const
    {
        return m_heardAt + 3 * m_timing.heartbeat + (canWait ? m_spread : Duration::zero());
    }

    /// Nothing before the first answer.
    [[nodiscard]] const std::optional<RegisterState> &known() const { return m_known; }
    /// The term of the known value, or 0 if there is none.
    [[nodiscard]] Term term() const
    {
        return m_known && m_known->record ? m_known->record->term : Term{};
    }
    /// E3: when the known value was first received.
    [[nodiscard]] Instant knownSince() const { return m_knownSince; }
    /// The register's last word, whatever it was; the start of this process before the first one.
    [[nodiscard]] Instant heardAt() const { return m_heardAt; }
    /// E2: when this process sent the write of that number; nothing if it did not, or so long ago
    /// that no lease is left of it.
    [[nodiscard]] std::optional<Instant> sentAt(std::uint64_t renewal) const;
    /// The number of the last write.
    [[nodiscard]] std::uint64_t lastWrite() const { return m_lastWrite; }

private:
    struct Sent
    {
        std::uint64_t renewal = 0;
        Instant at;
    };

    [[nodiscard]] RegisterCall begin(Instant now, bool canWait);
    [[nodiscard]] bool isNewer(const RegisterSeen &event) const;

    const Timing m_timing;
    const Duration m_spread; ///< Up to H: machines that can wait do not come at once
    std::optional<RegisterState> m_known;
    Instant m_knownSince;
    Instant m_heardAt;
    std::uint64_t m_lastCall = 0;
    Instant m_calledAt; ///< Of the last call
    bool m_isUnanswered = false;
    bool m_canWait = false; ///< The last call
    int m_missed = 0; ///< Calls in a row without an answer, before the last one
    Instant m_freeAt;
    std::uint64_t m_lastWrite;
    std::vector<Sent> m_sent; ///< The oldest first
};

} // namespace clustd::election
