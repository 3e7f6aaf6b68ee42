#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/provisioning_support.h"
#include "output.h"
#include "provisioning/departure.h"
#include "util/duration_text.h"
#include "util/words.h"

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

/// The end of a maintenance cancels a departure that has not taken effect yet.
void forgetCancelledDeparture(const QString &file)
{
    using namespace provisioning;
    if (CommandLock::isHeld(file))
        return;
    Unfinished leave(file, Unfinished::Kind::Leave);
    if (Departure::isCancellable(leave))
        leave.remove();
    if (!leave.exists())
        Unfinished(file, Unfinished::Kind::LeaveAll).remove();
}

ExitCode executeMaintenance(const Arguments &arguments)
{
    const QString word = arguments.positional(0);
    if (word != u"on" && word != u"off")
        return report({ErrorCode::Usage, u"maintenance"_s,
            quoted(word) + u" is neither on nor off"_s, u"use clustd maintenance on|off [ID]"_s});
    const bool isOn = word == u"on";
    const Result<std::optional<Duration>> span = arguments.durationAboveZero(u"for"_s);
    if (!span)
        return report(span.error());
    if (*span && !isOn)
        return report({ErrorCode::Usage, u"--for"_s, u"only 'on' can have an end"_s, {}});
    QCborMap params{{u"on"_s, isOn}};
    if (const QString id = arguments.positional(1); !id.isEmpty())
        params[u"id"_s] = id;
    if (*span)
        params[u"for_ms"_s] = qint64(**span / 1ms);
    const Result<std::optional<QString>> reason = arguments.reason();
    if (!reason)
        return report(reason.error());
    if (*reason)
        params[u"reason"_s] = **reason;
    ExitCode exitCode = ExitCode::Failed;
    const auto data
        = askOnce(arguments, u"maintenance"_s, params, ControlSession::kUsual, exitCode);
    if (!data)
        return exitCode;
    const QString id = data->value(u"id"_s).toString();
    if (!isOn && arguments.positional(1).isEmpty() && arguments.connectUri().isEmpty())
        forgetCancelledDeparture(meantConfigFile(arguments));
    if (arguments.isJson())
        printJson(doneJson(*data));
    else if (!isOn)
        printOut(u"%1 may be master again\n"_s.arg(id));
    else
        printOut(u"%1 will not become master %2\n"_s.arg(
            id, *span ? u"for "_s + durationText(**span) : u"until 'clustd maintenance off'"_s));
    return ExitCode::Done;
}

} // namespace

Command maintenanceCommand()
{
    return {.name = u"maintenance"_s,
        .summary = u"Keep a machine from being master, or allow it again"_s,
        .details
        = u"Without ID, the command applies to this machine. If the machine is master, it "
          u"switches over first; the command is refused if no other machine can take over. "
          u"A machine in maintenance still votes, and it stays in maintenance after a "
          u"restart. To suspend failover for the whole cluster, use 'clustd pause' "
          u"instead."_s,
        .argumentsSyntax = u"on|off [ID]"_s,
        .argumentsMin = 1,
        .argumentsMax = 2,
        .options
        = {{u"for"_s, u"End the maintenance automatically after this time, e.g. 2h."_s, u"TIME"_s},
            {u"reason"_s, u"Record this reason in the event log."_s, u"TEXT"_s}},
        .run = executeMaintenance};
}

} // namespace clustd::daemon
