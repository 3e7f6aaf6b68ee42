#pragma once

#include "util/result.h"

#include <QJsonObject>
#include <QProcess>

namespace clustd::provisioning {

/// How the other machines are reached.
struct SshAccess
{
    QString command = {}; ///< "ssh -l admin"; empty for plain ssh
    bool usesSudo = false;
};

/// Runs a clustd command on another machine through the user's own ssh. clustd's port is not used,
/// because no process behind that port may write a file that root trusts. The command's standard
/// error is passed through. ^C and a lost terminal end ssh only if they end this process. Thread:
/// main; blocks.
class SshCommand
{
public:
    /// @param file the path of the configuration, which is the same on both machines
    /// @param arguments the arguments for clustd, such as "leave", "--receive"
    SshCommand(const SshAccess &access, const QString &host, const QString &file,
        const QStringList &arguments);
    /// Closes the command's input, and waits for it to exit.
    ~SshCommand();
    SshCommand(const SshCommand &) = delete;
    SshCommand &operator=(const SshCommand &) = delete;

    /// Sends one JSON line and reads the reply. Errors: Refused or Timeout, as answerFor() has
    /// encoded them; System, if there is no reply.
    [[nodiscard]] Result<QJsonObject> ask(const QJsonObject &question);
    /// Closes the command's input, and waits for it to exit. Errors: System, unless it exits with
    /// 0.
    [[nodiscard]] Result<void> finish();

    /// Encodes @p result as the reply that the remote command prints.
    [[nodiscard]] static QJsonObject answerFor(const Result<QJsonObject> &result);

private:
    [[nodiscard]] Error failure() const;

    const QString m_host;
    QProcess m_process;
};

} // namespace clustd::provisioning
