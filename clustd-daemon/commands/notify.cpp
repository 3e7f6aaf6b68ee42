#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/text_table.h"
#include "control/output.h"
#include "output.h"
#include "util/words.h"

#include <QCborArray>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

/// Longer than a daemon gives each way (notify::DirectSender).
constexpr auto kSentWithin = 45s;

ExitCode executeNotify(const Arguments &arguments)
{
    if (arguments.positional(0) != u"test")
        return report({ErrorCode::Usage, u"notify"_s,
            quoted(arguments.positional(0)) + u" is not a subcommand of notify"_s,
            u"use clustd notify test"_s});
    const auto data = askOnce(arguments, u"notify_test"_s, {}, kSentWithin);
    if (!data)
        return data.error();
    const QCborArray ways = data->value(u"ways"_s).toArray();
    bool isAllSent = true;
    for (const QCborValue way : ways) {
        const bool isSent = way[u"ok"_s].toBool();
        isAllSent = isAllSent && isSent;
        const QString what = isSent ? way[u"way"_s].toString() + u": sent"_s
                                    : u"failed: "_s
                + control::withOutput(way[u"why"_s].toString(), control::outputOf(way.toMap()));
        if (!arguments.isJson())
            printOut(printable(what) + u'\n');
    }
    if (arguments.isJson()) {
        QJsonObject object = doneJson(*data);
        object[u"ok"_s] = isAllSent;
        printJson(object);
    }
    return isAllSent ? ExitCode::Done : ExitCode::Failed;
}

} // namespace

Command notifyCommand()
{
    return {.name = u"notify"_s,
        .summary = u"Send a test notification from this machine"_s,
        .details = u"The command sends a notification through every channel under 'notify' in this "
                   u"machine's configuration, in the same way as the daemon does. The exit code is "
                   u"1 if a channel failed."_s,
        .argumentsSyntax = u"test"_s,
        .argumentsMin = 1,
        .argumentsMax = 1,
        .run = executeNotify};
}

} // namespace clustd::daemon
