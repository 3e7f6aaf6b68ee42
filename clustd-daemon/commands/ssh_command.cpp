#include "commands/ssh_command.h"

#include "config/instance.h"

#include <QJsonDocument>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kWaitMs = 300'000; ///< Somebody may have to type a password

QString shellWord(const QString &word)
{
    return u'\'' + QString(word).replace(u'\'', u"'\\''"_s) + u'\'';
}

} // namespace

QList<QCommandLineOption> SshCommand::options()
{
    return {
        {u"ssh"_s, u"How to reach the others, e.g. 'ssh -l admin' (default: ssh)."_s, u"COMMAND"_s},
        {u"sudo"_s, u"Run clustd there with 'sudo -n'."_s}};
}

SshCommand::SshCommand(
    const Arguments &arguments, const QString &host, const QString &file, const QStringList &words)
    : m_host(host)
{
    QStringList ssh = QProcess::splitCommand(arguments.value(u"ssh"_s));
    if (ssh.isEmpty())
        ssh += u"ssh"_s;
    const std::optional<config::Instance> instance = config::Instance::ofFile(file);
    const QString line = u"%1clustd %2 %3"_s.arg(
        arguments.isSet(u"sudo"_s) ? u"sudo -n "_s : QString(), words.join(u' '),
        instance ? u"-i "_s + instance->name() : u"--config "_s + shellWord(file));
    m_process.setProcessChannelMode(QProcess::ForwardedErrorChannel);
    m_process.start(ssh.first(), ssh.mid(1) + QStringList{host, line});
}

SshCommand::~SshCommand()
{
    static_cast<void>(finish());
}

Error SshCommand::failure() const
{
    return {ErrorCode::System, m_host,
        m_process.error() == QProcess::FailedToStart
            ? u"%1 cannot be run: %2"_s.arg(m_process.program(), m_process.errorString())
            : m_process.state() == QProcess::NotRunning
            ? u"%1 has ended with %2"_s.arg(m_process.program()).arg(m_process.exitCode())
            : u"it does not answer"_s,
        u"see that 'ssh %1 clustd status' works, as root there or with --sudo; --ssh names another "
        u"user or key"_s.arg(m_host)};
}

Result<QJsonObject> SshCommand::ask(const QJsonObject &question)
{
    m_process.write(QJsonDocument(question).toJson(QJsonDocument::Compact) + '\n');
    while (m_process.canReadLine() || m_process.waitForReadyRead(kWaitMs)) {
        if (!m_process.canReadLine())
            continue;
        // A shell may greet first.
        const QJsonObject answer = QJsonDocument::fromJson(m_process.readLine()).object();
        if (answer.contains(u"error"_s))
            return fail(ErrorCode::Refused, m_host, answer[u"error"_s].toString());
        if (answer.contains(u"ok"_s))
            return answer;
    }
    return fail(failure());
}

Result<void> SshCommand::finish()
{
    m_process.closeWriteChannel();
    if (m_process.state() != QProcess::NotRunning && !m_process.waitForFinished(kWaitMs))
        m_process.kill();
    const bool isDone = m_process.state() == QProcess::NotRunning
        && m_process.error() != QProcess::FailedToStart
        && m_process.exitStatus() == QProcess::NormalExit && m_process.exitCode() == 0;
    return isDone ? Result<void>() : fail(failure());
}

} // namespace clustd::daemon
