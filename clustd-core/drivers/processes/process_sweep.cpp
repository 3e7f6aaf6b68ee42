#include "drivers/processes/process_sweep.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/command_run.h"
#include "drivers/processes/exiting_processes.h"
#include "util/duration_text.h"
#include "util/log_categories.h"

#include <algorithm>
#include <csignal>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kPauseMin = 2ms;
constexpr std::chrono::milliseconds kPauseMax = 100ms;
/// SIGKILL takes effect within microseconds; a process that is still there is in the kernel.
constexpr std::chrono::milliseconds kKillPauseMax = 20ms;

QList<pid_t> processIdsOf(const QList<FoundProcess> &processes)
{
    QList<pid_t> ids(processes.size());
    std::ranges::transform(processes, ids.begin(), &FoundProcess::pid);
    return ids;
}

} // namespace

ProcessSweep::ProcessSweep(DriverProcesses &processes, QString name, QObject *parent)
    : QObject(parent)
    , m_processes(processes)
    , m_name(std::move(name))
    , m_action(this)
{
}

void ProcessSweep::start(const Limits &limits, Driver::Done done)
{
    m_limits = limits;
    m_action.begin(std::move(done));
    m_startedAt = clusterNow();
    lookAfter(0ms);
}

void ProcessSweep::lookNow()
{
    if (m_action.isOn())
        lookAfter(0ms);
}

void ProcessSweep::cutShort(const QString &why)
{
    m_action.lift();
    m_action.answerLater(Outcome::failed(why));
}

void ProcessSweep::look()
{
    const Instant now = clusterNow();
    const QList<FoundProcess> found = m_processes.find(m_limits.reach);
    if (found.isEmpty() && !m_processes.cgroup().isPopulated()) {
        m_action.answer(Outcome::ok());
        return;
    }
    if (!m_isKilling && now - m_startedAt < m_limits.terminateFor) {
        QList<FoundProcess> untold;
        for (const FoundProcess &process : found) {
            if (!m_terminated.contains(process.pid))
                untold += process;
            m_terminated.insert(process.pid);
        }
        if (!untold.isEmpty() && !m_limits.isExpected && !std::exchange(m_isTold, true))
            qCInfo(lcDrivers).noquote()
                << m_name + u": still running after stop: "_s + toText(untold) + u" -> SIGTERM"_s;
        if (!m_limits.isAsked)
            DriverProcesses::signal(untold, SIGTERM);
        DriverProcesses::signal(untold, SIGCONT);
        const auto left = timerSpan(m_limits.terminateFor - (now - m_startedAt));
        // By this its end is noticed after a quarter of the time that it took, at the latest.
        const auto pause = std::clamp(timerSpan((now - m_startedAt) / 4), kPauseMin, kPauseMax);
        lookAfter(std::min(pause, left));
        return;
    }
    if (!std::exchange(m_isKilling, true)) {
        m_killingSince = now;
        m_pause = kPauseMin;
        qCWarning(lcDrivers).noquote() << u"%1: still up %2 after stop: %3 -> SIGKILL"_s.arg(
            m_name, durationText(timerSpan(now - m_startedAt)), toText(found));
    } else if (m_limits.killWithin < kKillWithin
        && now - m_killingSince >= std::min<Duration>(kDismissalDelay, m_limits.killWithin)
        && dismissIfOnlyReleasingMemory(processIdsOf(found), {m_processes.cgroup().path()})) {
        // G15: only a fence has too little time to wait for the memory.
        m_action.answer(Outcome::ok());
        return;
    } else if (now - m_killingSince >= m_limits.killWithin) {
        m_action.answer(Outcome::failed(u"%1 survived SIGKILL"_s.arg(toText(found))));
        return;
    }
    m_processes.cgroup().kill();
    DriverProcesses::signal(found, SIGKILL);
    m_pause = std::min(m_pause * 2, kKillPauseMax);
    lookAfter(m_pause);
}

void ProcessSweep::lookAfter(Duration pause)
{
    m_action.limit(pause, [this] { look(); });
}

} // namespace clustd::drivers
