#include "drivers/processes/control_group.h"

#include "drivers/processes/exiting_processes.h"
#include "guard/memory_release.h"
#include "util/mount_table.h"
#include "util/read_file.h"

#include <QDirIterator>
#include <QFile>

#include <csignal>

namespace clustd::drivers {
namespace {

/// Where the tree is mounted in which systemd keeps its units.
QByteArray findTree()
{
    for (const MountEntry &mount : readMountTable()) {
        if (mount.root == "/" && mount.fileSystemType == "cgroup2")
            return mount.mountPoint;
    }
    return {};
}

} // namespace

QByteArray controlGroupDirectory(const QString &controlGroup)
{
    static const QByteArray tree = findTree();
    if (tree.isEmpty() || controlGroup.size() < 2)
        return {};
    return tree + QFile::encodeName(controlGroup);
}

void killControlGroup(const QByteArray &directory, guard::SparedCleanUp spared)
{
    const QList<pid_t> members = controlGroupMembers(directory);
    if (areKilledWhileFrozen(members))
        return;
    const std::uint64_t before = guard::readKilledFrozenTime(directory.constData());
    guard::killCgroupOnce(directory.constData(), spared, guard::kRunnerFreezeTimeout);
    if (guard::readKilledFrozenTime(directory.constData()) != before)
        recordKilledWhileFrozen(members);
}

void signalControlGroup(const QByteArray &directory, int signal)
{
    for (const QByteArray &group : controlGroupSubtree(directory)) {
        for (const pid_t pid : controlGroupMembers(group))
            ::kill(pid, signal);
    }
}

QList<QByteArray> controlGroupSubtree(const QByteArray &directory)
{
    QList<QByteArray> groups{directory};
    QDirIterator below(QFile::decodeName(directory), QDir::Dirs | QDir::NoDotAndDotDot,
        QDirIterator::Subdirectories);
    while (below.hasNext())
        groups += QFile::encodeName(below.next());
    return groups;
}

QList<pid_t> controlGroupMembers(const QByteArray &directory)
{
    QList<pid_t> members;
    for (const QByteArray &line :
        readFileOrEmpty(QFile::decodeName(directory + "/cgroup.procs")).split('\n')) {
        if (const int pid = line.toInt(); pid > 0)
            members += pid;
    }
    return members;
}

bool isControlGroupUsed(const QByteArray &directory)
{
    return !directory.isEmpty()
        && readFileOrEmpty(QFile::decodeName(directory + "/cgroup.events")).contains("populated 1");
}

} // namespace clustd::drivers
