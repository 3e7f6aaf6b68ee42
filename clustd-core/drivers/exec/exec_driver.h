#pragma once

#include "drivers/checks/service_probe.h"
#include "drivers/contract/checked_start.h"
#include "drivers/contract/pending_action.h"
#include "drivers/contract/start_observer.h"
#include "drivers/contract/stop_by_command.h"
#include "drivers/contract/stray_addresses.h"
#include "drivers/exec/exec_settings.h"
#include "drivers/exec/local_check.h"
#include "drivers/exec/second_copy_watch.h"
#include "drivers/processes/command_run.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/processes/process_sweep.h"
#include "drivers/processes/process_watch.h"

#include <QByteArray>
#include <QDeadlineTimer>
#include <QList>
#include <QPointer>

#include <memory>
#include <vector>

namespace clustd::drivers {

/// Commands that start, stop and check something (`start`, `stop`, `check`), or one long-running
/// process that this driver supervises (`run`).
///
/// start/stop: what `start` leaves running belongs to the service; when the last of it ends, that
/// is inDoubt(). `stop` runs first; what is left after it gets SIGTERM, and SIGKILL when
/// timeouts.stop is over. A fence runs `stop` with CLUSTD_ACTION=fence and then kills what is left.
/// A `stop` that cannot be executed is no failure where `start` could not be either: a machine that
/// lacks the program must not keep the role. Where a start was cut short or has failed, and what it
/// began is still at work, that might undo what `stop` does (a mount that is on its way): `stop`
/// runs once more when it is gone.
///
/// run: started when the program was executed and, where there is a `check`, that has succeeded
/// once; stopped by SIGTERM to all of its processes, then SIGKILL when timeouts.stop is over. Its
/// exit at any other time is ended(). A fence gives it half of its time before SIGKILL.
///
/// Addresses of `fence_addresses` are gone after a stop, a fence or a sweep, whoever takes them
/// away: `stop`, else this driver; the guard when the daemon is dead. Whoever adds one later sees
/// it removed (StrayAddresses). While the service is up, one that was there and is gone is a failed
/// check.
///
/// Every command is a session of its own, in a cgroup of the driver where one can be made, and is
/// marked in its environment; see DriverProcesses. It learns CLUSTD_ACTION (start, stop, fence,
/// check), CLUSTD_TERM, CLUSTD_NODE, CLUSTD_MASTER, CLUSTD_PREVIOUS_MASTER, CLUSTD_CLUSTER,
/// CLUSTD_REASON and CLUSTD_DEADLINE_MS (how long it may take), beside the daemon's own environment
/// and `env:`.
/// A check runs outside the cgroup (G11).
/// What it prints goes to the log line by line; what a check prints only into its failure.
class ExecDriver : public Driver, public CheckedStart, public StartObserver, public StopByCommand
{
    Q_OBJECT
public:
    /// @param config its `own` holds ExecSettings
    ExecDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    /// Kills what is left, unless leaveRunning() was said.
    ~ExecDriver() override;

    void start(const Activation &activation, Done done) override;
    [[nodiscard]] bool keepRunningAfterFailedStart() override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool hasCheck() const override;
    [[nodiscard]] bool isCheckedByStart() const override
    {
        return isSupervisor() || own().check.isEmpty();
    }
    [[nodiscard]] bool canAdjustWhileStarting() const override
    {
        return config().runOn != RunOn::Promotable && isSupervisor() && !own().check.isEmpty();
    }
    void check(const Activation &activation, Done then) override;
    void cutShort() override;
    void killNow() override;
    [[nodiscard]] StopCommandOwner stopCommandOwner() const override;
    [[nodiscard]] Result<QList<QByteArray>> cgroupsToFreeze() const override;
    [[nodiscard]] Outcome suspend() override;
    [[nodiscard]] bool canOutliveUs() const override { return !isSupervisor(); }
    void leaveRunning() override { m_isLeft = true; }
    void addRunning(guard::FencePlan &plan) const override;
    void setOtherDriverStarting(bool isStarting) override
    {
        m_secondCopy.setOtherDriverStarting(isStarting);
    }

protected:
    /// The commands, for a type that makes them of other keys.
    [[nodiscard]] virtual const ExecSettings &own() const
    {
        return config().own.as<ExecSettings>();
    }
    /// The addresses that killNow() removes, so that they do not outlast a hung stop command.
    [[nodiscard]] virtual std::vector<InterfaceAddress> killedAddresses() const
    {
        return own().fenceAddresses;
    }
    /// What a type adds to one of its commands. @param action "start", "stop", "fence", "check", or
    /// as runCommand() has it
    virtual void complete(ChildSpec & /*spec*/, const char * /*action*/, Duration /*within*/) const
    {
    }

