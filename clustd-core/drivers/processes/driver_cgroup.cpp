#include "drivers/processes/driver_cgroup.h"

#include "drivers/processes/control_group.h"
#include "drivers/processes/process_table.h"
#include "util/descriptor.h"
#include "util/error.h"
#include "util/log_categories.h"
#include "util/mount_table.h"
#include "util/read_file.h"

#include <QFile>

#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

/// Directory of the cgroup that this process is in, or nothing.
std::optional<QByteArray> ownDirectory()
{
    const QByteArray inside = controlGroupOf(::getpid());
    // Outside of our cgroup namespace the path starts with "/..".
    if (inside.isEmpty() || inside.startsWith("/.."))
        return std::nullopt;
    for (const MountEntry &mount : readMountTable()) {
        if (mount.fileSystemType != "cgroup2")
            continue;
        const QByteArray root = mount.root == "/" ? QByteArray() : mount.root;
        if (inside == root || inside.startsWith(root + '/'))
            return mount.mountPoint + (inside == "/" ? QByteArray() : inside.mid(root.size()));
    }
    return std::nullopt;
}

} // namespace

bool setCgroupFrozen(const QByteArray &directory, bool isFrozen)
{
    const Descriptor file(
        ::open(QByteArray(directory + "/cgroup.freeze").constData(), O_WRONLY | O_CLOEXEC));
    return file.isOpen() && ::write(file.get(), isFrozen ? "1" : "0", 1) == 1;
}

DriverCgroup::DriverCgroup(const QByteArray &name)
{
    const std::optional<QByteArray> parent = ownDirectory();
    if (parent && ::access(parent->constData(), W_OK) == 0)
        m_path = *parent + '/' + name;
}

bool DriverCgroup::create()
{
    if (m_path.isEmpty())
        return false;
    if (::mkdir(m_path.constData(), 0755) == 0)
        return true;
    if (errno == EEXIST) {
        // A previous run has died during a suspension. Its processes must never run again.
        if (readFileOrEmpty(QFile::decodeName(m_path + "/cgroup.freeze")).startsWith('1')) {
            kill();
            setCgroupFrozen(m_path, false);
        }
        return true;
    }
    if (!std::exchange(m_isWarned, true)) {
        qCWarning(lcDrivers).noquote()
            << errnoText(u"cannot create cgroup %1"_s.arg(QFile::decodeName(m_path)), errno)
            << "-> identifying processes by their environment and session";
    }
    return false;
}

QList<pid_t> DriverCgroup::members() const
{
    QList<pid_t> result;
    if (m_path.isEmpty() || ::access(m_path.constData(), F_OK) != 0)
        return result;
    for (const QByteArray &directory : controlGroupSubtree(m_path))
        result += controlGroupMembers(directory);
    return result;
}

bool DriverCgroup::isPopulated() const
{
    return isControlGroupUsed(m_path);
}

void DriverCgroup::kill() const
{
    if (!m_path.isEmpty())
        killControlGroup(m_path);
}

void DriverCgroup::remove() const
{
    if (m_path.isEmpty() || ::rmdir(m_path.constData()) == 0 || errno == ENOENT)
        return;
    QList<QByteArray> groups = controlGroupSubtree(m_path);
    // A directory sorts after the one that it is in.
    std::sort(groups.begin(), groups.end(), std::greater<>());
    for (const QByteArray &directory : groups)
        ::rmdir(directory.constData());
}

} // namespace clustd::drivers
