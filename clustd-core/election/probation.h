#pragma once

#include "election/mutation.h"
#include "util/instant.h"

#include <algorithm>

namespace clustd::election {

/// R16: keeps a driver that a reload has added from harming a service that still runs. The default
/// value is that of any other driver.
class Probation
{
public:
    /// How long a driver must work before its failures count, as in R5.
    static constexpr Duration kProofTime = std::chrono::seconds(5);

    Probation() = default;
    /// @param keepsService whether there is a service, and the reload stops none of its drivers
    Probation(bool keepsService, bool isMaster)
        : m_stage(Stage::Unstarted)
        , m_need(keepsService || mutated(Mutation::StoppedServiceProtected) ? Need::Optional
                                                                            : Need::Required)
        , m_trialEnd(m_need == Need::Optional && isMaster ? kNever : Instant::min())
    {
    }

    /// Records that the stop before the first start has failed.
    void holdBack() { m_stage = mayBeHeldBack() ? Stage::HeldBack : m_stage; }
    /// Records that the guard knows the driver again, so that its stop may run (G1).
    void beginRetest() { m_stage = isHeldBack() ? Stage::Retesting : m_stage; }
    /// Records that the driver is stopped, and whether an earlier driver isExcused().
    void recordStopped(bool isBlocked)
    {
        if (isUnstarted() && isBlocked && m_need == Need::Optional)
            m_stage = Stage::Waiting;
        else if (isUnstarted())
            m_stage = m_trialEnd == kNever ? Stage::Unstarted : Stage::Established;
    }
    void recordStart() { m_stage = Stage::Established; }
    /// Records that the driver must start whatever its stop does: another machine has started it,
    /// or the election depends on its data.
    void release() { m_need = Need::Released; }
    void setWorking(bool isWorking, Instant now)
    {
        if (now < m_trialEnd || (m_trialEnd > Instant::min() && mutated(Mutation::TrialNeverEnds)))
            m_trialEnd = isWorking ? std::min(m_trialEnd, now + kProofTime) : kNever;
    }
    void endTrial() { m_trialEnd = Instant::min(); }
    /// Records that a later reload has stopped a part of the service that may need the driver.
    void require()
    {
        m_need = std::max(m_need, Need::Required);
        endTrial();
    }

    [[nodiscard]] bool isUnstarted() const { return m_stage != Stage::Established; }
    [[nodiscard]] bool mayBeHeldBack() const { return isUnstarted() && m_need != Need::Released; }
    /// None of the driver's commands runs, and the guard need not know it.
    [[nodiscard]] bool isHeldBack() const { return m_stage == Stage::HeldBack; }
    [[nodiscard]] bool hasBrokenStop() const { return isHeldBack() || m_stage == Stage::Retesting; }
    [[nodiscard]] bool isWaiting() const { return m_stage == Stage::Waiting; }
    /// Whether the service continues on this machine without the driver.
    [[nodiscard]] bool isExcused(bool hasFailed) const
    {
        return !mutated(Mutation::NewDriverMovesService)
            && (isWaiting() || (hasBrokenStop() && m_need == Need::Optional)
                || (hasFailed && m_trialEnd == kNever));
    }

private:
    enum class Stage { Established, Unstarted, Waiting, HeldBack, Retesting };
    enum class Need { Optional, Required, Released };

    Stage m_stage = Stage::Established;
    Need m_need = Need::Required;
    /// The master excuses failures before this time, which is kNever while the driver does not
    /// work.
    Instant m_trialEnd = Instant::min();
};

} // namespace clustd::election
