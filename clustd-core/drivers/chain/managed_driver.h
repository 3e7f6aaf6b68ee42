#pragma once

#include "drivers/chain/check_history.h"
#include "drivers/chain/health_check.h"
#include "drivers/chain/mount_watch.h"
#include "drivers/chain/preflight_command.h"
#include "drivers/chain/readiness.h"
#include "drivers/contract/driver.h"
#include "election/probation.h"
#include "util/clock.h"

#include <QObject>

#include <map>
#include <memory>
#include <optional>

namespace clustd::drivers {

/// Wraps one driver and tracks its last action, the outcome of that action and its health. The
/// DriverChain decides which action comes next.
///
/// A driver is *active* from the moment it is told to start until its stop has succeeded.
///
/// Thread: the driver thread. Owner: DriverList.
class ManagedDriver : public QObject
{
    Q_OBJECT
public:
    enum class Action { Start, Stop, Fence, Check, KillLeftovers };
    /// This driver's part in a stop sequence, in which DriverChain stops drivers one by one.
    enum class Part {
        None, ///< No stop sequence is in progress, or it does not include this driver.
        ToStop,
        StopFinished ///< The attempt to stop the driver has ended, in success or failure.
    };

    /// See Driver::fence().
    struct FenceLimits
    {
        Duration within;
        Duration killWithin;
    };

    ManagedDriver(std::unique_ptr<Driver> driver, const Clock &clock, QObject *parent);
    ~ManagedDriver() override;

    [[nodiscard]] const DriverConfig &config() const { return m_driver->config(); }
    [[nodiscard]] QString name() const { return config().name; }
    [[nodiscard]] Driver &driver() const { return *m_driver; }
    /// Returns true if a failure of this driver moves the service to another machine (`on_failure:
    /// handover`, and R16). The drivers after it in the configuration depend on it.
    [[nodiscard]] bool isVital() const
    {
        return config().onFailure == OnFailure::Handover && !isExcused();
    }
    [[nodiscard]] bool isExcused() const { return probation.isExcused(m_isFailureReported); }
    /// R16: returns true while the chain runs the stop command of a driver that was never started.
    [[nodiscard]] bool isStopUnderTest() const
    {
        return probation.isUnstarted() && m_isAddedByReload && !m_isActive;
    }
    [[nodiscard]] control::DriverRow row() const;
    [[nodiscard]] Phase phase() const { return m_phase; }

    [[nodiscard]] bool isActive() const { return m_isActive; }
    /// True if a reload added the driver and its service may already be running.
    [[nodiscard]] bool isNew() const { return m_isAddedByReload; }
    /// Returns true if it is not yet known whether a previous run of clustd left the driver's
    /// service running.
    [[nodiscard]] bool isServiceStateUnknown() const { return m_isServiceStateUnknown; }
    /// Returns true if a service that is already running must not be stopped, because the driver's
    /// next start will adopt it.
    [[nodiscard]] bool shouldAdoptRunningService() const { return m_shouldAdoptRunningService; }
    /// Returns true if the chain has tried to start the driver, even if the start failed. The flag
    /// is reset by a successful stop, and when the driver moves to another chain.
    [[nodiscard]] bool isTried() const { return m_wasStartAttempted; }
    [[nodiscard]] bool isFailureTold() const { return m_isFailureReported; }
    /// Returns true if the last finished start left the service running without a pass of its
    /// check, and the check has not passed since (R4). The flag stays set during a restart.
    [[nodiscard]] bool isCheckOverdue() const { return m_isCheckOverdue; }
    [[nodiscard]] bool hasHealthCheck() const { return m_healthCheck != nullptr; }
    /// True if the driver is started and healthy, and its check (if any) has passed since the
    /// start.
    [[nodiscard]] bool isWorking() const;
    void setDuty(const Duty &duty);
    [[nodiscard]] PreflightCommand &preflightCommand() { return m_preflight; }
    /// True if the driver is started and healthy, and its mounts are connected.
    [[nodiscard]] bool isMountUsable() const
    {
        return m_phase == Phase::Started && m_isHealthy && m_mountWatch.isUsable();
    }
    /// The error of the most recent stop or fence attempt; empty if that attempt succeeded.
    [[nodiscard]] const QString &lastStopAttemptError() const { return m_lastStopAttemptError; }
    /// The most recent error while the chain has been stopping this driver; empty if there was
    /// none. Unlike lastStopAttemptError(), it is kept when a later attempt succeeds.
    [[nodiscard]] const QString &errorDuringCurrentStop() const { return m_errorDuringCurrentStop; }

