#pragma once

#include "arguments.h"
#include "util/result.h"

#include <QJsonObject>
#include <QProcess>

namespace clustd::daemon {

/// A command of clustd on another machine, through the user's own ssh: nothing behind clustd's port
/// can write a file that root obeys. What it says on standard error is shown. Thread: main; blocks.
class SshCommand
{
public:
    /// --ssh and --sudo.
    [[nodiscard]] static QList<QCommandLineOption> options();

    /// @param file the configuration, which is at the same place there
    /// @param words "leave", "--yes"
    SshCommand(const Arguments &arguments, const QString &host, const QString &file,
        const QStringList &words);
    /// Ends its input, and waits for it.
    ~SshCommand();
    SshCommand(const SshCommand &) = delete;
    SshCommand &operator=(const SshCommand &) = delete;

    /// Writes one line and reads one. Errors: Refused, with the `error` of the answer; System.
    [[nodiscard]] Result<QJsonObject> ask(const QJsonObject &question);
    /// Errors: System, unless it ends with 0.
    [[nodiscard]] Result<void> finish();

private:
    [[nodiscard]] Error failure() const;

    const QString m_host;
    QProcess m_process;
};

} // namespace clustd::daemon
