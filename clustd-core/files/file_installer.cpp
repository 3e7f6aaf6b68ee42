#include "files/file_installer.h"

#include "util/and_then.h"
#include "util/read_file.h"
#include "util/replace_file.h"

#include <QDateTime>
#include <QFile>
#include <QJsonDocument>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace clustd::files {

using namespace Qt::Literals::StringLiterals;

namespace {

using config::kSyncTemporaryName;
using FileKind = FileState::Kind;

constexpr const char *kAclAttribute = "system.posix_acl_access";
constexpr const char *kDefaultAclAttribute = "system.posix_acl_default";
constexpr std::array kUncopiedAttributes{
    kAclAttribute, kDefaultAclAttribute, "security.capability"};
constexpr QLatin1StringView kChangeListSuffix("/changes.json");

std::unexpected<Error> changedMeanwhile(const QByteArray &path)
{
    return fail(ErrorCode::Refused, shownPath(path), u"has changed in the meantime"_s,
        u"run the command again"_s);
}

Result<void> copyVerified(
    const Descriptor &file, const Descriptor &copy, const FileState &state, const QByteArray &path)
{
    const QByteArray hash
        = file.isOpen() && copy.isOpen() ? hashAndCopy(file.get(), copy.get()) : QByteArray();
    if (hash.isEmpty())
        return fileFailure(path, "cannot be copied");
    return hash == state.content ? Result<void>() : changedMeanwhile(path);
}

Result<std::pair<uid_t, gid_t>> newOwnerOf(const FileChange &change)
{
    const FileState &state = change.after;
    const passwd *user = ::getpwnam(state.owner.constData());
    bool hasUser = true;
    const uid_t uid = user != nullptr ? user->pw_uid : state.owner.toUInt(&hasUser);
    const group *ownerGroup = ::getgrnam(state.group.constData());
    bool hasGroup = true;
    const gid_t gid = ownerGroup != nullptr ? ownerGroup->gr_gid : state.group.toUInt(&hasGroup);
    if (!hasUser || !hasGroup)
        return fail(ErrorCode::Refused, shownPath(change.path),
            u"belongs to the %1 %2, which does not exist"_s.arg(
                hasUser ? u"group"_s : u"user"_s, shownPath(hasUser ? state.group : state.owner)),
            u"create it on that machine"_s);
    if ((user == nullptr && ::getpwuid(uid) != nullptr)
        || (ownerGroup == nullptr && ::getgrgid(gid) != nullptr))
        return fail(ErrorCode::Refused, shownPath(change.path),
            u"belongs to %1:%2, and such a number is an account only on the receiving machine"_s
                .arg(shownPath(state.owner), shownPath(state.group)),
            u"give it a user and a group that have names on all machines"_s);
    return std::pair(uid, gid);
}

Result<void> setOwnerAndMode(const Descriptor &entry, const FileChange &change)
{
    const FileState &state = change.after;
    const auto owner = newOwnerOf(change);
    if (!owner)
        return fail(owner.error());
    struct stat status = {};
    if (!entry.isOpen() || ::fstat(entry.get(), &status) != 0)
        return fileFailure(change.path, "cannot be written");
    // The owner of the directory may have put another entry in the place of the new link.
    if (S_ISLNK(status.st_mode) != (state.kind == FileKind::Link))
        return changedMeanwhile(change.path);
    const bool isSet = ::fchownat(entry.get(), "", owner->first, owner->second, AT_EMPTY_PATH) == 0
        && (state.kind == FileKind::Link
            || (::fchmod(entry.get(), state.mode) == 0 && ::fsync(entry.get()) == 0));
    return isSet ? Result<void>() : fileFailure(change.path, "cannot be written");
}

bool removeTemporary(int directory)
{
    return ::unlinkat(directory, kSyncTemporaryName, 0) == 0
        || ::unlinkat(directory, kSyncTemporaryName, AT_REMOVEDIR) == 0;
}

Result<void> createTemporary(int directory, const FileChange &change, const QByteArray &content)
{
    Descriptor entry;
    if (change.after.kind == FileKind::Link) {
        if (::symlinkat(change.after.content.constData(), directory, kSyncTemporaryName) == 0)
            entry = openEntry(directory, kSyncTemporaryName, O_PATH);
    } else if (change.after.kind == FileKind::Directory) {
        if (::mkdirat(directory, kSyncTemporaryName, S_IRWXU) == 0)
            entry = openEntry(directory, kSyncTemporaryName, O_RDONLY | O_DIRECTORY);
    } else {
        entry.reset(::openat(directory, kSyncTemporaryName, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
            S_IRUSR | S_IWUSR));
        if (Result<void> copied = copyVerified(
                openEntry(AT_FDCWD, content, O_RDONLY), entry, change.after, change.path);
            !copied)
            return copied;
    }
    if (!entry.isOpen())
        return fileFailure(change.path, "cannot be created");
    ::fremovexattr(entry.get(), kAclAttribute); // An inherited ACL could expose a key.
    ::fremovexattr(entry.get(), kDefaultAclAttribute);
    return setOwnerAndMode(entry, change);
}

bool isEmptyDirectory(int directory, const QByteArray &name)
{
    std::error_code error;
    const QByteArray path = "/proc/self/fd/" + QByteArray::number(directory) + '/' + name;
    return std::filesystem::is_empty(path.constData(), error);
}

/// Puts the temporary entry into place, or deletes the present one.
Result<void> commitChange(int directory, const QByteArray &name, const FileChange &change)
{
    const bool wasDirectory = change.before.kind == FileKind::Directory;
    const bool isDirectory = change.after.kind == FileKind::Directory;
    if (wasDirectory && isDirectory)
        return setOwnerAndMode(openEntry(directory, name, O_RDONLY | O_DIRECTORY), change);
    bool isDone = false;
    if (change.after.kind == FileKind::Absent) {
        isDone = ::unlinkat(directory, name.constData(), wasDirectory ? AT_REMOVEDIR : 0) == 0
            || errno == ENOTEMPTY;
    } else if (wasDirectory && !isEmptyDirectory(directory, name)) {
        errno = ENOTEMPTY;
    } else {
        const bool needsExchange
            = wasDirectory || (isDirectory && change.before.kind != FileKind::Absent);
        isDone = ::renameat2(directory, kSyncTemporaryName, directory, name.constData(),
                     needsExchange ? RENAME_EXCHANGE : 0)
            == 0;
    }
    isDone = isDone && ::fsync(openEntry(directory, ".", O_RDONLY).get()) == 0;
    return isDone ? Result<void>() : fileFailure(change.path, "cannot be changed");
}

Result<FileState> presentState(const Result<Location> &location, const QByteArray &path)
{
    if (!location)
        return fail(location.error());
    return location->directory.isOpen()
        ? FileScanner().read(location->directory.get(), location->name, path)
        : FileState();
}

std::vector<FileChange> changesOfBackup(const QString &backup)
{
    const QJsonArray list
        = QJsonDocument::fromJson(readFileOrEmpty(backup + kChangeListSuffix)).array();
    std::vector<FileChange> changes;
    for (const QJsonValue one : list)
        changes.push_back({bytesFromJson(one[u"root"]), bytesFromJson(one[u"path"]),
            FileState::fromJson(one[u"before"]), FileState::fromJson(one[u"after"])});
    return changes;
}

Result<void> writeBackup(const QString &backup, const std::vector<FileChange> &changes)
{
    QJsonArray list;
    for (const FileChange &change : changes) {
        list += QJsonObject{{u"root"_s, bytesToJson(change.root)},
            {u"path"_s, bytesToJson(change.path)}, {u"before"_s, change.before.toJson()},
            {u"after"_s, change.after.toJson()}};
        if (change.before.kind != FileKind::File)
            continue;
        const QByteArray copy = QFile::encodeName(backup) + change.path;
        std::error_code reportedByCopy;
        std::filesystem::create_directories(
            copy.left(copy.lastIndexOf('/')).constData(), reportedByCopy);
        if (Result<void> copied = copyOut(change.root, change.path, change.before, copy); !copied)
            return copied;
    }
    return replaceFile(backup + kChangeListSuffix, QJsonDocument(list).toJson());
}

} // namespace

