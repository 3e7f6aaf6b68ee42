#include "drivers/postgresql/files/data_directory.h"

#include "drivers/postgresql/config/untrusted_files.h"
#include "drivers/postgresql/files/access_rules.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/descriptor.h"
#include "util/replace_file.h"

#include <QBuffer>
#include <QDir>
#include <QFile>
#include <QFileInfo>

#include <cerrno>
#include <csignal>
#include <cstring>

#include <fcntl.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kHbaComment = "# clustd: the machines of this cluster replicate from each other";
constexpr qsizetype kHbaFileBytesMax = 4 * kUntrustedFileBytesMax;

Result<void> fileError(const QString &path, const QString &why)
{
    return fail(ErrorCode::System, {}, u"%1: %2"_s.arg(path, why));
}

} // namespace

bool DataDirectory::hasData() const
{
    return QFileInfo::exists(m_path + u"/PG_VERSION"_s);
}

QByteArray DataDirectory::readFile(const QString &name) const
{
    return readUntrustedFile(m_path + u'/' + name, m_ownerAccount).value_or(QByteArray());
}

std::optional<DataDirectory::PostmasterInfo> DataDirectory::readPostmasterInfo() const
{
    const QList<QByteArray> lines = readFile(u"postmaster.pid"_s).split('\n');
    PostmasterInfo server;
    server.pid = pid_t(lines.value(0).toLongLong());
    server.port = lines.value(3).toUShort();
    server.socketDirectory = QString::fromLocal8Bit(lines.value(4));
    // A relative path refers to the data directory. A name with '@' is an abstract socket.
    if (!server.socketDirectory.isEmpty() && !server.socketDirectory.startsWith(u'@'))
        server.socketDirectory = QDir(m_path).absoluteFilePath(server.socketDirectory);
    const QByteArray state = lines.value(7).trimmed();
    server.isAcceptingConnections = state == "ready" || state == "standby";
    return server.pid > 0 ? std::optional(server) : std::nullopt;
}

/// Identifies the server by the command line of the process that postmaster.pid names. The process
/// id is not enough: a power failure leaves the file behind, and the id may have been reused. The
/// process's working directory and environment are not checked, because reading them needs
/// CAP_SYS_PTRACE.
bool DataDirectory::isServerRunning() const
{
    const auto known = readPostmasterInfo();
    if (!known)
        return false;
    QFile file(u"/proc/%1/cmdline"_s.arg(known->pid));
    if (!file.open(QIODevice::ReadOnly)) // The process has exited, or /proc hides it.
        return ::kill(known->pid, 0) == 0;
    // Root signals this process, so the file must not be able to name another user's.
    if (m_ownerAccount && QFileInfo(u"/proc/%1"_s.arg(known->pid)).ownerId() != m_ownerAccount->uid)
        return false;
    const QByteArrayList words = file.readAll().split('\0');
    const QString program = QFileInfo(QString::fromLocal8Bit(words.first())).fileName();
    if (program != u"postgres" && program != u"postmaster")
        return false;
    const qsizetype option = words.indexOf("-D");
    const DataDirectory named(QString::fromLocal8Bit(words.value(option + 1)), std::nullopt);
    return option < 0 || !named.hasData()
        || QFileInfo(named.path()).canonicalFilePath() == QFileInfo(m_path).canonicalFilePath();
}

Result<void> DataDirectory::setStandbySignal(bool isStandby) const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    QFile file(standbySignalPath());
    if (!isStandby) {
        if (file.exists() && !file.remove())
            return fileError(file.fileName(), file.errorString());
        return {};
    }
    // Create standby.signal. If the file exists and belongs to another user, it cannot be opened
    // and must be replaced. Opening a pipe only for writing would block.
    if (!file.open(QIODevice::ReadWrite) && !(file.remove() && file.open(QIODevice::ReadWrite)))
        return fileError(file.fileName(), file.errorString());
    return removeRecoverySignal();
}

Result<void> DataDirectory::removeRecoverySignal() const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    QFile file(recoverySignalPath());
    if (file.exists() && !file.remove())
        return fileError(file.fileName(), file.errorString());
    return {};
}

bool DataDirectory::hasStandbySignal() const
{
    return QFileInfo::exists(standbySignalPath());
}

bool DataDirectory::isPointInTimeRecoveryPending() const
{
    return QFileInfo::exists(recoverySignalPath()) && !hasStandbySignal();
}

