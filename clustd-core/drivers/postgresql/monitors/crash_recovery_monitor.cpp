#include "drivers/postgresql/monitors/crash_recovery_monitor.h"

#include "drivers/contract/crash_recovery_alarm.h"
#include "util/log_categories.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

CrashRecoveryMonitor::CrashRecoveryMonitor(
    LocalServer &server, std::function<pid_t()> serverPid, QObject *parent)
    : AlarmSource(parent)
    , m_server(server)
    , m_serverPid(std::move(serverPid))
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &CrashRecoveryMonitor::poll);
}

void CrashRecoveryMonitor::recordPrimaryUp()
{
    m_wasPrimary = true;
    m_isLaunchingAfterCrash = false;
    if (m_permanentChildren.empty() || hasLostPermanentChild()) {
        std::vector<ServerProcess> children = readServerProcesses(m_serverPid());
        std::erase_if(children, [](const ServerProcess &child) {
            return child.kind != ServerProcessKind::Checkpointer
                && child.kind != ServerProcessKind::BackgroundWriter;
        });
        if (children.size() >= 2) // The server may have crashed since its answer.
            m_permanentChildren = std::move(children);
    }
    m_progress.recordServerUp(clusterNow());
    report();
}

void CrashRecoveryMonitor::detectCrash()
{
    if (isProgressing() || !(hasLostPermanentChild() || hasStartupProcess()))
        return;
    // A shutdown also ends those children. Unlike a crash, it changes the status in the file.
    if (!m_server.disk().isDiskHung()) {
        const auto info = m_server.directory().readPostmasterInfo();
        if (!info || !info->isAcceptingConnections)
            return;
    }
    m_progress.recordCrash(clusterNow());
    report();
}

void CrashRecoveryMonitor::recordExit()
{
    if (needsRecovery())
        m_progress.recordExit(clusterNow());
    else
        m_progress = {};
    report();
}

void CrashRecoveryMonitor::recordRestart()
{
    m_progress.recordRestart();
    report();
}

void CrashRecoveryMonitor::recordLaunch()
{
    m_isLaunchingAfterCrash = needsRecovery();
    recordRestart();
}

void CrashRecoveryMonitor::recordFailedStart()
{
    m_isLaunchingAfterCrash = false;
    m_progress = {};
    report();
}

void CrashRecoveryMonitor::endTenure()
{
    m_wasPrimary = false;
    m_permanentChildren.clear();
    recordFailedStart();
}

bool CrashRecoveryMonitor::needsRecovery() const
{
    return m_wasPrimary
        && (m_server.disk().isDiskHung() || !m_server.directory().hasShutdownCheckpoint());
}

bool CrashRecoveryMonitor::hasLostPermanentChild() const
{
    return std::ranges::any_of(m_permanentChildren, [](const ServerProcess &child) {
        const std::optional<Process> now = readProcess(child.process.pid);
        return !now || now->isExiting || now->startTicks != child.process.startTicks;
    });
}

bool CrashRecoveryMonitor::hasStartupProcess() const
{
    const std::vector<ServerProcess> children = readServerProcesses(m_serverPid());
    return std::ranges::count(children, ServerProcessKind::Startup, &ServerProcess::kind) > 0;
}

void CrashRecoveryMonitor::poll()
{
    if (m_isLaunchingAfterCrash && hasStartupProcess())
        m_progress.recordCrash(clusterNow());
    std::vector<RecoveryProgress::Sample> samples;
    if (isProgressing()) {
        for (const auto &[kind, process] : readServerProcesses(m_serverPid()))
            samples.push_back(
                {kind, process.pid, process.state, process.cpuTicks, readWaitCount(process.pid)});
    }
    m_progress.recordPoll(samples);
    report();
}

void CrashRecoveryMonitor::report()
{
    using State = RecoveryProgress::State;
    const State state = m_progress.state();
    if (!m_isLaunchingAfterCrash && state != State::Recovering && state != State::Reconnecting)
        m_pollTimer.stop();
    else if (!m_pollTimer.isActive())
        m_pollTimer.start(RecoveryProgress::kPollInterval);
    if (std::exchange(m_reportedState, state) == state)
        return;
    QString text;
    switch (state) {
    case State::Idle:
        break;
    case State::AwaitingRestart:
        text = u"the primary has crashed, and must restart to recover its commits"_s;
        break;
    case State::Recovering:
        text = u"the primary is recovering from a crash, and clustd waits for it unless a "
               u"successor is known to have every commit"_s;
        break;
    case State::Reconnecting:
        text = u"the primary has recovered from a crash, and its replicas are reconnecting"_s;
        break;
    case State::Stalled:
        qCWarning(lcDrivers).noquote()
            << u"%1: the crash recovery has made no progress for %2 s -> stop waiting for it"_s.arg(
                   m_server.driverName(), QString::number(RecoveryProgress::kStallTimeout.count()));
        break;
    case State::Looping:
        qCWarning(lcDrivers).noquote() << m_server.driverName()
                + u": the server keeps crashing -> stop waiting for its recovery"_s;
        break;
    }
    reportAlarm(kCrashRecoveryAlarm.toString(), text);
}

} // namespace clustd::drivers
