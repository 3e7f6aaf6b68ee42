#include "drivers/systemd/timer_watch.h"

#include "drivers/processes/command_environment.h"
#include "drivers/processes/tool_run.h"
#include "drivers/systemd/unit_reason.h"
#include "util/log_categories.h"

#include <QDBusArgument>
#include <QDateTime>
#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// Extra time in the estimate of how long a failover takes. It allows for stopping the other
/// drivers on the previous master, and for starting them on this machine.
constexpr Duration kMasterChangeMargin = 10s;
constexpr Duration kSystemdAnalyzeTimeout = 10s;
/// How long the alarm `job-skipped` stays raised. This leaves enough time to send a notification.
constexpr std::chrono::milliseconds kSkippedRunAlarmDuration = 5min;

qulonglong unitTransitionTimestamp(const UnitState &unit, const QString &transition)
{
    return unit.properties().value(transition + u"TimestampMonotonic"_s).toULongLong();
}

/// Returns the timer's OnCalendar= expressions. The D-Bus property has the type a(sst): each entry
/// holds a key, an expression and the next trigger time.
QStringList onCalendarExpressions(const UnitState &timer)
{
    const QVariant property = timer.properties().value(u"TimersCalendar"_s);
    if (!property.canConvert<QDBusArgument>())
        return {};
    const auto argument = property.value<QDBusArgument>();
    if (argument.currentSignature() != u"a(sst)")
        return {};
    QStringList expressions;
    argument.beginArray();
    while (!argument.atEnd()) {
        QString key;
        QString expression;
        qulonglong next = 0;
        argument.beginStructure();
        argument >> key >> expression >> next;
        argument.endStructure();
        expressions += expression;
    }
    argument.endArray();
    return expressions;
}

/// Parses the output of `systemd-analyze calendar`, and returns the latest trigger time that is not
/// after @p limit. Returns an invalid time if there is none.
QDateTime latestTriggerTimeUpTo(const QStringList &lines, const QDateTime &limit)
{
    // Match only times in UTC. They follow "Next elapse" if the local time zone is UTC, and
    // "(in UTC)" otherwise.
    static const QRegularExpression form(uR"((?:Next elapse|\(in UTC\)): \w+ (\S+) (\S+) UTC$)"_s);
    QDateTime latest;
    for (const QString &line : lines) {
        const QRegularExpressionMatch match = form.match(line);
        const QDateTime due = QDateTime::fromString(
            u"%1T%2Z"_s.arg(match.captured(1), match.captured(2)), Qt::ISODate);
        if (due.isValid() && due <= limit && (!latest.isValid() || due > latest))
            latest = due;
    }
    return latest;
}

} // namespace

TimerWatch::TimerWatch(QObject *parent)
    : QObject(parent)
    , m_clearSkippedJobAlarmTimer(this)
{
    m_clearSkippedJobAlarmTimer.setSingleShot(true);
    connect(&m_clearSkippedJobAlarmTimer, &QTimer::timeout, this,
        [this] { Q_EMIT alarmed(u"job-skipped"_s, {}); });
}

void TimerWatch::expectStart(const Activation &activation, const UnitState &timer)
{
    if (std::exchange(m_isAddedDuringTenure, false) || timer.isUp())
        m_termCheckedForSkippedRun = activation.token;
    if (!activation.previousMaster.isEmpty() && activation.token != m_termCheckedForSkippedRun)
        m_activationToCheckForSkippedRun = activation;
}

void TimerWatch::updateAlarms(const QList<UnitState> &units)
{
    const UnitState &timer = units.first();
    if (units.size() < 2 || !timer.unit().endsWith(u".timer") || !timer.isUp())
        return;
    const UnitState &job = units.at(1);
    m_triggeredUnit = job.unit();
    const qulonglong startedAt = unitTransitionTimestamp(job, u"InactiveExit"_s);
    if (std::exchange(m_jobStartedAt, startedAt) < startedAt
        && startedAt >= unitTransitionTimestamp(timer, u"ActiveEnter"_s)) {
        m_hasJobFailedToStart = false;
        clearSkippedRunAlarm();
    }
    if (const std::optional<Activation> move
        = std::exchange(m_activationToCheckForSkippedRun, std::nullopt)) {
        m_termCheckedForSkippedRun = move->token;
        checkForSkippedRun(timer, *move);
    }
    if (m_hasJobFailedToStart)
        return;
    // Report a failed run only if it ended after the timer was started. An older failure dates from
    // an earlier period as master.
    const QString state = job.text(u"ActiveState"_s);
    if (state == u"failed"
        && unitTransitionTimestamp(job, u"InactiveEnter"_s)
            >= unitTransitionTimestamp(timer, u"ActiveEnter"_s))
        setJobFailedAlarm(u"%1 (result: %2)"_s.arg(unitReason(job, {}), job.text(u"Result"_s)));
    else if (state == u"inactive")
        setJobFailedAlarm({});
}

