#pragma once

#include "drivers/chain/health_check.h"
#include "drivers/chain/readiness.h"
#include "drivers/contract/driver.h"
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
    enum class Action { Start, Stop, Fence, Check, Sweep };
    /// The driver's part in the stop sequence that its chain is running.
    enum class Part {
        None, ///< The driver is not affected and keeps running.
        ToStop,
        Done ///< The driver has stopped, or even fencing it has failed.
    };

    ManagedDriver(std::unique_ptr<Driver> driver, const Clock &clock, QObject *parent);
    ~ManagedDriver() override;

    [[nodiscard]] const DriverConfig &config() const { return m_driver->config(); }
    [[nodiscard]] QString name() const { return config().name; }
    [[nodiscard]] Driver &driver() const { return *m_driver; }
    /// True if a failure of this driver causes a handover. Later drivers depend on such a driver.
    [[nodiscard]] bool isVital() const { return config().onFailure == OnFailure::Handover; }
    [[nodiscard]] control::DriverRow row() const;
    [[nodiscard]] Phase phase() const { return m_phase; }

    [[nodiscard]] bool isActive() const { return m_isActive; }
    /// True if a reload added the driver and its service may already be running.
    [[nodiscard]] bool isNew() const { return m_isNew; }
    /// True if it is not yet known whether a previous run left the service running.
    [[nodiscard]] bool isUnknown() const { return m_isStateUnknown; }
    /// True if a service that already runs is left alone until this driver's start adopts it.
    [[nodiscard]] bool isTakenOver() const { return m_isTakenOver; }
    /// True if starting the driver was attempted in the current activation.
    [[nodiscard]] bool isTried() const { return m_wasStartTried; }
    [[nodiscard]] bool isFailureTold() const { return m_isFailureReported; }
    [[nodiscard]] bool hasCheck() const { return m_health != nullptr; }
    /// True if the driver is started and healthy, and its check (if any) has passed since the
    /// start.
    [[nodiscard]] bool isWorking() const;
    /// The error of the most recent stop or fence attempt; empty if that attempt succeeded.
    [[nodiscard]] const QString &lastStopError() const { return m_lastStopError; }
    /// The error of the last failed attempt in the chain's current stop sequence; empty if none
    /// failed.
    [[nodiscard]] const QString &currentStopError() const { return m_currentStopError; }

    /// True if a reload has removed or replaced this driver. Its failures then cause no handover.
    [[nodiscard]] bool isLeaving() const { return m_isLeaving; }
    void setLeaving(bool isLeaving) { m_isLeaving = isLeaving; }
    /// Applies reloaded settings that need no restart, such as timeouts, the check and limits.
    void adjust(const DriverConfig &config);
    /// Marks the driver as added by a reload.
    /// @param isKnownStopped true if its service cannot be running
    void setNew(bool isKnownStopped) { m_isNew = m_isStateUnknown = !isKnownStopped; }
    /// Resets the state of a promotable driver that moves into or out of the master's chain.
    void changeSides(bool isOwnedByMasterChain);
    /// Leaves a running service alone until the next start adopts it. Does nothing unless
    /// DriverType::standsAlone().
    void takeOver();
    /// Makes all later actions succeed without effect, so that the service keeps running. Does
    /// nothing unless DriverType::standsAlone().
    void letGo();
    /// Ends the health checks and clears a reported failure.
    void prepareForDeletion();

    /// Runs @p action on the driver and calls @p done with the outcome.
    /// @param timeout this driver's share of the fencing time; if unset, the default timeouts apply
    void carryOut(Action action, const Activation &activation, std::optional<Duration> timeout,
        Driver::Done done);
    /// Aborts the action in progress.
    void cutShort();
    /// Tells a starting driver that the guard now holds the fence plan that it requested with
    /// Driver::runningChanged().
    void notePlanHeld();
    void checkNow();
    /// Abandons a running health check, which the suspension would make fail.
    void suspendChecks();
    void resume();

    void noteStarted();
    void noteNotStarted(const Outcome &outcome);
    /// Records the outcome of a start that was interrupted by a stop.
    void noteOvertaken(const Outcome &outcome);
    void recordStopAttempt(const Outcome &outcome);
    /// @param isRestart if true, an unhealthy driver stays unhealthy until it works again
    void recordStopped(bool isRestart);
    void recordStopFailed(const QString &why, const QString &output);
    /// These two record that the service exited unexpectedly, or was started again outside clustd.
    void noteEnded(const QString &why, const QString &output);
    void noteRevived(const Activation &activation);
    /// Marks the start as failed because the previous instance of the service could not be stopped.
    void recordBlockedStart();
    /// Clears the failure of a driver that failed to start and has since stopped. Called when the
    /// tenure ends.
    void clearStartFailure();

    /// Ends the health checks. If @p isStopDue, also clears the error of the previous stop
    /// sequence.
    void endChecks(bool isStopDue);

    Part part = Part::None; ///< Maintained by the DriverChain.

Q_SIGNALS:
    /// Emitted when the result of row() may have changed.
    void changed();
    /// Forwards Driver::ended(), and also Driver::inDoubt() if no health check can resolve the
    /// doubt.
    void ended(const QString &why, const QString &output);
    void revived();
    /// Emitted when the driver's health check has passed.
    void passed();
    /// Emitted when a started service fails: its process exited, or its check failed more often in
    /// a row than the retries allow. Not emitted again until recovered() or the next start.
    /// @param hasWorked false if the service has not passed its check since its last start
    void unhealthy(const QString &driver, const QString &why, bool hasWorked);
    /// Emitted when the service works again (after a restart, once its check has passed), or when
    /// it was stopped and therefore no longer counts as unhealthy.
    void recovered(const QString &driver);
    void said(const clustd::drivers::News &news);
    void output(const QString &driver, const QString &line);

private:
    void updateHealthCheck();
    void setPhase(Phase phase, const QString &detail = {}, const QString &output = {});
    void setHealth(bool isHealthy, const QString &why = {}, const QString &output = {});
    void setAlarm(const QString &code, const QString &what);
    void reportEvent(const QString &name, Action action, const QString &why,
        const QString &output = {}, std::optional<Duration> took = {});
    /// True if the current activation promotes the service instead of starting it.
    [[nodiscard]] bool isPromoted() const;

    const Clock &m_clock;
    std::unique_ptr<Driver> m_driver;
    Readiness m_readiness;
    std::unique_ptr<HealthCheck> m_health; ///< Null if the driver has no health check.
    Activation m_activation; ///< The activation passed with the most recent action.
    Action m_action = Action::Start; ///< The most recent action.
    /// When the most recent action began, or when the service exited or reappeared by itself.
    Instant m_actionStartedAt{};
    Phase m_phase = Phase::Stopped;
    QString m_detail;
    QString m_output; ///< Program output of the failure that m_detail describes.
    std::map<QString, QString> m_alarms; ///< The text of each active alarm, by alarm code.
    bool m_isActive = false;
    bool m_isNew = false;
    bool m_isStateUnknown = true;
    bool m_isTakenOver = false;
    bool m_isLeftRunning = false;
    bool m_wasStartTried = false;
    bool m_hasPassedCheck = false; ///< The health check has passed since the last start.
    bool m_isHealthy = true;
    bool m_isFailureReported = false;
    bool m_isLeaving = false;
    QString m_currentStopError;
    QString m_lastStopError;
};

} // namespace clustd::drivers
