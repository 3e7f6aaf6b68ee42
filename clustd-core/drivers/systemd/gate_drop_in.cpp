#include "drivers/systemd/gate_drop_in.h"

#include "drivers/contract/builtin_types.h"
#include "drivers/systemd/gated_parts.h"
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
constexpr auto kGateCopyDirectory = "/usr/local/lib/systemd/system"_L1;
/// The name sorts last, because a later drop-in could reset the list of conditions.
constexpr auto kGateDropInName = "zz-clustd-start-gate.conf"_L1;
constexpr auto kGateConditionKey = "\nConditionPathExists="_L1;
/// The scripts of the packages search for this comment too.
constexpr auto kGatePartComment = "\n# Part of "_L1;
constexpr std::chrono::seconds kShowUnitsTimeout{10};

/// Even with the prefix "+", a command of such a unit may find neither the shell nor the permit.
bool hasOwnFileSystem(const UnitProperties &unit)
{
    return !unit.value(u"RootDirectory"_s).isEmpty() || !unit.value(u"RootImage"_s).isEmpty()
        || !unit.value(u"TemporaryFileSystem"_s).isEmpty();
}

QByteArray gateTextFor(const UnitProperties &unit, const QString &permit, const QString &mainUnit)
{
    // `systemctl status` prints the values of Documentation=, which must look like links.
    QString text
        = u"# Written by clustd: this unit starts only on the master. See 'clustd status',\n"
          "# and \"The start gate\" in /usr/share/doc/clustd/drivers/systemd.md.%1\n"
          "[Unit]%2%3\n"
          "Documentation=man:clustd-gate(1) "
          "\"info: starts only on the master, or after 'clustd gate open'\"\n"_s.arg(
              mainUnit.isEmpty() ? QString() : kGatePartComment + mainUnit, kGateConditionKey,
              permit);
    // systemd 257 does not check that condition for Restart=. The exit code is an unusual one,
    // because a code in the unit's SuccessExitStatus= would allow the start.
    if (unit.value(u"Id"_s).endsWith(u".service") && !hasOwnFileSystem(unit))
        text += u"[Service]\nExecCondition=+/bin/sh -c 'test -e %1 || exit 199'\n"_s.arg(permit);
    return text.toUtf8();
}

