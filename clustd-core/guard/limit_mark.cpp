#include "guard/limit_mark.h"

#include "guard/process_scan.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>

#include <sys/resource.h>

namespace clustd::guard {
namespace {

/// The range lies below that of the checks' tags, and is positive as a signed number.
constexpr LimitMark kLimitMarkMin = ULONG_MAX / 4;
constexpr LimitMark kLimitMarkCount = ULONG_MAX / 8;

void setSoftLimit(int resource, LimitMark mark)
{
    if (rlimit limit{}; getrlimit(resource, &limit) == 0) {
        limit = {mark, std::max<rlim_t>(limit.rlim_max, mark)};
        setrlimit(resource, &limit);
    }
}

} // namespace

LimitMark limitMarkFor(std::string_view entry)
{
    return kLimitMarkMin + std::hash<std::string_view>()(entry) % kLimitMarkCount;
}

void setGuardLimitMark(LimitMark mark)
{
    setSoftLimit(RLIMIT_RSS, mark);
}

void setDriverLimitMark(LimitMark mark)
{
    setSoftLimit(RLIMIT_LOCKS, mark);
}

LimitMark readDriverLimitMark(pid_t pid)
{
    rlimit limit{};
    if (prlimit(pid, RLIMIT_LOCKS, nullptr, &limit) != 0 && errno != ESRCH) {
        // The file is slower, but needs no privilege for another user's process.
        std::array<char, 2048> text{};
        std::array<char, 64> path{};
        std::snprintf(path.data(), path.size(), "/proc/%d/limits", pid);
        readWhole(path.data(), std::span(text).first(text.size() - 1));
        limit.rlim_cur
            = std::strtoul(valueAfter(text.data(), "Max file locks").data(), nullptr, 10);
    }
    return limit.rlim_cur - kLimitMarkMin < kLimitMarkCount ? static_cast<LimitMark>(limit.rlim_cur)
                                                            : 0;
}

} // namespace clustd::guard
