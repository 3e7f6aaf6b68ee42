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
/// `systemctl revert` deletes the drop-in, but not this copy below /usr/local. The copy alone would
/// not do, because that directory may be read-only, or mounted after systemd has loaded its units.
[[nodiscard]] QString gateCopyPath(const QString &unit);

using UnitProperties = QMap<QString, QString>;
/// Returns the properties that matter for a gate, for each of @p units. Errors: System.
[[nodiscard]] Result<QList<UnitProperties>> showUnits(const QStringList &units);
/// Also returns the units that the timers, sockets and paths among @p units trigger.
[[nodiscard]] Result<QList<UnitProperties>> showUnitsWithJobs(const QStringList &units);
[[nodiscard]] QStringList listedIn(const UnitProperties &unit, const QString &property);
/// Returns the units that can start @p unit.
[[nodiscard]] QStringList startersOf(const UnitProperties &unit);
/// Returns the units that a start of one of @p units pulls in.
[[nodiscard]] QStringList pulledInBy(const QList<UnitProperties> &units);
/// Whether systemd has loaded a gate for @p unit.
[[nodiscard]] bool hasLoadedGate(const UnitProperties &unit);

/// The texts of drop-ins, by unit. The text is empty if an administrator has masked the drop-in.
using GateTexts = QMap<QString, QByteArray>;
/// Returns the gates of all instances.
[[nodiscard]] GateTexts installedGates();
[[nodiscard]] QStringList unitsGatedBy(const QString &permit, const GateTexts &gates);
/// Returns the permit that a drop-in requires.
[[nodiscard]] QString permitOfGate(const QByteArray &text);
/// If a drop-in gates a part (gated_parts.h), returns the unit that the part belongs to.
[[nodiscard]] QString mainUnitOfGate(const QByteArray &text);

/// The system units of an instance's drivers, as the configuration names them.
struct ConfiguredUnits
{
    QStringList gated = {};
    /// A mount has no gate, because its users would take a skipped mount for a successful one.
    QStringList ungated = {};
};
[[nodiscard]] ConfiguredUnits configuredUnitsOf(const std::vector<DriverConfig> &drivers);

/// A service or timer that is PartOf= a gated unit, and that nothing else needs.
struct GatedPart
{
    UnitProperties unit;
    QString mainUnit;
};

struct GateChanges
{
    GateTexts wanted; ///< All gates that the instance needs.
    GateTexts toWrite;
    GateTexts toCopy; ///< These gates lack a current copy. Writing it needs no reload.
    QStringList toRelease; ///< These units lose their gates, and stay as they are.
    QStringList toRetire; ///< These units lose their gates, and have no driver any more.
    QStringList managed; ///< The drivers' units and gated parts, under systemd's names.
    bool needsReload = false; ///< This is true if there is anything to do besides toCopy.
};
/// A pure function.
[[nodiscard]] GateChanges planGateChanges(const QString &permit, const QList<UnitProperties> &gated,
    const QList<UnitProperties> &ungated, const GateTexts &installed,
    const QList<GatedPart> &parts = {});
/// Compares this machine's gates with those that @p units need. Errors: System.
/// @param foreignUnits the units of the other instances' drivers
[[nodiscard]] Result<GateChanges> findGateChanges(
    const QString &permit, const ConfiguredUnits &units, const QStringList &foreignUnits);
/// Whether a gate from another configuration would block one of @p units. Reads only files.
[[nodiscard]] bool isBlockedByOutdatedGate(const QString &permit, const ConfiguredUnits &units);

} // namespace clustd::drivers
