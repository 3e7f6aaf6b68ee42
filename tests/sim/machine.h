#pragma once

#include "election/election.h"
#include "election/move_losses.h"
#include "election/planned_move.h"
#include "election/probation.h"
#include "election/survival.h"
#include "guard/guard_rules.h"
#include "mastership/mastership_policy.h"
#include "mastership/rejected_check.h"
#include "sim/judge.h"
#include "sim/network.h"
#include "sim/plan.h"
#include "sim/scheduler.h"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace clustd::sim {

class SimCluster;
class SimRegister;

/// How the service fares on a machine.
enum class Fitness {
    Works,
    Dies, ///< It starts, passes its check, and has ended a moment later
    DoesNotStart,
    Rejects, ///< It runs, but answers its check with 404.
    Hangs ///< A start neither succeeds nor fails before its longest time is over
};

/// One machine: clock, disk, file, guard, daemon and service. The election, the policy of the role
/// and the guard's rules are the real ones; the rest behaves as the daemon and the driver chain do
/// towards them.
class Machine
{
public:
    Machine(SimCluster &cluster, std::size_t index, const MachinePlan &plan);

    // ---- what a run does to it
    void powerOn();
    /// Everything ends at once, the service too.
    void powerOff();
    /// Stops clustd cleanly, as Node::leave() does, and then powers off.
    void shutDown();
    /// SIGKILL to the daemon; the guard sees it and starts another process, which goes on as the
    /// same incarnation if that can be.
    /// @param goesOn false: it was the third within a minute, or its memory is damaged
    void killDaemon(bool goesOn = true);
    /// SIGKILL to the guard; the daemon sees it, and the service manager ends what is left.
    void killGuard();
    /// SIGKILL to both; the service manager carries out the plan that was left.
    void killBoth();
    /// As killDaemon(), when it has just sent its next answer to a master.
    void killAfterAnswer() { m_diesAfterAnswer = true; }
    /// @param isNoticed by the guard, which replaces the daemon once two of its pings are missing
    void hang(bool isNoticed = true);
    void unhang();
    void freeze();
    void thaw();
    void loseFile();
    /// The state of a machine of another cluster is given to this one (S6): newer than its own,
    /// with voters that nobody here knows, or with the same ids.
    void takeForeignState();
    /// The file says a term that nobody ever had.
    void raiseStoredTerm(std::uint64_t by);
    void setFile(MachineFile file);
    /// Its file says so from now on; it counts after the next start.
    void setTiming(const election::Timing &timing) { m_timingOfFile = timing; }
    void setMaintenance(bool isOn);
    /// D9: its file has the database from now on, and is reloaded.
    void addData();
    /// T4: its file says so from now on; it counts after the next start.
    void nameRegister() { m_fileNamesRegister = true; }
    /// E11: its file names @p other from now on. Call this while the machine is off.
    void moveToRegister(SimRegister &other) { m_register = &other; }
    /// One that runs and no longer can is found out in a moment.
    void setFitness(Fitness fitness);
    /// What its examination says, right or wrong.
    void setLacking(bool isLacking);
    void setDoubted(bool isDoubted); ///< R13
    void setUnchecked(bool isUnchecked); ///< R13
    void setUnstatedRisk(bool hasRisk); ///< R17
    /// M10: what a scan of its database finds, and what its file accepts.
    void setLosses(election::LossFindings findings, election::LossKinds accepted);
    void switchOverIgnoringPreflight(const NodeId &to);
    /// R8: what the results of all machines' checks mean for this one.
    void setChecks(const mastership::ChecksJudged &judged);
    void setAble(bool isAble) { setFitness(isAble ? Fitness::Works : Fitness::DoesNotStart); }
    /// The service ends by itself; it would start again.
    void breakService();
    /// The same for a second driver, with `on_failure: ignore`. Unless @p isAble it does not start
    /// again.
    void breakHelper(bool isAble);
    void repairHelper() { m_isHelperAble = true; }
    /// R16: a reload replaces that driver with a new one that has `on_failure: handover`.
    void addVitalHelper(bool keepsService, bool isStopBroken);
    /// Restarts it as the failure of an earlier driver does. Unless @p isAble, it does not start.
    void restartHelperWithService(bool isAble);
    /// R12: the primary stays down until finishRecovery(), even if it is restarted.
    void crashDatabase(bool hasExited, Duration timeout);
    void reportRecovery(mastership::CrashRecovery state);
    void finishRecovery();
    /// As if the file said so.
    void prefer(std::int64_t priority, std::optional<Duration> failback);
    /// The guard does not answer the daemon, though it does its work.
    void setGuardSilent(bool isSilent);
    /// Reports the result of the next test of the disk, which follows within 6 s.
    void setDiskFailing(bool isFailing);
    void setPaused(bool isPaused);
    void handOver(
        std::optional<NodeId> to, election::HandOverReason reason, bool acceptsLoss = false);
    void adopt(std::vector<NodeId> gone);
    /// A person says that it is to lead with the data that it has (D6).
    void acceptLoss();
    /// The next stop by force takes so long; A3 is broken if that is over D/2.
    void holdNextFence(Duration span) { m_nextFence = span; }

