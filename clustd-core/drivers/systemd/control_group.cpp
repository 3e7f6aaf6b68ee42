#include "drivers/systemd/control_group.h"

#include <QDirIterator>
#include <QFile>

#include <csignal>

#include <fcntl.h>
#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

/// Files of /proc and cgroups have no size: read until the end.
QByteArray readKernelFile(const QByteArray &path)
{
    QFile file(QFile::decodeName(path));
    return file.open(QIODevice::ReadOnly | QIODevice::Unbuffered) ? file.readAll() : QByteArray();
}

/// Where the tree is mounted in which systemd keeps its units.
QByteArray findTree()
{
    for (const QByteArray &line : readKernelFile("/proc/self/mountinfo").split('\n')) {
        // proc(5): id parent major:minor root mount-point options [tags] - type source options
        const QList<QByteArray> fields = line.split(' ');
        if (fields.size() > 4 && fields[3] == "/" && line.contains(" - cgroup2 "))
            return fields[4];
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

void killControlGroup(const QByteArray &directory)
{
    const int fd = ::open(QByteArray(directory + "/cgroup.kill").constData(), O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return signalControlGroup(directory, SIGKILL);
    [[maybe_unused]] const ssize_t written = ::write(fd, "1", 1);
    ::close(fd);
}

void signalControlGroup(const QByteArray &directory, int signal)
{
    const auto tell = [signal](const QByteArray &group) {
        for (const pid_t pid : controlGroupMembers(group))
            ::kill(pid, signal);
    };
    tell(directory);
    QDirIterator below(QFile::decodeName(directory), QDir::Dirs | QDir::NoDotAndDotDot,
        QDirIterator::Subdirectories);
    while (below.hasNext())
        tell(QFile::encodeName(below.next()));
}

QList<pid_t> controlGroupMembers(const QByteArray &directory)
{
    QList<pid_t> members;
    for (const QByteArray &line : readKernelFile(directory + "/cgroup.procs").split('\n')) {
        if (const int pid = line.toInt(); pid > 0)
            members += pid;
    }
    return members;
}

bool isControlGroupUsed(const QByteArray &directory)
{
    return !directory.isEmpty()
        && readKernelFile(directory + "/cgroup.events").contains("populated 1");
}

} // namespace clustd::drivers
