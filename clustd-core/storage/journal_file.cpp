#include "storage/journal_file.h"

#include "util/trusted_file.h"

#include <QFile>
#include <QFileInfo>

#include <cerrno>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::storage {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kPieceBytes = 64 * 1024;

std::expected<TrustedFolder, PathFault> folderOf(
    const QString &path, TrustedFolder::Missing missing = TrustedFolder::Missing::Refused)
{
    return TrustedFolder::open(QFile::encodeName(QFileInfo(path).path()).toStdString(), missing);
}

std::string nameOf(const QString &path)
{
    return QFile::encodeName(QFileInfo(path).fileName()).toStdString();
}

/// With O_APPEND always, so that a device such as /dev/null will do.
std::expected<Descriptor, PathFault> openJournal(
    const std::expected<TrustedFolder, PathFault> &folder, const std::string &name, int flags)
{
    return folder ? folder->openFile(name, flags | O_APPEND, 0640)
                  : std::unexpected(folder.error());
}

} // namespace

struct JournalFile::State
{
    QString path;
    qint64 bytesMax = 0;

    std::mutex mutex;
    std::condition_variable wake;
    std::condition_variable ended;
    // Under the mutex:
    std::deque<QByteArray> queue;
    qsizetype queueBytes = 0;
    qint64 dropped = 0;
    bool isLeaving = false;
    bool hasEnded = false;
    Report report; ///< Emptied when the owner goes

    // The writer's alone:
    QString failure;

    void run();
    void mend() const;
    [[nodiscard]] QString append(std::deque<QByteArray> &lines) const;
    void tell(const QString &why);
};

/// Why the file does not take what it should, or an empty text; @p lines is empty when they are
/// written. Opened anew for every batch, so that a file that was moved or removed by hand is simply
/// made again.
QString JournalFile::State::append(std::deque<QByteArray> &lines) const
{
    const auto folder = folderOf(path);
    const std::string name = nameOf(path);
    const auto opened = openJournal(folder, name, O_WRONLY | O_CREAT);
    if (!opened)
        return toError(opened.error(), path, ErrorCode::Storage).text();
    const int file = opened->get();
    QByteArray bytes;
    for (const QByteArray &line : lines)
        bytes += line + '\n';
    struct stat before = {};
    ::fstat(file, &before);
    QString why;
    qsizetype done = 0;
    while (done < bytes.size()) {
        const ssize_t written = ::write(
            file, bytes.constData() + done, static_cast<std::size_t>(bytes.size() - done));
        if (written < 0 && errno == EINTR)
            continue;
        if (written <= 0) {
            why = errnoText(path, written < 0 ? errno : ENOSPC);
            break;
        }
        done += written;
    }
    // Half a line would spoil the next one.
    if (!why.isEmpty() && done > 0 && ::ftruncate(file, before.st_size) != 0)
        why += u" (an incomplete line remains)"_s;
    if (why.isEmpty())
        lines.clear();
    if (why.isEmpty() && before.st_size + bytes.size() >= bytesMax
        && !folder->rename(name.c_str(), (name + ".1").c_str()))
        why = errnoText(path + u".1"_s, errno);
    return why;
}

/// Half a line would spoil the next one.
void JournalFile::State::mend() const
{
    const auto opened = openJournal(folderOf(path), nameOf(path), O_RDWR);
    struct stat info = {};
    if (!opened || ::fstat(opened->get(), &info) != 0 || !S_ISREG(info.st_mode))
        return;
    QByteArray piece(kPieceBytes, Qt::Uninitialized);
    for (off_t end = info.st_size; end > 0;) {
        const off_t begin = std::max<off_t>(0, end - piece.size());
        if (::pread(opened->get(), piece.data(), std::size_t(end - begin), begin) != end - begin)
            return;
        const qsizetype last = piece.lastIndexOf('\n', end - begin - 1);
        end = last < 0 ? begin : begin + last + 1;
        if (last < 0 && begin > 0)
            continue;
        if (end < info.st_size) [[maybe_unused]]
            const int isCut = ::ftruncate(opened->get(), end);
        return;
    }
}

