#include "drivers/contract/timer_limits.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/process_table.h"
#include "drivers/systemd/package_work.h"
#include "drivers/systemd/systemd_driver.h"
#include "drivers/systemd/unit_names.h"
#include "drivers/systemd/unit_reason.h"
#include "util/clock.h"

#include <QDBusVariant>

#include <algorithm>
#include <csignal>
#include <memory>
#include <utility>

// This file implements how SystemdDriver supervises its unit, and the commands that the driver
// runs.

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// Clears the state "failed" that a forced stop leaves. A unit that has failed in another way keeps
/// that state for the operator.
/// @param hasDriverKilled false if only the guard may have killed the units
void resetKilledUnits(
    SystemdBus &bus, const QList<UnitState> &units, bool hasDriverKilled, Duration timeout)
{
    for (const UnitState &unit : units) {
        const bool wasKilled = unit.text(u"Result"_s) == u"signal"
            && unit.properties().value(u"ExecMainStatus"_s).toInt() == SIGKILL;
        if (unit.text(u"ActiveState"_s) == u"failed" && (hasDriverKilled || wasKilled))
            bus.callManager(u"ResetFailedUnit"_s, {unit.unit()}, timeout);
    }
}

/// A unit that is up and has a job may be waiting for its turn to stop.
bool isNotStopping(const UnitState &unit)
{
    return (unit.isUp() && unit.job().isEmpty()) || unit.text(u"ActiveState"_s) == u"activating";
}

} // namespace

// ---- supervision

void SystemdDriver::look()
{
    if (m_isLooking) {
        m_looksAgain = true;
        return;
    }
    if (!m_bus.isReady())
        return;
    m_isLooking = true;
    m_lookedAt = clusterNow();
    // Query the state of the units. The reply is discarded if the driver's own state changes first,
    // for example because a stop begins.
    askUnits(m_bus, m_units.units, true, kAnswerWithin,
        [this, step = m_inStep.lifetimeToken(), askedAt = ticksNow()](
            const std::optional<QList<UnitState>> &units) {
            m_isLooking = false;
            const bool isOld = step.expired();
            if (units && std::ranges::none_of(*units, &UnitState::isCleaningUp))
                m_noCleanUpBefore = askedAt;
            if (units && !isOld)
                onLooked(*units);
            if (std::exchange(m_looksAgain, false) || isOld)
                look();
        });
}

