// What commands need of this machine, as far as their text tells.

#include "drivers/exec/exec_examination.h"

#include "drivers/processes/program_fault.h"
#include "drivers/processes/shell_commands.h"
#include "util/capability.h"

#include <QDir>
#include <QFileInfo>
#include <QNetworkInterface>
#include <QRegularExpression>
#include <QStandardPaths>

#include <algorithm>
#include <array>

#include <linux/capability.h>
#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

/// A program that is of no use without a right, and the line of the unit that gives it.
struct Need
{
    QStringView program;
    FewWords verbs; ///< One of them is among its words; none: always
    int capability;
    QStringView name;
};

const std::array kNeeds{
    Need{u"ip", {u"add", u"replace", u"del", u"delete", u"change", u"set", u"flush"}, CAP_NET_ADMIN,
        u"CAP_NET_ADMIN"},
    Need{u"ifconfig", {u"up", u"down", u"add", u"del"}, CAP_NET_ADMIN, u"CAP_NET_ADMIN"},
    Need{u"iptables", {}, CAP_NET_ADMIN, u"CAP_NET_ADMIN"},
    Need{u"nft", {}, CAP_NET_ADMIN, u"CAP_NET_ADMIN"},
    Need{u"ipvsadm", {}, CAP_NET_ADMIN, u"CAP_NET_ADMIN"},
    Need{u"arping", {}, CAP_NET_RAW, u"CAP_NET_RAW"},
    Need{u"mount", {}, CAP_SYS_ADMIN, u"CAP_SYS_ADMIN"},
    Need{u"umount", {}, CAP_SYS_ADMIN, u"CAP_SYS_ADMIN"},
    Need{u"su", {}, CAP_SETUID, u"CAP_SETUID CAP_SETGID"},
    Need{u"sudo", {}, CAP_SETUID, u"CAP_SETUID CAP_SETGID"},
    Need{u"runuser", {}, CAP_SETUID, u"CAP_SETUID CAP_SETGID"},
    Need{u"setpriv", {}, CAP_SETUID, u"CAP_SETUID CAP_SETGID"},
};

bool needs(const SimpleCommand &command, const Need &need)
{
    if (QFileInfo(command.first()).fileName() != need.program)
        return false;
    // "ip address show" may be said by anybody.
    return need.verbs.front().isNull() || hasArgument(command, need.verbs);
}

/// Found as the daemon finds it: in PATH, and with a '/' from the file's folder on.
bool isThere(const QString &program, const QDir &folder)
{
    if (!program.contains(u'/'))
        return !QStandardPaths::findExecutable(program).isEmpty();
    const QFileInfo file(folder.absoluteFilePath(program));
    return file.isFile() && file.isExecutable();
}

/// Not behind an `if` or an `||`, where only the shell knows whether it comes to that, nor behind a
/// `mount`.
bool isOneCommand(const Command &command)
{
    const QStringView operators = u";&|(`\n";
    const bool isOfShell = command.argv.value(0) == u"/bin/sh" && command.argv.value(1) == u"-c";
    return !isOfShell
        || std::none_of(operators.begin(), operators.end(),
            [text = command.argv.last()](QChar one) { return text.contains(one); });
}