/// Returns the drop-in that takes effect for @p unit, or nothing if it has none.
std::optional<QByteArray> readGate(const QString &unit)
{
    for (const QString &path : {gateDropInPath(unit), gateCopyPath(unit)}) {
        if (QFileInfo::exists(path))
            return readFileOrEmpty(path);
    }
    return std::nullopt;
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

QString gateCopyPath(const QString &unit)
{
    return u"%1/%2.d/%3"_s.arg(kGateCopyDirectory, unit, kGateDropInName);
}

Result<QList<UnitProperties>> showUnits(const QStringList &units)
{
    QList<UnitProperties> shown;
    if (units.isEmpty())
        return shown;
    const QString properties
        = u"--property=Id,LoadState,ActiveState,UnitFileState,DropInPaths,Triggers,TriggeredBy,"
          "WantedBy,RequiredBy,BoundBy,UpheldBy,Wants,Requires,BindsTo,Upholds,PartOf,ConsistsOf,"
          "OnFailure,OnSuccess,Restart,RootDirectory,RootImage,TemporaryFileSystem"_s;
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

QStringList startersOf(const UnitProperties &unit)
{
    QStringList names;
    for (const QString &property : {u"WantedBy"_s, u"RequiredBy"_s, u"BoundBy"_s, u"UpheldBy"_s})
        names += listedIn(unit, property);
    return names;
}

QStringList pulledInBy(const QList<UnitProperties> &units)
{
    QStringList names;
    for (const UnitProperties &unit : units) {
        for (const QString &property : {u"Wants"_s, u"Requires"_s, u"BindsTo"_s, u"Upholds"_s})
            names += listedIn(unit, property);
    }
    return names;
}

bool hasLoadedGate(const UnitProperties &unit)
{
    return unit.value(u"DropInPaths"_s).contains(kGateDropInName);
}

GateTexts installedGates()
{
    GateTexts gates;
    const QStringList directories = QDir(kLocalUnitDirectory).entryList({u"*.d"_s}, QDir::Dirs)
        + QDir(kGateCopyDirectory).entryList({u"*.d"_s}, QDir::Dirs);
    for (const QString &directory : directories) {
        const QString unit = directory.chopped(2);
        if (const std::optional<QByteArray> text = readGate(unit))
            gates.insert(unit, *text);
    }
    return gates;
}

QString permitOfGate(const QByteArray &text)
{
    return QString::fromUtf8(text).section(kGateConditionKey, 1).section(u'\n', 0, 0);
}

QString mainUnitOfGate(const QByteArray &text)
{
    return QString::fromUtf8(text).section(kGatePartComment, 1).section(u'\n', 0, 0);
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
    const QList<UnitProperties> &ungated, const GateTexts &installed, const QList<GatedPart> &parts)
{
    GateChanges changes;
    // An empty text means that the unit needs no gate.
    const auto plan = [&](const UnitProperties &unit, const QByteArray &text) {
        const QString id = unit.value(u"Id"_s);
        if (changes.managed.contains(id))
            return;
        changes.managed += id;
        if (installed.contains(id) && installed.value(id).isEmpty())
            return;
        const bool needsGate = !text.isEmpty();
        if (needsGate)
            changes.wanted.insert(id, text);
        if (needsGate && installed.value(id) != text)
            changes.toWrite.insert(id, text);
        if (!needsGate && installed.contains(id))
            changes.toRelease += id;
        // An earlier change may have been interrupted before its reload.
        if (unit.value(u"LoadState"_s) == u"loaded" && hasLoadedGate(unit) != needsGate)
            changes.needsReload = true;
    };
    for (const UnitProperties &unit : gated)
        plan(unit, gateTextFor(unit, permit, {}));
    for (const UnitProperties &unit : ungated)
        plan(unit, {});
    for (const GatedPart &part : parts)
        plan(part.unit, gateTextFor(part.unit, permit, part.mainUnit));
    const QStringList needed = pulledInBy(gated + ungated);
    for (auto gate = installed.begin(); gate != installed.end(); ++gate) {
        if (changes.managed.contains(gate.key()))
            continue;
        // A part loses its gate, even another instance's, once a driver of this instance needs it.
        const QString mainUnit = mainUnitOfGate(gate.value());
        if (!mainUnit.isEmpty()
            && (changes.managed.contains(mainUnit) || needed.contains(gate.key())))
            changes.toRelease += gate.key();
        else if (permitOfGate(gate.value()) == permit)
            changes.toRetire += gate.key();
    }
    changes.needsReload = changes.needsReload || !changes.toWrite.isEmpty()
        || !changes.toRelease.isEmpty() || !changes.toRetire.isEmpty();
    return changes;
}

Result<GateChanges> findGateChanges(
    const QString &permit, const ConfiguredUnits &units, const QStringList &foreignUnits)
{
    const auto gated = showUnitsWithJobs(units.gated);
    const auto ungated = gated ? showUnitsWithJobs(units.ungated) : gated;
    if (!ungated)
        return fail(ungated.error());
    const GateTexts installed = installedGates();
    const auto parts = findGatedParts(*gated, units.ungated + foreignUnits, installed);
    if (!parts)
        return fail(parts.error());
    GateChanges changes = planGateChanges(permit, *gated, *ungated, installed, *parts);
    for (auto gate = changes.wanted.cbegin(); gate != changes.wanted.cend(); ++gate) {
        if (readFileOrEmpty(gateCopyPath(gate.key())) != gate.value())
            changes.toCopy.insert(gate.key(), gate.value());
        if (!QFileInfo::exists(gateDropInPath(gate.key()))) {
            changes.toWrite.insert(gate.key(), gate.value());
            changes.needsReload = true;
        }
    }
    return changes;
}

bool isBlockedByOutdatedGate(const QString &permit, const ConfiguredUnits &units)
{
    return std::ranges::any_of(units.gated + units.ungated, [&](const QString &unit) {
        const QString required = permitOfGate(readGate(installedName(unit)).value_or(QByteArray()));
        return !required.isEmpty() && (required != permit || units.ungated.contains(unit));
    });
}

} // namespace clustd::drivers
