#include "commands/command_table.h"
#include "commands/control_session.h"
#include "output.h"
#include "util/escaped_text.h"

#include <QCborArray>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

QString resetFailedText(const QCborMap &reply)
{
    const QString id = reply[u"id"_s].toString();
    const QStringList names = reply[u"drivers"_s].toVariant().toStringList();
    return names.isEmpty() ? u"%1 has no failed start"_s.arg(id)
                           : u"cleared the failed start of %1 on %2"_s.arg(names.join(u", "_s), id);
}

ExitCode executeResetFailed(const Arguments &arguments)
{
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    // An empty id stands for the machine that is asked.
    const QStringList ids
        = arguments.positional().isEmpty() ? QStringList{QString()} : arguments.positional();
    QCborArray machines;
    for (const QString &id : ids) {
        const ControlSession::Answer reply
            = (*session)->request(u"reset_failed"_s, {{u"id"_s, id}});
        if (!reply)
            return reportRefusal(arguments, reply.error(), (*session)->where());
        machines.append(*reply);
        if (!arguments.isJson())
            printOut(printable(resetFailedText(*reply)) + u'\n');
    }
    if (arguments.isJson())
        printJson(doneJson({{u"machines"_s, machines}}));
    return ExitCode::Done;
}

} // namespace

Command resetFailedCommand()
{
    return {.name = u"reset-failed"_s,
        .summary = u"Clear the record of a failed start after a repair"_s,
        .details
        = u"Without ID, the command applies to this machine. The status does not count on a "
          u"machine where the last start of the service failed. Run this command after you have "
          u"repaired that machine. It does not start, stop or move the service, so it causes no "
          u"downtime, and does not test the repair."_s,
        .argumentsSyntax = u"[ID...]"_s,
        .argumentsMax = 64,
        .run = executeResetFailed};
}

} // namespace clustd::daemon
