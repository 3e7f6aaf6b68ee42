#include "commands/all_instances.h"
#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/provisioning_support.h"
#include "commands/short_status.h"
#include "commands/status_board.h"
#include "commands/status_wait.h"
#include "config/config_text.h"
#include "config/instance.h"
#include "output.h"
#include "provisioning/departure.h"
#include "util/escaped_text.h"
#include "util/find_by.h"

#include <QJsonArray>

#include <algorithm>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

void printStatus(const control::ClusterStatus &status, const Arguments &arguments)
{
    const QDateTime now = QDateTime::currentDateTimeUtc();
    if (!ownLook().isTerminal || arguments.isSet(u"wide"_s))
        return printOut(statusText(status, now));
    const ScreenSize size = screenSize();
    printLines(shortStatus(status, now, {size.columns, size.rows - 1})); // The prompt follows.
}

/// For a person whose machine cannot tell. @p own: nullptr where it does not answer.
void showFromElsewhere(
    const ControlSession &session, const control::ClusterStatus *own, const Arguments &arguments)
{
    if (own && own->hearsay)
        return;
    const auto view = session.viewFromElsewhere(own);
    if (!view)
        return;
    printNote(own ? u"%1 is cut off from the majority or has no master; this is what %2 sees"_s.arg(
                  own->self, view->status.self)
                  : u"this is what %1 sees"_s.arg(view->status.self));
    printStatus(view->status, arguments);
    if (own)
        printOut(u"\nAs %1 sees it:\n\n"_s.arg(own->self));
}

/// Notes on standard error which commands were interrupted on this machine.
/// @param own the status of its daemon; nullptr if that does not answer
/// @return them as JSON
QJsonArray noteUnfinished(const Arguments &arguments, const control::ClusterStatus *own)
{
    using namespace provisioning;
    const QString file = meantConfigFile(arguments);
    if (!arguments.connectUri().isEmpty() || CommandLock::isHeld(file))
        return {};
    const bool isLeaving
        = !own || std::any_of(own->alarms.begin(), own->alarms.end(), [own](const auto &alarm) {
              return alarm.code == u"leave-unfinished" && alarm.node == own->self;
          });
    QJsonArray commands;
    for (const Unfinished &record : Unfinished::allOf(file)) {
        // The departure was cancelled, or never reached the daemon.
        if (Departure::isCancellable(record) && !isLeaving)
            continue;
        printNote(record.text());
        commands += QJsonObject{{u"command"_s, record.command()}, {u"remedy"_s, record.remedy()}};
    }
    return commands;
}

/// One line, and about the service: where this machine cannot tell, another one is asked.
ExitCode showForPlugin(const Arguments &arguments)
{
    const auto say = [](const QString &line, ExitCode code) {
        printOut(pluginText(printable(line)) + u'\n');
        return code;
    };
    const auto session = ControlSession::make(arguments);
    if (!session)
        return say(u"UNKNOWN: cannot query clustd; run 'clustd status' as this user to see why"_s,
            session.error());
    // Another machine may be far away, and its answer takes four round trips.
    const ControlSession::Answer data = (*session)->request(u"get_cluster"_s, {},
        ControlSession::kElsewhere * (arguments.connectUri().isEmpty() ? 1 : 3));
    if (!data && data.error().code == u"forbidden")
        return say(u"UNKNOWN: "_s + data.error().message, ExitCode::Forbidden);
    const Result<control::ClusterStatus> own = control::statusFromCbor(data.value_or(QCborMap()));
    if (!own)
        return say(u"UNKNOWN: "_s + own.error().text(), ExitCode::Failed);
    const QDateTime now = QDateTime::currentDateTimeUtc();
    if (const auto view = data && own->hearsay
            ? std::nullopt
            : (*session)->viewFromElsewhere(data ? &*own : nullptr)) {
        const bool isServed = exitCodeFor(view->status) == ExitCode::Done;
        return say(
            u"%1: %2; %3 says: %4"_s.arg(isServed ? u"DEGRADED"_s : verdictWord(view->status),
                data ? own->self + u" sees no master"_s : u"clustd does not answer here"_s,
                view->status.self, statusLine(view->status, now)),
            isServed ? ExitCode::Degraded : ExitCode::NoMaster);
    }
    if (!data)
        return say(u"NO ANSWER: "_s + data.error().message, ExitCode::Unreachable);
    return say(statusLine(*own, now), exactExitCodeFor(*own));
}

/// What the Monitoring Plugins guidelines call 0 OK, 1 WARNING, 2 CRITICAL and 3 UNKNOWN.
ExitCode pluginCodeOf(ExitCode code)
{
    const bool isDown = code == ExitCode::NoMaster || code == ExitCode::Unreachable;
    return static_cast<ExitCode>(code == ExitCode::Done ? 0
            : code == ExitCode::Degraded                ? 1
            : isDown                                    ? 2
                                                        : 3);
}

