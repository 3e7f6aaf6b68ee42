#pragma once

#include "election/data_position.h"

#include <optional>

namespace clustd::election {

/// What a machine remembers of data that it has had and cannot find now (D10). Their volume may
/// still be mounted, so they may be the newest in the cluster.
struct AbsentData
{
    Term lastTenure; ///< The last tenure whose writes the data may contain.
    bool wasPrimary = false; ///< This machine was the master of that tenure.

    /// Returns the position with which a driver reports the absence. It lies beyond every real
    /// position of the tenure, so it is safe even for a daemon that takes it literally.
    [[nodiscard]] constexpr DataPosition toPosition() const
    {
        return {lastTenure, kLossAccepted.offset - (wasPrimary ? 1 : 2)};
    }

    [[nodiscard]] static constexpr std::optional<AbsentData> fromPosition(
        const DataPosition &position)
    {
        for (const bool isPrimary : {false, true}) {
            if (const AbsentData absent{position.token, isPrimary}; absent.toPosition() == position)
                return absent;
        }
        return std::nullopt;
    }
};

} // namespace clustd::election
