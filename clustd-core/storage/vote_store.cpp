#include "storage/vote_store.h"

#include "storage/disk_watch.h"
#include "storage/settings.h"
#include "storage/stored_state.h"
#include "util/clock.h"
#include "util/log_categories.h"
#include "util/priority.h"
#include "util/threads.h"
#include "util/trusted_file.h"

#include <QFile>

#include <cerrno>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace clustd::storage {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kStateName = "vote";
constexpr auto kSpareName = "vote.spare";
constexpr auto kForeignName = "vote.foreign";
constexpr auto kProbeName = "probe";
constexpr auto kLockName = "lock";
/// Less room is as good as none: the journal and the next few votes would take it.
constexpr quint64 kRoomMin = quint64{64} * 1024;
constexpr off_t kSpareBytes = 4096; ///< More than a vote with seven machines takes
constexpr qsizetype kFileBytesMax = qsizetype{1} * 1024 * 1024; ///< No file of ours comes near

/// A file whose space is already taken, so that one more vote can be stored on a disk that is full.
/// Its failure costs only that.
void keepSpare(const TrustedFolder &folder)
{
    auto there = folder.openFile(kSpareName, O_WRONLY);
    const Descriptor file = there ? std::move(*there) : folder.createFile(kSpareName);
    if (file.isOpen() && ::posix_fallocate(file.get(), 0, kSpareBytes) != 0)
        folder.remove(kSpareName);
}

/// False with errno.
bool writeAll(int file, const QByteArray &bytes)
{
    qsizetype done = 0;
    while (done < bytes.size()) {
        const ssize_t n = ::write(file, bytes.constData() + done, size_t(bytes.size() - done));
        if (n < 0 && errno == EINTR)
            continue;
        if (n == 0)
            errno = ENOSPC;
        if (n <= 0)
            return false;
        done += n;
    }
    return true;
}

/// write, fsync, rename, fsync of the folder: after it returns true the bytes survive a power cut.
/// Sets errno otherwise.
/// @param spare a file to use for it, if it is there
bool replaceFile(const TrustedFolder &folder, const QByteArray &name, const QByteArray &bytes,
    const char *spare = nullptr)
{
    QByteArray temporary = name + ".new";
    Descriptor file;
    if (spare != nullptr) {
        if (auto there = folder.openFile(spare, O_WRONLY)) {
            file = std::move(*there);
            temporary = spare;
        }
    }
    if (!file.isOpen())
        file = folder.createFile(temporary.constData());
    return file.isOpen() && writeAll(file.get(), bytes)
        && ::ftruncate(file.get(), bytes.size()) == 0 && ::fsync(file.get()) == 0
        && ::close(file.release()) == 0 && folder.rename(temporary.constData(), name.constData())
        && folder.sync();
}

/// Tests the disk with the smallest durable write, a new modification time. Only if that fails, or
/// if a new file might be refused, does it replace the file as a vote would. False with errno.
bool writeProbe(const TrustedFolder &folder, bool hasFailedBefore)
{
    struct statvfs system = {};
    const bool mayCreate = !hasFailedBefore
        && ::faccessat(folder.descriptor(), ".", W_OK, AT_EACCESS) == 0
        && ::fstatvfs(folder.descriptor(), &system) == 0
        && (system.f_files == 0 || system.f_favail > 0);
    const auto file = folder.openFile(kProbeName, O_WRONLY);
    return (mayCreate && file && ::futimens(file->get(), nullptr) == 0 && ::fsync(file->get()) == 0)
        || replaceFile(folder, kProbeName, "clustd checks whether this directory is writable\n");
}

QString diskFault(const QString &what)
{
    return what + u": "_s + QLatin1StringView(kDiskRemedy);
}

} // namespace

std::optional<PathFault> stateDistrust(const QString &directory)
{
    const auto folder = TrustedFolder::open(QFile::encodeName(directory).toStdString());
    if (!folder)
        return folder.error().isDistrust() ? std::optional(folder.error()) : std::nullopt;
    for (const char *name : {kStateName, kSettingsName, kLockName}) {
        const auto file = folder->openFile(name, O_RDONLY);
        if (!file && file.error().isDistrust())
            return file.error();
    }
    return std::nullopt;
}

VoteStore::VoteStore(QString directory, StateOwner owner, QObject *parent)
    : StateStore(parent)
    , m_directory(std::move(directory))
    , m_owner(std::move(owner))
    , m_worker(new QObject)
{
    m_thread.setObjectName(u"vote-store"_s);
    m_worker->moveToThread(&m_thread);
    connect(&m_thread, &QThread::started, m_worker, &raiseThreadPriority);
    connect(&m_thread, &QThread::finished, m_worker, &QObject::deleteLater);
    startThread(m_thread);
}

