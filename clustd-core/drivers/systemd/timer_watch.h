#pragma once

#include "drivers/contract/activation.h"
#include "drivers/systemd/unit_state.h"

#include <QObject>
#include <QTimer>

#include <optional>

namespace clustd::drivers {

class ToolRun;

/// Reports the runs of a timer's job that failed, or that were due during a change of master. Both
/// are alarms: the timer itself works, so the driver has not failed.
///
/// Thread: the chain's. Owner: SystemdDriver, as plain member.
/// Errors: a calendar that cannot be evaluated is a warning in the log.
class TimerWatch : public QObject
{
    Q_OBJECT
public:
    explicit TimerWatch(QObject *parent);

    /// clustd is about to start the stopped timer. The first such start of a tenure that follows
    /// another tenure makes the next update() check for a skipped run.
    void expectStart(const Activation &activation);
    /// @param units the current state of the driver's unit and of what it triggers. They are
    /// ignored unless the first one is an active timer.
    void update(const QList<UnitState> &units);
    /// systemd has finished a job of @p unit, which the timer triggers.
    void handleJobEnd(const QString &unit, const QString &result);
    /// The timer stops. Clears the alarms.
    void stop();

Q_SIGNALS:
    /// See Driver::alarmed().
    void alarmed(const QString &code, const QString &what);

private:
    void checkForSkippedRun(const UnitState &timer, const Activation &activation);
    void setFailure(const QString &why);
    void clearSkippedRun();

    QString m_job; ///< The unit that the timer triggers; empty while no timer is active
    qulonglong m_jobStartedAt = 0; ///< Monotonic timestamp of the job's most recent start
    QString m_failure; ///< Why the most recent run failed; empty if it did not
    /// True if the most recent run could not start. The unit's state is then not "failed".
    bool m_isRefused = false;
    std::optional<Activation> m_move; ///< The tenure that is still to be checked for a skipped run
    Term m_checkedTenure;
    /// The running systemd-analyze command, or null. A QObject child.
    ToolRun *m_calendar = nullptr;
    QTimer m_skippedAlarm; ///< Active while the alarm `job-skipped` is raised
};

} // namespace clustd::drivers
