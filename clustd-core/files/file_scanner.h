#pragma once

#include "config/listed_files.h"
#include "files/file_access.h"
#include "files/file_state.h"
#include "util/mount_table.h"

#include <map>
#include <tuple>
#include <vector>

#include <sys/stat.h>

namespace clustd::files {

/// One listed path. If any part of it cannot be seen, nothing is known, so that nothing counts as
/// deleted.
struct ScannedTree
{
    config::ListedPath listed;
    Result<Manifest> entries;
};

/// Reads the listed paths. It never accesses one of barredMounts(), and hashes a file again only
/// after its inode has changed. Thread: one at a time; blocks.
class FileScanner
{
public:
    /// The limits for all listed paths together.
    static constexpr int kEntriesMax = 20'000;
    static constexpr qint64 kBytesMax = qint64{1} << 30;

    [[nodiscard]] std::vector<ScannedTree> scan(const config::Config &config);
    /// Returns true if the last scan() had to read the content of a file.
    [[nodiscard]] bool hasHashed() const { return m_hasHashed; }

    /// Reads one entry. Sockets, pipes and devices count as absent.
    /// @param path names the entry in errors
    [[nodiscard]] Result<FileState> read(
        int directory, const QByteArray &name, const QByteArray &path);

private:
    /// The device, inode and size, and the time of the last change in seconds and nanoseconds.
    using InodeVersion = std::tuple<dev_t, ino_t, off_t, time_t, long>;

    [[nodiscard]] Result<Manifest> scanTree(
        const config::ListedPath &listed, const config::Config &config);
    [[nodiscard]] Result<void> addEntry(int directory, const QByteArray &path,
        const config::ListedPath &listed, Manifest &manifest);
    [[nodiscard]] QByteArray hashOf(
        int directory, const QByteArray &name, const struct stat &status);

    std::map<InodeVersion, QByteArray> m_hashes;
    std::map<InodeVersion, QByteArray> m_previousHashes;
    std::map<uid_t, QByteArray> m_userNames;
    std::map<gid_t, QByteArray> m_groupNames;
    std::vector<MountEntry> m_mounts;
    QByteArrayList m_barredMounts;
    int m_entryCount = 0;
    qint64 m_byteCount = 0;
    bool m_hasHashed = false;
};

/// Returns the mounts that may hang, that only the master has, or that hide files from clustd's
/// unit.
[[nodiscard]] QByteArrayList barredMounts(
    const config::Config &config, const std::vector<MountEntry> &table = readMountTable());

/// Returns the @p trees that can be copied. A tree is left out if it or a listed path below it is
/// unreadable, because the files there would count as deleted.
[[nodiscard]] std::vector<ScannedTree> readableTrees(const std::vector<ScannedTree> &trees);

/// Returns the entries of all @p trees, or the first error.
[[nodiscard]] Result<Manifest> mergeTrees(const std::vector<ScannedTree> &trees);

} // namespace clustd::files