    /// Returns true if a reload has removed or replaced this driver. A failure of such a driver no
    /// longer causes a failover.
    [[nodiscard]] bool isLeaving() const { return m_isRemovedByReload; }
    void setRemovedByReload(bool isLeaving) { m_isRemovedByReload = isLeaving; }
    /// Applies reloaded settings that need no restart, such as timeouts, the check and limits.
    void applyConfigWithoutRestart(const DriverConfig &config);
    /// Marks the driver as added by a reload.
    /// @param isKnownStopped true if its service cannot be running
    void markAddedByReload(bool isKnownStopped)
    {
        m_isAddedByReload = m_isServiceStateUnknown = !isKnownStopped;
    }
    /// Resets the driver's health, errors and start attempt when it moves to another DriverChain.
    ///
    /// One chain runs only on the master, and another runs on every machine. A promotable driver,
    /// such as PostgreSQL, moves between the two when this machine becomes or stops being master.
    /// @param isOwnedByMasterChain true if the driver moves to the master's chain
    void changeSides(bool isOwnedByMasterChain);
    /// Makes the next start adopt the service if it is already running, instead of stopping it
    /// first. This works only for services that can outlive clustd, such as systemd units
    /// (DriverType::standsAlone()). For other services, the call does nothing.
    void takeOver();
    /// Skips the stop before the first start of a driver that a reload has added. Its service may
    /// be running, so the driver is active from now on.
    void adoptAfterReload();
    /// Stops managing the service and leaves it running. All later actions, including stops, do
    /// nothing and report success. This works only for services that can outlive clustd, such as
    /// systemd units (DriverType::standsAlone()). For other services, the call does nothing.
    void letGo();
    /// Ends the health checks and clears a reported failure.
    void prepareForDeletion();

    /// Runs @p action on the driver and calls @p done with the outcome.
    /// @param limits override the default timeouts of Action::Fence; other actions ignore them
    void carryOut(
        Action action, Activation activation, std::optional<FenceLimits> limits, Driver::Done done);
    /// Aborts the action in progress.
    void abortAction();
    /// Tells the driver that the guard has stored the new fence plan. If the driver's start was
    /// waiting for that, it continues.
    void notePlanHeld();
    void checkNow();
    /// Tells the commands of a driver that needs no lease which machine is master.
    void setKnownMaster(const QString &master);
    /// See TolerateRejection.
    void tolerateRejection(std::int64_t status);
    /// Stops the health checks before the service is frozen, because the time of the suspension
    /// would count towards their timeouts.
    void suspendHealthChecks();
    void resumeHealthChecks();

    void noteStarted();
    void noteNotStarted(const Outcome &outcome);
    /// Records the outcome of a start that was interrupted by a stop.
    void noteOvertaken(const Outcome &outcome);
    /// Logs what holds up a stop, and shows it in the status. An empty text is ignored.
    void reportStopObstacle(const QString &what);
    /// R6: shows in the status of the started driver which other programs use its mount.
    void setForeignMountUsers(const QString &text);
    /// The beginning and the end of the latest successful start, in clock ticks.
    [[nodiscard]] std::pair<quint64, quint64> startPeriod() const { return m_startPeriod; }
    void recordStopAttempt(const Outcome &outcome);
    /// Records that the driver has stopped.
    /// @param isRestart true if the stop is part of a restart. A restart keeps the driver's health
    /// status, whereas any other stop resets it to healthy.
    void recordStopped(bool isRestart);
    void recordStopFailed(const QString &why, const QString &output);
    /// R16: records that the driver must not start, because its stop command fails.
    void holdBack(const QString &why);
    /// R16: ends the excuse of a new driver, and reports its failure again.
    void require();
    /// R16: fails the start of a driver that is held back, without running a command.
    QString refuseStart();
    /// Records that the service has exited unexpectedly.
    void noteEnded(const QString &why, const QString &output);
    /// Records that something other than clustd has started the service again.
    void noteRevived(const Activation &activation);
    /// Marks the start as failed because the previous instance of the service could not be stopped.
    void recordStartBlockedByFailedStop();
    /// Marks the driver as healthy again if its start failed and it has since been stopped. Called
    /// when this machine stops being master.
    void clearStartFailure();

