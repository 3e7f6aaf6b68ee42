#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/text_table.h"
#include "output.h"

#include <QCborArray>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

ExitCode executeExplain(const Arguments &arguments)
{
    QCborMap params;
    if (const QString seq = arguments.positional(0); !seq.isEmpty()) {
        bool isNumber = false;
        const qint64 number = seq.toLongLong(&isNumber);
        if (!isNumber || number < 1)
            return report({ErrorCode::Usage, u"explain"_s, u"not the number of an event"_s,
                u"see the first column of 'clustd events'"_s});
        params[u"seq"_s] = number;
    }
    const auto data = askOnce(arguments, u"explain"_s, params);
    if (!data)
        return data.error();
    if (arguments.isJson()) {
        printJson(doneJson(*data));
        return ExitCode::Done;
    }
    const QCborArray lines = data->value(u"lines"_s).toArray();
    for (const QCborValue line : lines)
        printOut(printable(line.toString()) + u'\n');
    return ExitCode::Done;
}

} // namespace

Command explainCommand()
{
    return {.name = u"explain"_s,
        .summary = u"Explain this machine's state, or why an event happened"_s,
        .details
        = u"Without SEQ, the command explains why this machine is or is not master. SEQ is "
          u"the sequence number of an event, which 'clustd events' prints in the first "
          u"column. With SEQ, the command prints the events that led to that event, back "
          u"to the first known cause."_s,
        .argumentsSyntax = u"[SEQ]"_s,
        .argumentsMax = 1,
        .run = executeExplain};
}

} // namespace clustd::daemon
