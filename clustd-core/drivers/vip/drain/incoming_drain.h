#pragma once

#include "drivers/contract/drain_message.h"
#include "drivers/vip/clients/held_addresses.h"
#include "drivers/vip/drain/drain_footprint.h"
#include "drivers/vip/drain/loss_detector.h"

namespace clustd::drivers {

/// The new master's side of a drain. It forwards the packets of the old master's connections for
/// one driver, and verifies that they arrive.
///
/// Thread: the ClientWorker's. Errors: texts that say why the drain must end; empty if it need not.
class IncomingDrain
{
public:
    /// Call it before the driver adds its addresses.
    /// @param offer comes from the daemon, which is not trusted
    [[nodiscard]] QString begin(
        const HeldAddresses &held, const DrainMessage &offer, QDeadlineTimer deadline);
    [[nodiscard]] QString handleReport(const DrainMessage &report);
    /// Whether the deadline has passed, with a margin for the old master's own end.
    [[nodiscard]] bool isOverdue() const;
    [[nodiscard]] bool isOldMasterSilent() const;

    /// The fencing token of the old master's tenure.
    [[nodiscard]] Term token() const { return m_token; }

private:
    DrainFootprint m_footprint;
    LossDetector m_lossDetector;
    Term m_token;
    Instant m_heardAt{};
    Instant m_endsAt{};
};

} // namespace clustd::drivers
