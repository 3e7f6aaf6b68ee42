#include "drivers/chain/check_history.h"

namespace clustd::drivers {

void CheckHistory::recordAnswer(int status, Term token, Instant now)
{
    m_latestStatus = status;
    m_result.isPassing = status >= 200 && status < 400;
    if (m_result.isPassing) {
        m_result.passedIn = token.value();
        setCandidate(0);
    } else if (isRejection(status)) {
        if (status != m_candidate) {
            setCandidate(status);
            m_candidateSince = now;
        }
        m_result.rejectedIn = token.value();
        if (now - m_candidateSince >= kRejectionCountsAfter)
            m_result.rejection = status;
    }
}

void CheckHistory::recordFailure()
{
    if (m_latestStatus != m_candidate)
        setCandidate(0);
}

void CheckHistory::recordStop()
{
    // The next master must know how the service fared here, however briefly it ran.
    m_result.rejection = m_candidate;
    m_result.isPassing = m_result.isTolerated = false;
}

void CheckHistory::setCandidate(int status)
{
    m_candidate = status;
    m_result.rejection = 0;
    m_result.isTolerated = false;
}

} // namespace clustd::drivers
