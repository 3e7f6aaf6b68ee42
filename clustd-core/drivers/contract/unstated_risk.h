#pragma once

#include "drivers/contract/driver_config.h"

#include <QList>
#include <QString>

namespace clustd::drivers {

/// A known way to lose or expose data, about which the configuration makes no choice.
struct UnstatedRisk
{
    QString key; ///< The key that states the choice.
    QString subject; ///< Tells risks with the same key apart, even if a driver is renamed.
    QString what; ///< A sentence whose subject is the driver: "has no ...".
    QString choice; ///< The line to add, as an instruction: "add '...' to the driver".
    QString safeSteps; ///< How a running cluster makes the choice without harm.

    [[nodiscard]] QString id() const { return key + u' ' + subject; }
};

/// The choices that the configuration states outside its drivers.
struct StatedChoices
{
    bool hasLastResort = false;
};

/// An optional second base class of a DriverType that has such risks. config/unstated_risks.h
/// decides when they are refused. Thread: any.
class HasKnownRisks
{
public:
    virtual ~HasKnownRisks() = default;

    /// The result depends only on the configuration, so that it is the same on all machines.
    [[nodiscard]] virtual QList<UnstatedRisk> unstatedRisks(
        const DriverConfig &driver, const StatedChoices &stated) const = 0;
};

} // namespace clustd::drivers
