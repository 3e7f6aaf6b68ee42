#include "drivers/systemd/gate_drop_in.h"

#include "drivers/contract/builtin_types.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/unit_names.h"
#include "util/read_file.h"
#include "util/run_to_end.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kLocalUnitDirectory = "/etc/systemd/system"_L1;
/// The name sorts last, because a later drop-in could reset the list of conditions.
constexpr auto kGateDropInName = "zz-clustd-start-gate.conf"_L1;
constexpr auto kGateConditionKey = "\nConditionPathExists="_L1;
constexpr std::chrono::seconds kShowUnitsTimeout{10};

/// Even with the prefix "+", a command of such a unit may find neither the shell nor the permit.
bool hasOwnFileSystem(const UnitProperties &unit)
{
    return !unit.value(u"RootDirectory"_s).isEmpty() || !unit.value(u"RootImage"_s).isEmpty()
        || !unit.value(u"TemporaryFileSystem"_s).isEmpty();
}

QByteArray gateTextFor(const UnitProperties &unit, const QString &permit)
{
    QString text
        = u"# Written by clustd: this unit starts only on the master. See 'clustd status',\n"
          "# and \"The start gate\" in /usr/share/doc/clustd/drivers/systemd.md.\n"
          "[Unit]%1%2\n"_s.arg(kGateConditionKey, permit);
    // systemd 257 does not check that condition for Restart=. The exit code is an unusual one,
    // because a code in the unit's SuccessExitStatus= would allow the start.
    if (unit.value(u"Id"_s).endsWith(u".service") && !hasOwnFileSystem(unit))
        text += u"[Service]\nExecCondition=+/bin/sh -c 'test -e %1 || exit 199'\n"_s.arg(permit);
    return text.toUtf8();
}

} // namespace

QString startPermitIn(const QString &runtimeDirectory)
{
    return runtimeDirectory + u'/' + kStartPermitName;
}

QString gateDropInPath(const QString &unit)
{
    return u"%1/%2.d/%3"_s.arg(kLocalUnitDirectory, unit, kGateDropInName);
}

Result<QList<UnitProperties>> showUnits(const QStringList &units)
{
    QList<UnitProperties> shown;
    if (units.isEmpty())
        return shown;
    const QString properties
        = u"--property=Id,LoadState,ActiveState,UnitFileState,DropInPaths,Triggers,TriggeredBy,"
          "WantedBy,RequiredBy,BoundBy,UpheldBy,"
          "Restart,RootDirectory,RootImage,TemporaryFileSystem"_s;
    const ProgramResult result
        = runToEnd(QStringList{u"systemctl"_s, u"show"_s, properties, u"--"_s} + units,
            {.timeout = kShowUnitsTimeout});
    const QStringList blocks
        = QString::fromUtf8(result.output).split(u"\n\n"_s, Qt::SkipEmptyParts);
    if (!result.hasSucceeded() || blocks.size() != units.size())
        return fail(ErrorCode::System, {},
            u"'systemctl show' failed: %1%2"_s.arg(
                result.failure, QString::fromUtf8(result.errorOutput).simplified()));
    for (const QString &block : blocks) {
        UnitProperties &unit = shown.emplace_back();
        for (const QString &line : block.split(u'\n', Qt::SkipEmptyParts))
            unit.insert(line.section(u'=', 0, 0), line.section(u'=', 1));
    }
    return shown;
}

Result<QList<UnitProperties>> showUnitsWithJobs(const QStringList &units)
{
    Result<QList<UnitProperties>> shown = showUnits(units);
    if (!shown)
        return shown;
    QStringList names;
    for (const UnitProperties &unit : std::as_const(*shown)) {
        const QStringList triggered = listedIn(unit, u"Triggers"_s);
        names += triggered.isEmpty() ? unitsOf(unit.value(u"Id"_s)).mid(1) : triggered;
    }
    names.removeIf([](const QString &name) { return !name.endsWith(u".service"); });
    const Result<QList<UnitProperties>> jobs = showUnits(names);
    return jobs ? *shown + *jobs : jobs;
}

