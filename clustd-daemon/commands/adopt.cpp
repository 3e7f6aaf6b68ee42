#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/text_table.h"
#include "output.h"

#include <QCborArray>
#include <QTextStream>

#include <cstdio>

#include <unistd.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

bool isConfirmed()
{
    printOut(u"Type 'yes' if all of these machines are permanently off: "_s);
    QTextStream input(stdin);
    return input.readLine().trimmed() == u"yes";
}

ExitCode executeAdopt(const Arguments &arguments)
{
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    const ControlSession::Answer answer = (*session)->request(u"get_cluster"_s);
    if (!answer)
        return reportRefusal(arguments, answer.error(), (*session)->where());
    const Result<control::ClusterStatus> status = control::statusFromCbor(*answer);
    if (!status)
        return report(status.error(), arguments);
    // Whoever was never met is named by its address, and has no id that a word could be given for.
    QStringList strangers;
    QStringList awaited;
    for (const QString &one : status->waitingFor)
        (one.contains(u"://") ? strangers : awaited).append(one);
    const QStringList ids = arguments.positional().isEmpty() ? awaited : arguments.positional();
    if (ids.isEmpty()) {
        const QString why = strangers.isEmpty()
            ? u"%1 is not waiting for any machine; there is nothing to adopt"_s.arg(status->self)
            : u"%1 has never seen %2, so they cannot be adopted by name; remove machines that will "
              u"never be there from cluster.machines in every file, and reload"_s.arg(
                  status->self, strangers.join(u", "_s));
        return reportRefusal(arguments, {u"refused"_s, why, {}}, (*session)->where());
    }

    const bool replacesVoter = ids.contains(status->self);
    const QString what = replacesVoter
        ? u"%1 replaces the only voter, or it has left a cluster before. It cannot tell whether "
          u"the previous voters are dead or only partitioned.\nIf you confirm that they are gone "
          u"for "
          u"good, it continues without them. If one of them is still running, two masters may be "
          u"active at the same time.\nA replacement's own data never count: a database continues "
          u"from a replica, and writes that only the previous voter had are lost."_s.arg(
              status->self)
        : u"%1 has lost its state file and is waiting for an answer from: %2.\nIf you confirm that "
          u"these machines are gone for good, it continues without them. If one of them is still "
          u"running, even cut off from here, two masters may be active at the same time."_s.arg(
              status->self, printable(ids.join(u", "_s)));
    if (!arguments.isSet(u"yes"_s)) {
        if (isatty(STDIN_FILENO) == 0)
            return report(
                {ErrorCode::Usage, u"adopt"_s, u"cannot ask for confirmation without a terminal"_s,
                    u"use --yes if you are sure that they are gone for good"_s});
        printError(what);
        if (!isConfirmed()) {
            printNote(u"nothing was changed"_s);
            return ExitCode::Failed;
        }
    }
    const ControlSession::Answer adopted
        = (*session)->request(u"adopt"_s, {{u"ids"_s, QCborArray::fromStringList(ids)}});
    if (!adopted)
        return reportRefusal(arguments, adopted.error(), (*session)->where());
    if (arguments.isJson())
        printJson(doneJson(*adopted));
    else if (replacesVoter)
        printOut(u"%1 continues without the previous voters\n"_s.arg(status->self));
    else
        printOut(u"%1 continues without %2\n"_s.arg(status->self, printable(ids.join(u", "_s))));
    return ExitCode::Done;
}

} // namespace

Command adoptCommand()
{
    return {.name = u"adopt"_s,
        .summary = u"Stop waiting for machines that are permanently lost"_s,
        .details
        = u"Use this command if this machine has lost its state file or replaces the only "
          u"voter, or if the first start of the cluster can never complete. Without an ID, "
          u"it applies to all machines that this machine is waiting for. It explains the "
          u"consequences and asks for confirmation. Never start the lost machines again "
          u"with their old state: that can cause split brain."_s,
        .argumentsSyntax = u"[ID...]"_s,
        .argumentsMax = 64,
        .options = {{u"yes"_s, u"Do not ask for confirmation."_s}},
        .run = executeAdopt};
}

} // namespace clustd::daemon
