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

/// Whether @p check consists only of programs that connect to no service.
bool isPassive(const ServiceCheck &check)
{
    static const QStringList passive{u"systemctl"_s, u"pgrep"_s, u"pidof"_s, u"ps"_s, u"kill"_s,
        u"test"_s, u"cat"_s, u"grep"_s, u"mountpoint"_s, u"findmnt"_s};
    return check.address.isEmpty()
        && std::ranges::all_of(simpleCommands(check.command), [](const SimpleCommand &command) {
               return passive.contains(QFileInfo(command.first()).fileName());
           });
}

CheckReach reachOf(const ExecSettings &own, LocalCheck kind)
{
    CheckReach reach{.commandText = own.check.command.argv.join(u' ')};
    QStringList words{own.check.address.toString()};
    for (const SimpleCommand &command : simpleCommands(own.check.command))
        words += command;
    for (const QString &word : std::as_const(words)) {
        if (kind != LocalCheck::Loopback || !namesLoopback(word))
            continue;
        const QUrl url(word.contains(u"://") ? word : u"http://"_s + word);
        reach.loopbackPorts += url.port(url.scheme() == u"https" ? 443 : 80);
    }
    for (const SimpleCommand &command : simpleCommands(own.start)) {
        const auto manager = std::ranges::find_if(command, [](const QString &word) {
            const QString program = QFileInfo(word).fileName();
            return program == u"systemctl" || program == u"service";
        });
        reach.units += QStringList(manager, command.end());
    }
    return reach;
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
    if (!isPassive(own.check)) {
        probe.socketListCommand = socketListCommand();
        probe.reach = reachOf(own, kind);
    }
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
