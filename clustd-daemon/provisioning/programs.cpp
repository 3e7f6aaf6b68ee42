#include "provisioning/programs.h"

#include "provisioning/deferred_signals.h"

namespace clustd::provisioning {

bool waitUnlessInterrupted(const std::function<bool()> &isDone, std::chrono::milliseconds timeout)
{
    bool hasSucceeded = false;
    const auto isOver = [&] {
        hasSucceeded = isDone();
        return hasSucceeded || DeferredSignals::isInterrupted();
    };
    return waitUntil(isOver, timeout) && hasSucceeded;
}

} // namespace clustd::provisioning