/// Parses the line "START WAL LOCATION: 0/24000028 (file 000000010000000000000024)".
QString DataDirectory::backupStartWalFile() const
{
    const QString first = QString::fromLatin1(readFile(u"backup_label"_s)).section(u'\n', 0, 0);
    return first.section(u"(file "_s, 1).section(u')', 0, 0);
}

quint64 DataDirectory::walSegmentSize() const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    const QFileInfoList files
        = QDir(m_path + u"/pg_wal"_s).entryInfoList({u"0???????????????????????"_s}, QDir::Files);
    return files.isEmpty() ? 0 : quint64(files.first().size());
}

int DataDirectory::majorVersion() const
{
    return readFile(u"PG_VERSION"_s).trimmed().toInt();
}

std::optional<DataDirectory::ControlHeader> DataDirectory::readControlHeader() const
{
    const QByteArray bytes = readFile(u"global/pg_control"_s);
    ControlHeader header;
    if (size_t(bytes.size()) < sizeof header)
        return std::nullopt;
    std::memcpy(&header, bytes.constData(), sizeof header);
    return header;
}

std::optional<quint64> DataDirectory::shutdownCheckpointLsn() const
{
    const std::optional<ControlHeader> header = readControlHeader();
    return header && header->state == ControlHeader::kShutDownAsPrimary
        ? std::optional(header->checkpointLsn)
        : std::nullopt;
}

qsizetype DataDirectory::unarchivedWalFileCount() const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    return QDir(m_path + u"/pg_wal/archive_status"_s)
        .entryList({u"*.ready"_s}, QDir::Files, QDir::NoSort)
        .size();
}

QStringList DataDirectory::slotNames() const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    return QDir(m_path + u"/pg_replslot"_s).entryList(QDir::Dirs | QDir::NoDotAndDotDot);
}

QByteArray DataDirectory::autoConfText() const
{
    return readFile(u"postgresql.auto.conf"_s);
}

Result<void> DataDirectory::updateAutoConf(const AutoConfSettings &values) const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    const QString path = m_path + u"/postgresql.auto.conf"_s;
    // Fail if the file exists but cannot be read. Replacing it would discard the settings that
    // ALTER SYSTEM has stored in it.
    const Result<QByteArray> before = readUntrustedFile(path, m_ownerAccount);
    if (!before)
        return fail(ErrorCode::System, {}, before.error().what,
            u"correct the file, and let the database's user own it"_s);
    const QByteArray text = withAutoConfSettings(*before, values);
    return text == *before ? Result<void>() : replaceFile(followSymlink(path), text);
}

QByteArray withAutoConfSettings(
    const QByteArray &text, const DataDirectory::AutoConfSettings &values)
{
    QByteArray lines;
    for (const QByteArray &line : text.split('\n')) {
        const QString name = QString::fromUtf8(line).section(u'=', 0, 0).trimmed();
        if (!line.isEmpty() && !values.contains(name))
            lines += line + '\n';
    }
    for (auto it = values.begin(); it != values.end(); ++it) {
        if (!it.value().isNull())
            lines += it.key().toUtf8() + " = '"
                + QString(it.value())
                      .replace(u"\\"_s, u"\\\\"_s)
                      .replace(u"'"_s, u"''"_s)
                      .replace(u"\n"_s, u"\\n"_s)
                      .toUtf8()
                + "'\n";
    }
    return lines;
}

void DataDirectory::removeLegacyPasswordFile() const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    QFile::remove(m_path + u"/clustd.passfile"_s);
}

