#pragma once

#include "util/interfaces.h"

#include <QTimer>

#include <functional>
#include <memory>

namespace clustd::drivers {

/// Fires a timer when the kernel reports a relevant change of the network, or has dropped reports.
///
/// The watches of one thread share their netlink socket. Otherwise, each address that one driver
/// adds would have to be received by all others.
class NetworkWatch
{
public:
    struct Event
    {
        RouteReply message;
        std::optional<NetworkInterface> interface;
        std::optional<AddressEntry> address;
    };
    /// It must not create or destroy a watch. It may see events from before the watch's creation.
    using Filter = std::function<bool(const Event &)>;

    /// @param groups RTMGRP_LINK and so on
    NetworkWatch(std::uint32_t groups, Filter isRelevant, QTimer &timer);
    ~NetworkWatch();
    Q_DISABLE_COPY_MOVE(NetworkWatch)

    /// Returns 0, or the errno that has prevented the watch.
    [[nodiscard]] int error() const;

private:
    struct Source;

    std::shared_ptr<Source> m_source;
    Filter m_isRelevant;
    QTimer &m_timer;
};

} // namespace clustd::drivers
