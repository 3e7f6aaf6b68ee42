#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/own_gate.h"
#include "output.h"
#include "selected_instance.h"
#include "util/duration_text.h"

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

ExitCode executePause(const Arguments &arguments)
{
    const Result<std::optional<Duration>> span = arguments.durationAboveZero(u"for"_s);
    if (!span)
        return report(span.error());
    QCborMap params;
    if (*span)
        params[u"for_ms"_s] = qint64(**span / 1ms);
    const Result<std::optional<QString>> reason = arguments.reason();
    if (!reason)
        return report(reason.error());
    if (*reason)
        params[u"reason"_s] = **reason;
    const auto data = askOnce(arguments, u"pause"_s, params);
    if (!data)
        return data.error();
    noteUnconfirmed(*data);
    if (arguments.isJson())
        printJson(doneJson(*data));
    else
        printOut(
            u"paused %1: the cluster takes no automatic action, not even when the master dies\n"_s
                .arg(*span ? u"for "_s + durationText(**span)
                           : forSelectedInstance(u"until 'clustd resume'"_s)));
    noteClosedGate(arguments);
    return ExitCode::Done;
}

} // namespace

Command pauseCommand()
{
    return {.name = u"pause"_s,
        .summary = u"Suspend failover and all other automatic actions"_s,
        .details
        = u"While the cluster is paused, no master is elected and no service is started or "
          u"restarted. A service that you stop stays stopped until you start it or run "
          u"'clustd resume'. Manual switchovers still work, and a master that loses its "
          u"lease still stops its services. Actions that have already begun are completed "
          u"first. The command returns when every machine that is connected or could "
          u"take over has confirmed the pause. After at most 3 s, it succeeds anyway and lists "
          u"the machines that have not confirmed. To start a systemd unit on a machine that "
          u"is not master, first run 'clustd gate open' there."_s,
        .options = {{u"for"_s, u"Resume automatically after this time, e.g. 1h."_s, u"TIME"_s},
            {u"reason"_s, u"Record this reason in the event log."_s, u"TEXT"_s}},
        .run = executePause};
}

} // namespace clustd::daemon
