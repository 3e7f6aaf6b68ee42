#include "drivers/postgresql/shutdown_stall_monitor.h"

#include "drivers/processes/process_table.h"
#include "util/log_categories.h"
#include "util/read_file.h"

#include <QRegularExpression>

#include <csignal>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kShutdownPollInterval = 200ms;
constexpr Duration kThirdPartyWalReceiverTimeout = 2s;
constexpr Duration kArchiveStallTimeout = 3s;

/// Returns the database user that is connected to the walsender process @p pid; empty for any other
/// process. The name is read from the process title, which is never translated, for example
/// "postgres: 15/main: walsender barman 10.0.0.9(4711) streaming 0/3000148".
QString readWalSenderUser(pid_t pid)
{
    static const QRegularExpression form(u": walsender (\\S+) "_s);
    return form.match(QString::fromUtf8(readProcFile(pid, "cmdline"))).captured(1);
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

void ShutdownStallMonitor::startPolling(pid_t server)
{
    m_serverPid = server;
    m_shutdownStartedAt = m_archivingStalledSince = clusterNow();
    m_pollTimer.start(kShutdownPollInterval);
}

void ShutdownStallMonitor::pollShutdown()
{
    if (m_diskProbe.isDiskHung()) {
        Q_EMIT diskHangDetected();
        return;
    }
    const Instant now = clusterNow();
    const Processes all = readDescendants();
    if (!all.contains(m_serverPid))
        return;
    bool isSending = false;
    for (const Process &process : all) {
        const QString receiver
            = process.parent == m_serverPid ? readWalSenderUser(process.pid) : QString();
        isSending = isSending || receiver == u"clustd";
        if (receiver.isEmpty() || receiver == u"clustd"
            || now - m_shutdownStartedAt < kThirdPartyWalReceiverTimeout)
            continue;
        qCInfo(lcDrivers).noquote()
            << u"%1: the shutdown would wait for %2 to receive its WAL -> disconnect it"_s.arg(
                   m_driverName, receiver);
        ::kill(process.pid, SIGTERM);
    }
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
