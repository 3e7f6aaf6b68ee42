#include "commands/all_instances.h"
#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/status_board.h"
#include "output.h"

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

/// For a person whose machine cannot tell. @p own: nullptr where it does not answer.
void showFromElsewhere(const ControlSession &session, const control::ClusterStatus *own)
{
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

ExitCode executeStatus(const Arguments &arguments)
{
    if (arguments.isSet(u"all"_s))
        return runForAll(arguments, Extent::FirstLine);
    const auto session = ControlSession::make(arguments);
    if (!session)
        return session.error();
    const ControlSession::Answer data = (*session)->request(u"get_cluster"_s);
    if (!data) {
        const ExitCode exitCode = reportRefusal(arguments, data.error(), (*session)->where());
        if (!arguments.isJson() && exitCode == ExitCode::Unreachable)
            showFromElsewhere(**session, nullptr);
        return exitCode;
    }
    const Result<control::ClusterStatus> status = control::statusFromCbor(*data);
    if (!status)
        return report(status.error(), arguments);
    if (arguments.isJson())
        printJson(control::toJson(*status));
    else {
        showFromElsewhere(**session, &*status);
        printOut(statusText(*status, QDateTime::currentDateTimeUtc()));
    }
    return arguments.isSet(u"exit-code"_s) ? exactExitCodeFor(*status) : exitCodeFor(*status);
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
            allOption()},
        .run = executeStatus};
}

} // namespace clustd::daemon
