#include "commands/provisioning_support.h"

#include "commands/control_session.h"
#include "commands/own_guard.h"
#include "config/config_text.h"
#include "output.h"
#include "provisioning/new_config_file.h"
#include "provisioning/programs.h"
#include "runner/control_socket.h"

#include <QCoreApplication>
#include <QFile>
#include <QFileInfo>
#include <QJsonDocument>
#include <QRegularExpression>

#include <csignal>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

std::optional<OwnGuard> findRunningGuard(const config::Config &config)
{
    if (const std::optional<ControlSocket::Running> running = ControlSocket::find(config))
        return OwnGuard::of(running->guard);
    Result<std::optional<OwnGuard>> guard = OwnGuard::find(config);
    return guard ? std::move(*guard) : std::nullopt;
}

} // namespace

OwnDaemonAccess::OwnDaemonAccess(config::Config config)
    : m_config(std::move(config))
{
}

bool OwnDaemonAccess::isRunning()
{
    return ControlSocket::find(m_config) || findRunningGuard(m_config);
}

OwnDaemonAccess::Answer OwnDaemonAccess::sendRequest(const QUrl &machine, const QString &method,
    const QCborMap &params, std::chrono::milliseconds timeout)
{
    const auto session = machine.isEmpty() ? ControlSession::toOwn(m_config)
                                           : ControlSession::makeFor(m_config, machine);
    if (!session)
        return std::unexpected(wire::ResponseError{u"internal"_s, session.error().text(), {}});
    return (*session)->request(method, params, timeout);
}

Result<void> OwnDaemonAccess::stopDaemon()
{
    const std::optional<OwnGuard> guard = findRunningGuard(m_config);
    if (!guard)
        return {};
    // Wait in a loop, because waitForEnd() returns early when this process receives a signal.
    if (guard->signal(SIGTERM)
        && provisioning::waitUntil([&guard] { return guard->waitForEnd(1s); }, 90s))
        return {};
    return fail(ErrorCode::System, {}, u"clustd does not stop"_s, u"see its log"_s);
}

QList<QCommandLineOption> sshOptions()
{
    return {{u"ssh"_s,
                u"The SSH command for reaching the other machines, e.g. 'ssh -l admin' (default: "
                u"ssh)."_s,
                u"COMMAND"_s},
        {u"sudo"_s, u"Run clustd on the other machines with 'sudo -n'."_s},
        {u"receive"_s,
            u"Internal: clustd passes this option when it runs itself on another machine "
            u"over SSH."_s}};
}

provisioning::SshOptions readSshOptions(const Arguments &arguments)
{
    return {arguments.value(u"ssh"_s), arguments.isSet(u"sudo"_s)};
}

void serveRequestsFromStdin(const std::function<Result<QJsonObject>(const QJsonObject &)> &answer)
{
    QFile input;
    if (!input.open(stdin, QIODevice::ReadOnly | QIODevice::Unbuffered))
        return;
    for (QByteArray line = input.readLine(); line.endsWith('\n'); line = input.readLine())
        printJson(
            provisioning::SshCommand::encodeReply(answer(QJsonDocument::fromJson(line).object())));
}

QString typedLine()
{
    static const QRegularExpression plain(u"^[\\w@%+=:,./-]+$"_s);
    static const QRegularExpression special(u"([\"$`\\\\])"_s);
    QStringList words{u"clustd"_s};
    for (QString word : QCoreApplication::arguments().mid(1))
        words += word.contains(plain) ? word : u'"' + word.replace(special, u"\\\\1"_s) + u'"';
    return words.join(u' ');
}

QString meantConfigFile(const Arguments &arguments)
{
    const Result<QString> found = config::findConfigFile(arguments.config());
    return found ? QFileInfo(*found).absoluteFilePath()
                 : provisioning::NewConfigFile::pathFor(arguments.config());
}

} // namespace clustd::daemon
