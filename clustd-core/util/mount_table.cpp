#include "util/mount_table.h"

#include "util/read_file.h"

#include <QList>

#include <algorithm>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

bool MountEntry::isFuseStorage() const
{
    static const QList<QByteArray> others{"fusectl", "fuse.lxcfs", "fuse.gvfsd-fuse", "fuse.portal",
        "fuse.snapfuse", "fuse.fuse-overlayfs"};
    return fileSystemType.startsWith("fuse") && !others.contains(fileSystemType);
}

std::vector<MountEntry> parseMountTable(const QByteArray &mountInfo)
{
    const auto unescape = [](QByteArray path) {
        path.replace("\\040", " ").replace("\\011", "\t").replace("\\012", "\n");
        return path.replace("\\134", "\\");
    };
    std::vector<MountEntry> mounts;
    for (const QByteArray &line : mountInfo.split('\n')) {
        // proc(5): id parent major:minor root mount-point options [tags] - type source options
        const QList<QByteArray> fields = line.split(' ');
        if (const qsizetype dash = fields.indexOf("-", 6); dash > 0)
            mounts.push_back({unescape(fields[3]), unescape(fields[4]), fields.value(dash + 1),
                fields[0].toInt()});
    }
    return mounts;
}

std::vector<MountEntry> readMountTable()
{
    return parseMountTable(readFileOrEmpty(u"/proc/self/mountinfo"_s));
}

bool isMountPoint(const QByteArray &path)
{
    return std::ranges::count(readMountTable(), path, &MountEntry::mountPoint) > 0;
}

} // namespace clustd
