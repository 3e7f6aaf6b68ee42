#include "commands/status_wait.h"

#include "commands/status_board.h"
#include "provisioning/programs.h"
#include "util/find_by.h"
#include "util/words.h"

#include <QDeadlineTimer>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

bool statusMeetsWaitGoal(const QCborMap &reply, StatusWait::Goal goal)
{
    const Result<control::ClusterStatus> status = control::statusFromCbor(reply);
    if (!status)
        return false;
    return goal == StatusWait::Goal::Ok
        ? exactExitCodeFor(*status) == ExitCode::Done
            && !findBy(status->nodes, &control::NodeRow::isUnchecked, true)
        : status->master && status->active && exitCodeFor(*status) == ExitCode::Done;
}

} // namespace

Result<std::optional<StatusWait>> readStatusWait(const Arguments &arguments)
{
    const Result<std::optional<Duration>> timeout = arguments.duration(u"wait"_s);
    if (!timeout)
        return fail(timeout.error());
    const bool hasGoal = arguments.isSet(u"for"_s);
    const QString goal = hasGoal ? arguments.value(u"for"_s) : u"ok"_s;
    if (goal != u"ok" && goal != u"served")
        return fail(
            ErrorCode::Usage, u"--for"_s, quoted(goal) + u" is unknown"_s, u"use ok or served"_s);
    if (!*timeout && hasGoal)
        return fail(ErrorCode::Usage, u"--for"_s, u"needs --wait"_s, u"add --wait 1m"_s);
    if (!*timeout)
        return std::optional<StatusWait>();
    return std::optional(
        StatusWait{goal == u"ok" ? StatusWait::Goal::Ok : StatusWait::Goal::ServiceActive,
            std::chrono::duration_cast<std::chrono::milliseconds>(**timeout)});
}

std::expected<StatusWaitResult, ExitCode> awaitStatus(
    const StatusWait &wait, const Arguments &arguments)
{
    const QDeadlineTimer end(wait.timeout);
    StatusWaitResult last;
    std::optional<ExitCode> failure;
    const auto isFinished = [&] {
        // Over a slow link, the handshake outlasts the first request, so a timeout keeps the
        // session.
        if (!last.session || (!last.answer && last.answer.error().code != u"timeout")) {
            // Wait for the daemon's Unix socket to appear if it is this user's only way to connect.
            // The other ways need a token file or read access to the cluster secret.
            if (arguments.tokenFile().isEmpty() && !end.hasExpired() && whyUserMayNotAsk(arguments))
                return false;
            auto session = ControlSession::make(arguments);
            if (!session) {
                failure = session.error();
                return true;
            }
            last.session = std::move(*session);
        }
        last.answer = last.session->request(u"get_cluster"_s, {}, ControlSession::kElsewhere);
        if (!last.answer)
            return last.answer.error().code == u"forbidden";
        last.isReached = statusMeetsWaitGoal(*last.answer, wait.goal);
        return last.isReached;
    };
    // If the wait timed out while the Unix socket was missing, isFinished() may never have tried to
    // connect. Call it once more, so that the caller gets either a session or an error.
    if (!provisioning::waitUntil(isFinished, wait.timeout) && !last.session)
        static_cast<void>(isFinished());
    if (failure)
        return std::unexpected(*failure);
    return last;
}

} // namespace clustd::daemon
