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

/// A command of clustd on another machine, through the user's own ssh: nothing behind clustd's port
/// can write a file that root obeys. Its standard error is passed through. ^C and a lost terminal
/// end ssh only if they end this process. Thread: main; blocks.
class SshCommand
{
public:
    /// @param file the configuration, which is at the same place there
    /// @param words "leave", "--yes"
    SshCommand(const SshAccess &access, const QString &host, const QString &file,
        const QStringList &arguments);
    /// Ends its input, and waits for it.
    ~SshCommand();
    SshCommand(const SshCommand &) = delete;
    SshCommand &operator=(const SshCommand &) = delete;

    /// Writes one line and reads one. Errors: Refused or Timeout, as answerFor() has passed them
    /// on; System, if there is no answer.
    [[nodiscard]] Result<QJsonObject> ask(const QJsonObject &question);
    /// Errors: System, unless it ends with 0.
    [[nodiscard]] Result<void> finish();

    /// The line with which the other side answers a question.
    [[nodiscard]] static QJsonObject answerFor(const Result<QJsonObject> &result);

private:
    [[nodiscard]] Error failure() const;

    const QString m_host;
    QProcess m_process;
};

} // namespace clustd::provisioning
