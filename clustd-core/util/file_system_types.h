#pragma once

#include <algorithm>
#include <array>
#include <string_view>

/// Classifies file systems by the type that /proc/PID/mountinfo shows. Nothing here allocates.
namespace clustd {

/// Whether a process serves the file system, other than those of desktops and containers.
[[nodiscard]] inline bool isFuseStorageType(std::string_view type)
{
    constexpr std::array<std::string_view, 6> kOthers{"fusectl", "fuse.lxcfs", "fuse.gvfsd-fuse",
        "fuse.portal", "fuse.snapfuse", "fuse.fuse-overlayfs"};
    return type.starts_with("fuse") && std::ranges::count(kOthers, type) == 0;
}

[[nodiscard]] inline bool isNetworkType(std::string_view type)
{
    constexpr std::array<std::string_view, 13> kTypes{"nfs", "nfs4", "cifs", "smb3", "ceph",
        "lustre", "beegfs", "fuse.glusterfs", "fuse.ceph-fuse", "fuse.sshfs", "fuse.juicefs",
        "fuse.s3fs", "fuse.rclone"};
    return std::ranges::count(kTypes, type) > 0;
}

/// Whether another machine may use the same files at the same time.
[[nodiscard]] inline bool isSharedType(std::string_view type)
{
    constexpr std::array<std::string_view, 6> kTypes{
        "gfs2", "ocfs2", "gpfs", "afs", "9p", "virtiofs"};
    return isNetworkType(type) || isFuseStorageType(type) || std::ranges::count(kTypes, type) > 0;
}

} // namespace clustd
