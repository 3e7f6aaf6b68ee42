#include "drivers/checks/service_probe.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/check_processes.h"

#include <QTimer>

#include <mutex>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A killed check that has not ended after this time counts as hung.
constexpr Duration kCheckExitTimeout = std::chrono::milliseconds(100);

void releaseFromUnitIfHung(guard::CheckTag tag)
{
    if (!findEndingCheck(tag))
        return;
    static std::mutex mutex; // The guard's scan of /proc has a static buffer.
    const std::lock_guard lock(mutex);
    guard::moveHungChecksOutOfUnit();
}

} // namespace

ServiceProbe::ServiceProbe(QObject *parent)
    : QObject(parent)
    , m_addressCheck(this)
    , m_action(this)
{
}

void ServiceProbe::start(
    const ServiceCheck &check, ChildSpec spec, Duration timeout, Driver::Done done)
{
    if (!check.address.isEmpty()) {
        m_addressCheck.start(check.address, timeout, std::move(done));
        return;
    }
    // Discard the previous check command, which may still be running after it was aborted.
    delete std::exchange(m_runningCommand, nullptr);
    m_action.begin(std::move(done));
    m_exitCode = -1;
    spec.argv = check.command.argv;
    spec.checkTag = checkTagOf(spec);
    // A cgroup with a hung process can be neither frozen nor emptied.
    spec.cgroup.clear();
    if (!findEndingCheck(spec.checkTag))
        return runCommand(spec, timeout);
    m_action.limit(kCheckExitTimeout, [this, spec, timeout] {
        const auto previous = findEndingCheck(spec.checkTag);
        if (!previous || !previous->isHungCheck())
            return runCommand(spec, timeout);
        m_action.answer(Outcome::failed(
            u"check was not started, because its previous run (pid %1) hangs in the kernel; look "
            u"for a mount or disk that does not answer"_s.arg(previous->pid)));
    });
}

void ServiceProbe::runCommand(const ChildSpec &spec, Duration timeout)
{
    m_runningCommand = new CommandRun(this);
    m_runningCommand->start(spec, u"check"_s, {timeout, Duration::zero(), kCheckExitTimeout},
        [this, tag = spec.checkTag](const Outcome &outcome) {
            CommandRun *run = std::exchange(m_runningCommand, nullptr);
            run->deleteLater();
            m_exitCode = run->exitCode();
            if (!outcome.isOk)
                QTimer::singleShot(
                    timerSpan(kCheckExitTimeout), this, [tag] { releaseFromUnitIfHung(tag); });
            Q_EMIT commandEnded(run->sessionId());
            m_action.answer(outcome);
        });
    Q_EMIT commandStarted(m_runningCommand->sessionId());
    if (OutputReader *reader = m_runningCommand->output())
        connect(reader, &OutputReader::line, this, &ServiceProbe::output);
}

void ServiceProbe::cutShort()
{
    m_addressCheck.cutShort();
    if (m_runningCommand) {
        m_runningCommand->cutShort(u"was interrupted"_s);
    } else if (m_action.isOn()) {
        m_action.lift();
        m_action.answerLater(Outcome::failed(u"check was interrupted"_s));
    }
}

} // namespace clustd::drivers
