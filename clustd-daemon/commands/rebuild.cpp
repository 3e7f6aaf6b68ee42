#include "commands/command_table.h"
#include "commands/control_session.h"
#include "output.h"
#include "selected_instance.h"

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

ExitCode executeRebuild(const Arguments &arguments)
{
    QCborMap params;
    if (const QString id = arguments.positional(0); !id.isEmpty())
        params[u"id"_s] = id;
    if (arguments.isSet(u"accept-downtime"_s))
        params[u"accept_downtime"_s] = true;
    const auto data = askOnce(arguments, u"rebuild"_s, params);
    if (!data)
        return data.error();
    if (arguments.isJson())
        printJson(doneJson(*data));
    else
        printOut(forSelectedInstance(
            u"%1 is cloning its replica from %2; see 'clustd status' for progress\n"_s)
                     .arg(data->value(u"id"_s).toString(), data->value(u"from"_s).toString()));
    return ExitCode::Done;
}

} // namespace

Command rebuildCommand()
{
    return {.name = u"rebuild"_s,
        .summary = u"Re-clone a machine's replica from the primary"_s,
        .details
        = u"Without ID, the command applies to this machine. Use it if a replica is "
          u"damaged, or if an alarm recommends it. The data directory is replaced. The old "
          u"one is kept as a backup if possible. The command is refused on the master, and "
          u"if synchronous commits need this replica."_s,
        .argumentsSyntax = u"[ID]"_s,
        .argumentsMax = 1,
        .options = {{u"accept-downtime"_s,
            u"Rebuild even if commits then block until the base backup has ended."_s}},
        .run = executeRebuild};
}

} // namespace clustd::daemon
