#pragma once

#include <chrono>

namespace clustd::link {

/// Postpones a connection's timeout while received data are still unread, because the delay is then
/// this process's own. It never applies to a lease or to any other deadline of the election.
class ReadGrace
{
public:
    static constexpr std::chrono::milliseconds kTime{250};

    /// Returns whether the timeout is to be postponed by kTime.
    [[nodiscard]] bool postpones(bool hasUnreadData)
    {
        if (!hasUnreadData || m_left == 0)
            return false;
        --m_left;
        return true;
    }

private:
    /// Qt needs one iteration of the event loop to read data, and another to deliver them. More
    /// would only help a peer that never completes its message.
    int m_left = 2;
};

} // namespace clustd::link