Finding programsThere(const QString &name, const ExecSettings &own, const QDir &folder)
{
    QStringList missing;
    bool isGuess = true;
    bool isOfFile = true;
    for (const Command *command : {&own.start, &own.stop, &own.run, &own.promote, &own.demote,
             &own.position, &own.check.command}) {
        for (const QString &program : programsOf(*command)) {
            const QString fault = programFaultIn({{program}}, folder.path());
            if (isThere(program, folder) && fault.isEmpty())
                continue;
            isGuess = isGuess && !isOneCommand(*command);
            isOfFile = isOfFile && program.contains(u'/');
            const QString text = fault.isEmpty() ? program : fault;
            if (!missing.contains(text))
                missing += text;
        }
    }
    if (missing.isEmpty())
        return {u"driver"_s, Health::Ok, name + u": its programs are installed"_s, {}};
    static const QRegularExpression hidden(uR"(\A/(root|home|tmp|var/tmp)/)"_s);
    const bool mayBeHidden
        = qEnvironmentVariableIsSet("INVOCATION_ID") && !missing.filter(hidden).isEmpty();
    return {u"driver"_s, Health::Fault,
        u"%1: not found or not executable: %2"_s.arg(name, missing.join(u"; "_s)),
        mayBeHidden
            ? u"the sandbox of clustd's unit hides /root, /home and /tmp by default, so install it "
              u"in /usr/local/bin and use that path"_s
            : u"install it, or correct the path; PATH is %1"_s.arg(qEnvironmentVariable("PATH")),
        isGuess, isOfFile};
}

/// What runs as another user is that one's.
QStringList filesRun(const ExecSettings &own, const QString &folder)
{
    QStringList files;
    if (own.account && own.account->uid != ::geteuid())
        return files;
    for (const Command *command : {&own.start, &own.stop, &own.run, &own.promote, &own.demote,
             &own.position, &own.check.command})
        files += programFiles(*command, folder);
    return files;
}

QList<Finding> rightsThere(const QString &name, const ExecSettings &own)
{
    QList<Finding> list;
    const auto miss = [&](const QString &what, const QString &capability) {
        const Finding one{u"driver"_s, Health::Fault,
            u"%1: %2 without %3 ('Operation not permitted')"_s.arg(name, what, capability),
            u"run clustd as root; in a unit add CapabilityBoundingSet=%1 ('systemctl edit "
            "clustd')"_s.arg(capability)};
        const bool isKnown = std::any_of(list.begin(), list.end(),
            [&one](const Finding &other) { return other.what == one.what; });
        if (!isKnown)
            list += one;
    };
    if (own.account && own.account->uid != ::geteuid() && !hasCapability(CAP_SETUID))
        miss(u"cannot run as user %1"_s.arg(own.account->user), u"CAP_SETUID CAP_SETGID"_s);
    if (!own.fenceAddresses.empty() && !hasCapability(CAP_NET_ADMIN))
        miss(u"addresses cannot be removed"_s, u"CAP_NET_ADMIN"_s);
    for (const Command *command : {&own.start, &own.stop, &own.run}) {
        for (const SimpleCommand &one : simpleCommands(*command)) {
            for (const Need &need : kNeeds) {
                if (needs(one, need) && !hasCapability(need.capability))
                    miss(u"'%1' will fail"_s.arg(need.program), need.name.toString());
            }
        }
    }
    return list;
}

} // namespace

QList<Finding> examineExec(const QString &name, const ExecSettings &own, const ProcessScope &scope)
{
    ExecSettings inspected = own;
    if (scope.isInRunner && hasRemoteProgram(own.check.command, scope.folder))
        inspected.check = {};
    QList<Finding> list;
    list += programsThere(name, inspected, QDir(scope.folder));
    list += rightsThere(name, own);
    list += changeableByOthers(u"driver"_s, name, filesRun(inspected, scope.folder));
    for (const InterfaceAddress &one : own.fenceAddresses) {
        if (!QNetworkInterface::interfaceFromName(one.interface).isValid())
            list.push_back({u"driver"_s, Health::Warning,
                u"%1: no interface %2 for %3"_s.arg(name, one.interface, one.address),
                u"correct fence_addresses, unless `start` creates the interface"_s});
    }
    return list;
}

QList<Finding> examineScript(const ExecSettings &own, const ProcessScope &scope, StartNeeds needs)
{
    const Command &command = own.run.isEmpty() ? own.start : own.run;
    if (own.account)
        needs.lookAlsoAs(own.account->user);
    if (const auto commands = simpleCommands(command); !commands.empty() && isOneCommand(command))
        needs.needScript(commands.back(), scope.folder);
    return needs.findings();
}

} // namespace clustd::drivers