    // ---- what an administrator does to it: machine_membership.cpp
    /// Powers it off until plugIn(), whatever faults end meanwhile.
    void unplug();
    void plugIn();
    /// It has no state, like a new host or, with @p hasLeft, after `clustd leave`.
    void eraseState(bool hasLeft);
    /// Restores its data while it is off. A backup of the whole disk lacks the vote.
    void restoreBackup(bool isWholeDisk);
    /// At first, a machine's address equals its id. Only the stored names depend on it.
    void setAddress(std::string address) { m_address = std::move(address); }
    /// What its file says of the database; nothing: it keeps none.
    /// Whether the file lists a machine whose id is unknown. It takes effect at the next start.
    void setUnknownId(bool hasUnknownId) { m_hasUnknownId = hasUnknownId; }
    void setDataRules(std::optional<election::DataRules> rules);
    void setReplicaRunning(bool isRunning);
    void setDeparting(bool isDeparting);
    /// J4: its answer as master, if its daemon runs.
    [[nodiscard]] std::optional<election::Approval> approve(const election::ApprovalAsked &asked);
    /// J6: a reload needs a restart of its database server.
    void planRestart();
    [[nodiscard]] bool isRestartDue() const { return m_settings.isRestartDue; }
    [[nodiscard]] bool isDeparting() const { return m_settings.isDeparting; }

    // ---- what comes due
    void perform(const Item &item);
    void linkUp(Incarnation incarnation, const election::NodeIncarnation &peer);
    /// D4: what its service says.
    void tellReplication(election::ReplicationSeen seen);
    /// From the register.
    void hear(const election::Event &event);
    void begin(election::DurableState state) { m_file = std::move(state); }

