#include "runner/master_flag.h"

#include "config/instance.h"
#include "plan_directory.h"
#include "runner/control_socket.h"
#include "util/clock.h"
#include "util/descriptor.h"
#include "util/error.h"
#include "util/log_categories.h"
#include "util/trusted_path.h"

#include <QFile>
#include <QFileInfo>
#include <QScopeGuard>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <thread>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

/// After a live upgrade, a newer command reads the page of an older runner. Keep this layout.
struct MasterFlag::Page
{
    std::atomic<std::int64_t> activeUntil;
    std::atomic<std::int64_t> signsOfLife;
    static_assert(std::atomic<std::int64_t>::is_always_lock_free);
};

namespace {

constexpr std::chrono::milliseconds kMasterFlagPollInterval{5};

QString masterFlagPath(const QString &directory, const QString &configFile)
{
    return directory + u"/is-master."_s + ControlSocket::digestOfPath(configFile);
}

/// Returns an empty string if there is no directory in which other users would look.
QString prepareMasterFlagDirectory(const QString &configFile)
{
    QString directory = runtimeDirectory();
    if (!directory.isEmpty() || !config::Instance::ofFile(configFile))
        return directory;
    directory = unitsRuntimeDirectory(configFile);
    return TrustedFolder::open(directory.toStdString(), TrustedFolder::Missing::MadeWithParents)
        ? directory
        : QString();
}

/// Opens the flag unless somebody other than the directory's owner could have written it.
Descriptor openMasterFlag(const QString &directory, const QString &configFile, off_t sizeMin)
{
    if (directory.isEmpty())
        return {};
    Descriptor file(::open(QFile::encodeName(masterFlagPath(directory, configFile)).constData(),
        O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
    struct stat info = {};
    if (!file.isOpen() || ::fstat(file.get(), &info) != 0 || info.st_size < sizeMin
        || info.st_uid != QFileInfo(directory).ownerId()
        || (info.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return {};
    return file;
}

} // namespace

MasterFlag::~MasterFlag()
{
    if (m_page == nullptr)
        return;
    setActiveUntil({});
    ::munmap(m_page, sizeof(Page));
    QFile::remove(m_path);
}

void MasterFlag::open(const QString &configFile)
{
    const QString directory = prepareMasterFlagDirectory(configFile);
    if (directory.isEmpty())
        return;
    m_path = masterFlagPath(directory, configFile);
    QFile::remove(m_path); // A runner that was killed leaves its flag behind.
    const Descriptor file(
        ::open(QFile::encodeName(m_path).constData(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    // Writing allocates the page now. With a sparse file, a full file system would cause SIGBUS.
    const Page empty{};
    const bool isWritten = file.isOpen()
        && ::write(file.get(), &empty, sizeof empty) == ssize_t{sizeof empty}
        && ::fchmod(file.get(), 0444) == 0;
    void *memory = isWritten
        ? ::mmap(nullptr, sizeof(Page), PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0)
        : MAP_FAILED;
    if (memory == MAP_FAILED) {
        qCWarning(lcDaemon).noquote() << "cannot create" << errnoText(m_path, errno)
                                      << "-> 'clustd is-master' works only for administrators";
        QFile::remove(m_path);
        return;
    }
    m_page = static_cast<Page *>(memory);
}

void MasterFlag::setActiveUntil(Instant until)
{
    if (m_page != nullptr)
        m_page->activeUntil = until.time_since_epoch().count();
}

void MasterFlag::recordSignOfLife()
{
    if (m_page != nullptr)
        ++m_page->signsOfLife;
}

std::optional<bool> MasterFlag::query(const QString &configFile)
{
    Descriptor file = openMasterFlag(unitsRuntimeDirectory(configFile), configFile, sizeof(Page));
    if (!file.isOpen())
        file = openMasterFlag(runtimeDirectory(), configFile, sizeof(Page));
    if (!file.isOpen())
        return std::nullopt;
    void *memory = ::mmap(nullptr, sizeof(Page), PROT_READ, MAP_SHARED, file.get(), 0);
    if (memory == MAP_FAILED)
        return std::nullopt;
    const auto unmap = qScopeGuard([memory] { ::munmap(memory, sizeof(Page)); });
    const Page &page = *static_cast<const Page *>(memory);

    const std::int64_t signsBefore = page.signsOfLife;
    for (;;) {
        const bool isAlive = page.signsOfLife != signsBefore;
        const Instant until{Duration(page.activeUntil.load())};
        if (clusterNow() >= until)
            return false;
        if (isAlive)
            return true;
        std::this_thread::sleep_for(kMasterFlagPollInterval);
    }
}

} // namespace clustd::daemon
