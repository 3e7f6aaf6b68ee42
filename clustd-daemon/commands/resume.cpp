#include "commands/command_table.h"
#include "commands/control_session.h"
#include "output.h"

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

ExitCode executeResume(const Arguments &arguments)
{
    const auto data = askOnce(arguments, u"resume"_s, {});
    if (!data)
        return data.error();
    noteUnconfirmed(*data);
    if (arguments.isJson())
        printJson(doneJson(*data));
    else
        printOut(u"resumed: automatic actions are on again\n"_s);
    return ExitCode::Done;
}

} // namespace

Command resumeCommand()
{
    return {.name = u"resume"_s,
        .summary = u"Resume automatic actions after a pause"_s,
        .details = u"Failover is enabled again, and clustd starts the services that were stopped "
                   u"during the pause."_s,
        .run = executeResume};
}

} // namespace clustd::daemon