void JournalFile::State::tell(const QString &why)
{
    if (why.isEmpty() == failure.isEmpty())
        return;
    failure = why;
    const std::lock_guard lock(mutex);
    if (report)
        report(why);
}

void JournalFile::State::run()
{
    // Whether it is there shows when something is written.
    static_cast<void>(folderOf(path, TrustedFolder::Missing::MadeWithParents));
    mend();
    std::unique_lock lock(mutex);
    for (;;) {
        // What failed is tried again without a new event, which may be hours away.
        if (failure.isEmpty())
            wake.wait(lock, [this] { return isLeaving || !queue.empty(); });
        else
            wake.wait_for(lock, kAgainAfter, [this] { return isLeaving; });
        const bool isLast = isLeaving;
        if (isLast && queue.empty())
            break;
        std::deque<QByteArray> lines;
        lines.swap(queue);
        const qsizetype bytes = std::exchange(queueBytes, 0);
        const qint64 lost = std::exchange(dropped, 0);
        lock.unlock();
        QString why = append(lines);
        const bool isWritten = lines.empty();
        if (why.isEmpty() && lost > 0)
            why = u"%1: the disk is too slow, %2 events were not written"_s.arg(path).arg(lost);
        tell(why);
        lock.lock();
        if (isWritten)
            continue;
        if (isLast)
            break;
        dropped += lost;
        queue.insert(queue.begin(), lines.begin(), lines.end());
        queueBytes += bytes;
    }
    hasEnded = true;
    ended.notify_all();
}

JournalFile::JournalFile(const QString &path, qint64 bytesMax, Report report)
    : m_state(std::make_shared<State>())
{
    m_state->path = path;
    m_state->bytesMax = bytesMax;
    m_state->report = std::move(report);
    std::thread([state = m_state] { state->run(); }).detach();
}

JournalFile::~JournalFile()
{
    std::unique_lock lock(m_state->mutex);
    m_state->isLeaving = true;
    m_state->wake.notify_all();
    m_state->ended.wait_for(lock, kGoodbye, [this] { return m_state->hasEnded; });
    m_state->report = {};
}

void JournalFile::write(const QByteArray &line)
{
    const std::lock_guard lock(m_state->mutex);
    if (m_state->queue.size() >= kQueueMax || m_state->queueBytes + line.size() > kQueueBytesMax) {
        ++m_state->dropped;
        return;
    }
    m_state->queue.push_back(line);
    m_state->queueBytes += line.size();
    m_state->wake.notify_one();
}

std::optional<PathFault> JournalFile::distrust(const QString &path)
{
    const auto file = openJournal(folderOf(path), nameOf(path), O_RDONLY);
    return !file && file.error().isDistrust() ? std::optional(file.error()) : std::nullopt;
}

QList<QByteArray> JournalFile::linesOf(QByteArray bytes)
{
    QList<QByteArray> lines = bytes.replace('\0', '\n').split('\n');
    lines.removeAll(QByteArray());
    return lines;
}

QList<QByteArray> JournalFile::readTail(const QString &path, qsizetype linesMax)
{
    QList<QByteArray> lines;
    const auto folder = folderOf(path);
    for (const std::string &name : {nameOf(path) + ".1", nameOf(path)}) {
        auto opened = openJournal(folder, name, O_RDONLY);
        QFile file;
        if (!opened
            || !file.open(opened->release(), QIODevice::ReadOnly, QFileDevice::AutoCloseHandle))
            continue;
        // A line of an event has a few hundred bytes; what is further back than this is not wanted
        // here.
        constexpr qint64 kBytesPerLine = 1024;
        const qint64 start = std::max<qint64>(0, file.size() - linesMax * kBytesPerLine);
        file.seek(start);
        if (start > 0)
            file.readLine(); // The end of one
        lines += linesOf(file.readAll());
    }
    return lines.size() > linesMax ? lines.last(linesMax) : lines;
}

} // namespace clustd::storage