void SystemdDriver::onLooked(const QList<UnitState> &units)
{
    const UnitState &unit = units.first();
    const UnitState before = std::exchange(m_last, unit);
    const QStringList names = m_units.units;
    if (learn(units))
        Q_EMIT runningChanged();
    recordMountClients(unit);
    if (m_units.units != names) {
        if (m_step == Step::Stopping)
            askToStop();
        else
            look();
        return;
    }
    if (m_step == Step::Starting || m_step == Step::Probing || m_step == Step::Up) {
        m_timerWatch.updateAlarms(units);
        updateDependencies();
    }
    switch (m_step) {
    case Step::Starting:
        if (unit.isUp())
            onUp();
        else if (unit.job().isEmpty())
            explain(own().unit + u" is "_s + unit.phase());
        return;
    case Step::Probing:
        if (!unit.isUp()) {
            interruptCheck();
            explain(own().unit + u" is "_s + unit.phase());
        }
        return;
    case Step::Up:
        if (!unit.isUp())
            onNotUp(unit);
        else if (isRestartedBySystemd(unit))
            onRestartedBySystemd(before);
        return;
    case Step::Restarting:
        if (unit.isUp()) {
            setStep(Step::Up);
            if (isRestartedBySystemd(unit))
                onRestartedBySystemd(before);
            else
                Q_EMIT output(own().unit + u" was restarted by somebody else"_s);
        } else if (unit.job().isEmpty()) {
            explain(own().unit + u" is "_s + unit.phase());
        }
        return;
    case Step::Stopping: {
        if (m_isKilling && !m_frozen)
            killProcesses();
        const bool isDown = std::all_of(units.begin(), units.end(),
            [](const UnitState &one) { return one.isDown() && one.job().isEmpty(); });
        const bool hasFailed = m_units.endsBy == EndsBy::ItsStop && !isMountUnit(unit.unit())
            && std::any_of(units.begin(), units.end(),
                [](const UnitState &one) { return one.hasFailedToStop(); });
        if (isDown && m_units.endsBy == EndsBy::Kill)
            resetKilledUnits(m_bus, units, m_isKilling, kAnswerWithin);
        if (isDown && hasFailed)
            finish(Outcome::failed(
                u"%1 has not stopped: its ExecStop= failed, so its resources may remain; remedy: "
                u"clean them up, then run 'systemctl reset-failed %1'"_s.arg(unit.unit())));
        else if (isDown && !m_areLeft)
            onDown();
        else if (!isDown && !m_trouble.isEmpty() && !m_isKilling)
            finish(Outcome::failed(u"stop: "_s + m_trouble));
        else if (std::ranges::any_of(units, isNotStopping))
            retryStop();
        return;
    }
    case Step::Down: {
        const bool isStarted = std::any_of(units.begin(), units.end(), [](const UnitState &one) {
            return one.isUp() || one.text(u"ActiveState"_s) == u"activating";
        });
        if (isStarted && !isPaused())
            stopIntruder();
        return;
    }
    case Step::Ended:
        if (unit.isUp()) {
            setStep(Step::Up);
            m_hadProcesses = areProcessesLeft();
            Q_EMIT revived();
        }
        return;
    case Step::Unknown:
    case Step::Examining:
    case Step::Announcing:
    case Step::Explaining:
        return;
    }
}

void SystemdDriver::onNotUp(const UnitState &unit)
{
    const QString inShort = own().unit + u" is "_s + unit.phase();
    if (unit.isToBeRestarted() || unit.job().isEmpty()) {
        explain(inShort);
        return;
    }
    m_bus.call(unit.job(), u"org.freedesktop.DBus.Properties"_s, u"Get"_s,
        {u"org.freedesktop.systemd1.Job"_s, u"JobType"_s}, kAnswerWithin,
        m_inStep.whileOn([this, inShort](const QDBusMessage &reply) {
            if (reply.type() == QDBusMessage::ErrorMessage) {
                look();
                return;
            }
            const QString type
                = reply.arguments().value(0).value<QDBusVariant>().variant().toString();
            if (type != u"restart" && type != u"start") {
                explain(inShort);
                return;
            }
            setStep(Step::Restarting);
            limitStep(startWithin());
            look();
        }));
}

/// Returns true if systemd has restarted the unit because of its Restart= setting. Such a restart
/// can be so quick that the driver never sees the unit as stopped.
bool SystemdDriver::isRestartedBySystemd(const UnitState &unit)
{
    const qulonglong count = unit.properties().value(u"NRestarts"_s).toULongLong();
    return count > std::exchange(m_restarts, count);
}

/// Handles a restart of the unit by systemd. Restarts are tolerated up to the driver's restart
/// limit. Beyond the limit, the driver reports that the service has ended.
/// @param before the unit's state before the restart
void SystemdDriver::onRestartedBySystemd(const UnitState &before)
{
    const QString what = own().unit + u" ended by itself, and systemd restarted it (Restart=)"_s;
    const RestartLimit &limit = config().restarts;
    const Instant now = clusterNow();
    m_restartedAt.removeIf([&](Instant at) { return now - at >= limit.within; });
    m_restartedAt += now;
    if (m_restartedAt.size() <= limit.count) {
        Q_EMIT output(what);
        return;
    }
    m_last = before;
    m_output.clear();
    sayEnded(u"%1, %2 times within %3"_s.arg(what)
                 .arg(m_restartedAt.size())
                 .arg(spanText(limit.within)));
}

