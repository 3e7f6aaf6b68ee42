#include "commands/doctor_checks.h"
#include "drivers/contract/builtin_types.h"
#include "drivers/contract/driver_type.h"
#include "drivers/systemd/gate_drop_in.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// @param text the unit's drop-in; empty if it has none
Finding examineGateOf(const drivers::UnitProperties &unit, const QByteArray &text)
{
    const QString subject = u"start gate"_s;
    const QString id = unit.value(u"Id"_s);
    const QString restart = unit.value(u"Restart"_s, u"no"_s);
    const bool restartsAfterKill
        = restart != u"no" && restart != u"on-success" && restart != u"on-watchdog";
    const QString revival = restartsAfterKill
        ? u", and Restart=%1 can bring it back for a moment after a fence"_s.arg(restart)
        : QString();
    if (text.isEmpty() || !drivers::hasLoadedGate(unit))
        return {subject, Health::Warning,
            u"%1 has no start gate, so systemd can start it on a non-master%2"_s.arg(id, revival),
            u"run 'clustd reload', or restart clustd after an upgrade. A gate needs clustd to run "
            u"as root in its own unit, with its configuration in /etc/clustd"_s};
    if (restartsAfterKill && !text.contains("ExecCondition="))
        return {subject, Health::Warning,
            u"%1 has its own file system, which hides the start gate%2"_s.arg(id, revival),
            u"set Restart=no on every machine"_s};
    return {subject, Health::Ok, id + u" starts only where clustd permits it"_s, {}};
}

} // namespace

QList<Finding> examineStartGates(const config::Config &config)
{
    QList<Finding> findings;
    if (config.cluster.role == election::MachineRole::Witness)
        return findings;
    const drivers::GateTexts installed = drivers::installedGates();
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (driver.type != drivers::systemdType() || driver.runOn != drivers::RunOn::Master)
            continue;
        const QStringList names = drivers::configuredUnitsOf({driver}).gated;
        if (names.isEmpty())
            findings += {u"start gate"_s, Health::Ok,
                u"%1 has no start gate, like all mounts and user units, so it must stay disabled"_s
                    .arg(driver.type->describe(driver)),
                {}};
        // The driver's own check reports a missing unit, or a systemd that does not answer.
        const auto units
            = drivers::showUnitsWithJobs(names).value_or(QList<drivers::UnitProperties>());
        for (const drivers::UnitProperties &unit : units) {
            if (unit.value(u"LoadState"_s) == u"loaded")
                findings += examineGateOf(unit, installed.value(unit.value(u"Id"_s)));
        }
    }
    return findings;
}

} // namespace clustd::daemon
