#include "util/priority.h"

#include "util/capability.h"

#include <cerrno>
#include <string_view>

#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

namespace clustd {

void raiseThreadPriority()
{
    raisePriorityOf(0);
}

void raisePriorityOf(pid_t thread)
{
    const sched_param ordinary{};
    if (sched_setscheduler(thread, SCHED_OTHER | SCHED_RESET_ON_FORK, &ordinary) == 0)
        setpriority(PRIO_PROCESS, static_cast<id_t>(thread), PRIO_MIN);
}

void raiseSessionPriority()
{
    const int file
        = getsid(0) == getpid() ? open("/proc/self/autogroup", O_WRONLY | O_CLOEXEC) : -1;
    if (file < 0)
        return;
    // Retry the write to /proc/self/autogroup. Without CAP_SYS_ADMIN, the kernel accepts only one
    // such write per 100 ms on the whole machine.
    constexpr int kAttempts = 3;
    constexpr useconds_t kRetryInterval = 110'000;
    constexpr std::string_view kNice = "-20";
    for (int attempt = 1;
         write(file, kNice.data(), kNice.size()) < 0 && errno == EAGAIN && attempt < kAttempts;
         ++attempt)
        usleep(kRetryInterval);
    close(file);
}

void lockUsedMemory()
{
    rlimit limit{};
    const bool isUnlimited
        = getrlimit(RLIMIT_MEMLOCK, &limit) == 0 && limit.rlim_cur == RLIM_INFINITY;
    // Lock memory only if RLIMIT_MEMLOCK is unlimited or CAP_IPC_LOCK overrides it. Inside a user
    // namespace, the capability has no effect. mlockall() then fails harmlessly, because the
    // libraries alone exceed the usual limit.
    if (isUnlimited || hasCapability(CAP_IPC_LOCK))
        mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
}

void forbidRealtimePriority()
{
    const rlimit none{0, 0};
    ::setrlimit(RLIMIT_RTPRIO, &none);
}

} // namespace clustd
