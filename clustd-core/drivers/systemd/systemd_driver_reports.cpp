// Puts the reports of the rules into words.

#include "drivers/contract/timer_limits.h"
#include "drivers/systemd/package_work.h"
#include "drivers/systemd/systemd_driver.h"
#include "drivers/systemd/unit_reason.h"
#include "util/duration_text.h"

#include <memory>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using unit_rules::Failure;

namespace {

constexpr Duration kJournalTimeout = std::chrono::seconds(1);

} // namespace

Outcome SystemdDriver::describeFailure() const
{
    const QString &name = own().unit;
    const UnitState &unit = m_control.last();
    switch (m_rules.state().failure) {
    case Failure::None:
    case Failure::Refused:
        break;
    case Failure::PackageChanging:
        return Outcome::failed(u"a package installation has stopped %1; the unit can start when "
                               u"the installation has finished"_s.arg(name));
    case Failure::NoAnswer:
        return Outcome::failed(m_bus.isReady() ? u"systemd does not respond"_s
                                               : u"cannot reach systemd: "_s + m_bus.trouble());
    case Failure::PlanUnconfirmed:
        return Outcome::failed(u"the guard has not confirmed the fence plan"_s);
    case Failure::StartLate:
        return Outcome::failed(u"took longer than %1: %2 is still %3"_s.arg(
            durationText(startWithin()), name, unit.phase()));
    case Failure::CheckLate:
        return Outcome::failed(
            u"took longer than %1: %2"_s.arg(durationText(config().timeouts.start), m_refusal.why),
            m_refusal.output);
    case Failure::NotRunning: {
        const QString startResult = m_jobResult.isEmpty() ? u"failed"_s : m_jobResult;
        // The service sets its status text with sd_notify(3).
        return Outcome::failed(unitReason(unit, m_action.isOn() ? startResult : QString()),
            unit.text(u"StatusText"_s));
    }
    case Failure::RestartLate:
        return Outcome::failed(
            u"%1 was restarted by somebody else and is not active after %2"_s.arg(
                name, durationText(startWithin())));
    case Failure::RestartLoop:
        return Outcome::failed(u"%1, %2 times within %3"_s.arg(describeAutomaticRestart(),
            QString::number(m_rules.state().observed.restartedAt.size()),
            durationText(config().restarts.within)));
    case Failure::ProcessesGone:
        return Outcome::failed(name + u" has no process any more, and systemd does not respond"_s);
    case Failure::ExecStopFailed:
        return Outcome::failed(
            u"%1 has not stopped: its ExecStop= failed, so its resources may remain; remedy: "
            u"clean them up, then run 'systemctl reset-failed %1'"_s.arg(unit.unit()));
    case Failure::LeftoversSurvived:
        return Outcome::failed(u"processes that %1 left behind survived SIGKILL"_s.arg(name));
    case Failure::StopLate:
        return Outcome::failed(u"%1 is still %2, %3"_s.arg(name,
            m_bus.isReady() ? unit.phase() : u"in an unknown state"_s,
            m_control.units().endsBy == EndsBy::ItsStop
                ? u"and only its own stop command can end it"_s
                : u"even after SIGKILL"_s));
    }
    return m_refusal;
}

QString SystemdDriver::describeAutomaticRestart() const
{
    return own().unit + u" ended by itself, and systemd restarted it (Restart=)"_s;
}

void SystemdDriver::reportFailedStart()
{
    Outcome outcome = describeFailure();
    outcome.why.prepend(u"start: "_s);
    interruptCheck();
    if (!m_rules.state().requests[unit_rules::Action::StartUnit].hasSucceeded())
        return m_action.answer(outcome);
    m_action.limit(kJournalTimeout, [this, outcome] { m_action.answerLater(outcome); });
    askLastWords(m_control.last(), m_action.whileOn([this, outcome](const QString &words) {
        m_action.answer(Outcome::failed(outcome.why, words.isEmpty() ? outcome.output : words));
    }));
}

void SystemdDriver::reportEnd()
{
    const Failure failure = m_rules.state().failure;
    m_rules.recordPackageWork(failure == Failure::NotRunning
        && m_control.last().text(u"Result"_s) == u"success" && arePackagesChanging());
    askLastWords(failure == Failure::RestartLoop ? m_control.previous() : m_control.last(),
        [this](const QString &words) {
            if (!words.isEmpty())
                Q_EMIT output(u"%1 last printed: %2"_s.arg(own().unit, words));
        });
    const Outcome outcome = describeFailure();
    Q_EMIT ended(outcome.why, outcome.output);
}

void SystemdDriver::reportStop(const Outcome &outcome)
{
    if (m_rules.state().wanted.cause != unit_rules::StopCause::WrongStart)
        return m_action.answer(outcome);
    const QString what
        = own().unit + u" was started outside clustd, but must not run on this machine"_s;
    Q_EMIT intruderStopped(
        outcome.isOk ? what + u" -> stopped"_s : what + u"; stopping it failed: "_s + outcome.why);
}

void SystemdDriver::askLastWords(
    const UnitState &unit, const std::function<void(const QString &)> &then)
{
    const QByteArray invocation = unit.properties().value(u"InvocationID"_s).toByteArray().toHex();
    if (invocation.isEmpty()) {
        QMetaObject::invokeMethod(
            this, [then] { then({}); }, Qt::QueuedConnection);
        return;
    }
    const auto words = std::make_shared<QString>();
    const CommandRun *journal
        = run({u"journalctl"_s, u"--quiet"_s, u"--no-pager"_s, u"--output=cat"_s, u"--lines=1"_s,
                  u"_SYSTEMD_INVOCATION_ID="_s + QString::fromLatin1(invocation)},
            "start", kJournalTimeout,
            [words, then](const Outcome &outcome) { then(outcome.isOk ? *words : QString()); });
    if (OutputReader *reader = journal->output())
        connect(reader, &OutputReader::line, this, [words](const QString &line) { *words = line; });
}

} // namespace clustd::drivers
