#include "drivers/contract/timer_limits.h"

#include <algorithm>

namespace clustd::drivers {

using namespace std::chrono_literals;

std::chrono::milliseconds timerSpan(Duration duration)
{
    return std::clamp<std::chrono::milliseconds>(
        std::chrono::ceil<std::chrono::milliseconds>(duration), 0ms, std::chrono::hours(24 * 20));
}

} // namespace clustd::drivers
