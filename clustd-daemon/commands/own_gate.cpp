#include "commands/own_gate.h"

#include "commands/fence_unit.h"
#include "config/config_text.h"
#include "drivers/systemd/unit_names.h"
#include "output.h"
#include "plan_directory.h"
#include "provisioning/start_gates.h"
#include "util/read_file.h"

#include <QDir>
#include <QFileInfo>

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

void closeGateOfEndedUnit()
{
    if (const auto instance = instanceOfOwnUnit(); instance && isAfterEndOfUnit())
        runner::changeStartPermit(
            runner::startPermitOf(*instance), runner::PermitAction::DeleteUnlessManual);
}

void noteClosedGate(const Arguments &arguments)
{
    const Result<QString> file = config::findConfigFile(arguments.config());
    const auto instance = file ? config::Instance::ofFile(*file) : std::nullopt;
    if (!arguments.isJson() && instance
        && provisioning::instancesWithStartGates().contains(*instance))
        printNote(u"systemd starts the service only on the master; to start it by hand elsewhere, "
                  u"first run 'clustd%1 gate open' there"_s.arg(instance->option()));
}

TrialPermit::TrialPermit(const drivers::DriverConfig &driver)
{
    const QString unit = drivers::configuredUnitsOf({driver}).gated.value(0);
    if (unit.isEmpty())
        return;
    const QString permit
        = drivers::permitOfGate(drivers::installedGates().value(drivers::installedName(unit)));
    if (!permit.isEmpty() && !QFileInfo::exists(permit) && QDir().mkpath(QFileInfo(permit).path())
        && runner::changeStartPermit(permit, runner::PermitAction::Create))
        m_createdPermit = permit;
}

TrialPermit::~TrialPermit()
{
    if (!m_createdPermit.isEmpty())
        runner::changeStartPermit(m_createdPermit, runner::PermitAction::DeleteUnlessManual);
}

} // namespace clustd::daemon
