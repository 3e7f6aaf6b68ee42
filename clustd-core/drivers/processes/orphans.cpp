#include "drivers/processes/orphans.h"

#include "util/assert.h"
#include "util/clock.h"
#include "util/process_stat.h"

#include <QSocketNotifier>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <mutex>
#include <vector>

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace clustd::drivers {
namespace {

constexpr Duration kForkRefusalGrace = std::chrono::minutes(1);
thread_local Instant firstForkRefusal = kNever; ///< The first since the last success.
thread_local Instant lastForkRefusal = Instant::min();

/// Process numbers are of the whole process, so this is too.
struct Awaited
{
    std::mutex mutex;
    std::vector<pid_t> pids;

    static Awaited &all()
    {
        static Awaited awaited;
        return awaited;
    }
    void forget(pid_t pid) { pids.erase(std::remove(pids.begin(), pids.end(), pid), pids.end()); }
    [[nodiscard]] bool has(pid_t pid) const
    {
        return std::find(pids.begin(), pids.end(), pid) != pids.end() || getsid(pid) == getsid(0);
    }
};

int s_ended = -1; ///< eventfd(2); a handler may only touch what is async-signal-safe
struct sigaction s_before = {};

void onChildEnded(int number, siginfo_t *info, void *context)
{
    const int saved = errno;
    const std::uint64_t one = 1;
    [[maybe_unused]] const ssize_t written = ::write(s_ended, &one, sizeof one);
    if ((s_before.sa_flags & SA_SIGINFO) != 0)
        s_before.sa_sigaction(number, info, context);
    else if (s_before.sa_handler != SIG_DFL && s_before.sa_handler != SIG_IGN)
        s_before.sa_handler(number);
    errno = saved;
}

/// Readable when a child has ended. For as long as the process lives.
int childrenEnded()
{
    static const int fd = [] {
        s_ended = ::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        CLUSTD_ASSERT(s_ended >= 0);
        struct sigaction action = {};
        action.sa_sigaction = onChildEnded;
        action.sa_flags = SA_SIGINFO | SA_RESTART | SA_NOCLDSTOP;
        sigemptyset(&action.sa_mask);
        sigaction(SIGCHLD, &action, &s_before);
        return s_ended;
    }();
    return fd;
}

} // namespace

void adoptOrphans()
{
    ::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
}

pid_t forkAwaited()
{
    // Held over the fork, so that no reaper meets the child before it is known.
    Awaited &awaited = Awaited::all();
    awaited.mutex.lock();
    const pid_t pid = ::_Fork();
    if (pid == 0)
        return 0; // with the lock: only exec follows
    if (pid > 0)
        awaited.pids.push_back(pid);
    const int number = errno;
    awaited.mutex.unlock();
    if (pid < 0)
        lastForkRefusal = clusterNow();
    firstForkRefusal = pid < 0 ? std::min(firstForkRefusal, lastForkRefusal) : kNever;
    errno = number;
    return pid;
}

bool wasForkRefusedSince(Instant begin)
{
    return lastForkRefusal >= begin && lastForkRefusal - kForkRefusalGrace < firstForkRefusal;
}

bool isAwaited(pid_t pid)
{
    const std::lock_guard lock(Awaited::all().mutex);
    return Awaited::all().has(pid);
}

pid_t reapAwaited(pid_t pid, int &status)
{
    Awaited &awaited = Awaited::all();
    const std::lock_guard lock(awaited.mutex);
    const pid_t reaped = ::waitpid(pid, &status, WNOHANG);
    if (reaped == pid)
        awaited.forget(pid);
    return reaped;
}

void abandonAwaited(pid_t pid)
{
    {
        Awaited &awaited = Awaited::all();
        const std::lock_guard lock(awaited.mutex);
        // One that was killed before its session began would be taken for somebody else's.
        ::waitpid(pid, nullptr, WNOHANG);
        awaited.forget(pid);
    }
    OrphanReaper::reap(); // Its SIGCHLD may have come already.
}

OrphanReaper::OrphanReaper(QObject *parent)
    : QObject(parent)
    // A descriptor of its own: Qt takes one notifier for each.
    , m_ended(new QSocketNotifier(
          ::fcntl(childrenEnded(), F_DUPFD_CLOEXEC, 0), QSocketNotifier::Read, this))
{
    connect(m_ended, &QSocketNotifier::activated, this, [] {
        std::uint64_t times = 0;
        [[maybe_unused]] const ssize_t size = ::read(childrenEnded(), &times, sizeof times);
        reap();
    });
}

OrphanReaper::~OrphanReaper()
{
    const auto fd = int(m_ended->socket());
    delete m_ended;
    ::close(fd);
}

void OrphanReaper::reap()
{
    const Awaited &awaited = Awaited::all();
    const std::lock_guard lock(Awaited::all().mutex);
    for (;;) {
        siginfo_t ended{};
        if (::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) != 0 || ended.si_pid == 0)
            return;
        if (awaited.has(ended.si_pid))
            break;
        ::waitpid(ended.si_pid, nullptr, WNOHANG);
    }
    // Behind one that is awaited the kernel shows no other.
    for (const pid_t pid : childrenOf(::getpid())) {
        if (!awaited.has(pid))
            ::waitpid(pid, nullptr, WNOHANG);
    }
}

} // namespace clustd::drivers
