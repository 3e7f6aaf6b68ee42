#include "drivers/exec/local_check.h"

#include "drivers/processes/command_environment.h"
#include "drivers/processes/shell_commands.h"

#include <QFileInfo>
#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns true if @p word is a loopback host, or a URL with such a host.
bool namesLoopback(const QString &word)
{
    static const QRegularExpression form(
        uR"(^(\w+://)?(localhost|127(\.\d+){3}|::1|\[::1\])(:\d+)?([/?]|$))"_s);
    return form.match(word).hasMatch();
}

bool isLoopbackCurl(const SimpleCommand &command)
{
    // These options follow a redirect, or connect to another host than the named one.
    static const QRegularExpression detour(
        uR"(^(-[A-Za-z0-9]*[LxK]|--(location|proxy|resolve|connect-to|config)))"_s);
    const auto mayNameOtherHost = [](const QString &word) {
        return word.isNull() || detour.match(word).hasMatch()
            || (word.contains(u"://") && !namesLoopback(word));
    };
    return QFileInfo(command.first()).fileName() == u"curl"
        && std::ranges::any_of(command, namesLoopback)
        && std::ranges::none_of(command, mayNameOtherHost);
}

bool connectsOnlyToLoopback(const ServiceCheck &check)
{
    if (!check.address.isEmpty())
        return namesLoopback(check.address.host());
    std::vector<SimpleCommand> commands = simpleCommands(check.command);
    std::erase_if(commands, [](const SimpleCommand &command) {
        return command.first() == u"grep" || command.first() == u"jq";
    });
    return !commands.empty() && std::ranges::all_of(commands, isLoopbackCurl);
}

} // namespace

LocalCheck localCheckOf(const ExecSettings &own, bool sharesNetwork)
{
    if (!sharesNetwork && connectsOnlyToLoopback(own.check))
        return LocalCheck::Loopback;
    // clustd supervises a `run` program itself, so its check often tests only what it depends on.
    return own.run.isEmpty() && !own.check.command.isEmpty() ? LocalCheck::Offline
                                                             : LocalCheck::Impossible;
}

std::optional<SecondCopyProbe> localProbeOf(const Driver &driver, const ExecSettings &own)
{
    const LocalCheck kind = localCheckOf(own, driver.scope().sharesNetwork);
    if (kind == LocalCheck::Impossible)
        return std::nullopt;
    SecondCopyProbe probe{own.check, followerCheckSpec(driver, own)};
    probe.spec.isOffline = kind == LocalCheck::Offline;
    return probe;
}

ChildSpec followerCheckSpec(const Driver &driver, const ExecSettings &own)
{
    Activation follower;
    follower.reason = u"this machine is not master"_s;
    return commandSpec(
        driver, "check", follower, driver.config().timeouts.check, own.env, own.account);
}

} // namespace clustd::drivers