void TimerWatch::handleJobEnd(const QString &unit, const QString &result)
{
    if (unit != m_triggeredUnit || (result != u"dependency" && result != u"assert"))
        return;
    m_hasJobFailedToStart = true;
    setJobFailedAlarm(u"%1 was not started (result: %2)"_s.arg(unit, result));
}

void TimerWatch::suspend(const UnitState &timer, bool isJobRunning)
{
    m_wasJobInterrupted = isJobRunning;
    // With Persistent=true, systemd makes up for the run when the timer starts again.
    const QVariantMap &properties = timer.properties();
    m_runDueAtMs = properties.value(u"Persistent"_s).toBool()
        ? 0
        : properties.value(u"NextElapseUSecRealtime"_s).toLongLong() / 1000;
}

void TimerWatch::resume()
{
    const bool wasDue = m_runDueAtMs > 0 && m_runDueAtMs < QDateTime::currentMSecsSinceEpoch();
    if (!m_wasJobInterrupted && !wasDue)
        return;
    m_clearSkippedJobAlarmTimer.start(kSkippedRunAlarmDuration);
    Q_EMIT alarmed(u"job-skipped"_s,
        {u"a run of %1 %2 while the service was suspended"_s.arg(m_triggeredUnit,
             m_wasJobInterrupted ? u"was interrupted"_s : u"may have been skipped"_s),
            u"see 'journalctl -u %1', and if the run is needed, run 'systemctl start %1' "
            u"on the master"_s.arg(m_triggeredUnit)});
}

void TimerWatch::stop()
{
    m_triggeredUnit.clear();
    m_activationToCheckForSkippedRun.reset();
    m_hasJobFailedToStart = false;
    if (ToolRun *calendar = std::exchange(m_systemdAnalyzeRun, nullptr))
        calendar->cancel();
    setJobFailedAlarm({});
    clearSkippedRunAlarm();
}

/// Raises an alarm if the timer's job was due during the failover, when no machine ran the timer.
/// The check covers a time window that ends when the timer started on this machine. The window's
/// length is the estimated failover time plus AccuracySec= and RandomizedDelaySec=. These two
/// settings allow systemd to delay a run that was due earlier.
void TimerWatch::checkForSkippedRun(const UnitState &timer, const Activation &activation)
{
    const QStringList calendars = onCalendarExpressions(timer);
    if (calendars.isEmpty())
        return;
    const Duration lookBack = kMasterChangeMargin + 2 * activation.outageTolerance
        + timer.limit(u"AccuracyUSec"_s).value_or(Duration::zero())
        + timer.limit(u"RandomizedDelayUSec"_s).value_or(Duration::zero());
    const QDateTime started = QDateTime::fromMSecsSinceEpoch(
        timer.properties().value(u"ActiveEnterTimestamp"_s).toLongLong() / 1000);
    const qint64 since
        = started.toSecsSinceEpoch() - std::chrono::ceil<std::chrono::seconds>(lookBack).count();

    ChildSpec spec;
    spec.argv
        = QStringList{u"systemd-analyze"_s, u"calendar"_s, u"--base-time=@%1"_s.arg(since), u"--"_s}
        + calendars;
    spec.environment = withEnvironment(inheritedEnvironment(), {"SYSTEMD_COLORS=0"});
    auto *tool = new ToolRun(this);
    m_systemdAnalyzeRun = tool;
    tool->start(std::move(spec), u"systemd-analyze"_s, kSystemdAnalyzeTimeout,
        [this, tool, started, previous = activation.previousMaster](
            const Result<QStringList> &lines) {
            tool->deleteLater();
            if (m_systemdAnalyzeRun != tool)
                return;
            m_systemdAnalyzeRun = nullptr;
            if (!lines) {
                qCWarning(lcDrivers).noquote()
                    << u"cannot tell whether a run of %1 was skipped: %2"_s.arg(
                           m_triggeredUnit, lines.error().text());
                return;
            }
            const QDateTime due = latestTriggerTimeUpTo(*lines, started);
            if (!due.isValid())
                return;
            m_clearSkippedJobAlarmTimer.start(kSkippedRunAlarmDuration);
            Q_EMIT alarmed(u"job-skipped"_s,
                {u"%1 was due at %2, around the change of master, so that run may have been "
                 u"skipped or interrupted"_s.arg(m_triggeredUnit, due.toString(Qt::ISODate)),
                    u"see 'journalctl -u %1' on %2, and if the run is missing, run 'systemctl "
                    u"start %1' on the master"_s.arg(m_triggeredUnit, previous)});
        });
}

void TimerWatch::setJobFailedAlarm(const QString &why)
{
    if (std::exchange(m_jobFailureReason, why) == why)
        return;
    Q_EMIT alarmed(u"job-failed"_s,
        why.isEmpty()
            ? why
            : control::AlarmMessage{why, u"see 'journalctl -u %1'"_s.arg(m_triggeredUnit)});
}

void TimerWatch::clearSkippedRunAlarm()
{
    if (!m_clearSkippedJobAlarmTimer.isActive())
        return;
    m_clearSkippedJobAlarmTimer.stop();
    Q_EMIT alarmed(u"job-skipped"_s, {});
}

} // namespace clustd::drivers
