#include "files/file_scanner.h"

#include "drivers/contract/mount_provider.h"
#include "util/file_system_types.h"

#include <QFile>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <iterator>
#include <memory>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>

namespace clustd::files {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kScanDepthMax = 64;

std::unexpected<Error> refuseEntry(const QByteArray &path, const QString &what)
{
    return fail(ErrorCode::Refused, shownPath(path), what,
        u"remove it from 'files', or add an exception"_s);
}

template <typename Id, typename Entry, typename LookUp>
QByteArray accountName(std::map<Id, QByteArray> &known, Id id, LookUp lookUp, char *Entry::*name)
{
    QByteArray &result = known[id];
    if (result.isEmpty()) {
        constexpr qsizetype kBufferBytes = 65536;
        QByteArray buffer(kBufferBytes, Qt::Uninitialized);
        Entry entry{};
        Entry *found = nullptr;
        lookUp(id, &entry, buffer.data(), kBufferBytes, &found);
        result = found != nullptr ? QByteArray(entry.*name) : QByteArray::number(id);
    }
    return result;
}

} // namespace

QByteArrayList barredMounts(const config::Config &config, const std::vector<MountEntry> &table)
{
    QByteArrayList paths;
    for (const MountEntry &mount : table) {
        if (isSharedType(mount.fileSystemType.constData()) || mount.fileSystemType == "autofs"
            || mount.root.contains("/systemd/inaccessible")
            || mount.root.contains("/systemd-private-"))
            paths += mount.mountPoint;
    }
    for (const drivers::DriverConfig &driver : config.drivers) {
        for (const QString &path : drivers::mountsOf(driver))
            paths += QFile::encodeName(path);
    }
    return paths;
}

std::vector<ScannedTree> FileScanner::scan(const config::Config &config)
{
    auto hashes = std::move(m_hashes);
    *this = {};
    m_previousHashes = std::move(hashes);
    m_mounts = readMountTable();
    m_barredMounts = barredMounts(config, m_mounts);
    std::vector<ScannedTree> trees;
    for (const config::ListedPath &listed : config::listedPaths(config)) {
        const std::pair counts(m_entryCount, m_byteCount);
        trees.push_back({listed, scanTree(listed, config)});
        if (!trees.back().entries) // It must not use up the limits of the other paths.
            std::tie(m_entryCount, m_byteCount) = counts;
    }
    m_previousHashes.clear();
    return trees;
}

Result<Manifest> FileScanner::scanTree(
    const config::ListedPath &listed, const config::Config &config)
{
    const QString barred = u"is shared storage, a driver's mount, or hidden from clustd's unit"_s;
    if (leadsThrough(listed.path, m_barredMounts))
        return refuseEntry(listed.path, barred);
    const Result<Location> location = locate(listed.path, listed.path);
    if (!location)
        return fail(location.error());
    Manifest manifest;
    if (!location->directory.isOpen())
        return manifest;
    const QByteArray &resolved = location->resolvedPath;
    if (const QString why = config::whyNotSynchronized(resolved, config); !why.isEmpty())
        return refuseEntry(listed.path, why);
    for (const QByteArray &mount : std::as_const(m_barredMounts)) {
        if (config::isAtOrBelow(mount, resolved)
            && listed.covers(listed.path + mount.mid(resolved.size())))
            return refuseEntry(mount, barred);
    }
    if (const Result<void> added
        = addEntry(location->directory.get(), listed.path, listed, manifest);
        !added)
        return fail(added.error());
    for (const MountEntry &mount : m_mounts) {
        const auto found = manifest.find(listed.path + mount.mountPoint.mid(resolved.size()));
        if (found != manifest.end() && config::isAtOrBelow(mount.mountPoint, resolved))
            found->second.isMountPoint = true;
    }
    return manifest;
}

