#include "drivers/chain/preflight_command.h"

#include "drivers/checks/preflight_launcher.h"
#include "drivers/checks/service_probe.h"
#include "drivers/contract/driver_type.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/driver_processes.h"
#include "util/log_categories.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A single failure may come from a file that is being replaced.
constexpr int kCommandFailuresMin = 2;
/// The interval is divided by these for a run that is due soon, and while the command fails.
constexpr int kPromptRunDivisor = 9;
constexpr int kFailingRunDivisor = 3;
/// The interval is divided by this while a run waits for the end of a start or stop.
constexpr int kPostponedRunDivisor = 180;

const PreflightLauncher *launcherOf(const Driver &driver)
{
    return dynamic_cast<const PreflightLauncher *>(driver.config().type);
}

} // namespace

PreflightCommand::PreflightCommand(
    const Driver &driver, std::function<Phase()> phase, QObject *parent, Duration interval)
    : QObject(parent)
    , m_driver(driver)
    , m_phase(std::move(phase))
    , m_interval(interval)
    , m_runsUntilResult(kCommandFailuresMin)
    , m_timer(this)
{
    m_timer.setSingleShot(true);
    connect(&m_timer, &QTimer::timeout, this, &PreflightCommand::run);
}

void PreflightCommand::update(const Duty &duty)
{
    const QStringList &command = m_driver.config().preflight;
    if (duty == m_duty && command == m_command)
        return;
    // A follower may have failed only because it lacked what a master has, such as the virtual IP.
    if (command != m_command || duty.role != Duty::Role::Follower || !duty.absentMounts.isEmpty())
        m_failureCount = 0;
    m_duty = duty;
    m_command = command;
    if (duty.role == Duty::Role::Master) // The running service is the better evidence.
        m_runsUntilResult = 0;
    restart();
}

void PreflightCommand::repeat()
{
    m_failureCount = 0;
    m_runsUntilResult = kCommandFailuresMin;
    // A killed run could leave its transient unit behind, and that would fail the next run.
    m_isRunOutdated = m_probe != nullptr;
    if (!m_isRunOutdated)
        restart();
}

void PreflightCommand::restart()
{
    m_isRunOutdated = false;
    if (m_probe != nullptr)
        std::exchange(m_probe, nullptr)->cutShort();
    m_timer.stop();
    if (m_driver.config().preflight.isEmpty())
        return;
    if (m_duty.role != Duty::Role::None && m_duty.absentMounts.isEmpty())
        m_timer.start(timerSpan(isPending() ? Duration::zero() : m_interval / kPromptRunDivisor));
    Q_EMIT changed();
}

bool PreflightCommand::isPending() const
{
    const DriverConfig &config = m_driver.config();
    return m_runsUntilResult > 0 && !config.preflight.isEmpty() && config.runOn != RunOn::Others
        && m_duty.absentMounts.isEmpty();
}

void PreflightCommand::describe(control::DriverRow &row) const
{
    if (m_failureCount < kCommandFailuresMin)
        return;
    // Neither the command nor its output is shown, because both may contain a password.
    const PreflightLauncher *launcher = launcherOf(m_driver);
    const QString fix
        = u"the key 'preflight' of driver %1 has the command; read its output in %2 here, and "
          u"correct the cause"_s.arg(m_driver.config().name,
              launcher != nullptr ? launcher->preflightLog(m_driver) : kDaemonLog);
    if (m_duty.role == Duty::Role::Follower && m_driver.config().runOn != RunOn::Others)
        row.alarms[kCannotServeAlarm] = {u"its preflight command fails"_s, fix};
    else
        row.alarms[u"preflight-failed"_s]
            = {u"its preflight command fails, so its next restart will probably fail"_s, fix};
}

/// A test beside a start could take the service's port, or miss what an earlier driver provides.
bool PreflightCommand::isMeaningful() const
{
    const Phase phase = m_phase();
    if (m_isHeld)
        return false;
    return m_duty.role == Duty::Role::Master ? phase == Phase::Started
                                             : phase != Phase::Starting && phase != Phase::Stopping;
}

void PreflightCommand::run()
{
    if (!isMeaningful())
        return m_timer.start(
            timerSpan(m_interval / (isPending() ? kPostponedRunDivisor : kPromptRunDivisor)));
    const DriverConfig &config = m_driver.config();
    const PreflightLauncher *launcher = launcherOf(m_driver);
    ChildSpec spec = launcher ? launcher->preflightSpec(m_driver)
                              : commandSpec(m_driver, "preflight", {}, config.timeouts.start);
    // With the driver's own mark, the command would count as a copy of the service.
    spec.environment = withEnvironment(spec.environment,
        {QByteArray(DriverProcesses::kMarkName) + '='
            + m_driver.scope().mark(config.name + u":preflight"_s)});
    const ServiceCheck check{{launcher ? spec.argv : m_command}, {}};
    m_probe = new ServiceProbe(this);
    m_probe->start(
        check, spec, config.timeouts.start, [this, probe = m_probe](const Outcome &outcome) {
            // The probe still has to move a hung command out of clustd's unit.
            QTimer::singleShot(std::chrono::seconds(1), probe, &QObject::deleteLater);
            if (probe == m_probe)
                handleOutcome(outcome);
        });
}

void PreflightCommand::handleOutcome(const Outcome &outcome)
{
    m_probe = nullptr;
    if (m_isRunOutdated)
        return restart();
    if (!outcome.isOk && m_failureCount < kCommandFailuresMin)
        qCWarning(lcOutput).noquote()
            << u"%1: preflight %2"_s.arg(m_driver.config().name, outcome.why)
                + (outcome.output.isEmpty() ? QString() : u": "_s + outcome.output);
    const PreflightLauncher *launcher = launcherOf(m_driver);
    const bool hasFailed
        = !outcome.isOk && (launcher == nullptr || !launcher->isLaunchFailure(outcome));
    const std::pair before(m_failureCount, m_runsUntilResult);
    m_failureCount = hasFailed ? std::min(m_failureCount + 1, kCommandFailuresMin) : 0;
    // A command that cannot be launched is no evidence, and must not block every planned move.
    m_runsUntilResult = outcome.isOk ? 0 : std::max(m_runsUntilResult - 1, 0);
    if (m_failureCount == 1 && before.second > 0) // A single failure is no result.
        m_runsUntilResult = 1;
    if (m_failureCount == kCommandFailuresMin)
        m_timer.start(timerSpan(m_interval / kFailingRunDivisor));
    else if (m_failureCount > 0 || isPending())
        m_timer.start(timerSpan(m_interval / kPromptRunDivisor));
    else
        m_timer.start(timerSpan(m_interval));
    if (before != std::pair(m_failureCount, m_runsUntilResult))
        Q_EMIT changed();
}

} // namespace clustd::drivers
