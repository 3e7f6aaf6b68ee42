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
    if (!m_isKilling && now - m_startedAt >= m_limits.terminateFor) {
        if (const qsizetype count = m_processes.cgroup().members().size(); count > kCrowdMin) {
            beginKilling(u"%1 processes"_s.arg(count));
            m_processes.cgroup().kill();
        }
    }
    const QList<FoundProcess> found
        = m_isKilling && m_limits.reach == DriverProcesses::Reach::Descendants
        ? m_processes.findOutsideCgroup()
        : m_processes.find(m_limits.reach);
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
    // G15: only a fence has too little time to wait for the memory.
    const Duration patience = m_limits.killWithin < kKillWithin
        ? std::min<Duration>(kDismissalDelay, m_limits.killWithin)
        : m_limits.killWithin;
    if (!m_isKilling) {
        beginKilling(toText(found));
    } else if (clusterNow() - m_killingSince >= patience
        && dismissIfOnlyReleasingMemory(processIdsOf(found), {m_processes.cgroup().path()})) {
        m_action.answer(Outcome::ok());
        return;
    } else if (now - m_killingSince >= m_limits.killWithin) {
        const QString left = toText(m_processes.find(m_limits.reach));
        m_action.answer(Outcome::failed(
            u"%1 survived SIGKILL"_s.arg(left.isEmpty() ? u"a process in its cgroup"_s : left)));
        return;
    }
    m_processes.cgroup().kill();
    DriverProcesses::signal(found, SIGKILL);
    m_pause = std::min(m_pause * 2, kKillPauseMax);
    lookAfter(m_pause);
}

void ProcessSweep::beginKilling(const QString &processes)
{
    m_isKilling = true;
    m_killingSince = clusterNow();
    m_pause = kPauseMin;
    qCWarning(lcDrivers).noquote() << u"%1: still up %2 after stop: %3 -> SIGKILL"_s.arg(
        m_name, durationText(timerSpan(m_killingSince - m_startedAt)), processes);
}

void ProcessSweep::lookAfter(Duration pause)
{
    m_action.limit(pause, [this] { look(); });
}

} // namespace clustd::drivers
