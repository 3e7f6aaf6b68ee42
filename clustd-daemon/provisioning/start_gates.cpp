#include "provisioning/start_gates.h"

#include "drivers/systemd/wrapper_unit.h"
#include "provisioning/system_unit.h"
#include "runner/start_gate.h"
#include "util/descriptor.h"
#include "util/replace_file.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>

#include <fcntl.h>
#include <sys/file.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using drivers::UnitProperties;

namespace {

/// Version 0.10.0 wrote this drop-in of clustd's own unit. It is removed with the last gate.
QString obsoleteDropInPath(const config::Instance &instance)
{
    return u"/etc/systemd/system/%1.d/start-gate.conf"_s.arg(instance.systemdUnitName());
}

/// Two instances may change the same gate when a unit moves from one to the other.
Descriptor lockStartGates()
{
    Descriptor lock(::open("/run/clustd-gate.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    ::flock(lock.get(), LOCK_EX);
    return lock;
}

Result<void> writeGateFile(const QString &path, const QByteArray &text)
{
    static_cast<void>(QDir().mkpath(QFileInfo(path).path()));
    return replaceFile(path, text, {.mode = 0644});
}

Result<void> deleteGateFile(const QString &path)
{
    if (QFile file(path); file.exists() && !file.remove())
        return fail(ErrorCode::System, path, u"cannot be deleted: "_s + file.errorString());
    QDir().rmdir(QFileInfo(path).path());
    return {};
}

Result<void> trySystemctl(const QStringList &arguments)
{
    const Result<QString> done = systemctl(arguments);
    return done ? Result<void>() : fail(done.error());
}

/// Whether @p unit runs, or has a trigger that is ready to start it.
bool isInUse(const UnitProperties &unit)
{
    QList<UnitProperties> units = drivers::showUnits(drivers::listedIn(unit, u"TriggeredBy"_s))
                                      .value_or(QList<UnitProperties>());
    units += unit;
    return std::ranges::any_of(units, [](const UnitProperties &one) {
        const QString state = one.value(u"ActiveState"_s);
        return state == u"active" || state == u"activating" || state == u"reloading";
    });
}

/// Returns the units that are about to be retired, and that must not start afterwards.
Result<QList<UnitProperties>> showUnitsToKeepStopped(const config::Instance &instance,
    const drivers::GateChanges &changes, const ProgressCallback &report)
{
    auto retired = drivers::showUnits(changes.toRetire);
    if (!retired)
        return retired;
    const bool isOpenedByHand = runner::isManualPermit(runner::startPermitOf(instance));
    QList<UnitProperties> units;
    for (const UnitProperties &unit : std::as_const(*retired)) {
        const QString id = unit.value(u"Id"_s);
        if (changes.managed.contains(id))
            continue; // The gate was installed under what has since become an alias.
        if (isOpenedByHand && isInUse(unit))
            report(id + u" is in use after 'clustd gate open', so it is not disabled"_s);
        else
            units += unit;
    }
    return units;
}

/// Fails if an enabled unit or an active target would start a retired unit once its gate is gone.
/// Disabling does not undo such a dependency.
Result<void> checkNothingPullsIn(const QStringList &units, const drivers::GateChanges &changes)
{
    const auto retired = drivers::showUnits(units);
    if (!retired)
        return fail(retired.error());
    for (const UnitProperties &unit : *retired) {
        const QString id = unit.value(u"Id"_s);
        if (unit.value(u"LoadState"_s) != u"loaded")
            continue;
        QStringList names = drivers::startersOf(unit);
        names.removeIf([&changes](const QString &name) { return changes.toRetire.contains(name); });
        const auto pullers = drivers::showUnits(names);
        if (!pullers)
            return fail(pullers.error());
        for (const UnitProperties &puller : *pullers) {
            const QString name = puller.value(u"Id"_s);
            if (puller.value(u"UnitFileState"_s) == u"enabled"
                || (name.endsWith(u".target") && puller.value(u"ActiveState"_s) == u"active"))
                return fail(ErrorCode::Refused, id,
                    u"without its start gate, %1 would start it beside the master"_s.arg(name),
                    u"remove that dependency, and run 'systemctl daemon-reload'"_s);
        }
    }
    return {};
}

/// Makes sure that neither a boot nor a trigger starts the units that are about to be retired.
Result<void> disableRetiredUnits(const config::Instance &instance,
    const drivers::GateChanges &changes, GateRemoval how, const ProgressCallback &report)
{
    const auto retired = showUnitsToKeepStopped(instance, changes, report);
    if (!retired)
        return fail(retired.error());
    const drivers::GateTexts installed = drivers::installedGates();
    QStringList ids;
    QStringList starters;
    QStringList toStop;
    for (const UnitProperties &unit : *retired) {
        const QString id = unit.value(u"Id"_s);
        ids += id;
        // Disabling a part would also undo a WantedBy= that names its main unit.
        if (!drivers::mainUnitOfGate(installed.value(id)).isEmpty()
            && std::ranges::none_of(drivers::startersOf(unit),
                [](const QString &name) { return name.endsWith(u".target"); }))
            continue;
        QStringList triggers = drivers::listedIn(unit, u"TriggeredBy"_s);
        // A trigger with a driver of its own is stopped by that driver.
        triggers.removeIf([&changes](const QString &trigger) {
            return changes.managed.contains(trigger) || changes.toRetire.contains(trigger);
        });
        starters += triggers + QStringList{id, drivers::soleWrapperOf(id)};
        if (how == GateRemoval::Disable || unit.value(u"ActiveState"_s) != u"active")
            toStop += triggers;
    }
    starters.removeAll(QString());
    starters.removeDuplicates();
    const auto shown = drivers::showUnits(starters);
    if (!shown)
        return fail(shown.error());
    QStringList enabled;
    for (const UnitProperties &unit : *shown) {
        if (unit.value(u"UnitFileState"_s) == u"enabled")
            enabled += unit.value(u"Id"_s);
    }
    Result<void> done = enabled.isEmpty() ? Result<void>() : disableUnits(enabled);
    if (!done)
        return done;
    for (const QString &unit : std::as_const(enabled))
        report(u"disabled %1, which would otherwise start beside the master; to run it here "
               u"without clustd, run 'systemctl enable --now %1'"_s.arg(unit));
    // A trigger with a pending stop starts nothing.
    if (!toStop.isEmpty())
        done = trySystemctl(QStringList{u"stop"_s, u"--no-block"_s} + toStop);
    return done ? checkNothingPullsIn(ids, changes) : done;
}

Result<void> applyGateChanges(const config::Instance &instance, const drivers::GateChanges &changes,
    GateRemoval how, const ProgressCallback &report)
{
    Result<void> done = how == GateRemoval::HandBack
        ? Result<void>()
        : disableRetiredUnits(instance, changes, how, report);
    // A failure keeps the gates of the retired units, but must not hold up the other changes.
    const QStringList toDelete = done ? changes.toRelease + changes.toRetire : changes.toRelease;
    const auto record = [&done](const Result<void> &result) {
        if (done)
            done = result;
    };
    for (auto gate = changes.toWrite.begin(); gate != changes.toWrite.end(); ++gate)
        record(writeGateFile(drivers::gateDropInPath(gate.key()), gate.value()));
    // The copy below a masked gate would take effect, without an owner, once the mask is deleted.
    const QStringList masked = drivers::installedGates().keys(QByteArray());
    for (const QString &unit : toDelete + masked)
        record(deleteGateFile(drivers::gateCopyPath(unit)));
    for (const QString &unit : toDelete)
        record(deleteGateFile(drivers::gateDropInPath(unit)));
    record(trySystemctl({u"daemon-reload"_s}));
    if (done
        && drivers::unitsGatedBy(runner::startPermitOf(instance), drivers::installedGates())
               .isEmpty()) {
        record(deleteGateFile(obsoleteDropInPath(instance)));
        record(trySystemctl({u"daemon-reload"_s}));
    }
    return done;
}

} // namespace

Result<void> installStartGates(const config::Instance &instance,
    const drivers::ConfiguredUnits &units, const ProgressCallback &report)
{
    const Descriptor lock = lockStartGates();
    const auto changes = drivers::findGateChanges(
        runner::startPermitOf(instance), units, runner::unitsOfOtherInstances(instance));
    if (!changes)
        return fail(changes.error());
    Result<void> done;
    if (changes->needsReload)
        done = applyGateChanges(instance, *changes, GateRemoval::Disable, report);
    for (auto gate = changes->toCopy.begin(); gate != changes->toCopy.end(); ++gate) {
        if (!writeGateFile(drivers::gateCopyPath(gate.key()), gate.value()))
            report(u"cannot write %1, so 'systemctl revert' would delete this gate"_s.arg(
                drivers::gateCopyPath(gate.key())));
    }
    return done;
}

Result<void> removeStartGates(
    const config::Instance &instance, GateRemoval how, const ProgressCallback &report)
{
    if (!instancesWithStartGates().contains(instance)
        && !QFileInfo::exists(obsoleteDropInPath(instance)))
        return {};
    const Descriptor lock = lockStartGates();
    return applyGateChanges(instance,
        drivers::planGateChanges(
            runner::startPermitOf(instance), {}, {}, drivers::installedGates()),
        how, report);
}

QList<config::Instance> instancesWithStartGates()
{
    QList<config::Instance> instances;
    const drivers::GateTexts gates = drivers::installedGates();
    for (const QByteArray &text : gates) {
        const QString permit = drivers::permitOfGate(text);
        for (const config::Instance &one :
            {config::Instance(), config::Instance(permit.section(u'/', -2, -2))}) {
            if (runner::startPermitOf(one) == permit && !instances.contains(one))
                instances += one;
        }
    }
    return instances;
}

} // namespace clustd::provisioning
