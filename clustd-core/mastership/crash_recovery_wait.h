#pragma once

#include "mastership/policy_events.h"

namespace clustd::mastership {

/// R12: decides whether the master waits for the crash recovery of its database. The driver judges
/// whether the recovery progresses. The code is pure; thread: any.
class CrashRecoveryWait
{
public:
    void record(const CrashRecoveryReported &report, Instant now);
    void record(const CopiesReported &report);

    /// Whether the master's database has crashed, and may have commits that a successor would lack.
    [[nodiscard]] bool areCommitsAtRisk(const election::Situation &situation) const;
    /// Returns the state of the recovery if the master must wait for it, and None otherwise.
    [[nodiscard]] CrashRecovery awaited(const Outlook &outlook, Instant now) const;

private:
    [[nodiscard]] bool isRecovering(const election::Situation &situation) const;

    CrashRecoveryReported m_report;
    Instant m_stateSince{};
    bool m_haveReplicasCaughtUp = false;
};

} // namespace clustd::mastership