/// Reports that the unit is not running, with the reason that systemd gives.
/// @param inShort the reason to report if systemd gives none
void SystemdDriver::explain(const QString &inShort)
{
    m_trouble = inShort;
    m_output.clear();
    setStep(Step::Explaining);
    limitStep(kExplainWithin);
    if (!m_bus.isReady()) {
        limitStep(Duration::zero());
        return;
    }
    askUnits(m_bus, {m_units.units.first()}, true, kExplainWithin,
        m_inStep.whileOn([this](const std::optional<QList<UnitState>> &units) {
            const bool isStart = m_action.isOn();
            if (units && units->first().isUp()) {
                // The unit is running again, so there is no failure to report. systemd has already
                // restarted it because of its Restart= setting.
                if (isStart) {
                    m_last = units->first();
                    onUp();
                } else {
                    setStep(Step::Up);
                    look();
                }
                return;
            }
            if (units) {
                m_trouble = unitReason(units->first(),
                    isStart && m_jobResult.isEmpty() ? u"failed"_s
                        : isStart                    ? m_jobResult
                                                     : QString());
                // The status text that the service set with sd_notify(3).
                m_output = units->first().text(u"StatusText"_s);
            }
            m_isOfPackage = !isStart && units && units->first().text(u"Result"_s) == u"success"
                && arePackagesChanging();
            if (isStart)
                failStart(m_trouble);
            else
                sayEnded(m_trouble);
        }));
}

void SystemdDriver::sayEnded(const QString &why)
{
    setStep(Step::Ended);
    askLastWords([this](const QString &words) {
        if (!words.isEmpty())
            Q_EMIT output(u"%1 last printed: %2"_s.arg(own().unit, words));
    });
    Q_EMIT ended(why, m_output);
}

void SystemdDriver::stopIntruder()
{
    const QString what
        = own().unit + u" was started outside clustd, but must not run on this machine"_s;
    m_isIntruder = true;
    beginStop(config().timeouts.stop, kKillWithin, [this, what](const Outcome &outcome) {
        Q_EMIT intruderStopped(outcome.isOk ? what + u" -> stopped"_s
                                            : what + u"; stopping it failed: "_s + outcome.why);
    });
}

// ---- commands

void SystemdDriver::check(const Activation &activation, Done done)
{
    const Duration within = config().timeouts.check;
    m_activation = activation;
    m_probe.start(own().check, spec({}, "check", within), within,
        withToleratedStatus([this, done = std::move(done)](const Outcome &outcome) {
            m_isWorking = outcome.isOk;
            done(outcome);
        }));
}

ChildSpec SystemdDriver::spec(const QStringList &argv, const char *action, Duration within) const
{
    ChildSpec result = commandSpec(*this, action, m_activation, within);
    result.argv = argv;
    return result;
}

CommandRun *SystemdDriver::run(
    const QStringList &argv, const char *action, Duration within, const Done &then)
{
    auto *command = new CommandRun(this);
    command->start(spec(argv, action, within), QString::fromLatin1(action),
        {within, Duration::zero(), kKillWithin}, [command, then](const Outcome &outcome) {
            command->deleteLater();
            then(outcome);
        });
    return command;
}

void SystemdDriver::askLastWords(const std::function<void(const QString &)> &then)
{
    const QByteArray invocation
        = m_last.properties().value(u"InvocationID"_s).toByteArray().toHex();
    if (invocation.isEmpty()) {
        QMetaObject::invokeMethod(
            this, [then] { then({}); }, Qt::QueuedConnection);
        return;
    }
    const auto words = std::make_shared<QString>();
    const CommandRun *journal
        = run({u"journalctl"_s, u"--quiet"_s, u"--no-pager"_s, u"--output=cat"_s, u"--lines=1"_s,
                  u"_SYSTEMD_INVOCATION_ID="_s + QString::fromLatin1(invocation)},
            "start", kExplainWithin,
            [words, then](const Outcome &outcome) { then(outcome.isOk ? *words : QString()); });
    if (OutputReader *reader = journal->output())
        connect(reader, &OutputReader::line, this, [words](const QString &line) { *words = line; });
}

} // namespace clustd::drivers
