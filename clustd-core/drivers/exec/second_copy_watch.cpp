#include "drivers/exec/second_copy_watch.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/check_processes.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

constexpr Duration kSocketQueryTimeout = std::chrono::seconds(10);

SecondCopyWatch::SecondCopyWatch(Driver &driver, ProbeSource source, Timing timing)
    : QObject(&driver)
    , m_driver(driver)
    , m_source(std::move(source))
    , m_timing(timing)
    , m_probe(this)
    , m_socketQuery(this)
    , m_run(this)
    , m_timer(this)
{
    m_timer.setSingleShot(true);
    connect(&m_timer, &QTimer::timeout, this, &SecondCopyWatch::run);
    // A check may launch a daemon, as pm2 does. That daemon must not run the service later, because
    // it may have no network. An aborted check has already been killed with all its processes.
    connect(&m_probe, &ServiceProbe::commandEnded, this, [this](pid_t session) {
        if (m_run.isOn() && session > 0)
            killCheckRun(session, m_checkTag);
    });
}

void SecondCopyWatch::begin()
{
    m_isWatching = m_driver.config().runOn == RunOn::Master;
    if (m_isWatching)
        scheduleBaseline();
}

void SecondCopyWatch::end()
{
    m_isWatching = false;
    cancelRun();
    setAlarm(false);
}

void SecondCopyWatch::setOtherDriverStarting(bool isStarting)
{
    const bool hasChanged = std::exchange(m_isOtherDriverStarting, isStarting) != isStarting;
    if (hasChanged && m_isWatching && !m_isAlarmRaised)
        scheduleBaseline();
}

void SecondCopyWatch::scheduleBaseline()
{
    cancelRun();
    m_baselineCheck.reset();
    const std::optional<SecondCopyProbe> probe = m_source();
    if (probe && probe->isRunningCode == nullptr)
        m_timer.start(timerSpan(m_timing.baselineDelay));
    else
        scheduleNextRun();
}

void SecondCopyWatch::scheduleNextRun()
{
    m_timer.start(timerSpan(std::max(m_driver.config().checkInterval, m_timing.intervalMin)));
}

void SecondCopyWatch::cancelRun()
{
    m_timer.stop();
    if (!m_run.isOn())
        return;
    m_run.forget();
    m_socketQuery.cancel();
    m_probe.cutShort();
}

void SecondCopyWatch::run()
{
    // An awaited driver is on the master, where an earlier driver may start its service.
    if (m_driver.isAwaited()) {
        setAlarm(false);
        scheduleBaseline();
        return;
    }
    std::optional<SecondCopyProbe> probe = m_source();
    if (!probe || probe->check == m_uselessCheck) {
        setAlarm(false);
        scheduleNextRun();
        return;
    }
    if (m_isOtherDriverStarting && probe->isRunningCode == nullptr && !m_isAlarmRaised)
        return;
    probe->spec.argv = probe->check.command.argv;
    m_checkTag = checkTagOf(probe->spec);
    m_run.begin([this, probe = *probe](const Outcome &outcome) { handleResult(probe, outcome); });
    if (probe->socketListCommand.isEmpty())
        startCheck(*probe);
    else
        startCheckUnlessItActivates(*probe);
}

void SecondCopyWatch::startCheckUnlessItActivates(const SecondCopyProbe &probe)
{
    const ChildSpec query{probe.socketListCommand, {"PATH=/usr/bin:/bin:" + qgetenv("PATH")}};
    m_socketQuery.start(query, u"the query for systemd's sockets"_s, kSocketQueryTimeout,
        m_run.whileOn([this, probe](const Result<QStringList> &listing) {
            if (listing && !reachesActivationSocket(probe.reach, *listing)) {
                startCheck(probe);
                return;
            }
            // If systemd has not answered, the check is unsafe, and the alarm stays as it is.
            m_run.forget();
            scheduleNextRun();
            if (listing)
                setAlarm(false);
        }));
}

void SecondCopyWatch::startCheck(const SecondCopyProbe &probe)
{
    m_probe.start(probe.check, probe.spec, m_driver.config().timeouts.check, m_run.answerer());
}

void SecondCopyWatch::handleResult(const SecondCopyProbe &probe, const Outcome &outcome)
{
    scheduleNextRun();
    // A command that has timed out, or could not be executed, says nothing about the service.
    if (probe.check.address.isEmpty() && m_probe.exitCode() < 0)
        return;
    if (probe.isRunningCode != nullptr) {
        setAlarm(probe.isRunningCode(m_probe.exitCode()).value_or(m_isAlarmRaised));
    } else if (probe.check == m_baselineCheck) {
        setAlarm(outcome.isOk);
    } else {
        constexpr int kCurlHttpError = 22;
        const bool wasAnswered = outcome.isOk || outcome.httpStatus.value_or(0) != 0
            || (probe.check.address.isEmpty() && m_probe.exitCode() == kCurlHttpError);
        (wasAnswered ? m_uselessCheck : m_baselineCheck) = probe.check;
        setAlarm(false);
    }
}

void SecondCopyWatch::setAlarm(bool isRaised)
{
    if (std::exchange(m_isAlarmRaised, isRaised) == isRaised)
        return;
    Q_EMIT m_driver.alarmed(u"second-copy"_s,
        isRaised ? u"its check finds the service running, although clustd has not started it"_s
                 : QString());
}

} // namespace clustd::drivers
