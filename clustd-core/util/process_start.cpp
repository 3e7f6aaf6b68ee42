#include "util/process_start.h"

#include <algorithm>
#include <climits>

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd {
namespace {

constexpr std::array kEnding{SIGTERM, SIGINT};

template <std::size_t size> void change(int how, const std::array<int, size> &signals)
{
    sigset_t set;
    sigemptyset(&set);
    for (const int signal : signals)
        sigaddset(&set, signal);
    sigprocmask(how, &set, nullptr);
}

} // namespace

void openStandardStreams()
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
        if (fcntl(fd, F_GETFD) >= 0 || errno != EBADF)
            continue;
        // The lowest free number is given, so it is this one. Without /dev/null any file does that
        // takes no data: then printing fails, but harms nothing.
        if (open("/dev/null", O_RDWR) < 0)
            (void)open("/", O_PATH);
    }
}

void holdHarmlessSignals()
{
    change(SIG_BLOCK, kMeaninglessSignals);
    change(SIG_BLOCK, kAnsweredLater);
}

void addEndingSignals(sigset_t &mask)
{
    for (const int signal : kEnding)
        sigaddset(&mask, signal);
}

void releaseSignals()
{
    change(SIG_UNBLOCK, kMeaninglessSignals);
    change(SIG_UNBLOCK, kAnsweredLater);
    change(SIG_UNBLOCK, kEnding);
}

void becomeOrdinaryProcess()
{
    struct sigaction byDefault = {};
    byDefault.sa_handler = SIG_DFL;
    for (int signal = 1; signal < NSIG; ++signal)
        sigaction(signal, &byDefault, nullptr);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);

    const sched_param ordinary{};
    if (sched_getscheduler(0) != SCHED_OTHER)
        sched_setscheduler(0, SCHED_OTHER, &ordinary);

    umask(S_IWGRP | S_IWOTH);
    // Lowering it below what an administrator has set needs CAP_SYS_RESOURCE; raising never does.
    const int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (score >= 0) {
        [[maybe_unused]] const ssize_t written = write(score, "0", 1);
        close(score);
    }
}

void closeInheritedDescriptors(int kept)
{
    const int first = STDERR_FILENO + 1;
    const auto range = [](unsigned int from, unsigned int to) {
        return from > to || ::syscall(SYS_close_range, from, to, 0U) == 0;
    };
    const auto below = static_cast<unsigned int>(kept - 1);
    const auto above = static_cast<unsigned int>(kept + 1);
    if (range(static_cast<unsigned int>(first), below) && range(above, UINT_MAX))
        return;
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    const int end = static_cast<int>(std::min<rlim_t>(limit.rlim_cur, 65536));
    for (int fd = first; fd < end; ++fd) {
        if (fd != kept)
            ::close(fd);
    }
}

} // namespace clustd
