#pragma once

#include "util/descriptor.h"

#include <QByteArray>
#include <QString>

#include <chrono>
#include <vector>

#include <sys/types.h>

namespace clustd::drivers {

/// Tells a postmaster that hangs from one that refuses clients or is slow. Even for a refusal, a
/// postmaster starts a backend, or replies that it cannot fork. The class counts polls instead of
/// time, so that a suspension is no hang. Thread: any.
class PostmasterWatch
{
public:
    static constexpr std::chrono::seconds kPollInterval{1};
    static constexpr std::chrono::seconds kHangTimeout{30};

    /// @param socketPath the server's Unix socket; an abstract one begins with '@'
    void poll(pid_t server, const QString &socketPath);
    /// Whether a connection has waited for kHangTimeout, and no backend has started meanwhile.
    [[nodiscard]] bool isHung() const { return m_silentTime >= kHangTimeout; }

private:
    std::vector<pid_t> m_children;
    QByteArray m_reapedPageFaults;
    Descriptor m_client;
    bool m_isConnectionWaiting = false;
    std::chrono::seconds m_silentTime{};
};

} // namespace clustd::drivers
