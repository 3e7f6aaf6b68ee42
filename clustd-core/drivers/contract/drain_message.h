#pragma once

#include "util/instant.h"
#include "util/strong_id.h"

#include <QByteArray>
#include <QString>

#include <tuple>

namespace clustd::drivers {

/// A drain never lasts longer, so that a stop of clustd fits into the timeouts of its unit.
inline constexpr std::chrono::seconds kDrainDurationMax{60};
/// Each side ends a drain if the other side is silent for this long.
inline constexpr std::chrono::milliseconds kDrainSilenceTimeout{1500};

/// What the vip drivers of the old and the new master tell each other during a drain. It is a
/// report on the machine that sends it, and a command on the machine that receives it.
struct DrainMessage
{
    enum class Kind {
        Draining, ///< The old master still serves its connections. It repeats this message.
        Forwarding, ///< The new master's reply.
        Ended ///< From either side.
    };

    Kind kind = Kind::Ended;
    QString driver = {};
    Term token = {}; ///< The fencing token of the old master's tenure.
    QByteArray mac = {}; ///< For Draining: the MAC address of the old master's interface.
    Duration remaining = {}; ///< For Draining: the time until the deadline.
    std::uint64_t arrived = 0; ///< For Draining: how many forwarded packets have arrived.
    QString why = {}; ///< For Ended: why the new master has given up.

    [[nodiscard]] auto fields()
    {
        return std::tie(kind, driver, token, mac, remaining, arrived, why);
    }
};

} // namespace clustd::drivers
