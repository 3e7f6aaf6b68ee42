#include "commands/command_table.h"
#include "commands/control_session.h"
#include "config/config_loader.h"
#include "config/config_text.h"
#include "config/instance.h"
#include "control/verdict.h"
#include "output.h"
#include "runner/control_socket.h"
#include "runner/master_flag.h"

#include <QFile>

#include <cerrno>
#include <optional>

#include <unistd.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

/// A daemon that hangs longer is not master for long either.
constexpr auto kAnswersWithin = 2s;

using Session = std::expected<std::unique_ptr<ControlSession>, ExitCode>;

/// With the daemon of this machine. Where no file says how to reach it, none can be running for it,
/// which is an answer and no error; but whoever may not read the file would never hear anything
/// else.
Session ownSession(const Arguments &arguments)
{
    if (const std::optional<Error> refusal = whyUserMayNotAsk(arguments))
        return std::unexpected(report(*refusal, arguments));
    const Result<QString> file = config::findConfigFile(arguments.config());
    const config::Loaded loaded = file ? config::loadConfig(*file) : config::Loaded();
    if (!loaded.config && !ControlSocket::find(loaded.asFarAsRead))
        return std::unexpected(ExitCode::Failed);
    auto session = ControlSession::toOwn(loaded.asFarAsRead);
    if (session)
        return std::move(*session);
    printNote(session.error().text());
    return std::unexpected(ExitCode::Failed);
}

/// Answers for a user who may not use the control socket. Returns nothing if the daemon must be
/// asked instead.
std::optional<bool> answerWithoutPrivileges(const Arguments &arguments)
{
    const Result<QString> found = config::findConfigFile(arguments.config());
    const config::Loaded loaded = found ? config::loadConfig(*found) : config::Loaded();
    if (ControlSocket::find(loaded.asFarAsRead))
        return std::nullopt;
    QString file = config::namedConfigFile(arguments.config());
    if (file.isEmpty()) {
        // The user may be unable to look into /etc/clustd, and ./config.yml may belong to the job.
        const bool isOfClustd = found && (loaded.config || config::Instance::ofFile(*found));
        file = isOfClustd ? *found : config::Instance().file();
    }
    if (const std::optional<bool> isMaster = MasterFlag::query(file))
        return isMaster;
    if (!loaded.config && config::Instance::ofFile(file))
        return false;
    return std::nullopt;
}

ExitCode executeIsMaster(const Arguments &arguments)
{
    const auto answer = [&arguments](bool isMaster) {
        if (arguments.isJson())
            printJson({{u"schema"_s, control::kSchema}, {u"is_master"_s, isMaster}});
        return isMaster ? ExitCode::Done : ExitCode::Failed;
    };
    const bool isElsewhere = !arguments.connectUri().isEmpty() || !arguments.tokenFile().isEmpty();
    if (!isElsewhere && ::geteuid() != 0) {
        if (const std::optional<bool> isMaster = answerWithoutPrivileges(arguments))
            return answer(*isMaster);
    }
    const Session session = isElsewhere ? ControlSession::make(arguments) : ownSession(arguments);
    if (!session)
        return !isElsewhere && session.error() == ExitCode::Failed ? answer(false)
                                                                   : session.error();
    const ControlSession::Answer data = (*session)->request(u"get_cluster"_s, {}, kAnswersWithin);
    if (!data && data.error().code == u"forbidden")
        return reportRefusal(arguments, data.error(), (*session)->where());
    if (!data)
        return answer(false);
    const Result<control::ClusterStatus> status = control::statusFromCbor(*data);
    return answer(status && control::isActiveMaster(*status));
}

} // namespace

Command isMasterCommand()
{
    return {.name = u"is-master"_s,
        .summary = u"Exit with 0 on the active master and with 1 elsewhere"_s,
        .details
        = u"This command is meant for scripts and cron jobs. It prints nothing and does "
          u"not wait for an election. The exit code is 0 only while this machine holds a "
          u"valid lease and its drivers have started. It is 1 otherwise, even if clustd is "
          u"not running on this machine. Any local user can run the command."_s,
        .run = executeIsMaster};
}

} // namespace clustd::daemon