VoteStore::~VoteStore()
{
    // What waits is written first. A disk that hangs must not keep a daemon that has been told to
    // end.
    QMetaObject::invokeMethod(
        m_worker,
        [this] {
            drain();
            m_thread.quit();
        },
        Qt::QueuedConnection);
    if (!m_thread.wait(5000)) {
        qCCritical(lcCluster, "the state directory does not respond -> exiting");
        ::_exit(1);
    }
}

Result<VoteStore::Place> VoteStore::openPlace(const QString &directory)
{
    auto folder = TrustedFolder::open(
        QFile::encodeName(directory).toStdString(), TrustedFolder::Missing::MadeWithParents);
    if (!folder && !folder.error().isDistrust()) {
        return fail(ErrorCode::System, directory,
            u"cannot create the state directory: "_s
                + QString::fromStdString(folder.error().what()),
            u"create it, or set state_dir to a directory that this user can write to"_s);
    }
    if (const std::optional<PathFault> fault = stateDistrust(directory))
        return fail(toError(*fault, directory, ErrorCode::Storage));
    if (!folder)
        return fail(toError(folder.error(), directory, ErrorCode::Storage));
    auto lock = folder->openFile(kLockName, O_RDONLY | O_CREAT);
    if (!lock || ::faccessat(folder->descriptor(), ".", W_OK, AT_EACCESS) != 0) {
        return fail(ErrorCode::System, directory,
            errnoText(u"the state directory is not writable"_s, lock ? errno : lock.error().error),
            u"make it writable for this user, or set state_dir to another directory"_s);
    }
    if (::flock(lock->get(), LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK)
            return fail(ErrorCode::Storage, directory,
                errnoText(u"the state directory cannot be locked"_s, errno),
                u"set state_dir to a directory on a local disk"_s);
        return fail(ErrorCode::Storage, directory,
            u"another clustd is using this state directory"_s,
            u"stop that one, or give each daemon its own state_dir"_s);
    }
    return Place{std::move(*folder), std::move(*lock)};
}

Result<void> VoteStore::open()
{
    Result<Place> place = openPlace(m_directory);
    if (!place)
        return fail(std::move(place.error()));
    m_place = std::move(*place);
    keepSpare(m_place->folder);
    return {};
}

Result<std::optional<election::DurableState>> VoteStore::readState(
    const TrustedFolder &folder) const
{
    const QString path = m_directory + u'/' + QLatin1StringView(kStateName);
    const auto file = folder.openFile(kStateName, O_RDONLY);
    if (!file && file.error().error == ENOENT)
        return std::optional<election::DurableState>();
    const auto bytes = file ? readAll(*file, path, kFileBytesMax) : std::unexpected(file.error());
    if (!bytes) {
        Error error = toError(bytes.error(), path, ErrorCode::Storage);
        if (error.remedy.isEmpty())
            error.remedy = u"make it readable for this user"_s;
        return fail(std::move(error));
    }
    Result<election::DurableState> state = restoreState(
        {*bytes, m_commitment, loadFile(QLatin1StringView(kNamesName))}, m_owner, m_names);
    if (!state) {
        Error error = state.error();
        error.where = path + u", "_s + error.where;
        return fail(std::move(error));
    }
    return std::optional<election::DurableState>(std::move(*state));
}

Result<std::optional<election::DurableState>> VoteStore::load()
{
    const TrustedFolder &folder = m_place->folder;
    m_commitment = loadFile(QLatin1StringView(kCommitmentName));
    Result<std::optional<election::DurableState>> state = readState(folder);
    if (!state && setStrangerAside()) {
        m_commitment.clear();
        return std::optional<election::DurableState>();
    }
    m_hasVote = state && state->has_value();
    if (!m_hasVote)
        return state;
    // A renamed vote is stored before the new names are, or the next start would misread it.
    const QByteArray vote = formatState(m_owner, **state);
    if (vote != loadFile(QLatin1StringView(kStateName))
        && !replaceFile(folder, kStateName, vote, kSpareName))
        return fail(ErrorCode::Storage, m_directory,
            errnoText(u"cannot store the vote after the rename"_s, errno),
            QString::fromLatin1(kDiskRemedy));
    return state;
}

/// The commitment belongs to the vote, so it is removed or replaced first.
bool VoteStore::moveVoteAside(const std::optional<election::Commitment> &replacement) const
{
    const TrustedFolder &folder = m_place->folder;
    if (!replacement)
        folder.remove(kCommitmentName);
    else if (!replaceFile(folder, kCommitmentName, formatCommitment(*replacement)))
        return false;
    return folder.rename(kStateName, kForeignName) && folder.sync();
}

bool VoteStore::setStrangerAside() const
{
    const TrustedFolder &folder = m_place->folder;
    const auto file = folder.openFile(kStateName, O_RDONLY);
    const QByteArray bytes
        = file ? readAll(*file, m_directory, kFileBytesMax).value_or(QByteArray()) : QByteArray();
    const std::optional<StateOwner> owner = ownerOf(bytes);
    if (!owner || *owner == m_owner
        || !moveVoteAside(commitmentAfterForeignVote({bytes, m_commitment, {}}, m_owner)))
        return false;
    qCWarning(lcCluster).noquote()
        << u"the state file in %1 belongs to machine '%2' in cluster '%3' -> moved to %4; this "
           u"machine asks the others for the state"_s.arg(m_directory,
               QString::fromStdString(owner->machine.value()),
               QString::fromStdString(owner->cluster), QLatin1StringView(kForeignName));
    return true;
}