    // ---- how it is
    [[nodiscard]] const NodeId &id() const { return m_plan.id; }
    [[nodiscard]] const MachinePlan &plan() const { return m_plan; }
    [[nodiscard]] bool isPowered() const { return m_isPowered; }
    [[nodiscard]] bool isHung() const { return m_isHung; }
    [[nodiscard]] bool isFrozen() const { return m_isFrozen; }
    [[nodiscard]] bool isAlive() const { return m_daemon != nullptr; }
    /// Alive, and neither hung nor frozen.
    [[nodiscard]] bool isWell() const { return m_daemon && !m_isHung && !m_isFrozen; }
    /// Its own, not that of another cluster.
    [[nodiscard]] bool hasFile() const;
    [[nodiscard]] bool hasSettledFile() const
    {
        return hasFile() && m_file->set->identity().isSettled;
    }
    [[nodiscard]] const std::optional<election::DurableState> &file() const { return m_file; }
    [[nodiscard]] const MachineFile &configuration() const { return m_configuration; }
    [[nodiscard]] bool isInMaintenance() const { return m_settings.maintenance; }
    [[nodiscard]] bool keepsData() const
    {
        return m_settings.data || (m_daemon && m_daemon->situation().isGivingUpData);
    }
    [[nodiscard]] bool isAble() const { return m_fitness == Fitness::Works; }
    /// What the others know of its service.
    [[nodiscard]] const election::ServiceRecord &serviceRecord() const
    {
        return m_policy->service().record();
    }
    /// The service does its work here.
    [[nodiscard]] bool isServing() const { return m_service && m_isUp && !m_isServiceFrozen; }
    [[nodiscard]] bool isSuspended() const { return m_isServiceFrozen; }
    [[nodiscard]] bool isHelping() const { return m_service && m_isHelperUp; }
    [[nodiscard]] const election::NodeIncarnation &node() const { return m_node; }
    [[nodiscard]] election::View view() const;
    [[nodiscard]] election::ClusterFacts facts() const;
    /// A majority has answered what it sent after @p time as master, and the guard knows.
    [[nodiscard]] bool hasRenewedSince(TrueTime time) const;
    /// How long before the guard would act another process last went on as this incarnation (G8);
    /// nothing if none ever did.
    [[nodiscard]] std::optional<Duration> leftToRenew() const { return m_leftToRenew; }
    /// What the election thinks, in one line.
    [[nodiscard]] std::string describe() const;
    [[nodiscard]] Instant localNow() const;
    [[nodiscard]] const DriftingClock &clock() const { return m_clock; }
    [[nodiscard]] const std::vector<election::Answer> &answers() const { return m_answers; }

private:
    /// How long the guard, or who started it, takes to start a daemon anew.
    static constexpr Duration kRestartMax = std::chrono::milliseconds(150);
    static constexpr Duration kPipeMax = std::chrono::microseconds(200);

    // The daemon
    void powerOffWhenInactive();
    void startGuard();
    /// @param goesOn as the incarnation that m_memory is of
    void startDaemon(bool goesOn = false);
    void endDaemon();
    void replaceDaemon();
    [[nodiscard]] bool diesInThisStep();
    void step(const election::Event &event);
    void carryOut(election::Effects &effects);
    void scheduleWake(Instant wakeAt);
    [[nodiscard]] election::WantedChanged wanted() const;
    void callDaemon(Duration after, std::function<void()> call);
    void callGuard(Duration after, std::function<void()> call);

    // The policy of the role
    /// Passes @p asked to the election, unless M10 refuses it.
    void askHandOver(const election::HandOverAsked &asked);
    void tellPolicy(mastership::PolicyEvent event);
    void carryOut(const mastership::Actions &actions);
    void schedulePolicy(Instant wakeAt);
    void judgeOtherVoters();
    void noteUnhealthy();
    void findService();
    void restartService();
    void restartHelper();
    void readData();
    void takeData();
    void updateDatabase();
    election::ReplicationSeen m_replication; ///< D4: as the service said it last
    void endStart(Term token, bool isRestart);
    [[nodiscard]] bool isRejectionTolerated(Term token);
    void dieSoonIfUnfit();
    void endHelperStart(bool isRestart);
    void failService(const char *why, bool hadStarted);
    void failHelper(const char *why, bool hadStarted);

    // The disk
    void reloadState();
    void write(election::DurableWrite write);
    void beginWrite(election::DurableWrite write);
    void finishWrite();

    // The service
    void order(const election::ServiceCommand &command);
    void onPlanHeld(Term token);
    void startService(Term token);
    void endService();
    [[nodiscard]] Duration fenceSpan(Duration longest);
    /// A3 is broken for now: only the guard's last resort can help, so it must live.
    [[nodiscard]] bool isStopHeld() const { return m_nextFence > Duration::zero(); }

    // The runner's part of a suspension: machine_suspension.cpp
    void reportSuspendable();
    void suspendService(Term token);
    void saySuspended(Term token);
    void resumeService(Term token);
    void thawIfGuarded();

    // The guard
    void tellGuard(const guard::GuardEvent &event);
    void perform(guard::GuardAction action);
    void beginGuardFence();
    void scheduleLook();
    void managerEndsAll();
    void takeLastResort(const char *who);
    void noteDeadIncarnation();

    SimCluster &m_cluster;
    const std::size_t m_index;
    const MachinePlan m_plan;
    DriftingClock m_clock;

