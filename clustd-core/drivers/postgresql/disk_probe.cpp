#include "drivers/postgresql/disk_probe.h"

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

/// Writes and flushes a temporary file in @p folder to test its disk. The file has no name
/// (O_TMPFILE), so it never appears in a backup. O_TMPFILE also prevents the database's user from
/// planting a symbolic link that makes root overwrite another file.
void writeProbeFile(const QString &folder)
{
    const QByteArray path = QFile::encodeName(folder);
    const int file = ::open(path.constData(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (file < 0) { // NFS lacks O_TMPFILE, but statvfs() at least contacts the NFS server.
        struct statvfs disk = {};
        (void)::statvfs(path.constData(), &disk);
        return;
    }
    if (::write(file, "x", 1) == 1)
        (void)::fdatasync(file);
    ::close(file);
}

} // namespace

QStringList storageDirectoriesOf(const QString &dataFolder)
{
    QStringList folders{dataFolder, dataFolder + u"/pg_wal"_s};
    const QDir tablespaces(dataFolder + u"/pg_tblspc"_s);
    const QStringList names = tablespaces.entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    for (const QString &name : names)
        folders += tablespaces.filePath(name);
    return folders;
}

struct DiskProbe::WriteRound
{
    std::atomic<bool> isFinished = false;
    std::mutex mutex;
    QString currentDirectory; ///< The directory that is being written to.

    void run(const QString &dataFolder)
    {
        sigset_t all;
        ::sigfillset(&all);
        ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
        const QStringList folders = storageDirectoriesOf(dataFolder);
        for (const QString &one : folders) {
            const QString place = QDir(one).canonicalPath();
            {
                const std::lock_guard lock(mutex);
                currentDirectory = place;
            }
            writeProbeFile(place);
        }
        isFinished = true;
    }
};

DiskProbe::DiskProbe(QString dataFolder, QObject *parent)
    : QObject(parent)
    , m_dataFolder(std::move(dataFolder))
    , m_timer(this)
{
    connect(&m_timer, &QTimer::timeout, this, &DiskProbe::poll);
}

void DiskProbe::begin(Duration hangTimeout)
{
    m_hangTimeout = hangTimeout;
    m_isEnabled = true;
    m_timer.start(kDiskPollInterval);
}

Duration DiskProbe::pendingWriteAge() const
{
    return m_writeRound && !m_writeRound->isFinished ? clusterNow() - m_writeRoundStartedAt
                                                     : Duration::zero();
}

QString DiskProbe::hangDescription() const
{
    if (!m_writeRound)
        return {};
    const std::lock_guard lock(m_writeRound->mutex);
    return u"the disk of %1 takes no writes"_s.arg(m_writeRound->currentDirectory);
}

void DiskProbe::poll()
{
    if (const bool isHanging = hangs(); std::exchange(m_isAlarmRaised, isHanging) != isHanging)
        Q_EMIT alarmed(u"disk-hangs"_s,
            isHanging ? hangDescription()
                    + u". This machine cannot be the primary until the disk responds. To fix: "
                      u"check the storage, and whether a backup has frozen it"_s
                      : QString());
    if (m_writeRound && !m_writeRound->isFinished)
        return;
    if (!m_isEnabled && !m_isAlarmRaised)
        m_timer.stop();
    if (!m_isEnabled || clusterNow() - m_writeRoundStartedAt < kDiskWriteInterval)
        return;
    m_writeRoundStartedAt = clusterNow();
    m_writeRound = std::make_shared<WriteRound>();
    m_writeRound->currentDirectory = m_dataFolder;
    try {
        std::thread(&WriteRound::run, m_writeRound, m_dataFolder).detach();
    } catch (
        const std::system_error &) { // Failing to start a thread does not indicate a disk fault.
        m_writeRound.reset();
    }
}

} // namespace clustd::drivers
