#include "commands/all_instances.h"
#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/provisioning_support.h"
#include "commands/status_board.h"
#include "commands/status_wait.h"
#include "control/printable.h"
#include "output.h"
#include "provisioning/departure.h"

#include <QJsonArray>

#include <algorithm>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

/// For a person whose machine cannot tell. @p own: nullptr where it does not answer.
void showFromElsewhere(const ControlSession &session, const control::ClusterStatus *own)
{
    if (own && own->hearsay)
        return;
    const auto view = session.viewFromElsewhere(own);
    if (!view)
        return;
    printNote(own ? u"%1 is cut off from the majority or has no master; this is what %2 sees"_s.arg(
                  own->self, view->status.self)
                  : u"this is what %1 sees"_s.arg(view->status.self));
    printOut(statusText(view->status, QDateTime::currentDateTimeUtc()));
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
        if (Departure::isOnlyRequested(record) && !isLeaving)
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
        printOut(control::printable(line) + u'\n');
        return code;
    };
    const auto session = ControlSession::make(arguments);
    if (!session)
        return say(u"UNKNOWN: clustd cannot be asked; 'clustd status' as this user says why"_s,
            session.error());
    const ControlSession::Answer data
        = (*session)->request(u"get_cluster"_s, {}, ControlSession::kElsewhere);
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
            showFromElsewhere(session, nullptr);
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
        showFromElsewhere(session, &*status);
        printOut(statusText(*status, QDateTime::currentDateTimeUtc()));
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
    return report({ErrorCode::Timeout, u"--wait"_s,
        u"the %1 after %2"_s.arg(
            wait.goal == StatusWait::Goal::Ok ? u"status is not OK"_s : u"service is not served"_s,
            arguments.value(u"wait"_s)),
        {}});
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
        return pluginCodeOf(arguments.isSet(u"all"_s) ? runForAll(arguments, Extent::FirstLine)
                                                      : showForPlugin(arguments));
    }
    if (!wait)
        return report(wait.error(), arguments);
    if (arguments.isSet(u"all"_s))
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
        .summary = u"Show who is master and why, and what can still fail"_s,
        .details
        = u"As seen by the daemon of this machine. If that one is cut off or does not "
          u"respond, what another machine sees is shown first; exit code and --json are always "
          u"about this machine. Exit code 6: there is no master or no "
          u"quorum, or the service does not work; the status is printed anyway."_s,
        .options = {{u"exit-code"_s,
                        u"End with 0 only if everything is OK, with 8 if the service runs but "
                        u"something needs "
                        u"attention (DEGRADED, PAUSED, STARTING, STOPPING)."_s},
            {u"nagios"_s,
                u"For Nagios, Icinga, Checkmk and the like: print one line, and end with 0 if everything is OK, 1 if something needs attention, 2 if the service is down or no machine answers, 3 if clustd cannot be asked."_s},
            {u"wait"_s,
                u"Wait until the status is OK, also while clustd starts or restarts. Exit code 7: "
                u"it was not OK in time; the last status is printed."_s,
                u"TIME"_s},
            {u"for"_s,
                u"What --wait waits for: ok (default), or served: a master is active and the "
                u"service works. With fewer than three voters the status is never OK."_s,
                u"STATE"_s},
            allOption()},
        .run = executeStatus};
}

} // namespace clustd::daemon