QString DataDirectory::findUnreadableEntry() const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    for (QStringList directories{m_path}; !directories.isEmpty();) {
        const QFileInfoList entries = QDir(directories.takeFirst())
                                          .entryInfoList(QDir::Dirs | QDir::Files | QDir::Hidden
                                              | QDir::NoSymLinks | QDir::NoDotAndDotDot);
        for (const QFileInfo &entry : entries) {
            // Open the entry, because access() would test root's permissions.
            const QByteArray path = QFile::encodeName(entry.filePath());
            const Descriptor file(
                ::open(path.constData(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
            if (!file.isOpen() && errno == EACCES)
                return entry.filePath();
            // A base backup does not list pg_wal. A database's directory has a number as its name.
            if (entry.isDir() && entry.fileName() != u"pg_wal" && entry.fileName().toUInt() == 0)
                directories += entry.filePath();
        }
    }
    return {};
}

Result<void> DataDirectory::writeWalFiles(const QMap<QString, QByteArray> &files) const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    for (auto file = files.begin(); file != files.end(); ++file) {
        if (Result<void> written = replaceFile(m_path + u"/pg_wal/"_s + file.key(), file.value());
            !written)
            return written;
    }
    return {};
}

void DataDirectory::removeUnusedTimelineHistories(quint32 currentTimeline) const
{
    const ScopedFileSystemUser fsUser(m_ownerAccount);
    const QDir walDirectory(m_path + u"/pg_wal"_s);
    for (const QString &name : walDirectory.entryList({u"????????.history"_s}, QDir::Files)) {
        const QString timeline = name.left(8);
        const bool hasWal
            = !walDirectory.entryList({timeline + u"????????????????"_s}, QDir::Files).isEmpty();
        if (timeline.toUInt(nullptr, 16) > currentTimeline && !hasWal)
            QFile::remove(walDirectory.filePath(name));
    }
}

std::optional<Account> chooseFileEditingAccount(
    const QString &file, const QString &configFile, const std::optional<Account> &owner)
{
    const QFileInfo info(file);
    const bool isBeside = !configFile.isEmpty() && info.path() == QFileInfo(configFile).path();
    return isBeside && !info.isSymLink() ? chooseSymlinkSafeAccount(info.path(), owner) : owner;
}

Result<bool> disableDebianAutoStart(
    const QString &startFile, const std::optional<Account> &actingAccount)
{
    const ScopedFileSystemUser fsUser(actingAccount);
    QFile file(startFile);
    // Debian treats a missing start.conf as 'auto'.
    const QByteArray text
        = file.exists() ? readUntrustedFile(startFile, actingAccount).value_or("") : "auto\n";
    if (!file.open(QIODevice::ReadWrite))
        return fail(ErrorCode::System, {}, u"%1: %2"_s.arg(startFile, file.errorString()));
    QList<QByteArray> lines = text.split('\n');
    bool isChanged = false;
    for (QByteArray &line : lines) {
        if (line.split('#').constFirst().trimmed() == "auto") {
            line.replace(line.indexOf("auto"), 4, "manual");
            isChanged = true;
        }
    }
    // Write start.conf back in place. It needs no truncation, because replacing "auto" with
    // "manual" only makes the text longer.
    if (isChanged && (!file.seek(0) || file.write(lines.join('\n')) < 0 || !file.flush()))
        return fail(ErrorCode::System, {}, u"%1: %2"_s.arg(startFile, file.errorString()));
    return isChanged;
}

QString requiredHbaRules(const QString &owner)
{
    return u"local all %1 peer\nhost replication,postgres clustd all scram-sha-256\n"_s.arg(owner);
}

Result<QByteArray> readHbaText(const QString &hbaFile, const std::optional<Account> &actingAccount)
{
    Result<QByteArray> text = readUntrustedFile(hbaFile, actingAccount, kHbaFileBytesMax);
    if (text && !QFileInfo::exists(hbaFile))
        return fail(ErrorCode::System, {}, u"%1: %2"_s.arg(hbaFile, qt_error_string(ENOENT)));
    return text;
}

Result<void> replaceHbaFile(
    const QString &hbaFile, const QByteArray &text, const std::optional<Account> &actingAccount)
{
    const ScopedFileSystemUser fsUser(actingAccount);
    const Inherit inherit
        = actingAccount ? Inherit::ModeAndOwnerIfPermitted : Inherit::ModeAndOwnerOrFail;
    return replaceFile(followSymlink(hbaFile), text, {.inherit = inherit});
}

Result<bool> addRequiredHbaRules(
    const QString &hbaFile, const QString &owner, const std::optional<Account> &actingAccount)
{
    Result<QByteArray> before = readHbaText(hbaFile, actingAccount);
    if (!before)
        return fail(before.error());
    const QByteArray lines = requiredHbaRules(owner).toUtf8();
    QByteArray rules; // PostgreSQL uses the first matching rule, so clustd's rules must come first.
    QBuffer text(&*before);
    text.open(QIODevice::ReadOnly);
    while (!text.atEnd() && rules.size() < lines.size()) {
        const QByteArray line = text.readLine();
        if (!line.trimmed().isEmpty() && !line.trimmed().startsWith('#'))
            rules += line;
    }
    if (rules.startsWith(lines))
        return false;
    const QByteArray added = QByteArray(kHbaComment) + '\n' + lines + '\n';
    const Result<void> written
        = replaceHbaFile(hbaFile, added + withoutClustdLoginRejection(*before), actingAccount);
    return written ? Result<bool>(true) : fail(written.error());
}

} // namespace clustd::drivers
