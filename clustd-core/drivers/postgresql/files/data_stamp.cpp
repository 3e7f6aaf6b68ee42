#include "drivers/postgresql/files/data_stamp.h"

#include "drivers/processes/scoped_file_system_user.h"
#include "util/descriptor.h"

#include <QFile>
#include <QRandomGenerator>

#include <array>
#include <cerrno>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kStampNumberDigits = 20;
constexpr int kStampOpenFlags = O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;

QByteArray stampPath(const DataDirectory &data)
{
    return QFile::encodeName(data.path()) + "/clustd.stamp";
}

std::unexpected<Error> stampError(const QByteArray &path)
{
    const QString reason = qt_error_string(errno);
    return fail(ErrorCode::Storage, QFile::decodeName(path), reason,
        u"check the disk, and that the file belongs to the database's user"_s);
}

Result<DataStamp> readOpenStamp(const Descriptor &file, const QByteArray &path)
{
    std::array<char, 2 * (kStampNumberDigits + 1)> text{};
    const ssize_t size = file.isOpen() ? ::pread(file.get(), text.data(), text.size(), 0) : -1;
    if (size < 0)
        return stampError(path);
    return DataStamp::fromText(QByteArray(text.data(), size));
}

/// Like pg_control, the stamp fits into one sector, so a power cut cannot tear the write.
bool writeOpenStamp(const Descriptor &file, const DataStamp &stamp)
{
    const QByteArray text = stamp.toText();
    return ::pwrite(file.get(), text.constData(), size_t(text.size()), 0) == text.size()
        && ::fsync(file.get()) == 0;
}

} // namespace

DataStamp DataStamp::fromText(const QByteArray &text)
{
    const QByteArrayList words = text.trimmed().split(' ');
    return {words.value(0).toULongLong(), words.value(1).toULongLong()};
}

QByteArray DataStamp::toText() const
{
    return QByteArray::number(id).rightJustified(kStampNumberDigits, '0') + ' '
        + QByteArray::number(counter).rightJustified(kStampNumberDigits, '0') + '\n';
}

Result<DataStamp> DataStamp::read(const DataDirectory &data)
{
    const ScopedFileSystemUser fsUser(data.owner());
    const QByteArray path = stampPath(data);
    const Descriptor file(::open(path.constData(), O_RDONLY | kStampOpenFlags));
    if (!file.isOpen() && errno == ENOENT)
        return DataStamp();
    return readOpenStamp(file, path);
}

Result<DataStamp> DataStamp::create(const DataDirectory &data)
{
    const ScopedFileSystemUser fsUser(data.owner());
    const QByteArray path = stampPath(data);
    const QByteArray directoryPath = QFile::encodeName(data.path());
    const DataStamp stamp{QRandomGenerator::system()->generate64() | 1U, 0};
    const Descriptor directory(
        ::open(directoryPath.constData(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat info = {};
    if (!directory.isOpen() || ::fstat(directory.get(), &info) != 0)
        return stampError(directoryPath);
    // Use a new file, because a delayed advance() may still write to the previous one.
    (void)::unlink(path.constData());
    const Descriptor file(
        ::open(path.constData(), O_WRONLY | O_CREAT | O_EXCL | kStampOpenFlags, 0600));
    // If the directory allows group access, a backup program in that group must be able to read
    // every file.
    if (!file.isOpen() || ::fchmod(file.get(), info.st_mode & 0640U) != 0
        || !writeOpenStamp(file, stamp) || (::fsync(directory.get()) != 0 && errno != EINVAL))
        return stampError(path);
    return stamp;
}

Result<DataStamp> DataStamp::advance(const DataDirectory &data, const DataStamp &recorded)
{
    const ScopedFileSystemUser fsUser(data.owner());
    const QByteArray path = stampPath(data);
    const Descriptor file(::open(path.constData(), O_RDWR | kStampOpenFlags));
    // The lock keeps a delayed write from before a reload from lowering the counter.
    if (!file.isOpen() || ::flock(file.get(), LOCK_EX) != 0)
        return stampError(path);
    Result<DataStamp> stamp = readOpenStamp(file, path);
    if (!stamp)
        return stamp;
    if (!stamp->continues(recorded))
        return fail(ErrorCode::Storage, data.path(), u"was replaced while its server was running"_s,
            u"restart clustd on this machine"_s);
    ++stamp->counter;
    if (!writeOpenStamp(file, *stamp))
        return stampError(path);
    return stamp;
}

} // namespace clustd::drivers
