#include "util/mount_table.h"

#include "util/file_system_types.h"
#include "util/read_file.h"

#include <QList>

#include <algorithm>
#include <array>
#include <climits>

#include <unistd.h>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

bool MountEntry::isFuseStorage() const
{
    return isFuseStorageType(fileSystemType.constData());
}

bool MountEntry::isNetwork() const
{
    return isNetworkType(fileSystemType.constData());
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

bool leadsThrough(const QByteArray &path, const QList<QByteArray> &directories)
{
    constexpr int kSymlinksMax = 40; // path_resolution(7)
    QList<QByteArray> remaining = path.split('/');
    QByteArray directory;
    for (int symlinks = 0; !remaining.isEmpty() && symlinks <= kSymlinksMax;) {
        const QByteArray name = remaining.takeFirst();
        if (name == "..")
            directory.truncate(directory.lastIndexOf('/'));
        if (name.isEmpty() || name == "." || name == "..")
            continue;
        const QByteArray next = directory + '/' + name;
        if (directories.contains(next))
            return true;
        std::array<char, PATH_MAX + 1> target{};
        if (::readlink(next.constData(), target.data(), PATH_MAX) <= 0) {
            directory = next;
            continue;
        }
        ++symlinks;
        remaining = QByteArray(target.data()).split('/') + remaining;
        if (target.front() == '/')
            directory.clear();
    }
    return false;
}

bool crossesRemoteMount(const QByteArray &path, const std::vector<MountEntry> &mounts)
{
    QList<QByteArray> remote;
    for (const MountEntry &mount : mounts) {
        if (mount.isNetwork() || mount.isFuseStorage() || mount.fileSystemType == "autofs")
            remote += mount.mountPoint;
    }
    return leadsThrough(path, remote);
}

} // namespace clustd
