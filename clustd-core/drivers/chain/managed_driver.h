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

/// One driver of this machine: what it was told last, what became of that, and whether it works.
/// What comes next is for its DriverChain to say.
///
/// It is *active* from the moment it was told to start until its stop has succeeded.
///
/// Thread: the drivers'. Owner: DriverList.
class ManagedDriver : public QObject
{
    Q_OBJECT
public:
    enum class Action { Start, Stop, Fence, Check, Sweep };
    /// In the way down that its chain is on.
    enum class Part {
        None, ///< The driver goes on meanwhile
        ToStop,
        Done ///< Stopped, or not even by force
    };

    ManagedDriver(std::unique_ptr<Driver> driver, const Clock &clock, QObject *parent);
    ~ManagedDriver() override;

    [[nodiscard]] const DriverConfig &config() const { return m_driver->config(); }
    [[nodiscard]] QString name() const { return config().name; }
    [[nodiscard]] Driver &driver() const { return *m_driver; }
    /// The driver's failure moves the role, and what comes after it rests on it.
    [[nodiscard]] bool isVital() const { return config().onFailure == OnFailure::Handover; }
    [[nodiscard]] control::DriverRow row() const;
    [[nodiscard]] Phase phase() const { return m_phase; }

    [[nodiscard]] bool isActive() const { return m_isActive; }
    /// The driver came by a reload, and somebody may have started it before.
    [[nodiscard]] bool isNew() const { return m_isNew; }
    /// Nobody knows yet what a former daemon left running.
    [[nodiscard]] bool isUnknown() const { return m_isStateUnknown; }
    /// What may be running is to go on, until this driver's start finds it there.
    [[nodiscard]] bool isTakenOver() const { return m_isTakenOver; }
    /// The driver's start was tried in this activation.
    [[nodiscard]] bool isTried() const { return m_wasStartTried; }
    [[nodiscard]] bool isFailureTold() const { return m_isFailureReported; }
    [[nodiscard]] bool hasCheck() const { return m_health != nullptr; }
    /// Started and well, and its check, if it has one, has passed since.
    [[nodiscard]] bool isWorking() const;
    /// Why its last stop failed, also by force; empty: it did not.
    [[nodiscard]] const QString &lastStopError() const { return m_lastStopError; }
    /// Why the driver did not stop in the chain's present stop.
    [[nodiscard]] const QString &currentStopError() const { return m_currentStopError; }

    /// The file has it no more, or another one in its place: what fails now moves no role.
    [[nodiscard]] bool isLeaving() const { return m_isLeaving; }
    void setLeaving(bool isLeaving) { m_isLeaving = isLeaving; }
    /// Other times, check or limits by a reload.
    void adjust(const DriverConfig &config);
    /// @param isKnown nothing of it can run
    void setNew(bool isKnownStopped) { m_isNew = m_isStateUnknown = !isKnownStopped; }
    /// A promotable driver belongs to the role from now on, or no longer.
    void changeSides(bool isOwnedByMasterChain);
    /// These two do nothing unless DriverType::standsAlone().
    void takeOver();
    /// From now on a stop succeeds at once, and changes nothing.
    void letGo();
    /// Before it is deleted.
    void prepareForDeletion();

    /// @param slice what a forced way down has for it; nothing: as the file says
    void carryOut(Action action, const Activation &activation, std::optional<Duration> timeout,
        Driver::Done done);
    /// Ends what is under way by force.
    void cutShort();
    /// The guard holds what it has said by Driver::runningChanged().
    void notePlanHeld();
    void checkNow();
    /// Abandons a running health check, which the suspension would make fail.
    void suspendChecks();
    void resume();

    void noteStarted();
    void noteNotStarted(const Outcome &outcome);
    /// The outcome of a start that a stop has overtaken.
    void noteOvertaken(const Outcome &outcome);
    void recordStopAttempt(const Outcome &outcome);
    /// @param isRestart what was unhealthy stays so until it works
    void recordStopped(bool isRestart);
    void recordStopFailed(const QString &why, const QString &output);
    /// The service ended by itself, or was started again by somebody.
    void noteEnded(const QString &why, const QString &output);
    void noteRevived(const Activation &activation);
    /// Nothing is started over what still runs.
    void recordBlockedStart();
    /// The mandate ends: what has failed to start, and has stopped since, waits for no other start.
    void clearStartFailure();

    /// A way down begins for it.
    void endChecks(bool isStopDue);

    Part part = Part::None; ///< Kept by its chain

Q_SIGNALS:
    /// row() says something else.
    void changed();
    /// Driver::ended(), and inDoubt() where there is no check to ask.
    void ended(const QString &why, const QString &output);
    void revived();
    /// The driver's check has passed.
    void passed();
    /// The service had started and does not work any more: its process ended, or its check failed
    /// more often in a row than retries forgive. Said once until recovered() or its next start.
    /// @param hasWorked since its last start; false: it has never passed its check
    void unhealthy(const QString &driver, const QString &why, bool hasWorked);
    /// The service works again (after a restart: its check has succeeded too), or it was stopped
    /// and so is no longer known to be unhealthy.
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
    /// To start it is to promote it.
    [[nodiscard]] bool isPromoted() const;

    const Clock &m_clock;
    std::unique_ptr<Driver> m_driver;
    Readiness m_readiness;
    std::unique_ptr<HealthCheck> m_health; ///< Null where there is no check
    Activation m_activation; ///< The last
    Action m_action = Action::Start; ///< The last
    Instant m_actionStartedAt{}; ///< When it began, or when it ended by itself
    Phase m_phase = Phase::Stopped;
    QString m_detail;
    QString m_output; ///< Of the failure that m_detail tells
    std::map<QString, QString> m_alarms; ///< By code
    bool m_isActive = false;
    bool m_isNew = false;
    bool m_isStateUnknown = true;
    bool m_isTakenOver = false;
    bool m_isLeftRunning = false;
    bool m_wasStartTried = false;
    bool m_hasPassedCheck = false; ///< The check, if it has one, has succeeded since its start
    bool m_isHealthy = true;
    bool m_isFailureReported = false;
    bool m_isLeaving = false;
    QString m_currentStopError;
    QString m_lastStopError;
};

} // namespace clustd::drivers
