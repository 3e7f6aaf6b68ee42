#pragma once

#include "util/result.h"

#include <QJsonObject>
#include <QProcess>

namespace clustd::provisioning {

/// The settings for reaching the other machines over SSH.
struct SshOptions
{
    /// The SSH command line, such as "ssh -l admin". If it is empty, plain `ssh` is used.
    QString commandLine = {};
    bool usesSudo = false;
};

/// Runs a clustd command on another machine over SSH. clustd's own network port cannot be used: the
/// command writes files that root trusts, and the daemon behind that port is unprivileged.
///
/// The ssh process is started with SIGINT, SIGHUP and SIGQUIT ignored. It shares this process's
/// standard error, and ends when this process ends.
/// Thread: main; blocks.
class SshCommand
{
public:
    /// @param file the path of the configuration, which is the same on both machines
    /// @param arguments the arguments for clustd, such as "leave", "--receive"
    SshCommand(const SshOptions &access, const QString &host, const QString &file,
        const QStringList &arguments);
    /// Closes the command's input, and waits for it to exit.
    ~SshCommand();
    SshCommand(const SshCommand &) = delete;
    SshCommand &operator=(const SshCommand &) = delete;

    /// Sends one JSON line to the remote command and reads the reply. Errors: Refused or Timeout,
    /// if the remote command reports a failure; System, if there is no reply.
    [[nodiscard]] Result<QJsonObject> sendRequest(const QJsonObject &question);
    /// Closes the command's input, and waits for it to exit. Errors: System, unless it exits with
    /// 0.
    [[nodiscard]] Result<void> closeInputAndWait();

    /// Encodes @p result as the reply that the remote command prints.
    [[nodiscard]] static QJsonObject encodeReply(const Result<QJsonObject> &result);

private:
    [[nodiscard]] Error describeProcessFailure() const;

    const QString m_host;
    QProcess m_process;
};

} // namespace clustd::provisioning
