#pragma once

#include <QByteArray>
#include <QList>

#include <vector>

namespace clustd {

struct MountEntry
{
    QByteArray root; ///< The directory of the file system that is mounted; "/" for all of it
    QByteArray mountPoint;
    QByteArray fileSystemType; ///< For example "ext4", "nfs4" or "cgroup2"
    int id = 0; ///< The kernel does not reuse it while a process still uses the mount.

    /// True if a process serves the file system, other than those of desktops and containers.
    [[nodiscard]] bool isFuseStorage() const;
    [[nodiscard]] bool isNetwork() const;
};

[[nodiscard]] std::vector<MountEntry> parseMountTable(const QByteArray &mountInfo);
/// Reads /proc/self/mountinfo. It accesses no mounted file system, so a hung one cannot block it.
[[nodiscard]] std::vector<MountEntry> readMountTable();
[[nodiscard]] bool isMountPoint(const QByteArray &path);
/// Returns true if an absolute path leads to or through one of @p directories. It follows symbolic
/// links, also dangling ones, without accessing those directories.
[[nodiscard]] bool leadsThrough(const QByteArray &path, const QList<QByteArray> &directories);
/// Returns true if an absolute path leads through a network, FUSE or automatic mount other than the
/// root file system. It follows symbolic links without accessing such a mount.
[[nodiscard]] bool crossesRemoteMount(
    const QByteArray &path, const std::vector<MountEntry> &mounts);

} // namespace clustd
