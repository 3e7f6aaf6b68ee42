#pragma once

#include "drivers/contract/driver_config.h"
#include "util/result.h"

#include <QMap>
#include <QStringList>

#include <vector>

/// G16: a start gate is a drop-in that makes systemd skip every start of a unit unless a file, the
/// start permit, exists. These functions find out which drop-ins are needed, and change nothing.
/// Thread: any; they may block.
namespace clustd::drivers {

/// Each instance of clustd has one permit, in its runtime directory.
inline constexpr QLatin1StringView kStartPermitName("master-start-permit");

[[nodiscard]] QString startPermitIn(const QString &runtimeDirectory);
[[nodiscard]] QString gateDropInPath(const QString &unit);

using UnitProperties = QMap<QString, QString>;
/// Returns the properties that matter for a gate, for each of @p units. Errors: System.
[[nodiscard]] Result<QList<UnitProperties>> showUnits(const QStringList &units);
/// Also returns the units that the timers, sockets and paths among @p units trigger.
[[nodiscard]] Result<QList<UnitProperties>> showUnitsWithJobs(const QStringList &units);
[[nodiscard]] QStringList listedIn(const UnitProperties &unit, const QString &property);
/// Whether systemd has loaded a gate for @p unit.
[[nodiscard]] bool hasLoadedGate(const UnitProperties &unit);

/// The texts of drop-ins, by unit. The text is empty if an administrator has masked the drop-in.
using GateTexts = QMap<QString, QByteArray>;
/// Returns the gates of all instances.
[[nodiscard]] GateTexts installedGates();
[[nodiscard]] QStringList unitsGatedBy(const QString &permit, const GateTexts &gates);
/// Returns the permit that a drop-in requires.
[[nodiscard]] QString permitOfGate(const QByteArray &text);

/// The system units of an instance's drivers, as the configuration names them.
struct ConfiguredUnits
{
    QStringList gated = {};
    /// A mount has no gate, because its users would take a skipped mount for a successful one.
    QStringList ungated = {};
};
[[nodiscard]] ConfiguredUnits configuredUnitsOf(const std::vector<DriverConfig> &drivers);

struct GateChanges
{
    GateTexts toWrite;
    QStringList toRelease; ///< These units lose their gates, but still belong to a driver.
    QStringList toRetire; ///< These units lose their gates, and have no driver any more.
    QStringList managed; ///< All units of the drivers, under systemd's names.
    bool needsReload = false; ///< This is true if there is anything to do.
};
/// A pure function.
[[nodiscard]] GateChanges planGateChanges(const QString &permit, const QList<UnitProperties> &gated,
    const QList<UnitProperties> &ungated, const GateTexts &installed);
/// Compares this machine's gates with those that @p units need. Errors: System.
[[nodiscard]] Result<GateChanges> findGateChanges(
    const QString &permit, const ConfiguredUnits &units);
/// Whether a gate from another configuration would block one of @p units. Reads only files.
[[nodiscard]] bool isBlockedByOutdatedGate(const QString &permit, const ConfiguredUnits &units);

} // namespace clustd::drivers