    // Survives the daemon
    MachineFile m_configuration;
    std::string m_address = m_plan.id.value();
    std::string m_namesFile; ///< See storage::kNamesName.
    election::Timing m_timingOfFile;
    election::Timing m_timing; ///< In force
    election::LossFindings m_lossFindings;
    election::LossKinds m_acceptedLosses = election::LossKinds::all();
    mastership::RoleSettings m_settings;
    Fitness m_fitness = Fitness::Works;
    drivers::CheckResult m_checkResult;
    bool m_hasDataInFile = false;
    SimRegister *m_register = nullptr;
    bool m_fileNamesRegister = false;
    bool m_usesRegister = false; ///< In force
    bool m_isHelperAble = true;
    bool m_isDiskFailing = false;
    unsigned m_timesUnhealthy = 0;
    bool m_isPaused = false;
    std::optional<election::DurableState> m_file;
    std::optional<election::Commitment> m_leftover; ///< See election::Options.
    std::optional<election::CleanStop> m_cleanStop; ///< As stored in the settings.
    std::optional<election::Approval> m_approval; ///< Of the last step that had one.
    bool m_hasUnknownId = false;
    bool m_isUnplugged = false;
    bool m_isPowered = false;
    bool m_isFrozen = false;
    std::vector<Item> m_postponed; ///< By a hang or a freeze
    TrueTime m_stalledSince{};
    std::vector<Incarnation> m_deadIncarnations;
    std::uint64_t m_boots = 0;
    Duration m_nextFence{}; ///< 0: at random

    // The guard's incarnation
    std::optional<guard::GuardRules> m_guard;
    std::uint64_t m_guardIncarnation = 0;
    TrueTime m_lookAt = kNoTime;
    TrueTime m_fenceEndsAt = kNoTime; ///< Of the fence under way
    bool m_awaitsSystemd = false; ///< The fence has ended the service, but lacks a confirmation.

    // The daemon's incarnation, which may go on when its process has died
    election::NodeIncarnation m_node;
    std::optional<election::IncarnationMemory>
        m_memory; ///< Nothing once nobody may go on as that incarnation
    std::optional<Duration> m_leftToRenew;

    // The daemon's process
    std::uint64_t m_process = 0;
    bool m_isDoomed = false; ///< It dies soon after the one before it
    bool m_diesAfterAnswer = false;
    std::unique_ptr<election::Election> m_daemon;
    std::unique_ptr<election::Election> m_twin; ///< Mutation::TwoGoOn: the process before
    std::optional<mastership::MastershipPolicy> m_policy;
    std::deque<mastership::PolicyEvent> m_policyEvents;
    bool m_isPolicyStepping = false;
    TrueTime m_policyWakeAt = kNoTime;
    int m_wakesInVain = 0; ///< One after the other
    std::map<std::uint64_t, mastership::HandOverWanted> m_wantedHandOvers; ///< By request
    election::Phase m_lastPhase = election::Phase::None;
    bool m_isHung = false;
    TrueTime m_wakeAt = kNoTime; ///< When the posted wake-up comes
    Instant m_wakeWanted = kNever;
    std::optional<Instant> m_cachedNow; ///< Mutation::CachedNow
    std::optional<election::DurableWrite> m_writing;
    std::optional<election::DurableWrite> m_waitingWrite;
    election::Epoch m_setEpoch; ///< Of the newest decided set
    std::uint64_t m_requests = 0;
    std::vector<election::Answer> m_answers;
    std::uint64_t m_serviceAction = 0; ///< The newest order; what an older one comes to is void
    std::optional<Term> m_startDue; ///< As soon as the guard holds its plan
    std::optional<Term> m_service; ///< Active with that token
    bool m_isUp = false; ///< It was started and works
    std::optional<mastership::CrashRecoveryReported> m_recovery;
    bool m_isHelperUp = false;
    bool m_isHelperVital = false;
    election::Probation m_probation;
    enum class Ordered { Run, Suspend, Resume, Kill };
    Ordered m_ordered = Ordered::Run; ///< The last order that concerns a suspension.
    bool m_isServiceFrozen = false;
    bool m_isSuspendable = false;
    unsigned m_plansUnconfirmed = 0;
    Instant m_deadline = Instant::max(); ///< q + L of the present or last mandate
};

} // namespace clustd::sim
