#include "arguments.h"
#include "commands/command_table.h"
#include "commands/gate_open.h"
#include "config/config_text.h"
#include "control/control_api.h"
#include "output.h"
#include "provisioning/start_gates.h"
#include "runner/start_gate.h"
#include "util/words.h"

#include <QFile>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

Result<void> installGatesForRunner(const config::Instance &instance)
{
    if (!qEnvironmentVariableIsSet(runner::kGatedUnitsVariable))
        return fail(ErrorCode::Refused, u"gate install"_s,
            u"only the running clustd may use this"_s,
            u"run 'clustd%1 reload' instead"_s.arg(instance.option()));
    const auto unitsIn = [](const char *variable) {
        return qEnvironmentVariable(variable).split(u' ', Qt::SkipEmptyParts);
    };
    return provisioning::installStartGates(instance,
        {unitsIn(runner::kGatedUnitsVariable), unitsIn(runner::kUngatedUnitsVariable)}, printNote);
}

Result<void> removeGatesOf(const QList<config::Instance> &instances)
{
    Result<void> result;
    for (const config::Instance &instance : instances) {
        if (const Result<void> removed = provisioning::removeStartGates(
                instance, provisioning::GateRemoval::DisableAndKeepRunning, printNote);
            !removed)
            result = removed;
    }
    return result;
}

ExitCode executeGate(const Arguments &arguments)
{
    const QString action = arguments.positional(0);
    if (action != u"open" && action != u"install" && action != u"remove")
        return report(
            {ErrorCode::Usage, u"gate"_s, quoted(action) + u" is not a subcommand of gate"_s,
                u"use clustd gate open, or clustd gate remove"_s});
    if (action == u"open" && arguments.isSet(u"all"_s))
        return report({ErrorCode::Usage, u"--all"_s, u"does not apply to 'gate open'"_s,
            u"open the gate of one instance at a time, with -i NAME"_s});
    const QString file = config::namedConfigFile(arguments.config());
    const std::optional<config::Instance> instance
        = file.isEmpty() ? config::Instance() : config::Instance::ofFile(file);
    if (!instance)
        return report({ErrorCode::Usage, file, u"has no start gates"_s,
            u"name a configuration in /etc/clustd"_s});
    const Result<void> done = action == u"open" ? openGateByHand(*instance)
        : action == u"install"
        ? installGatesForRunner(*instance)
        : removeGatesOf(arguments.isSet(u"all"_s)
                ? provisioning::instancesWithStartGates() + config::Instance::all()
                : QList{*instance});
    if (!done)
        return report(done.error(), arguments);
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}});
    return ExitCode::Done;
}

} // namespace

Command gateCommand()
{
    return {.name = u"gate"_s,
        .summary = u"Open, remove or install the start gates of systemd units"_s,
        .details = u"A start gate keeps systemd from starting a unit on a machine that is not "
                   u"master. 'open' lets you start the units by hand on this machine, while "
                   u"clustd is stopped or the cluster is paused. This causes split brain if the "
                   u"service runs elsewhere. The gate closes when clustd next starts "
                   u"successfully, when the pause ends, or at a reboot. If clustd's unit is "
                   u"stopped and disabled, the gate stays open after a reboot. 'remove' disables "
                   u"the units and their triggers, and then removes the gates. It leaves alone a "
                   u"unit that is active after 'open'. Use it before you "
                   u"uninstall clustd by hand. clustd itself runs 'install' when it starts or "
                   u"reloads."_s,
        .argumentsSyntax = u"open|remove|install"_s,
        .argumentsMin = 1,
        .argumentsMax = 1,
        .options = {{u"all"_s, u"Remove the gates of all instances on this machine."_s}},
        .isLocal = true,
        .run = executeGate};
}

} // namespace clustd::daemon
