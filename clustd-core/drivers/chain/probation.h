#pragma once

#include "util/instant.h"

#include <QStringList>

namespace clustd::drivers {

/// R16: what keeps a driver that a reload has added from harming the service that already works.
/// The default values are those of any other driver.
struct Probation
{
    /// How long a driver must work before its failures count, as in R5.
    static constexpr Duration kProofTime = std::chrono::seconds(5);

    /// The driver is new in the configuration, and its start has not been invoked here.
    bool isUnstarted = false;
    /// Another machine has started the driver, so the service may depend on it.
    bool isStartedElsewhere = false;
    /// The driver's stop command has failed. Until isRetestDue is set and the chain has taken that
    /// change, none of its commands runs, and the guard need not know it.
    bool isHeldBack = false;
    bool isRetestDue = false;
    /// Why the driver was held back. It stays set while the stop command is tested again.
    QString stopFailure = {};
    /// The master has added the driver to a running service, and it has not worked yet. Its
    /// failures do not move the service.
    bool isOnTrial = false;
    /// The new drivers that preceded this one when a reload created it.
    QStringList awaitedDrivers = {};
    /// One of awaitedDrivers has failed, so this driver must not start.
    bool isWaiting = false;
};

} // namespace clustd::drivers
