#include "commands/command_table.h"
#include "commands/own_daemon.h"
#include "commands/own_gate.h"
#include "control/control_api.h"
#include "output.h"
#include "provisioning/give_back.h"

#include <cerrno>
#include <cstring>

#include <signal.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr Duration kStopWaitDefault = 90s;

ExitCode executeStop(const Arguments &arguments)
{
    const Result<std::optional<Duration>> wait = arguments.duration(u"wait"_s);
    if (!wait)
        return report(wait.error());
    const std::optional<OwnDaemon> own = findOwnDaemon(arguments, Uses::State);
    if (!own)
        return ExitCode::Config;
    const auto end = [&](bool hasEnded) {
        if (hasEnded && arguments.isSet(u"keep-units"_s))
            provisioning::keepServicesStopped(own->config, printNote);
        if (hasEnded)
            noteClosedGate(arguments);
        if (arguments.isJson())
            printJson({{u"schema"_s, control::kSchema}, {u"ended"_s, hasEnded}});
        return hasEnded ? ExitCode::Done : ExitCode::TimedOut;
    };
    const QString id = QString::fromStdString(own->config.cluster.id.value());
    const std::optional<OwnGuard> &guard = own->guard;
    if (!guard) {
        printNote(
            own->trouble.isEmpty() ? u"no clustd is running here for %1"_s.arg(id) : own->trouble);
        return end(true);
    }
    if (!guard->signal(SIGTERM)) {
        return report(
            {ErrorCode::System, u"pid %1"_s.arg(guard->pid()),
                u"cannot send SIGTERM: %1"_s.arg(QString::fromLocal8Bit(std::strerror(errno))),
                u"run this as the user of the daemon, or as root"_s},
            arguments);
    }
    if (!own->trouble.isEmpty())
        printNote(own->trouble);
    if (!guard->waitForEnd(wait->value_or(kStopWaitDefault))) {
        printNote(
            u"clustd on %1 (pid %2) has not stopped in time; %3"_s.arg(id)
                .arg(guard->pid())
                .arg(own->trouble.isEmpty() ? u"it is still handing over or stopping its services"_s
                                            : u"the guard is still stopping leftover services"_s));
        return end(false);
    }
    return end(true);
}

} // namespace

Command stopCommand()
{
    return {.name = u"stop"_s,
        .summary = u"Stop clustd and its services on this machine"_s,
        .details
        = u"If this machine is master, it switches over first. The command has the same "
          u"effect as SIGTERM, but waits until clustd has exited. It is meant for "
          u"ExecStop= in a service manager, and for scripts. Exit code 7 means that clustd "
          u"is still running. To start a systemd unit by hand afterwards, first run "
          u"'clustd gate open'."_s,
        .options
        = {{u"wait"_s, u"How long to wait for clustd to exit (default: 90s)."_s, u"TIME"_s},
            {u"keep-units"_s,
                u"Afterwards, start the enabled units that have run_on: all again."_s}},
        .isLocal = true,
        .run = executeStop};
}

} // namespace clustd::daemon
