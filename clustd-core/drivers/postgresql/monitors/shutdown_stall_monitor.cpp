#include "drivers/postgresql/monitors/shutdown_stall_monitor.h"

#include "util/log_categories.h"

#include <algorithm>
#include <csignal>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kShutdownPollInterval = 200ms;
constexpr Duration kThirdPartyWalReceiverTimeout = 2s;
constexpr Duration kArchiveStallTimeout = 3s;
/// How long a session may take to send its last message to a client that does not read.
constexpr Duration kSessionEndTimeout = 500ms;
constexpr int kStuckPollCountMax = 5;

/// Returns the process of @p kind if it has started at @p ticks or later, and the server has no
/// connections. Otherwise returns null.
const Process *findRestartedProcess(
    const std::vector<ServerProcess> &children, ServerProcessKind kind, quint64 ticks)
{
    const auto found = std::ranges::find(children, kind, &ServerProcess::kind);
    return found != children.end() && found->process.startTicks >= ticks
            && std::ranges::none_of(children, &ServerProcess::isConnection)
        ? &found->process
        : nullptr;
}

} // namespace

ShutdownStallMonitor::ShutdownStallMonitor(
    const DataDirectory &dataDirectory, const DiskProbe &disk, QString driver, QObject *parent)
    : QObject(parent)
    , m_dataDirectory(dataDirectory)
    , m_diskProbe(disk)
    , m_driverName(std::move(driver))
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &ShutdownStallMonitor::pollShutdown);
}

void ShutdownStallMonitor::recordLaunch()
{
    m_lastUpTicks.reset();
    m_wasCleanAtLaunch = m_dataDirectory.hasShutdownCheckpoint();
}

bool ShutdownStallMonitor::isRecoveringFromCrash(pid_t server) const
{
    // Every launch has a startup process. Only that of a crashed primary counts.
    if (!m_lastUpTicks && (m_wasCleanAtLaunch || m_dataDirectory.hasStandbySignal()))
        return false;
    return findRestartedProcess(
               readServerProcesses(server), ServerProcessKind::Startup, m_lastUpTicks.value_or(0))
        != nullptr;
}

void ShutdownStallMonitor::startPolling(pid_t server)
{
    m_serverPid = server;
    m_stuckPollCount = 0;
    m_disconnectedSenders.clear();
    m_shutdownStartedAt = m_archivingStalledSince = clusterNow();
    m_pollTimer.start(kShutdownPollInterval);
}

void ShutdownStallMonitor::pollShutdown()
{
    if (m_diskProbe.isDiskHung()) {
        Q_EMIT diskHangDetected();
        return;
    }
    const std::vector<ServerProcess> children = readServerProcesses(m_serverPid);
    m_stuckPollCount = isStuckAfterCrash(children) ? m_stuckPollCount + 1 : 0;
    if (m_stuckPollCount >= kStuckPollCountMax) {
        qCWarning(lcDrivers).noquote() << m_driverName
                + u": the server has crashed or left processes behind, so its shutdown cannot end -> SIGKILL"_s;
        stopPolling();
        Q_EMIT crashDetected();
    } else if (!children.empty()) {
        disconnectBlockingClients(children);
        checkArchiving(
            std::ranges::count(children, ServerProcessKind::ClusterWalSender, &ServerProcess::kind)
            > 0);
    }
}

bool ShutdownStallMonitor::isStuckAfterCrash(const std::vector<ServerProcess> &children)
{
    // A busy child does not notice that the server has died.
    if (!readProcess(m_serverPid) || isRecoveringFromCrash(m_serverPid))
        return true;
    const Process *checkpointer = m_lastUpTicks
        ? findRestartedProcess(children, ServerProcessKind::Checkpointer, *m_lastUpTicks)
        : nullptr;
    // If the recovery had finished in time, the checkpointer would be writing now.
    return checkpointer != nullptr && checkpointer->state == 'S'
        && std::exchange(m_checkpointerCpuTicks, checkpointer->cpuTicks) == checkpointer->cpuTicks;
}

/// Each poll repeats the signal. After the first one, a process may block while it writes its error
/// message to a full socket.
void ShutdownStallMonitor::disconnectBlockingClients(const std::vector<ServerProcess> &children)
{
    using Kind = ServerProcessKind;
    const Duration waited = clusterNow() - m_shutdownStartedAt;
    const QStringList slotNames = m_dataDirectory.slotNames();
    for (const ServerProcess &child : children) {
        const pid_t pid = child.process.pid;
        // Only its temporary slot tells the WAL stream of a base backup from that of a replica.
        const bool isBackup = child.kind == Kind::BaseBackupSender
            || (child.isConnection() && slotNames.contains(u"pg_basebackup_%1"_s.arg(pid)));
        const bool isLateReceiver
            = child.kind == Kind::ThirdPartyWalSender && waited >= kThirdPartyWalReceiverTimeout;
        if ((isBackup || isLateReceiver) && !m_disconnectedSenders.contains(pid)) {
            m_disconnectedSenders += pid;
            qCInfo(lcDrivers).noquote()
                << u"%1: the shutdown would wait for %2 (process %3) -> disconnect it"_s.arg(
                       m_driverName,
                       isBackup ? u"a base backup"_s : u"a WAL receiver outside the cluster"_s,
                       QString::number(pid));
        }
        if (m_disconnectedSenders.contains(pid)
            || (child.kind == Kind::ClientSession && waited >= kSessionEndTimeout))
            ::kill(pid, SIGTERM);
    }
}

/// @param isSending whether a replica is still connected
void ShutdownStallMonitor::checkArchiving(bool isSending)
{
    const Instant now = clusterNow();
    const qsizetype unarchived = m_dataDirectory.unarchivedWalFileCount();
    if (std::exchange(m_unarchivedWalFileCount, unarchived) != unarchived || unarchived == 0
        || isSending || !m_dataDirectory.hasShutdownCheckpoint())
        m_archivingStalledSince = now;
    if (now - m_archivingStalledSince < kArchiveStallTimeout)
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: the shutdown waits only for WAL archiving, but the archive does not answer"
           u" -> stop the server now. The archive lacks %2 WAL files from %3/pg_wal, so "
           u"take a new base backup once archiving works again"_s.arg(
               m_driverName, QString::number(unarchived), m_dataDirectory.path());
    ::kill(m_serverPid, SIGQUIT);
    stopPolling();
}

} // namespace clustd::drivers