Result<void> copyOut(
    const QByteArray &root, const QByteArray &path, const FileState &state, const QByteArray &copy)
{
    const Result<Location> location = locate(root, path);
    if (!location)
        return fail(location.error());
    const Descriptor file = openEntry(location->directory.get(), location->name, O_RDONLY);
    if (!file.isOpen())
        return fileFailure(path, "cannot be read");
    for (const char *attribute : kUncopiedAttributes) {
        if (::fgetxattr(file.get(), attribute, nullptr, 0) > 0)
            return fail(ErrorCode::Refused, shownPath(path),
                u"has an ACL or capabilities, which a copy would lose"_s,
                u"copy this file by hand"_s);
    }
    return copyVerified(file,
        Descriptor(
            ::open(copy.constData(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)),
        state, path);
}

bool hasAcl(const QByteArray &path)
{
    return std::ranges::any_of(kUncopiedAttributes, [&path](const char *attribute) {
        return ::lgetxattr(path.constData(), attribute, nullptr, 0) > 0;
    });
}

Result<void> checkChange(const FileChange &change)
{
    if (change.after.kind == FileKind::Absent)
        return {};
    if (const auto owner = newOwnerOf(change); !owner)
        return fail(owner.error());
    // It is not created, because its mode may be all that protects the file.
    if (change.path == change.root
        && !locate(change.root, change.root).value_or(Location()).directory.isOpen())
        return fail(ErrorCode::Refused, shownPath(change.path), u"has no parent directory"_s,
            u"create that directory, or list it in 'files'"_s);
    return {};
}

Result<void> applyChange(const FileChange &change, const QByteArray &content)
{
    const Result<Location> location = locate(change.root, change.path);
    if (!location)
        return fail(location.error());
    if (!location->directory.isOpen())
        return changedMeanwhile(change.path);
    const int directory = location->directory.get();
    removeTemporary(directory);
    Result<void> done = change.after.kind == FileKind::Absent
        ? Result<void>()
        : createTemporary(directory, change, content);
    if (done)
        done = presentState(location, change.path) == change.before
            ? commitChange(directory, location->name, change)
            : changedMeanwhile(change.path);
    removeTemporary(directory);
    return done;
}

Result<QString> backUp(const SyncStore &store, const std::vector<FileChange> &changes)
{
    QString name = u"backup-"_s + QDateTime::currentDateTimeUtc().toString(u"yyyyMMdd-HHmmss"_s);
    while (QFile::exists(store.path(name)))
        name += u'+';
    qint64 bytes = 0;
    for (const FileChange &change : changes)
        bytes += change.before.size + change.after.size; // The files may share this disk.
    const Result<void> saved = andThen(
        store.makeDirectory(name, bytes), [&] { return writeBackup(store.path(name), changes); },
        [&] { return store.flush(name); },
        [&] { return store.setUnfinishedBackups(store.unfinishedBackups() << name); });
    if (saved)
        return store.path(name);
    store.removeDirectory(name);
    return fail(saved.error());
}

QByteArrayList unfinishedPaths(const SyncStore &store)
{
    QByteArrayList paths;
    for (const QString &name : store.unfinishedBackups()) {
        for (const FileChange &change : changesOfBackup(store.path(name)))
            paths += change.path;
    }
    return paths;
}

void removeLeftovers(const SyncStore &store)
{
    for (const QString &name : store.unfinishedBackups()) {
        for (const FileChange &change : changesOfBackup(store.path(name))) {
            if (const Result<Location> location = locate(change.root, change.path))
                removeTemporary(location->directory.get());
        }
    }
}

/// In reverse order, each step needs only as much disk space as it had on the way forward.
Result<void> restoreUnfinished(const SyncStore &store)
{
    for (QStringList names = store.unfinishedBackups(); !names.isEmpty();) {
        const QString backup = store.path(names.takeLast());
        std::vector<FileChange> changes = changesOfBackup(backup);
        std::ranges::reverse(changes);
        for (FileChange &change : changes) {
            std::swap(change.before, change.after);
            if (presentState(locate(change.root, change.path), change.path) != change.before)
                continue;
            if (Result<void> undone = applyChange(change, QFile::encodeName(backup) + change.path);
                !undone)
                return undone;
        }
    }
    return store.setUnfinishedBackups({});
}

} // namespace clustd::files
