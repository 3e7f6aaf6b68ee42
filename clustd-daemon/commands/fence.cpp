#include "commands/command_table.h"
#include "commands/fence_unit.h"
#include "commands/own_daemon.h"
#include "commands/own_gate.h"
#include "control/control_api.h"
#include "drivers/systemd/gate_drop_in.h"
#include "drivers/vip/drain/drain_footprint.h"
#include "guard/guard_process.h"
#include "guard/mount_users.h"
#include "output.h"
#include "plan_directory.h"
#include "util/clock.h"

#include <QFile>
#include <QFileInfo>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr Duration kWithinDefault = 30s;

/// Under a service manager the plans lie in its runtime folder and are found without the
/// configuration, which may be broken just now.
std::optional<QStringList> planDirectories(const Arguments &arguments)
{
    if (arguments.isSet(u"plan-directory"_s))
        return QStringList{arguments.value(u"plan-directory"_s)};
    if (!runtimeDirectory().isEmpty())
        return plansOfUnit();
    return ownPlanDirectories(arguments);
}

ExitCode executeFence(const Arguments &arguments)
{
    guard::markProcessEssential();
    killRestOfEndedUnit(Duration::zero());
    closeGateOfEndedUnit();
    const Result<std::optional<Duration>> within = arguments.duration(u"within"_s);
    if (!within)
        return report(within.error());
    const std::optional<QStringList> directories = planDirectories(arguments);
    if (!directories)
        return ExitCode::Config;
    const Instant deadline = clusterNow() + within->value_or(kWithinDefault);
    bool isStopped = true;
    for (const QString &directory : *directories) {
        const QString permit = drivers::startPermitIn(directory + u"/.."_s);
        // Nothing was ever active where there is no folder.
        if (QFileInfo(directory).isDir())
            isStopped = guard::carryOutLeftOverPlan(QFile::encodeName(directory).toStdString(),
                            within->value_or(kWithinDefault), nullptr,
                            QFile::encodeName(permit).toStdString())
                && isStopped;
        else if (arguments.isSet(u"plan-directory"_s))
            return report(
                {ErrorCode::Usage, u"--plan-directory"_s, u"%1 is not a directory"_s.arg(directory),
                    u"name the directory that holds the file 'plan'"_s});
    }
    // Fence commands may have left processes, and the next start must not meet one that is dying.
    killRestOfEndedUnit(deadline - clusterNow());
    drivers::DrainFootprint::removeLeftovers();
    if (isStopped && !arguments.isJson() && !directories->isEmpty())
        printNote(
            u"nothing that a previous clustd started is left running, according to the fence plans "
            u"in %1"_s.arg(directories->join(u" and "_s)));
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"stopped"_s, isStopped}});
    return isStopped ? ExitCode::Done : ExitCode::Failed;
}

} // namespace

Command fenceCommand()
{
    return {.name = u"fence"_s,
        .summary = u"Stop the services that a killed clustd has left running"_s,
        .details
        = u"While the service is active, clustd keeps a fence plan: a file that says how "
          u"to stop the service. This command kills the processes in the plan and then "
          u"runs its fence commands. It is meant for ExecStopPost= in a service manager; "
          u"clustd also does this whenever it starts. The command is refused while clustd "
          u"is running on this machine. As ExecStopPost= of clustd's systemd unit, it first "
          u"kills all other processes of that unit. The exit code is 1 if something is still running."_s,
        .options = {{u"within"_s, u"Give up after this time (default: 30s)."_s, u"TIME"_s},
            {u"plan-directory"_s,
                u"Read the fence plan from this directory (default: from the configuration or "
                u"$RUNTIME_DIRECTORY)."_s,
                u"DIR"_s}},
        .isLocal = true,
        .run = executeFence};
}

} // namespace clustd::daemon
