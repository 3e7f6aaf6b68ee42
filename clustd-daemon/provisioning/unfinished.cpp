#include "provisioning/unfinished.h"

#include "config/config_loader.h"
#include "util/trusted_file.h"

#include <QFile>
#include <QFileInfo>
#include <QJsonDocument>

#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kProgressFileBytesMax = qsizetype{64} * 1024;

/// Returns the path of a hidden file that belongs to @p file, such as
/// "/etc/clustd/.config.yml.lock" for the suffix "lock".
QString hiddenSidecarPath(const QString &file, const QString &suffix)
{
    const QFileInfo info(file);
    QString directory = info.absolutePath();
    if (::access(QFile::encodeName(directory).constData(), W_OK) != 0 && errno == EROFS) {
        if (const QString state = config::loadConfig(file).asFarAsRead.stateDir; !state.isEmpty())
            directory = state;
    }
    return u"%1/.%2.%3"_s.arg(directory, info.fileName(), suffix);
}

struct flock wholeFileWriteLockSpec()
{
    struct flock range = {};
    range.l_type = F_WRLCK;
    range.l_whence = SEEK_SET;
    return range;
}

} // namespace

Unfinished::Unfinished(QString file, Kind kind)
    : m_configFilePath(std::move(file))
    , m_commandKind(kind)
{
    // Check for the file separately from reading it, so that users without read access also learn
    // that a command is unfinished.
    const QString path = hiddenSidecarPath(m_configFilePath, progressFileSuffix());
    m_progressFileExists = QFileInfo::exists(path);
    if (const auto bytes = readTrustedFile(path, kProgressFileBytesMax))
        m_progressFileContents = QJsonDocument::fromJson(*bytes).object();
}

QList<Unfinished> Unfinished::allOf(const QString &file)
{
    QList<Unfinished> records;
    for (const Kind kind : {Kind::Init, Kind::Join, Kind::LeaveAll, Kind::Leave, Kind::Apply}) {
        if (const Unfinished record(file, kind); record.exists())
            records += record;
    }
    return records;
}

void Unfinished::removeProgressFilesForConfig(const QString &file)
{
    for (Unfinished &record : allOf(file))
        record.remove();
}

QString Unfinished::command() const
{
    switch (m_commandKind) {
    case Kind::Init:
        return u"init"_s;
    case Kind::Join:
        return u"join"_s;
    case Kind::Leave:
        return u"leave"_s;
    case Kind::LeaveAll:
        return u"leave --all"_s;
    case Kind::Apply:
        return u"apply"_s;
    }
    return {};
}

QString Unfinished::progressFileSuffix() const
{
    return u"unfinished-"_s + command().replace(u" --"_s, u"-"_s);
}

QString Unfinished::remedy() const
{
    const QString line = value(u"line"_s).toString();
    return line.isEmpty() ? u"run the same 'clustd %1' command again to finish it"_s.arg(command())
                          : u"run '%1' again to finish it"_s.arg(line);
}

QString Unfinished::text() const
{
    return u"'clustd %1' is unfinished on this machine; %2"_s.arg(command(), remedy());
}

void Unfinished::setLine(const QString &line)
{
    m_progressFileContents[u"line"_s] = line;
}

Result<void> Unfinished::saveProgress(const QJsonObject &values)
{
    for (auto it = values.begin(); it != values.end(); ++it)
        m_progressFileContents[it.key()] = it.value();
    Result<void> written
        = replaceTrustedFile(hiddenSidecarPath(m_configFilePath, progressFileSuffix()),
            QJsonDocument(m_progressFileContents).toJson());
    m_progressFileExists = m_progressFileExists || written;
    return written;
}

void Unfinished::remove()
{
    const QFileInfo info(hiddenSidecarPath(m_configFilePath, progressFileSuffix()));
    m_progressFileContents = {};
    m_progressFileExists = false;
    if (!QFile::remove(info.filePath()))
        return;
    if (const auto directory = TrustedFolder::open(QFile::encodeName(info.path()).toStdString()))
        static_cast<void>(directory->sync());
}

Error Unfinished::failure(const Error &cause) const
{
    return {ErrorCode::Timeout, {}, u"'clustd %1' is unfinished: %2"_s.arg(command(), cause.text()),
        remedy()};
}

CommandLock::CommandLock(QString path, Descriptor descriptor)
    : m_lockFilePath(std::move(path))
    , m_descriptor(std::move(descriptor))
{
}

Result<CommandLock> CommandLock::acquire(const QString &file)
{
    const QString path = hiddenSidecarPath(file, u"lock"_s);
    const QByteArray name = QFile::encodeName(path);
    for (;;) {
        Descriptor descriptor(
            ::open(name.constData(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
        if (!descriptor.isOpen())
            return fail(ErrorCode::System, path, errnoText(u"cannot be created"_s, errno),
                u"run this as root"_s);
        struct flock range = wholeFileWriteLockSpec();
        if (::fcntl(descriptor.get(), F_OFD_SETLK, &range) != 0) {
            if (errno != EAGAIN && errno != EACCES)
                return fail(ErrorCode::System, path, errnoText(u"cannot be locked"_s, errno));
            return fail(ErrorCode::Refused, {},
                u"another init, join, leave or apply is running on this machine"_s,
                u"wait until that command has finished"_s);
        }
        // Try again if the previous holder deleted the file between open() and fcntl(). A lock on a
        // deleted file would not exclude other commands.
        struct stat info = {};
        if (::fstat(descriptor.get(), &info) != 0 || info.st_nlink > 0)
            return CommandLock(path, std::move(descriptor));
    }
}

bool CommandLock::isHeld(const QString &file)
{
    const Descriptor descriptor(
        ::open(QFile::encodeName(hiddenSidecarPath(file, u"lock"_s)).constData(),
            O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct flock range = wholeFileWriteLockSpec();
    return descriptor.isOpen() && ::fcntl(descriptor.get(), F_OFD_GETLK, &range) == 0
        && range.l_type != F_UNLCK;
}

CommandLock::~CommandLock()
{
    if (m_descriptor.isOpen())
        QFile::remove(m_lockFilePath);
}

} // namespace clustd::provisioning
