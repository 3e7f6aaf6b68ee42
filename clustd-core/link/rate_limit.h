#pragma once

#include "link/limits.h"
#include "util/token_bucket.h"

namespace clustd::link {

/// What one client may send, over all its connections and beyond them: who is closed for too much
/// and comes again finds it as it left it. Thread: that of its links.
struct RateLimit
{
    TokenBucket links{kClientLinksPerSecond, kClientLinksPerSecond};
    TokenBucket frames{kClientFramesPerSecond, kClientFramesAtOnce};
    TokenBucket bytes{kClientBytesPerSecond, kClientBytesAtOnce};

    /// Whether it says no more than a new one would.
    [[nodiscard]] bool isIdle(Instant now)
    {
        return links.isFull(now) && frames.isFull(now) && bytes.isFull(now);
    }
};

} // namespace clustd::link
