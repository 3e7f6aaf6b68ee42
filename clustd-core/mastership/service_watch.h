#pragma once

#include "mastership/growing_pause.h"
#include "mastership/restart_budget.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace clustd::mastership {

/// R5: a service that has passed its checks and was healthy for so long works.
inline constexpr std::chrono::seconds kProvenAfter{5};

/// R1: how long a restart in place may take while another machine could serve. Starts differ, and
/// a good one must not be given up for a moment; `timeouts.start` is for the longest of all.
[[nodiscard]] constexpr Duration restartPatience(Duration startTook)
{
    constexpr Duration kLeast = std::chrono::seconds(2);
    return std::max(2 * startTook, kLeast);
}

/// Drivers that do not work, and when they are started again. Two of these exist: for drivers whose
/// failure moves the role, and for those with `on_failure: ignore`.
class FailedDrivers
{
public:
    void add(const DriverFailed &failure, Instant now);
    /// Whether it was there.
    bool remove(const std::string &driver, Instant now);
    /// Those that run outside of the role stay.
    void endMandate();

    [[nodiscard]] bool isEmpty() const { return m_failures.empty(); }
    /// A restart was ordered and has not been answered by all.
    [[nodiscard]] bool isRestarting() const { return m_isRestarting; }
    /// "postgres: exited with code 3"; of the first by name where several have failed.
    [[nodiscard]] std::string text() const;
    [[nodiscard]] std::vector<std::string> names() const;
    [[nodiscard]] bool hadAllStarted() const;

    /// R1: whether all may be restarted at once; counts it if so.
    [[nodiscard]] bool takeBudget(Instant now);
    /// R4: whether the pause before the next restart is over; begins one where none runs.
    [[nodiscard]] bool takePause(Instant now);
    void noteRestart() { m_isRestarting = true; }
    void resetPause() { m_pause.reset(); }
    [[nodiscard]] Instant wakeAt() const { return m_isRestarting ? kNever : m_pause.endsAt(); }

private:
    std::map<std::string, DriverFailed> m_failures;
    std::map<std::string, RestartBudget> m_budgets; ///< Outlive failures and mandates
    std::set<std::string> m_charged; ///< Whose present failure is counted there
    GrowingPause m_pause;
    Instant m_emptySince = kNever;
    bool m_isRestarting = false;
};

/// What happens to a service that fails: rules R1 to R5 of docs/RULES.md. Told of failures and
/// of time, it says what is to be done. Pure; thread: whichever.
class ServiceWatch
{
public:
    /// R4: where it fails on every machine, another one tries after so long.
    static constexpr std::chrono::minutes kTurnOfOthers{5};

    struct Decision
    {
        std::vector<std::string> restart;
        std::optional<HandOverWanted> handOver;
        /// Restarting here did not help, and another machine may do better; said once for each
        /// failure
        bool isUnhealthy = false;
    };

    /// @param token of the mandate under way; 0: there is none
    void noteFailed(const DriverFailed &failure, Term token, Instant now);
    void noteRecovered(const std::string &driver, Instant now);
    void noteChecked();
    /// @param isLacking what its drivers need is missing here
    void noteExamined(bool isLacking) { m_isLacking = isLacking; }
    /// All drivers of @p token were started.
    void noteActive(Term token, Instant now);
    /// Everything of the mandate has stopped.
    void noteEnded();
    /// A person says that this machine is all right again.
    void forgive();
    /// The role cannot move at this moment.
    void noteRefused(Instant now) { m_refusedUntil = now + std::chrono::seconds(1); }
    /// R12: while a recovery is awaited, a restart has no time limit. While it also progresses, no
    /// failure of a vital driver is acted on, because the others may need the database.
    void setAwaitedRecovery(CrashRecovery recovery, Instant now);
    [[nodiscard]] bool isAwaitingRecovery() const { return m_recovery != CrashRecovery::None; }

    /// What to do now. To be asked after each event while this machine leads.
    /// @param mayMove nothing stands against a hand-over
    [[nodiscard]] Decision decide(
        const std::vector<election::Successor> &successors, bool mayMove, Instant now);

    /// Restarts that are due while this machine does not lead, for what runs here all the same.
    [[nodiscard]] std::vector<std::string> restartOutsideRole(Instant now);

    /// This machine leads, and the service does not work: a driver whose failure moves the role has
    /// failed, and not all has passed its checks since.
    [[nodiscard]] bool isFailing() const
    {
        return m_isLeading && (!m_vital.isEmpty() || m_isComingBack);
    }
    /// The service is being restarted here.
    [[nodiscard]] bool isRestarting() const
    {
        return m_vital.isRestarting() || (m_isComingBack && m_vital.isEmpty());
    }
    /// The service stays where it fails, for want of a better machine.
    [[nodiscard]] bool isStranded() const { return m_strandedSince != kNever; }
    [[nodiscard]] const FailedDrivers &vital() const { return m_vital; }
    [[nodiscard]] const FailedDrivers &ignored() const { return m_ignored; }
    /// For the order of succession.
    [[nodiscard]] const election::ServiceRecord &record() const { return m_record; }
    [[nodiscard]] Instant wakeAt() const;

private:
    void checkProven(Instant now);
    void beginRestart(Instant now);
    [[nodiscard]] bool isBetterElsewhere(const std::vector<election::Successor> &successors) const;
    [[nodiscard]] std::optional<HandOverWanted> whereTo(
        const std::vector<election::Successor> &successors, Instant now) const;

    FailedDrivers m_vital;
    FailedDrivers m_ignored;
    CrashRecovery m_recovery = CrashRecovery::None;
    election::ServiceRecord m_record;
    Term m_token;
    Instant m_healthySince = kNever;
    bool m_isLeading = false;
    bool m_isChecked = false; ///< Since the last start
    bool m_hasWorked = false; ///< R5, before the present failure
    bool m_isUnhealthyTold = false;
    bool m_isLacking = false;
    bool m_isComingBack = false; ///< Restarted, and not all of it has passed its checks since
    Duration m_startTook{}; ///< As DriverFailed has it
    Instant m_patientUntil = kNever; ///< While it comes back: then others are looked for
    Instant m_strandedSince = kNever;
    Instant m_refusedUntil = Instant::min();
};

} // namespace clustd::mastership
