#pragma once

#include "mastership/check_back_off.h"
#include "mastership/crash_recovery_wait.h"
#include "mastership/failback.h"
#include "mastership/hand_over_back_off.h"
#include "mastership/service_watch.h"

#include <map>
#include <string>

namespace clustd::mastership {

/// When the role leaves this machine, and when its service is stopped and started, without a
/// person's word: it fails, the guard or the disk is no help, a preferred machine is back. Who
/// becomes master is the election's.
///
/// One pure call, as the election: the same code runs in the daemon and in the simulator.
/// Thread: whichever; no locking. Errors: none.
class MastershipPolicy
{
public:
    struct Options
    {
        RoleSettings settings;
        /// False in naive mode, where no majority confirms anything.
        bool hasQuorum = true;
        /// A guard that cannot open it refuses every plan, which only the next one shows.
        bool hasWatchdog = false;
    };
    explicit MastershipPolicy(Options options);

    /// @p now never falls.
    [[nodiscard]] Actions step(const PolicyEvent &event, const Outlook &outlook, Instant now);

    /// What the election is to know of this machine.
    [[nodiscard]] election::SelfChanged self() const;
    /// After a stall, until a majority has answered what was sent since: nothing is begun.
    [[nodiscard]] bool isUnconfirmed() const { return m_unconfirmedSince != kNever; }
    /// R12: a move would end a crash recovery, and could lose commits.
    [[nodiscard]] bool areCommitsAtRisk() const { return m_areCommitsAtRisk; }
    /// R17: this machine may not become the first master of a new cluster.
    [[nodiscard]] bool refusesFirstStart() const;
    [[nodiscard]] bool isSuspendable() const { return m_isSuspendable; }
    [[nodiscard]] bool isClean() const { return m_isClean; }
    [[nodiscard]] const ServiceWatch &service() const { return m_service; }

private:
    void on(const TimePassed &) { }
    void on(const ServiceReport &report);
    void on(const DriverFailed &event);
    void on(const DriverRecovered &event) { m_service.noteRecovered(event.driver, m_now); }
    void on(const ServiceChecked &) { m_service.noteChecked(); }
    void on(const ServiceStarted &event);
    void on(const ServiceEnded &event);
    void on(const ServiceNotStopped &) { m_stopPause.begin(m_now); }
    void on(const CleanUpEnded &event);
    void on(const PlanRefused &event);
    void on(const GuardSilenceChanged &event);
    void on(const GuardLost &event);
    void on(const StorageChanged &event);
    void on(const OtherVotersJudged &event) { m_canOthersElect = event.canElect; }
    void on(const Stalled &event);
    void on(const LeaseRenewed &event);
    void on(const QuorumRegained &event);
    void on(const Leaving &) { m_isLeaving = true; }
    void on(const MachineExamined &event);
    void on(const DataReported &event);
    void on(const EarlierClusterKnown &) { m_isExistingCluster = true; }
    void on(const CopiesReported &event) { m_crashRecovery.record(event); }
    void on(const CrashRecoveryReported &event) { m_crashRecovery.record(event, m_now); }
    void on(const drivers::SuspendableChanged &event) { m_isSuspendable = event.isSuspendable; }
    void on(const drivers::SuspensionFailed &event);
    void on(const RoleSettings &event);
    void on(const HandOverAnswered &event);
    void on(const ChecksJudged &event) { m_checks = event; }

    void considerCleanUp();
    void considerGuardAndStorage();
    void considerService();
    void considerChecks();
    void considerFailback();
    void considerData();
    void restartOrMove();
    [[nodiscard]] std::vector<election::Successor> dueSuccessors() const;
    [[nodiscard]] std::string whyServiceStays() const;
    void tellServiceAlarms();
    /// Empty: it is over.
    void setAlarm(PolicyAlarm alarm, std::string text, std::string remedy = {},
        std::vector<std::string> drivers = {});
    void order(ServiceOrder::Kind kind, std::vector<std::string> drivers = {});
    void handOver(election::HandOverReason reason, std::optional<NodeId> to = {});
    [[nodiscard]] bool isLeading() const;
    /// C4: what somebody has stopped stays so, and what has failed.
    [[nodiscard]] bool mayRestart() const;
    [[nodiscard]] bool mayCleanUp() const;
    [[nodiscard]] Instant nextDeadline() const;

    RoleSettings m_settings;
    const bool m_hasQuorum;
    const bool m_hasWatchdog;

    ServiceWatch m_service;
    CrashRecoveryWait m_crashRecovery;
    bool m_areCommitsAtRisk = false;
    ChecksJudged m_checks;
    CheckBackOff m_checkBackOff;
    HandOverBackOff m_handOverBackOff;
    Term m_failbackDelayedIn; ///< The last tenure in which a failed check has delayed the failback.
    Failback m_failback;
    GrowingPause m_stopPause;
    Instant m_restartFrom = Instant::min(); ///< After the end of a pause
    std::string m_lacks; ///< As MachineExamined has it
    bool m_areFindingsStale = false; ///< The preflight results date from a maintenance (R13).
    std::string m_lacksRemedy;
    std::vector<std::string> m_lackingDrivers;
    std::string m_refuted; ///< The same, where the service has worked here all the same
    bool m_isClean = false; ///< Before that, this machine may not be master
    bool m_wasCleanedUp = false; ///< Tried at least once
    Instant m_cleanUpAt = Instant::min(); ///< kNever: none is due, or one is under way
    bool m_isSuspendable = false;
    bool m_isGuardSilent = false;
    Instant m_refusedUntil = kNever; ///< The guard did not take the plan; kNever: it did
    Instant m_refusalShownUntil = kNever; ///< Another machine may be master for months
    std::string m_storageTrouble;
    bool m_canOthersElect = true;
    Instant m_storageHandOverAt = kNever; ///< R15
    /// End of the last stall, until a majority has answered what was sent after it.
    Instant m_unconfirmedSince = kNever;
    bool m_isLeaving = false;
    bool m_isExistingCluster = false; ///< R17
    std::string m_refusal; ///< Why the role could not be handed over, the last time
    Instant m_askAgainAt = Instant::min(); ///< For guard, storage, checks and new data
    std::map<PolicyAlarm, AlarmChange> m_raised;

    std::optional<election::SelfChanged> m_told;
    const Outlook *m_outlook = nullptr; ///< Of the step under way
    Instant m_now = Instant::min();
    Actions m_actions;
};

} // namespace clustd::mastership
