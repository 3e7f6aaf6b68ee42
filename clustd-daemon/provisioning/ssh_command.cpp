#include "provisioning/ssh_command.h"

#include "config/instance.h"
#include "util/shell_quoted.h"

#include <QJsonDocument>

#include <csignal>

#include <sys/prctl.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kSshTimeoutMs = 300'000; ///< The user may have to type a password
/// The size limit of a reply. It leaves room for a configuration of 1 MiB in base64.
constexpr qint64 kSshReplyBytesMax = qint64{4} * 1024 * 1024;

} // namespace

SshCommand::SshCommand(const SshOptions &access, const QString &host, const QString &file,
    const QStringList &arguments)
    : m_host(host)
{
    QStringList ssh = QProcess::splitCommand(access.commandLine);
    if (ssh.isEmpty())
        ssh += u"ssh"_s;
    const std::optional<config::Instance> instance = config::Instance::ofFile(file);
    const QString line
        = u"%1clustd %2 %3"_s.arg(access.usesSudo ? u"sudo -n "_s : QString(), arguments.join(u' '),
            instance ? u"-i "_s + instance->name() : u"--config "_s + shellQuoted(file));
    m_process.setProcessChannelMode(QProcess::ForwardedErrorChannel);
    // Make ssh ignore the terminal's signals. It cannot be detached with setsid(), because it may
    // need the terminal to ask for a password.
    m_process.setChildProcessModifier([] {
        for (const int number : {SIGINT, SIGHUP, SIGQUIT})
            std::signal(number, SIG_IGN);
        ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    });
    m_process.start(ssh.first(), ssh.mid(1) + QStringList{host, line});
}

SshCommand::~SshCommand()
{
    static_cast<void>(closeInputAndWait());
}

Error SshCommand::describeProcessFailure() const
{
    return {ErrorCode::System, m_host,
        m_process.error() == QProcess::FailedToStart
            ? u"%1 cannot be run: %2"_s.arg(m_process.program(), m_process.errorString())
            : m_process.state() == QProcess::NotRunning
            ? u"%1 exited with code %2"_s.arg(m_process.program()).arg(m_process.exitCode())
            : u"no response over SSH"_s,
        u"check that 'ssh %1 clustd status' works as root, or add --sudo; use --ssh for another "
        u"user or key"_s.arg(m_host)};
}

Result<QJsonObject> SshCommand::sendRequest(const QJsonObject &question)
{
    m_process.write(QJsonDocument(question).toJson(QJsonDocument::Compact) + '\n');
    qint64 received = 0;
    while (m_process.canReadLine() || m_process.waitForReadyRead(kSshTimeoutMs)) {
        if (received + m_process.bytesAvailable() > kSshReplyBytesMax) {
            m_process.kill();
            return fail(ErrorCode::System, m_host, u"the SSH reply exceeds 4 MiB"_s,
                u"see what 'ssh %1 true' prints"_s.arg(m_host));
        }
        if (!m_process.canReadLine())
            continue;
        // Lines that are not replies are skipped, since the remote shell may print a banner.
        const QByteArray line = m_process.readLine();
        received += line.size();
        QJsonObject answer = QJsonDocument::fromJson(line).object();
        if (answer.contains(u"error"_s))
            return fail(
                answer.value(u"unfinished"_s).toBool() ? ErrorCode::Timeout : ErrorCode::Refused,
                m_host, answer.value(u"error"_s).toString());
        if (answer.contains(u"ok"_s))
            return answer;
    }
    return fail(describeProcessFailure());
}

QJsonObject SshCommand::encodeReply(const Result<QJsonObject> &result)
{
    if (result)
        return *result;
    return {{u"error"_s, result.error().text()},
        {u"unfinished"_s, result.error().code == ErrorCode::Timeout}};
}

Result<void> SshCommand::closeInputAndWait()
{
    m_process.closeWriteChannel();
    if (m_process.state() != QProcess::NotRunning && !m_process.waitForFinished(kSshTimeoutMs))
        m_process.kill();
    const bool isDone = m_process.state() == QProcess::NotRunning
        && m_process.error() != QProcess::FailedToStart
        && m_process.exitStatus() == QProcess::NormalExit && m_process.exitCode() == 0;
    return isDone ? Result<void>() : fail(describeProcessFailure());
}

} // namespace clustd::provisioning