Result<void> FileScanner::addEntry(
    int directory, const QByteArray &path, const config::ListedPath &listed, Manifest &manifest)
{
    const QByteArray name = path.mid(path.lastIndexOf('/') + 1);
    if (name == "PG_VERSION" || name == "ibdata1")
        return refuseEntry(path.left(path.lastIndexOf('/')), u"holds the data of a database"_s);
    if (++m_entryCount > kEntriesMax || path.count('/') > kScanDepthMax)
        return refuseEntry(listed.path,
            u"does not fit into the limit of %1 files for all paths, in %2 levels"_s
                .arg(kEntriesMax)
                .arg(kScanDepthMax));
    const Result<FileState> state = read(directory, name, path);
    if (!state)
        return fail(state.error());
    m_byteCount += state->size;
    if (state->kind != FileState::Kind::Absent)
        manifest[path] = *state;
    if (state->kind != FileState::Kind::Directory)
        return {};
    Descriptor opened = openEntry(directory, name, O_RDONLY | O_DIRECTORY);
    const std::unique_ptr<DIR, int (*)(DIR *)> listing(
        opened.isOpen() ? ::fdopendir(opened.get()) : nullptr, ::closedir);
    if (!listing)
        return fileFailure(path, "cannot be listed");
    const int inner = opened.release();
    for (;;) {
        errno = 0;
        const dirent *entry = ::readdir(listing.get());
        if (entry == nullptr)
            return errno == 0 ? Result<void>() : fileFailure(path, "cannot be listed");
        const QByteArray child = path + '/' + static_cast<const char *>(entry->d_name);
        if (child.endsWith("/.") || child.endsWith("/.."))
            continue;
        if (Result<void> added
            = listed.excludes(child) ? Result<void>() : addEntry(inner, child, listed, manifest);
            !added)
            return added;
        if (const auto found = manifest.find(child);
            found == manifest.end() || found->second.holdsExceptions)
            manifest[path].holdsExceptions = true;
    }
}

Result<FileState> FileScanner::read(int directory, const QByteArray &name, const QByteArray &path)
{
    struct stat status = {};
    if (readAsPermitted(directory,
            [&] { return ::fstatat(directory, name.constData(), &status, AT_SYMLINK_NOFOLLOW); })
        != 0)
        return errno == ENOENT ? Result<FileState>() : fileFailure(path, "cannot be read");
    FileState state{FileState::Kind::Directory, status.st_mode & ALLPERMS,
        accountName(m_userNames, status.st_uid, ::getpwuid_r, &passwd::pw_name),
        accountName(m_groupNames, status.st_gid, ::getgrgid_r, &group::gr_name)};
    if (S_ISDIR(status.st_mode))
        return state;
    state.modifiedAt = status.st_mtime;
    if (S_ISLNK(status.st_mode)) {
        state.kind = FileState::Kind::Link;
        state.content = linkTarget(directory, name);
    } else if (!S_ISREG(status.st_mode)) {
        return FileState();
    } else if (status.st_size > kBytesMax - m_byteCount) {
        return refuseEntry(path, u"exceeds the limit of 1 GiB for all files"_s);
    } else {
        state.kind = FileState::Kind::File;
        state.size = status.st_size;
        state.content = hashOf(directory, name, status);
    }
    return state.content.isEmpty() ? fileFailure(path, "cannot be read") : Result<FileState>(state);
}

QByteArray FileScanner::hashOf(int directory, const QByteArray &name, const struct stat &status)
{
    const InodeVersion version{status.st_dev, status.st_ino, status.st_size, status.st_ctim.tv_sec,
        status.st_ctim.tv_nsec};
    m_hashes.insert(m_previousHashes.extract(version));
    if (const auto known = m_hashes.find(version); known != m_hashes.end())
        return known->second;
    m_hasHashed = true;
    // A second write within the resolution of the file system's clock would leave no trace.
    const bool isSettled = std::abs(std::time(nullptr) - status.st_ctime) > 2;
    const Descriptor file = openEntry(directory, name, O_RDONLY);
    struct stat opened = {};
    if (!file.isOpen() || ::fstat(file.get(), &opened) != 0)
        return {};
    errno = ESTALE; // Another file's content must not get this file's owner.
    QByteArray hash = opened.st_ino == status.st_ino ? hashAndCopy(file.get()) : QByteArray();
    if (isSettled && !hash.isEmpty())
        m_hashes[version] = hash;
    return hash;
}

std::vector<ScannedTree> readableTrees(const std::vector<ScannedTree> &trees)
{
    std::vector<ScannedTree> readable;
    std::ranges::copy_if(trees, std::back_inserter(readable), [&trees](const ScannedTree &tree) {
        return std::ranges::all_of(trees, [&tree](const ScannedTree &inner) {
            return inner.entries || !config::isAtOrBelow(inner.listed.path, tree.listed.path);
        });
    });
    return readable;
}

Result<Manifest> mergeTrees(const std::vector<ScannedTree> &trees)
{
    Manifest manifest;
    for (const ScannedTree &tree : trees) {
        if (!tree.entries)
            return fail(tree.entries.error());
        manifest.insert(tree.entries->begin(), tree.entries->end());
    }
    return manifest;
}

} // namespace clustd::files
