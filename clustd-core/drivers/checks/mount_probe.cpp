#include "drivers/checks/mount_probe.h"

#include "util/error.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <sys/prctl.h>
#include <sys/vfs.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::array kDisconnectedErrors{
    ENOTCONN, ECONNABORTED, ECONNREFUSED, ESTALE, EIO, EHOSTDOWN, ESHUTDOWN, ENODEV};

int statfsError(const char *path)
{
    ::prctl(PR_SET_NAME, "clustd-statfs");
    struct statfs info = {};
    return ::statfs(path, &info) == 0 ? 0 : errno;
}

} // namespace

void probeMount(ServiceProbe &probe, const QString &driver, const QString &path, Duration timeout,
    std::function<void(const MountState &)> then)
{
    ChildSpec spec;
    spec.function = statfsError;
    // Otherwise the codes 126 and 127 would make the runner itself inspect the path.
    spec.exitMeaning = [](int) { return QString(); };
    ServiceCheck check;
    check.command.argv = QStringList{path, driver};
    probe.start(check, spec, timeout, [&probe, path, then = std::move(then)](const Outcome &) {
        const int code = probe.exitCode();
        then({code < 0 || code == ETIMEDOUT,
            std::ranges::count(kDisconnectedErrors, code) > 0
                ? errnoText(u"the mount at %1 is disconnected"_s.arg(path), code)
                : QString()});
    });
}

} // namespace clustd::drivers
