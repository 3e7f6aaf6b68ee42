#include "drivers/postgresql/files/disk_probe.h"

#include "drivers/processes/scoped_file_system_user.h"

#include <QDir>
#include <QFile>

#include <atomic>
#include <csignal>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kDiskPollInterval = 500ms;
constexpr Duration kDiskWriteInterval = 2s;

/// Writes and flushes a temporary file in @p directory to test its disk. The file has no name
/// (O_TMPFILE), so it never appears in a backup. It also cannot be replaced by a symbolic link,
/// with which the database's user could make root overwrite another file.
void writeProbeFile(const QString &directory)
{
    const QByteArray path = QFile::encodeName(directory);
    const int file = ::open(path.constData(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (file < 0) {
        // NFS lacks O_TMPFILE. Call statvfs() instead, which also blocks if the NFS server hangs.
        struct statvfs disk = {};
        (void)::statvfs(path.constData(), &disk);
        return;
    }
    if (::write(file, "x", 1) == 1)
        (void)::fdatasync(file);
    ::close(file);
}

} // namespace

QStringList listStorageDirectories(const QString &dataDirectory)
{
    QStringList directories{dataDirectory, dataDirectory + u"/pg_wal"_s};
    const QDir tablespaces(dataDirectory + u"/pg_tblspc"_s);
    const QStringList names = tablespaces.entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    for (const QString &name : names)
        directories += tablespaces.filePath(name);
    return directories;
}

struct DiskProbe::TestWriteState
{
    std::atomic<bool> isFinished = false;
    std::mutex mutex;
    QString currentDirectory; ///< The directory that is being written to.

    void run(const DataDirectory &dataDirectory)
    {
        sigset_t all;
        ::sigfillset(&all);
        ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
        const ScopedFileSystemUser fsUser(dataDirectory.owner());
        const QStringList directories = listStorageDirectories(dataDirectory.path());
        for (const QString &one : directories) {
            const QString path = QDir(one).canonicalPath();
            {
                const std::lock_guard lock(mutex);
                currentDirectory = path;
            }
            writeProbeFile(path);
        }
        isFinished = true;
    }
};

DiskProbe::DiskProbe(DataDirectory dataDirectory, QObject *parent)
    : AlarmSource(parent)
    , m_dataDirectory(std::move(dataDirectory))
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &DiskProbe::poll);
}

void DiskProbe::startProbing(Duration hangTimeout)
{
    m_hangTimeout = hangTimeout;
    m_isEnabled = true;
    m_pollTimer.start(kDiskPollInterval);
}

Duration DiskProbe::pendingWriteAge() const
{
    return m_testWrite && !m_testWrite->isFinished ? clusterNow() - m_testWriteStartedAt
                                                   : Duration::zero();
}

QString DiskProbe::hangDescription() const
{
    if (!m_testWrite)
        return {};
    const std::lock_guard lock(m_testWrite->mutex);
    return u"the disk of %1 does not respond to writes"_s.arg(m_testWrite->currentDirectory);
}

void DiskProbe::poll()
{
    if (const bool isHanging = isDiskHung(); std::exchange(m_isAlarmRaised, isHanging) != isHanging)
        Q_EMIT alarmed(u"disk-hangs"_s,
            isHanging ? control::AlarmMessage{hangDescription()
                    + u". This machine cannot be the primary until the disk responds"_s,
                u"check the storage, and whether a backup has frozen it"_s}
                      : QString());
    if (m_testWrite && !m_testWrite->isFinished)
        return;
    if (!m_isEnabled && !m_isAlarmRaised)
        m_pollTimer.stop();
    if (!m_isEnabled || clusterNow() - m_testWriteStartedAt < kDiskWriteInterval)
        return;
    m_testWriteStartedAt = clusterNow();
    m_testWrite = std::make_shared<TestWriteState>();
    m_testWrite->currentDirectory = m_dataDirectory.path();
    try {
        std::thread(&TestWriteState::run, m_testWrite, m_dataDirectory).detach();
    } catch (
        const std::system_error &) { // Failing to start a thread does not indicate a disk fault.
        m_testWrite.reset();
    }
}

} // namespace clustd::drivers