QStringList listedIn(const UnitProperties &unit, const QString &property)
{
    // systemctl quotes the names that contain a backslash.
    QString text = unit.value(property);
    return text.remove(u'"').replace(u"\\\\"_s, u"\\"_s).split(u' ', Qt::SkipEmptyParts);
}

bool hasLoadedGate(const UnitProperties &unit)
{
    return unit.value(u"DropInPaths"_s).contains(kGateDropInName);
}

GateTexts installedGates()
{
    GateTexts gates;
    const QStringList directories = QDir(kLocalUnitDirectory).entryList({u"*.d"_s}, QDir::Dirs);
    for (const QString &directory : directories) {
        const QString unit = directory.chopped(2);
        if (const QString path = gateDropInPath(unit); QFileInfo::exists(path))
            gates.insert(unit, readFileOrEmpty(path));
    }
    return gates;
}

QString permitOfGate(const QByteArray &text)
{
    return QString::fromUtf8(text).section(kGateConditionKey, 1).section(u'\n', 0, 0);
}

QStringList unitsGatedBy(const QString &permit, const GateTexts &gates)
{
    QStringList units = gates.keys();
    units.removeIf([&](const QString &unit) { return permitOfGate(gates.value(unit)) != permit; });
    return units;
}

ConfiguredUnits configuredUnitsOf(const std::vector<DriverConfig> &drivers)
{
    ConfiguredUnits units;
    for (const DriverConfig &driver : drivers) {
        if (driver.type != systemdType() || driver.own.as<SystemdSettings>().isOfUser)
            continue;
        const QString &unit = driver.own.as<SystemdSettings>().unit;
        (driver.runOn == RunOn::Master && !isMountUnit(unit) ? units.gated : units.ungated) += unit;
    }
    return units;
}

GateChanges planGateChanges(const QString &permit, const QList<UnitProperties> &gated,
    const QList<UnitProperties> &ungated, const GateTexts &installed)
{
    GateChanges changes;
    for (const UnitProperties &unit : gated + ungated) {
        const QString id = unit.value(u"Id"_s);
        if (changes.managed.contains(id))
            continue;
        changes.managed += id;
        if (installed.contains(id) && installed.value(id).isEmpty())
            continue;
        const bool needsGate = gated.contains(unit);
        if (needsGate && installed.value(id) != gateTextFor(unit, permit))
            changes.toWrite.insert(id, gateTextFor(unit, permit));
        if (!needsGate && installed.contains(id))
            changes.toRelease += id;
        // An earlier change may have been interrupted before its reload.
        if (unit.value(u"LoadState"_s) == u"loaded" && hasLoadedGate(unit) != needsGate)
            changes.needsReload = true;
    }
    changes.toRetire = unitsGatedBy(permit, installed);
    changes.toRetire.removeIf([&](const QString &unit) { return changes.managed.contains(unit); });
    changes.needsReload = changes.needsReload || !changes.toWrite.isEmpty()
        || !changes.toRelease.isEmpty() || !changes.toRetire.isEmpty();
    return changes;
}

Result<GateChanges> findGateChanges(const QString &permit, const ConfiguredUnits &units)
{
    const auto gated = showUnitsWithJobs(units.gated);
    const auto ungated = gated ? showUnitsWithJobs(units.ungated) : gated;
    if (!ungated)
        return fail(ungated.error());
    return planGateChanges(permit, *gated, *ungated, installedGates());
}

bool isBlockedByOutdatedGate(const QString &permit, const ConfiguredUnits &units)
{
    return std::ranges::any_of(units.gated + units.ungated, [&](const QString &unit) {
        const QString required = permitOfGate(readFileOrEmpty(gateDropInPath(installedName(unit))));
        return !required.isEmpty() && (required != permit || units.ungated.contains(unit));
    });
}

} // namespace clustd::drivers
