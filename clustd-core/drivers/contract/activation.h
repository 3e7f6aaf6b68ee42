#pragma once

#include "drivers/contract/lease_end.h"
#include "util/instant.h"
#include "util/strong_id.h"

#include <QString>

#include <memory>

namespace clustd::drivers {

/// One mastership of this machine, as drivers are told of it.
struct Activation
{
    Term token; ///< The fencing token: the term that was won
    QString node; ///< This machine
    QString master; ///< Who is master now: this machine while starting, empty where nobody is known
    QString cluster;
    QString reason; ///< For people: why it starts or stops
    Instant deadline{}; ///< q + L when the order was given; it moves on with each renewal
    std::shared_ptr<const LeaseEnd> lease = {}; ///< The deadline as it moves; null: tried by hand
    /// In a stop: the role ends here, so what runs on other machines too need not. False where it
    /// is to be restarted, or to go.
    bool isRoleEnding = false;
    /// Who was master before, as far as this machine knows: itself where the role has come back,
    /// empty where nobody is known.
    QString previousMaster = {};
    /// How long a lost carrier is tolerated, like a network that is silent.
    Duration outageTolerance{};
    /// True if an operator chose this master with `--accept-loss`.
    bool isLossAccepted = false;

    /// Whether a driver that runs on other machines too is started as the master's.
    [[nodiscard]] bool isOfMaster() const { return token != Term{} && master == node; }

    /// For drivers that change what others see too: they ask before each change.
    [[nodiscard]] bool isLeaseHeld(Instant now) const { return !lease || now < lease->end(); }
};

} // namespace clustd::drivers
