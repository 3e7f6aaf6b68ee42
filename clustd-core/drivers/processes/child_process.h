#pragma once

#include "drivers/processes/account.h"
#include "drivers/processes/command.h"
#include "guard/check_tag.h"
#include "util/result.h"

#include <QByteArray>
#include <QList>
#include <QObject>
#include <QSocketNotifier>
#include <QStringList>
#include <QTimer>

#include <memory>
#include <optional>

#include <sys/types.h>

namespace clustd::drivers {

/// What to execute, and with what.
struct ChildSpec
{
    QStringList argv; ///< argv[0] is looked up in PATH of `environment` unless it has a slash
    QList<QByteArray> environment; ///< All of it: "NAME=value"
    /// An existing cgroup v2 directory to run in; empty, or not to be had: the daemon's.
    QByteArray cgroup = {};
    /// To start in; empty, or not to be entered: where the daemon stands.
    QByteArray folder = {};
    /// Who it runs as; nothing: as this process. Its HOME and the like are the caller's to set.
    std::optional<Account> account = {};
    /// Open during start(); -1: /dev/null.
    int input = -1;
    /// Takes what it prints, errors too, in the place of takeOutput(); open during start(); -1:
    /// none.
    int output = -1;
    /// With `output`: its errors stay in takeOutput().
    bool keepsErrorsApart = false;
    /// Nothing that it executes gets any right back, and no core dump shows what it knew.
    bool isPowerless = false;
    /// What an exit code means to people, empty: nothing; null: no code has a meaning.
    QString (*exitMeaning)(int code) = nullptr;
    /// Set for a health check. Nothing waits for such a process after SIGKILL.
    guard::CheckTag checkTag = 0;
    /// If set, the child executes no program. It calls this async-signal-safe function with
    /// argv[0], an absolute path, and exits with the result.
    int (*function)(const char *path) = nullptr;
    /// If true, the process cannot open network sockets. See forbidNetworkSockets().
    bool isOffline = false;
};

/// How a process ended.
struct ChildEnd
{
    int exitCode = 0;
    int signal = 0; ///< Not 0: killed by it
    QString execError; ///< Not empty: the program could not be executed
    QString meaning = {}; ///< Of the exit code, where it has one

    [[nodiscard]] bool isOk() const { return exitCode == 0 && signal == 0 && execError.isEmpty(); }
    /// "exited with code 7 (not running)", "was killed by signal 9 (Killed)".
    [[nodiscard]] QString text() const;
};

/// One command in a session and process group of its own.
///
/// It gets /dev/null as input and one pipe for output and errors, unless it is given other files;
/// no other descriptor of ours, default signals, ordinary scheduling, and SIGKILL should the thread
/// that started it end. QProcess is not used because it closes the output pipe when the process
/// ends: a service that a start command leaves behind would die of SIGPIPE at its next line.
///
/// Thread: the one that made it, with an event loop. Owner: QObject parent.
/// Errors: start() says why nothing could be started; a program that cannot be executed ends with
///         ChildEnd::execError.
class ChildProcess : public QObject
{
    Q_OBJECT
public:
    explicit ChildProcess(QObject *parent = nullptr);
    /// Kills the group of a process that still runs, and waits up to a second for the
    /// process (not for its descendants), unless it is a check.
    ~ChildProcess() override;

    /// Once per object. Errors: System, e.g. no program of that name, or too many processes.
    [[nodiscard]] Result<void> start(const ChildSpec &spec);

    /// To the whole group; nothing when the process has ended.
    void signalGroup(int signal);

    [[nodiscard]] bool isCheck() const { return m_checkTag != 0; }
    [[nodiscard]] bool isRunning() const { return m_pid > 0; }
    /// The id of the process, its group and its session; 0 before start(), kept after the end.
    [[nodiscard]] pid_t sessionId() const { return m_session; }

    /// Read end of the output pipe, non-blocking, -1 if taken already. The caller closes it. It
    /// reaches end of file when the last process that inherited it is gone.
    [[nodiscard]] int takeOutput();

Q_SIGNALS:
    /// The program was executed (not: it could not be).
    void executed();
    void ended(const clustd::drivers::ChildEnd &end);

private:
    void onExecPipe();
    [[nodiscard]] bool mayInspectPrograms() const;
    [[nodiscard]] QString whyNotExecuted() const;
    void reap();

    pid_t m_pid = 0;
    pid_t m_session = 0;
    guard::CheckTag m_checkTag = 0;
    int m_pidFd = -1;
    int m_execPipe = -1;
    int m_output = -1;
    int m_execErrno = 0;
    Command m_command;
    QString m_program; ///< The command's first word, as it was found
    QString m_folder;
    QString m_user; ///< Other than ours
    QString (*m_exitMeaning)(int code) = nullptr;
    std::unique_ptr<QSocketNotifier> m_exitWatch;
    std::unique_ptr<QSocketNotifier> m_execWatch;
    QTimer m_exitPoll; ///< Where the kernel has no pidfd
};

} // namespace clustd::drivers
