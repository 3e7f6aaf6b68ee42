#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/text_table.h"
#include "output.h"

#include <QCborArray>
#include <QTextStream>

#include <algorithm>
#include <cstdio>

#include <unistd.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

struct AdoptionTexts
{
    QString consequences;
    QString condition; ///< What the user confirms.
    QString result;
};

AdoptionTexts textsForNewRegister(const QString &self)
{
    return {u"%1 was last used with another etcd, prefix or cluster name. If a machine still runs "
            u"with the previous settings, two masters will be active at the same time."_s.arg(self),
        u"no machine runs clustd with the previous settings"_s,
        u"%1 uses the new settings; the other machines follow when it is master"_s.arg(self)};
}

AdoptionTexts textsForLostMachines(const QString &self, const QStringList &ids)
{
    const QString condition = u"all of these machines are permanently off"_s;
    if (ids.contains(self))
        return {u"%1 replaces the only voter, or it has left a cluster before. It cannot tell "
                u"whether the previous voters are dead or only partitioned.\nIf you confirm that "
                u"they are permanently off, it continues without them. If one of them is still "
                u"running, two masters may be active at the same time.\nA replacement's own data "
                u"never count: a database continues from a replica, and writes that only the "
                u"previous voter had are lost."_s.arg(self),
            condition, u"%1 continues without the previous voters"_s.arg(self)};
    const QString names = printable(ids.join(u", "_s));
    return {u"%1 has lost its state file and is waiting for an answer from: %2.\nIf you confirm "
            u"that these machines are permanently off, it continues without them. If one of them "
            u"is still running, even behind a network partition, two masters may be active at the "
            u"same time."_s.arg(self, names),
        condition, u"%1 continues without %2"_s.arg(self, names)};
}

bool isConfirmed(const AdoptionTexts &texts)
{
    printError(texts.consequences);
    printOut(u"Type 'yes' if %1: "_s.arg(texts.condition));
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
    const bool hasMoved = std::ranges::any_of(status->alarms, [&](const control::AlarmRow &alarm) {
        return alarm.code == u"etcd-changed" && alarm.node == status->self;
    });
    if (ids.isEmpty() && !hasMoved) {
        const QString why = strangers.isEmpty()
            ? u"%1 is not waiting for any machine; there is nothing to adopt"_s.arg(status->self)
            : u"%1 has never seen %2, so they cannot be adopted by name; remove machines that will "
              u"never be there from cluster.machines in every file, and reload"_s.arg(
                  status->self, strangers.join(u", "_s));
        return reportRefusal(arguments, {u"refused"_s, why, {}}, (*session)->where());
    }

    const AdoptionTexts texts = ids.isEmpty() ? textsForNewRegister(status->self)
                                              : textsForLostMachines(status->self, ids);
    if (!arguments.isSet(u"yes"_s)) {
        if (isatty(STDIN_FILENO) == 0)
            return report(
                {ErrorCode::Usage, u"adopt"_s, u"cannot ask for confirmation without a terminal"_s,
                    u"use --yes if you are sure that "_s + texts.condition});
        if (!isConfirmed(texts)) {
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
    else
        printOut(texts.result + u'\n');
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
          u"with their old state: that can cause split brain. With etcd, the command also "
          u"confirms a move to another etcd, prefix or cluster name."_s,
        .argumentsSyntax = u"[ID...]"_s,
        .argumentsMax = 64,
        .options = {{u"yes"_s, u"Do not ask for confirmation."_s}},
        .run = executeAdopt};
}

} // namespace clustd::daemon
