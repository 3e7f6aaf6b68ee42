#include "provisioning/programs.h"

#include "provisioning/deferred_signals.h"

namespace clustd::provisioning {

bool waitUnlessInterrupted(const std::function<bool()> &isDone, std::chrono::milliseconds span)
{
    bool hasSucceeded = false;
    const auto isOver = [&] {
        hasSucceeded = isDone();
        return hasSucceeded || DeferredSignals::isInterrupted();
    };
    return waitUntil(isOver, span) && hasSucceeded;
}

} // namespace clustd::provisioning
