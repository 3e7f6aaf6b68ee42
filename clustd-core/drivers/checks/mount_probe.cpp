#include "drivers/checks/mount_probe.h"

#include "util/error.h"
#include "util/mount_table.h"

#include <QFile>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::array kDisconnectedErrors{ENOTCONN, ECONNABORTED, ECONNREFUSED, ESTALE, EIO,
    EHOSTDOWN, EHOSTUNREACH, ENETUNREACH, ESHUTDOWN, ENODEV};

int statfsError(const char *path)
{
    ::prctl(PR_SET_NAME, "clustd-statfs");
    struct statfs info = {};
    return ::statfs(path, &info) == 0 ? 0 : errno;
}

int fileExistsCode(const char *path)
{
    ::prctl(PR_SET_NAME, "clustd-stat");
    struct stat info = {};
    return ::stat(path, &info) == 0 ? 0 : 1;
}

/// The arguments identify a probe (G11). They include the mount, so that a probe which hangs on a
/// detached mount does not block those of its replacement.
ServiceCheck checkOfPath(const QString &path, const QString &driver)
{
    ServiceCheck check;
    check.command.argv = QStringList{path, driver};
    const QByteArray directory = QFile::encodeName(path) + '/';
    for (const MountEntry &mount : readMountTable()) {
        if (directory.startsWith(mount.mountPoint + '/'))
            check.command.argv += QString::number(mount.id);
    }
    return check;
}

} // namespace

void probeFile(ServiceProbe &probe, const QString &path, Duration timeout,
    std::function<void(const Outcome &)> then)
{
    ChildSpec spec;
    spec.function = fileExistsCode;
    probe.start(checkOfPath(path, {}), spec, timeout, std::move(then));
}

void probeMount(ServiceProbe &probe, const QString &driver, const QString &path, Duration timeout,
    std::function<void(const MountState &)> then)
{
    ChildSpec spec;
    spec.function = statfsError;
    // Otherwise the codes 126 and 127 would make the runner itself inspect the path.
    spec.exitMeaning = [](int) { return QString(); };
    const ServiceCheck check = checkOfPath(path, driver);
    probe.start(check, spec, timeout, [&probe, path, then = std::move(then)](const Outcome &) {
        const int code = probe.exitCode();
        then({code < 0 || code == ETIMEDOUT,
            std::ranges::count(kDisconnectedErrors, code) > 0
                ? errnoText(u"the mount at %1 is disconnected"_s.arg(path), code)
                : QString()});
    });
}

} // namespace clustd::drivers
