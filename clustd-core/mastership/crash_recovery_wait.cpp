#include "mastership/crash_recovery_wait.h"

#include "election/mutation.h"

#include <algorithm>

namespace clustd::mastership {

using election::mutated;
using election::Mutation;

void CrashRecoveryWait::record(const CrashRecoveryReported &report, Instant now)
{
    if (report.state != m_report.state)
        m_stateSince = now;
    m_report = report;
}

void CrashRecoveryWait::record(const CopiesReported &report)
{
    m_haveReplicasCaughtUp = report.ruleAcks > 0 && report.whole.size() >= report.ruleAcks;
}

bool CrashRecoveryWait::isRecovering(const election::Situation &situation) const
{
    return m_report.state != CrashRecovery::None && situation.phase != election::Phase::None;
}

bool CrashRecoveryWait::areCommitsAtRisk(const election::Situation &situation) const
{
    // Commits from before replication became synchronous are safe only after a catch-up.
    return isRecovering(situation) && !(situation.areCommitsProtected && m_haveReplicasCaughtUp)
        && !mutated(Mutation::RecoveryCutShort);
}

CrashRecovery CrashRecoveryWait::awaited(const Outlook &outlook, Instant now) const
{
    if (!isRecovering(outlook.situation))
        return CrashRecovery::None;
    // The time before the restart does not count, because a pause can prolong it.
    const bool isOverdue = m_report.state == CrashRecovery::Progressing
        && now - m_stateSince >= m_report.timeout && !mutated(Mutation::RecoveryAwaitedForEver);
    // Without a successor, a restart would only begin the same recovery again.
    const bool mayCutShort = isOverdue ? !outlook.successors.empty()
                                       : !areCommitsAtRisk(outlook.situation)
            && std::ranges::any_of(outlook.successors, &election::Successor::isSuitable);
    return mayCutShort ? CrashRecovery::None : m_report.state;
}

} // namespace clustd::mastership
