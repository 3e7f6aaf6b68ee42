#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/own_daemon.h"
#include "commands/stall_tolerance.h"
#include "commands/text_table.h"
#include "config/config_text.h"
#include "output.h"

#include <QCborArray>

#include <signal.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

/// What the file says of secret, name or address is what a command speaks to the daemon with: where
/// just that was changed, only a signal reaches the daemon of this machine.
bool isToldBySignal(const Arguments &arguments)
{
    const std::optional<OwnDaemon> own = findOwnDaemon(arguments, Uses::State);
    return own && own->guard && own->guard->signal(SIGHUP);
}

ExitCode executeReload(const Arguments &arguments)
{
    const bool isDryRun = arguments.isSet(u"dry-run"_s);
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    const ControlSession::Answer data
        = (*session)->request(u"reload"_s, {{u"dry_run"_s, isDryRun}});
    if (!data) {
        const Error why = control::toError(data.error(), (*session)->where());
        const ExitCode exitCode = exitCodeOf(why.code);
        const bool mayHaveChanged
            = exitCode == ExitCode::Forbidden || exitCode == ExitCode::Unreachable;
        const bool isMeantElsewhere
            = arguments.isSet(u"connect"_s) || arguments.isSet(u"token-file"_s);
        if (!mayHaveChanged || isDryRun || isMeantElsewhere || !isToldBySignal(arguments))
            return reportRefusal(arguments, data.error(), (*session)->where());
        static_cast<void>(report(why));
        printNote(u"sent SIGHUP to reload the daemon instead, which is necessary after a change of "
                  u"secret, name or address; its log shows the settings that were applied"_s);
        if (arguments.isJson())
            printJson(
                {{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"changes"_s, QJsonValue()}});
        return ExitCode::Done;
    }
    if (arguments.isJson()) {
        printJson(doneJson(*data));
        return ExitCode::Done;
    }
    const QCborArray changes = data->value(u"changes"_s).toArray();
    if (changes.isEmpty())
        printOut(u"nothing has changed\n"_s);
    for (const QCborValue change : changes)
        printOut(printable(change.toString()) + u'\n');
    if (const auto file = config::findConfigFile(arguments.config());
        file && !arguments.isSet(u"connect"_s)) {
        if (const config::Loaded loaded = loadFile(*file, Uses::File); loaded.config)
            printObstacleOfServices(*loaded.config);
    }
    if (isDryRun && !changes.isEmpty())
        printNote(u"dry run: nothing was changed"_s);
    return ExitCode::Done;
}

} // namespace

Command reloadCommand()
{
    return {.name = u"reload"_s,
        .summary = u"Reload the configuration on this machine"_s,
        .details = u"The command prints each changed key, and whether it takes effect now or after "
                   u"a restart. If the file has an error, none of its changes are loaded. The "
                   u"master also refuses a file whose new drivers cannot run on it. To change all "
                   u"machines at once, use 'clustd apply'."_s,
        .options = {{u"dry-run"_s, u"Show the changes without loading them."_s}},
        .run = executeReload};
}

} // namespace clustd::daemon