QByteArray VoteStore::loadFile(const QString &name) const
{
    const auto file = m_place->folder.openFile(name.toStdString(), O_RDONLY);
    return file ? readAll(*file, name, kFileBytesMax).value_or(QByteArray()) : QByteArray();
}

bool VoteStore::isDeleted() const
{
    const auto hasNoName = [](int descriptor) {
        struct stat info = {};
        return ::fstat(descriptor, &info) == 0 && info.st_nlink == 0;
    };
    const int folder = m_place->folder.descriptor();
    return hasNoName(folder) || hasNoName(m_place->lock.get())
        || (m_hasVote && ::faccessat(folder, kStateName, F_OK, 0) != 0);
}

void VoteStore::write(const election::DurableWrite &write)
{
    {
        const std::lock_guard lock(m_mutex);
        m_waiting = write;
    }
    QMetaObject::invokeMethod(
        m_worker, [this] { drain(); }, Qt::QueuedConnection);
}

void VoteStore::setAside(const QString &why)
{
    QMetaObject::invokeMethod(
        m_worker,
        [this, why] {
            m_hasFailed = true;
            const bool isDone = moveVoteAside();
            Q_EMIT failed(isDone
                    ? u"%1 -> moved to %2/%3; this machine asks the others for the state"_s.arg(
                        why, m_directory, QLatin1StringView(kForeignName))
                    : errnoText(why + u", and it cannot be moved aside"_s, errno));
        },
        Qt::QueuedConnection);
}

void VoteStore::writeFile(const QString &name, const QByteArray &bytes)
{
    {
        const std::lock_guard lock(m_mutex);
        m_waitingFiles[name] = bytes;
    }
    QMetaObject::invokeMethod(
        m_worker, [this] { drain(); }, Qt::QueuedConnection);
}

void VoteStore::probe()
{
    QMetaObject::invokeMethod(
        m_worker,
        [this] {
            struct statvfs system = {};
            QString why;
            const TrustedFolder &folder = m_place->folder;
            const bool isGone = isDeleted();
            // Where the path leads elsewhere, two folders hold a vote of this machine: which one
            // the next start reads is a person's affair.
            if (isGone)
                why = u"its files were deleted while clustd was running: find out what cleans that "
                      u"directory, or set state_dir to another one"_s;
            else if (!folder.isInPlace())
                why = u"the directory was replaced while clustd was running: restore the original "
                      u"one; stop clustd before moving it"_s;
            else if (!writeProbe(folder, !m_hasProbePassed))
                why = diskFault(errnoText(u"a test write failed"_s, errno));
            else if (::fstatvfs(folder.descriptor(), &system) == 0
                && quint64(system.f_bavail) * system.f_frsize < kRoomMin)
                why = diskFault(u"less than %1 KiB is free"_s.arg(kRoomMin / 1024));
            m_hasProbePassed = why.isEmpty();
            Q_EMIT probed(why);
            if (isGone)
                Q_EMIT deleted(m_directory + u": "_s + why);
        },
        Qt::QueuedConnection);
}

void VoteStore::drain()
{
    if (!m_place)
        return; // The destructor also runs for a store that could not be opened.
    std::optional<election::DurableWrite> write;
    std::map<QString, QByteArray> files;
    {
        const std::lock_guard lock(m_mutex);
        // After a failed write the disk is not trusted again in this process, which is about to
        // end.
        if (!m_hasFailed)
            write.swap(m_waiting);
        files.swap(m_waitingFiles);
    }
    const TrustedFolder &folder = m_place->folder;
    if (write) {
        const Instant begin = clusterNow();
        // First, since it may bind for longer than the one that is there.
        const QByteArray commitment = formatCommitment(write->state.commitment);
        const bool isKnown
            = commitment == m_commitment || replaceFile(folder, kCommitmentName, commitment);
        if (isKnown)
            m_commitment = commitment;
        if (!isKnown
            || !replaceFile(folder, kStateName, formatState(m_owner, write->state), kSpareName)) {
            m_hasFailed = true;
            Q_EMIT failed(errnoText(m_directory + u": the vote cannot be stored"_s, errno));
            return;
        }
        m_hasVote = true;
        Q_EMIT written(write->write, clusterNow() - begin);
        keepSpare(folder);
    }
    for (const auto &[name, bytes] : files) {
        if (replaceFile(folder, name.toUtf8(), bytes))
            Q_EMIT fileWritten(name);
        else
            Q_EMIT fileFailed(name, errnoText(u"cannot be stored"_s, errno));
    }
}

} // namespace clustd::storage
