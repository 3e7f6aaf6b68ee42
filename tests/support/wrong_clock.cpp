// A preloaded library that moves the wall clock of a process by WRONG_CLOCK_SECONDS.

#include <cstdlib>
#include <ctime>

#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

namespace {

long shiftSeconds()
{
    const char *text = std::getenv("WRONG_CLOCK_SECONDS");
    return text != nullptr ? std::strtol(text, nullptr, 10) : 0;
}

} // namespace

// The assembler labels give the functions the names of the C library's.
int shiftedClockTime(clockid_t clock, timespec *time) __asm__("clock_gettime");
int shiftedTimeOfDay(timeval *time, void *zone) __asm__("gettimeofday");

int shiftedClockTime(clockid_t clock, timespec *time)
{
    const long result = syscall(SYS_clock_gettime, clock, time);
    if (result == 0 && clock == CLOCK_REALTIME)
        time->tv_sec += shiftSeconds();
    return static_cast<int>(result);
}

int shiftedTimeOfDay(timeval *time, void *zone)
{
    const long result = syscall(SYS_gettimeofday, time, zone);
    if (result == 0)
        time->tv_sec += shiftSeconds();
    return static_cast<int>(result);
}
