#include "commands/doctor_checks.h"
#include "config/instance.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/processes/process_table.h"
#include "drivers/systemd/wrapper_unit.h"
#include "util/descriptor.h"
#include "util/mount_table.h"
#include "util/read_file.h"
#include "util/shell_quoted.h"

#include <QFile>
#include <QProcess>

#include <algorithm>

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// The kernel does not say which process serves a FUSE mount, so this looks for a process of the
/// driver that has the mount point as an argument.
bool runsFuseClient(const drivers::DriverConfig &driver, const QByteArray &mountPoint)
{
    QList<QByteArray> cgroupEnds{':' + driver.name.toUtf8()};
    for (const drivers::ExclusiveResource &resource : driver.type->owned(driver.own))
        cgroupEnds += '/' + resource.name.toUtf8();
    return std::ranges::any_of(allProcessIds(), [&](pid_t pid) {
        const QByteArray cgroup = drivers::controlGroupOf(pid);
        return std::ranges::any_of(cgroupEnds, [&](const QByteArray &end) {
            return cgroup.endsWith(end);
        }) && readProcFile(pid, "cmdline").split('\0').contains(mountPoint);
    });
}

bool isMountFenced(const MountEntry &mount, const config::Config &config)
{
    const QString path = QFile::decodeName(mount.mountPoint);
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (drivers::providedMount(driver) == path)
            return driver.needsLease();
    }
    return mount.isFuseStorage()
        && std::ranges::any_of(config.drivers, [&](const drivers::DriverConfig &driver) {
               return driver.needsLease() && !drivers::mountsOf(driver).contains(path)
                   && runsFuseClient(driver, mount.mountPoint);
           });
}

bool isWritableBareDirectory(const QByteArray &path, const std::vector<MountEntry> &mounts)
{
    // A directory on a network mount is not opened, because that could hang.
    if (std::ranges::any_of(mounts, [&path](const MountEntry &mount) {
            return mount.mountPoint == path
                || ((mount.isNetwork() || mount.isFuseStorage())
                    && path.startsWith(mount.mountPoint + '/'));
        }))
        return false;
    const Descriptor directory(
        ::open(path.constData(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    int flags = 0;
    return directory.isOpen() && ::ioctl(directory.get(), FS_IOC_GETFLAGS, &flags) == 0
        && (flags & FS_IMMUTABLE_FL) == 0;
}

/// G12: systemd looks up these paths before it runs any command of clustd's unit.
QList<Finding> examineSandboxPaths(
    const config::Config &config, const std::vector<MountEntry> &mounts)
{
    const std::optional<config::Instance> instance = config::Instance::ofFile(config.file);
    if (!instance)
        return {};
    const QString unit = instance->systemdUnitName();
    QList<Finding> list;
    for (const QString &entry :
        QProcess::splitCommand(drivers::unitProperty(unit, u"ReadWritePaths"_s))) {
        const QString path = entry.mid(entry.indexOf(u'/'));
        if (crossesRemoteMount(QFile::encodeName(path), mounts))
            list.push_back({u"mount"_s, Health::Warning,
                u"ReadWritePaths= of %1 names %2, which is on a network or FUSE mount: while that mount is broken, systemd can neither start clustd nor fence after its crash"_s
                    .arg(unit, path),
                u"run 'systemctl edit %1', and name the local directory above the mount point instead"_s
                    .arg(unit)});
    }
    return list;
}

} // namespace

QList<Finding> examineMounts(const config::Config &config)
{
    QStringList used;
    bool hasFencedProcesses = false;
    for (const drivers::DriverConfig &driver : config.drivers) {
        used += drivers::mountsOf(driver);
        hasFencedProcesses
            = hasFencedProcesses || (driver.needsLease() && driver.type->hasProcesses());
    }
    used.removeDuplicates();
    const std::vector<MountEntry> mounts = readMountTable();
    QList<Finding> list = examineSandboxPaths(config, mounts);
    for (const MountEntry &mount : mounts) {
        const QString path = QFile::decodeName(mount.mountPoint);
        const bool canBlock = used.contains(path) ? mount.isNetwork() || mount.isFuseStorage()
                                                  : mount.isNetwork() && hasFencedProcesses;
        if (canBlock && !isMountFenced(mount, config))
            list.push_back({u"mount"_s, Health::Warning,
                u"the network mount %1 (%2) is outside the fence: a process that waits for it may "
                u"survive SIGKILL, and its write may land after a failover"_s.arg(
                    path, QString::fromLatin1(mount.fileSystemType)),
                u"if the service writes there, mount it with an earlier driver that runs only on "
                u"the master"_s});
    }
    for (const QString &path : std::as_const(used)) {
        if (isWritableBareDirectory(QFile::encodeName(path), mounts))
            list.push_back({u"mount"_s, Health::Warning,
                u"%1 is writable while nothing is mounted there, and the next mount would hide "
                u"those files"_s.arg(path),
                u"run 'chattr +i %1' while it is not mounted"_s.arg(shellQuoted(path))});
    }
    return list;
}

} // namespace clustd::daemon
