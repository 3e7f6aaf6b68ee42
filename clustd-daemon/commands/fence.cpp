#include "commands/command_table.h"
#include "commands/own_daemon.h"
#include "control/control_api.h"
#include "guard/guard_process.h"
#include "output.h"
#include "plan_directory.h"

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
    const Result<std::optional<Duration>> within = arguments.duration(u"within"_s);
    if (!within)
        return report(within.error());
    const std::optional<QStringList> directories = planDirectories(arguments);
    if (!directories)
        return ExitCode::Config;
    bool isStopped = true;
    for (const QString &directory : *directories) {
        // Nothing was ever active where there is no folder.
        if (QFileInfo(directory).isDir())
            isStopped = guard::carryOutLeftOverPlan(QFile::encodeName(directory).toStdString(),
                            within->value_or(kWithinDefault))
                && isStopped;
        else if (arguments.isSet(u"plan-directory"_s))
            return report(
                {ErrorCode::Usage, u"--plan-directory"_s, u"%1 is not a directory"_s.arg(directory),
                    u"name the directory that holds the file 'plan'"_s});
    }
    if (isStopped && !arguments.isJson() && !directories->isEmpty())
        printNote(
            u"nothing that a previous clustd started is left running, according to the plans in "
            u"%1"_s.arg(directories->join(u" and "_s)));
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"stopped"_s, isStopped}});
    return isStopped ? ExitCode::Done : ExitCode::Failed;
}

} // namespace

Command fenceCommand()
{
    return {.name = u"fence"_s,
        .summary = u"Stop whatever a killed clustd has left running"_s,
        .details
        = u"Carries out the fence plan that the guard keeps while the service is active: kills the "
          u"processes, then runs the fence commands. Meant for ExecStopPost= of a service manager; "
          u"every start does the same first. Refused while clustd is running here. Exit code 1: "
          u"something is still running."_s,
        .options = {{u"within"_s, u"How long to try (30s)."_s, u"TIME"_s},
            {u"plan-directory"_s,
                u"The directory with the plan, instead of the one given by the configuration or "
                u"$RUNTIME_DIRECTORY."_s,
                u"DIR"_s}},
        .isLocal = true,
        .run = executeFence};
}

} // namespace clustd::daemon