    /// Whether a command that has exited so has done nothing, as something is not installed.
    [[nodiscard]] virtual bool isRefusal(int /*exitCode*/) const { return false; }

    /// An action of one command, after which the service runs: `start`, or what a type has beside
    /// it.
    void runCommand(const Command &command, const char *action, const Activation &activation,
        const CommandLimits &limits, Done done);
    /// How long a check that has failed is left alone while `run` starts.
    [[nodiscard]] virtual std::chrono::milliseconds probeInterval() const;
    /// The start of a `run` program is over only once its check has succeeded.
    [[nodiscard]] virtual bool isProbed() const { return !own().check.isEmpty(); }
    /// The check that tells whether `run` is up yet.
    virtual void checkStart(const Activation &activation, Done done)
    {
        check(activation, std::move(done));
    }
    /// A `run` program whose start has taken timeouts.start is given as long again.
    [[nodiscard]] virtual bool isGettingOn() { return false; }
    /// Whether the driver runs @p process for its own purposes, so that it need not be frozen.
    [[nodiscard]] virtual bool isHelper(const FoundProcess & /*process*/) const { return false; }
    /// The process of `run`; 0: it does not run.
    [[nodiscard]] pid_t servicePid() const { return m_service ? m_service->sessionId() : 0; }
    [[nodiscard]] QList<FoundProcess> processesLeft()
    {
        return m_processes.find(DriverProcesses::Reach::Descendants);
    }
    /// How the last check exited; -1: it did not.
    [[nodiscard]] virtual int checkCode() const { return m_checkProbe.exitCode(); }
    /// Returns the check that finds the stopped service running on this machine, if there is one.
    [[nodiscard]] virtual std::optional<SecondCopyProbe> secondCopyProbe() const
    {
        return localProbeOf(*this, own());
    }

    /// How a command of it is run.
    [[nodiscard]] ChildSpec spec(
        const Command &command, const char *action, const Activation &activation, Duration within);

private:
    [[nodiscard]] bool isSupervisor() const { return !own().run.isEmpty(); }
    void runJob(const Command &command, const char *action, const Activation &activation,
        const CommandLimits &limits, Done then);
    void startService(const Activation &activation);
    void onStartLate();
    void onServiceExecuted(const Activation &activation);
    void onServiceEnded(const ChildEnd &end);
    void probe(const Activation &activation);
    void interruptCheck();
    [[nodiscard]] Outcome checkAddresses();
    void stopByCommand(
        const char *action, const Activation &activation, const CommandLimits &limits);
    void startSweep(const ProcessSweep::Limits &limits, const Outcome &soFar,
        const std::function<void()> &onceMore = {});
    void finish(const Outcome &outcome);
    void finishLater(const Outcome &outcome);
    void beginAction(Done done);
    void onLine(const QString &line);

    DriverProcesses m_processes;
    ProcessWatch m_watch; ///< start/stop: of what `start` left running
    /// What outlives the command that made it, as it was last seen: what the guard is told of.
    std::vector<FoundProcess> m_left;

    PendingAction m_action;
    CommandRun *m_job = nullptr; ///< start, stop or fence; our child, as is the next
    ProcessSweep *m_sweep = nullptr;
    ServiceProbe m_checkProbe;
    StrayAddresses m_strays; ///< While it is stopped
    SecondCopyWatch m_secondCopy;
    std::vector<InterfaceAddress> m_added; ///< Of fence_addresses, seen since the last action
    std::unique_ptr<ChildProcess> m_service; ///< run
    QPointer<OutputReader> m_serviceOutput;
    QString m_lastLine;
    QString m_probeFailure; ///< Why the last check said that it is not up yet
    quint64 m_startTicks = 0; ///< When the last start command began
    QDeadlineTimer m_justStarted; ///< run: until then, an exit may mean that it has daemonized
    bool m_isLeft = false; ///< By hand: what runs outlives us
    bool m_isStarting = false; ///< run: until its start is done
    bool m_isStopping = true; ///< The end of the service is wanted, or it was never started
    bool m_mayRun = true; ///< Of start/stop: not known to be stopped
    bool m_isFenceJob = false; ///< m_job stops or demotes the service in a fence.
    bool m_isRefused = false; ///< The last command has done nothing
    bool m_isHalfStarted = false; ///< The last command to start it has not succeeded
    QTimer m_probeTimer; ///< run with check: when to try again
};

} // namespace clustd::drivers
