#pragma once

#include "control/alarm_message.h"
#include "drivers/contract/activation.h"
#include "drivers/systemd/unit_state.h"

#include <QObject>
#include <QTimer>

#include <optional>

namespace clustd::drivers {

class ToolRun;

/// Watches the job that a systemd timer triggers. Raises an alarm if a run of the job fails, or if
/// a run was skipped because it was due during a change of master. Neither case is a failure of the
/// driver, because the timer itself works.
///
/// Thread: the driver chain's thread. Owner: SystemdDriver, as a plain member.
/// Errors: if a calendar expression cannot be evaluated, a warning is logged.
class TimerWatch : public QObject
{
    Q_OBJECT
public:
    explicit TimerWatch(QObject *parent);

    /// Call this before starting the systemd timer. If this machine has just taken over from
    /// another master, updateAlarms() will then check once whether a run of the job was skipped.
    void expectStart(const Activation &activation, const UnitState &timer);
    /// A timer that a reload adds on the master did not run on the previous master, so its first
    /// start has skipped nothing.
    void setAddedDuringTenure(bool isAdded) { m_isAddedDuringTenure = isAdded; }
    /// Raises or clears the alarms according to the current state of the timer and its job.
    /// @param units the timer, followed by the unit that it triggers. The call does nothing unless
    /// the first unit is an active timer.
    void updateAlarms(const QList<UnitState> &units);
    /// Handles systemd's report that a start or stop of @p unit has ended. Raises an alarm if the
    /// unit that the timer triggers could not start because of a failed dependency or assertion.
    void handleJobEnd(const QString &unit, const QString &result);
    /// Call this before stopping @p timer for a suspension.
    void suspend(const UnitState &timer, bool isJobRunning);
    /// Raises an alarm if the suspension has interrupted or skipped a run.
    void resume();
    /// Stops watching the timer and clears the alarms.
    void stop();

Q_SIGNALS:
    /// Emitted when an alarm about the timer's job is raised or cleared.
    /// @param what the alarm's message; empty if the alarm is cleared
    void alarmed(const QString &code, const clustd::control::AlarmMessage &what);

private:
    void checkForSkippedRun(const UnitState &timer, const Activation &activation);
    void setJobFailedAlarm(const QString &why);
    void clearSkippedRunAlarm();

    QString m_triggeredUnit; ///< The unit that the timer triggers; empty while no timer is active
    qulonglong m_jobStartedAt = 0; ///< Monotonic timestamp of the job's most recent start
    /// Why the most recent run of the job failed. Empty if the run did not fail.
    QString m_jobFailureReason;
    /// True if systemd could not start the most recent run of the job. systemd does not mark the
    /// unit as "failed" in that case.
    bool m_hasJobFailedToStart = false;
    /// Set when this machine has become master and has not yet checked whether the timer skipped a
    /// run.
    std::optional<Activation> m_activationToCheckForSkippedRun;
    bool m_wasJobInterrupted = false; ///< By the last suspension.
    /// The next calendar run at the last suspension, in ms since 1970; 0 if it cannot be skipped.
    qint64 m_runDueAtMs = 0;
    bool m_isAddedDuringTenure = false;
    Term m_termCheckedForSkippedRun;
    /// The running systemd-analyze command, or null. A QObject child.
    ToolRun *m_systemdAnalyzeRun = nullptr;
    /// Clears the alarm `job-skipped` after a fixed delay. Active only while that alarm is raised.
    QTimer m_clearSkippedJobAlarmTimer;
};

} // namespace clustd::drivers
