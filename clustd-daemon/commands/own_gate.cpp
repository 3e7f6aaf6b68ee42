#include "commands/own_gate.h"

#include "commands/fence_unit.h"
#include "drivers/systemd/unit_names.h"
#include "plan_directory.h"
#include "provisioning/programs.h"
#include "provisioning/start_gates.h"
#include "util/read_file.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>
#include <cstdlib>

#include <unistd.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

/// Returns the instance whose system unit runs this process.
std::optional<config::Instance> instanceOfOwnUnit()
{
    const QString unit
        = QString::fromUtf8(serviceCgroupIn(readProcFile(::getpid(), "cgroup"))).section(u'/', -1);
    for (const config::Instance &one :
        {config::Instance(), config::Instance(runtimeDirectory().section(u'/', -1))}) {
        if (one.systemdUnitName() == unit && one.runtimeFolder() == runtimeDirectory())
            return one;
    }
    return std::nullopt;
}

bool hasActiveTrigger(const config::Instance &instance)
{
    const auto units = drivers::showUnits(
        drivers::unitsGatedBy(runner::startPermitOf(instance), drivers::installedGates()));
    if (!units)
        return true;
    QStringList names;
    for (const drivers::UnitProperties &unit : *units)
        names += drivers::listedIn(unit, u"TriggeredBy"_s);
    const auto triggers = drivers::showUnits(names);
    return !triggers || std::ranges::any_of(*triggers, [](const drivers::UnitProperties &trigger) {
        return trigger.value(u"ActiveState"_s) == u"active";
    });
}

} // namespace

std::optional<runner::StartGate::Setup> gateOfThisRun(
    const QString &file, const QByteArray &program)
{
    const std::optional<config::Instance> ofUnit = instanceOfOwnUnit();
    const std::optional<config::Instance> ofFile = config::Instance::ofFile(file);
    // `leave` finds gates by the file, and `fence` by the unit, so both must agree. Any other run
    // still opens the gates that an earlier run has installed.
    if (ofUnit)
        return {{*ofUnit,
            ofUnit == ofFile && ::geteuid() == 0 ? QFile::decodeName(program) : QString()}};
    if (ofFile && provisioning::instancesWithStartGates().contains(*ofFile))
        return {{*ofFile, {}}};
    return std::nullopt;
}

void openGateForDowngrade(const config::Instance &instance, const QByteArray &program)
{
    if (!provisioning::instancesWithStartGates().contains(instance))
        return;
    const QByteArray command
        = QFile::encodeName(provisioning::downgradeCommand(instance, QFile::decodeName(program)));
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the guard has one thread, and no Qt application
    [[maybe_unused]] const int status = std::system(command.constData());
}

void closeGateOfEndedUnit()
{
    if (const auto instance = instanceOfOwnUnit(); instance && isAfterEndOfUnit())
        runner::setStartPermit(runner::startPermitOf(*instance), false);
}

void openGateAfterDeliberateStop()
{
    const std::optional<config::Instance> instance = instanceOfOwnUnit();
    if (!instance || !isAfterEndOfUnit()
        || !provisioning::instancesWithStartGates().contains(*instance))
        return;
    // From version 254, systemctl would report its exit status as that of clustd's unit.
    qunsetenv("NOTIFY_SOCKET");
    const auto unit = drivers::showUnits({instance->systemdUnitName()});
    const auto jobs = provisioning::systemctl({u"list-jobs"_s, u"--full"_s, u"--no-legend"_s});
    if (!unit || !jobs)
        return;
    QMap<QString, std::string> jobTypes;
    for (const QString &line : jobs->split(u'\n')) {
        const QStringList words = line.simplified().split(u' '); // The id, unit, type and state.
        jobTypes.insert(words.value(1), words.value(2).toStdString());
    }
    const auto isStarting = [&](const QString &name) { return jobTypes.value(name) == "start"; };
    if (runner::opensAfterEnd({.hasExitedCleanly
            = qgetenv("SERVICE_RESULT") == "success" && qgetenv("EXIT_STATUS") == "0",
            .job = jobTypes.value(instance->systemdUnitName()),
            .restart = unit->first().value(u"Restart"_s).toStdString(),
            .isSystemGoingDown = isStarting(u"shutdown.target"_s) || isStarting(u"rescue.target"_s)
                || isStarting(u"emergency.target"_s),
            .hasActiveTrigger = hasActiveTrigger(*instance)}))
        runner::setStartPermit(runner::startPermitOf(*instance), true);
}

TrialPermit::TrialPermit(const drivers::DriverConfig &driver)
{
    const QString unit = drivers::configuredUnitsOf({driver}).gated.value(0);
    if (unit.isEmpty())
        return;
    const QString permit
        = drivers::permitOfGate(drivers::installedGates().value(drivers::installedName(unit)));
    if (!permit.isEmpty() && !QFileInfo::exists(permit) && QDir().mkpath(QFileInfo(permit).path())
        && runner::setStartPermit(permit, true))
        m_createdPermit = permit;
}

TrialPermit::~TrialPermit()
{
    if (!m_createdPermit.isEmpty())
        runner::setStartPermit(m_createdPermit, false);
}

} // namespace clustd::daemon