    /// Stops the periodic health checks.
    /// @param isAboutToStop true if the driver is about to be stopped; this clears
    /// errorDuringCurrentStop()
    void stopHealthChecks(bool isAboutToStop);

    /// This driver's part in the current stop sequence: not included, to be stopped, or finished.
    /// Only DriverChain sets it.
    Part part = Part::None;
    election::Probation probation;
    QString stopTestFailure; ///< Why the driver was last held back.

Q_SIGNALS:
    /// Emitted when the driver's line in `clustd status`, which row() returns, may have changed.
    void changed();
    /// Emitted when the driver reports that its service has exited.
    ///
    /// A driver can also report a suspected failure, such as a network interface going down. The
    /// health check then tests the service. If no check is available, this signal is emitted.
    void ended(const QString &why, const QString &output);
    void revived();
    /// Emitted when the driver's health check has passed.
    void passed();
    /// Emitted when a pass has ended isCheckOverdue() or isExcused(), so that later
    /// drivers may start.
    void passedLate();
    /// Emitted when a started service fails: its process exited, or its check failed more often in
    /// a row than the retries allow. Not emitted again until recovered() or the next start.
    /// @param hasWorked false if the service has not passed its check since its last start
    void unhealthy(const QString &driver, const QString &why, bool hasWorked);
    /// Emitted when a failed service no longer counts as unhealthy, because it works again or was
    /// stopped. A restarted service counts as working only once its health check has passed.
    void recovered(const QString &driver);
    void said(const clustd::drivers::News &news);
    void output(const QString &driver, const QString &line);

private:
    void createOrRemoveHealthCheck();
    void recordCheckAnswer(int httpStatus);
    void setPhase(Phase phase, const QString &detail = {}, const QString &output = {});
    void setHealth(bool isHealthy, const QString &why = {}, const QString &output = {});
    void setAlarm(const QString &code, const control::AlarmMessage &what);
    void reportEvent(const QString &name, Action action, const QString &why,
        const QString &output = {}, std::optional<Duration> took = {});
    /// Returns true if starting the driver promotes its service, for example from replica to
    /// primary. That is the case on the master, for a driver with RunOn::Promotable.
    [[nodiscard]] bool doesStartPromoteService() const;

    const Clock &m_clock;
    std::unique_ptr<Driver> m_driver;
    Readiness m_readinessWaiter;
    MountWatch m_mountWatch;
    Duty m_duty;
    PreflightCommand m_preflight;
    std::unique_ptr<HealthCheck> m_healthCheck; ///< Null if the driver has no health check.
    CheckHistory m_checkHistory;
    /// The context, such as the fencing token, that was passed with the most recent action.
    Activation m_activation;
    Action m_lastAction = Action::Start; ///< The most recent action.
    /// The time from which reportEvent() measures the duration of an action.
    Instant m_actionStartedAt{};
    std::pair<quint64, quint64> m_startPeriod;
    QString m_knownMaster;
    Phase m_phase = Phase::Stopped;
    QString m_statusDetail;
    bool m_isMountBusy = false;
    /// The output of the program that failed; empty unless the driver has failed.
    QString m_failureOutput;
    std::map<QString, control::AlarmMessage>
        m_alarms; ///< The text of each active alarm, by alarm code.
    bool m_isActive = false;
    bool m_isAddedByReload = false;
    bool m_isServiceStateUnknown = true;
    bool m_shouldAdoptRunningService = false;
    bool m_shouldLeaveServiceRunning = false;
    bool m_wasStartAttempted = false;
    bool m_hasPassedCheckSinceStart = false; ///< The health check has passed since the last start.
    bool m_isCheckOverdue = false;
    bool m_isHealthy = true;
    bool m_isFailureReported = false;
    bool m_isRemovedByReload = false;
    QString m_errorDuringCurrentStop;
    QString m_lastStopAttemptError;
    QString m_lastStopAttemptOutput;
};

} // namespace clustd::drivers
