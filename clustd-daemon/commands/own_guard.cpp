#include "commands/own_guard.h"

#include "guard/plan_file.h"
#include "guard/process_scan.h"
#include "plan_directory.h"
#include "util/trusted_file.h"

#include <QFile>

#include <algorithm>
#include <climits>
#include <utility>

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

QString whyNoDaemon(const config::Config &config)
{
    for (const QString &directory : planDirectories(config)) {
        const auto trouble = guard::troubleOn(QFile::encodeName(directory).toStdString());
        if (!trouble)
            continue;
        const QString what = QString::fromStdString(trouble->what);
        return trouble->isPlanLeft
            ? u"%1; clustd retries, and starts no daemon until that succeeds. Fix the cause, or "
              u"make sure that the service is not running, stop clustd, delete %2/plan and start "
              u"clustd"_s.arg(what, directory)
            : what + u"; clustd's log shows why the daemon exited"_s;
    }
    return {};
}

Result<std::optional<OwnGuard>> OwnGuard::find(const config::Config &config)
{
    for (const QString &directory : planDirectories(config)) {
        const auto guard = guard::runningGuard(QFile::encodeName(directory).toStdString());
        if (!guard)
            return fail(toError(guard.error(), directory, ErrorCode::Forbidden));
        if (!*guard)
            continue;
        std::optional<OwnGuard> found = of((*guard)->pid);
        // The number may have gone to another process between the look and the open.
        const std::optional<guard::ProcessStat> stat = guard::readProcessStat((*guard)->pid);
        if (found && stat && stat->start == (*guard)->start)
            return found;
    }
    return std::optional<OwnGuard>();
}

std::optional<OwnGuard> OwnGuard::of(pid_t pid)
{
    const int handle = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
    return handle >= 0 ? std::optional(OwnGuard(pid, handle)) : std::nullopt;
}

OwnGuard::OwnGuard(OwnGuard &&other) noexcept
    : m_pid(other.m_pid)
    , m_handle(std::exchange(other.m_handle, -1))
{
}

OwnGuard::~OwnGuard()
{
    if (m_handle >= 0)
        ::close(m_handle);
}

bool OwnGuard::signal(int number) const
{
    return syscall(SYS_pidfd_send_signal, m_handle, number, nullptr, 0) == 0;
}

bool OwnGuard::waitForEnd(Duration most) const
{
    pollfd watched{m_handle, POLLIN, 0};
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(most).count();
    return poll(&watched, 1, static_cast<int>(std::min<std::int64_t>(ms, INT_MAX))) == 1;
}

} // namespace clustd::daemon