ExitCode showStatus(
    ControlSession &session, const ControlSession::Answer &data, const Arguments &arguments)
{
    if (!data) {
        noteUnfinished(arguments, nullptr);
        const ExitCode exitCode = reportRefusal(arguments, data.error(), session.where());
        if (!arguments.isJson() && exitCode == ExitCode::Unreachable)
            showFromElsewhere(session, nullptr, arguments);
        return exitCode;
    }
    const Result<control::ClusterStatus> status = control::statusFromCbor(*data);
    if (!status)
        return report(status.error(), arguments);
    const QJsonArray unfinished = noteUnfinished(arguments, &*status);
    if (arguments.isJson()) {
        QJsonObject object = control::toJson(*status);
        if (!unfinished.isEmpty())
            object.insert(u"unfinished"_s, unfinished);
        printJson(object);
    } else {
        showFromElsewhere(session, &*status, arguments);
        printStatus(*status, arguments);
    }
    return arguments.isSet(u"exit-code"_s) ? exactExitCodeFor(*status) : exitCodeFor(*status);
}

ExitCode waitAndShow(const StatusWait &wait, const Arguments &arguments)
{
    const auto last = awaitStatus(wait, arguments);
    if (!last) {
        noteUnfinished(arguments, nullptr);
        return last.error();
    }
    const ExitCode code = showStatus(*last->session, last->answer, arguments);
    if (last->isReached)
        return ExitCode::Done;
    if (code == ExitCode::Forbidden)
        return code;
    const auto status = control::statusFromCbor(last->answer.value_or(QCborMap()));
    const auto *unchecked
        = status ? findBy(status->nodes, &control::NodeRow::isUnchecked, true) : nullptr;
    if (unchecked != nullptr && wait.goal == StatusWait::Goal::Ok)
        return report({ErrorCode::Timeout, u"--wait"_s,
            u"%1 has not finished its preflight checks after %2"_s.arg(
                unchecked->id, arguments.value(u"wait"_s)),
            {}});
    return report({ErrorCode::Timeout, u"--wait"_s,
        u"the %1 after %2"_s.arg(wait.goal == StatusWait::Goal::Ok ? u"status is not OK"_s
                                                                   : u"service is not available"_s,
            arguments.value(u"wait"_s)),
        {}});
}

/// Without a default instance, the named ones are meant.
bool coversAllInstances(const Arguments &arguments)
{
    return arguments.isSet(u"all"_s)
        || (config::namedConfigFile(arguments.config()).isEmpty()
            && arguments.connectUri().isEmpty() && arguments.tokenFile().isEmpty()
            && !config::findConfigFile({}) && !config::Instance::all().isEmpty());
}

ExitCode executeStatus(const Arguments &arguments)
{
    const Result<std::optional<StatusWait>> wait = readStatusWait(arguments);
    if (arguments.isSet(u"nagios"_s)) {
        if (arguments.isJson() || arguments.isSet(u"exit-code"_s))
            return pluginCodeOf(report({ErrorCode::Usage, u"--nagios"_s,
                u"has its own output and exit codes"_s, u"remove --json and --exit-code"_s}));
        if (!wait || *wait)
            return pluginCodeOf(report({ErrorCode::Usage, u"--nagios"_s, u"does not wait"_s,
                u"remove --wait and --for"_s}));
        return pluginCodeOf(coversAllInstances(arguments) ? runForAll(arguments, Extent::FirstLine)
                                                          : showForPlugin(arguments));
    }
    if (!wait)
        return report(wait.error(), arguments);
    if (coversAllInstances(arguments))
        return runForAll(arguments, Extent::FirstLine);
    if (*wait)
        return waitAndShow(**wait, arguments);
    const auto session = ControlSession::make(arguments);
    if (!session) {
        noteUnfinished(arguments, nullptr);
        return session.error();
    }
    return showStatus(**session, (*session)->request(u"get_cluster"_s), arguments);
}

} // namespace

Command statusCommand()
{
    return {.name = u"status"_s,
        .summary = u"Show the master, the machines and the alarms"_s,
        .details
        = u"The command shows the cluster as this machine sees it: which machine is master "
          u"and how many more machines may fail. On a terminal, the output is short, and "
          u"coloured unless NO_COLOR is set. If this machine is isolated or "
          u"does not respond, the view of another machine is shown first; the exit code "
          u"and --json always describe this machine. Exit code 6 means that there is no "
          u"master or no quorum, or that the service is not working. The status is still "
          u"printed in that case."_s,
        .options
        = {{u"exit-code"_s,
               u"Exit with 0 only if the status is OK, and with 8 if it is DEGRADED, PAUSED, "
               u"STARTING or STOPPING."_s},
            {u"nagios"_s,
                u"Act as a plugin for Nagios, Icinga or Checkmk: print one line, and exit with 0 "
                u"if the status is OK, 1 if something needs attention, 2 if the service is down "
                u"or no machine answers, and 3 if clustd cannot be queried."_s},
            {u"wait"_s,
                u"Wait up to this time for the status to be OK, even while clustd starts or "
                u"restarts. On timeout, print the last status and exit with 7."_s,
                u"TIME"_s},
            {u"for"_s,
                u"The state that --wait waits for: ok (default), or served, which means that a "
                u"master is active and the service works. With fewer than three voters, the "
                u"status is never OK."_s,
                u"ok|served"_s},
            {u"wide"_s, u"Show all lines and columns, as when the output is a pipe."_s},
            allOption()},
        .run = executeStatus};
}

} // namespace clustd::daemon
