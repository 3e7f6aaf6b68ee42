#pragma once

#include "drivers/contract/check_result.h"
#include "util/instant.h"
#include "util/strong_id.h"

namespace clustd::drivers {

/// Condenses the HTTP statuses that a driver's check gets into a CheckResult (R7).
class CheckHistory
{
public:
    /// Some servers answer 404 while they load their application, and a restart may cure others.
    static constexpr std::chrono::seconds kRejectionCountsAfter{4};

    [[nodiscard]] const CheckResult &result() const { return m_result; }

    /// @param status the HTTP status, or 0 if the service did not answer
    void recordAnswer(int status, Term token, Instant now);
    /// The service starts, or its process has exited.
    void recordNoAnswer()
    {
        m_latestStatus = 0;
        m_result.isPassing = false;
    }
    /// The driver has failed. Unless the rejection was the reason, it no longer counts.
    void recordFailure();
    /// The driver has stopped, and is not being restarted.
    void recordStop();
    /// Has no effect unless @p status is the present rejection. The status 0 ends the tolerance.
    void tolerate(std::int64_t status)
    {
        m_result.isTolerated = status != 0 && status == m_result.rejection;
    }

private:
    void setCandidate(int status);

    CheckResult m_result;
    int m_latestStatus = 0;
    int m_candidate = 0; ///< The rejection that was last seen, whether or not it counts yet.
    Instant m_candidateSince{};
};

} // namespace clustd::drivers
