#pragma once

#include "util/descriptor.h"
#include "util/result.h"

#include <QJsonObject>
#include <QList>

#include <optional>

/// Two safeguards for commands that change a host. A progress file lets a command resume after a
/// kill or a power cut. A lock file keeps two commands from running at once. Both files are beside
/// the configuration, or in the state directory if the configuration's directory is read-only.
/// Thread: main.
namespace clustd::provisioning {

/// A progress file that marks a command such as `init` or `leave` as unfinished. The file is
/// written before the command's first change to this host, and removed after the last change. It
/// contains no secret.
class Unfinished
{
public:
    enum class Kind { Init, Join, Leave, LeaveAll, Apply };

    /// Loads the progress file of the command @p kind for the configuration @p file, if it exists.
    Unfinished(QString file, Kind kind);

    /// Returns all unfinished commands for the configuration @p file.
    [[nodiscard]] static QList<Unfinished> allOf(const QString &file);
    static void removeProgressFilesForConfig(const QString &file);

    [[nodiscard]] bool exists() const { return m_progressFileExists; }
    [[nodiscard]] Kind kind() const { return m_commandKind; }
    /// The name of the command, such as "init" or "leave --all".
    [[nodiscard]] QString command() const;
    /// The advice for the user, such as "type 'clustd leave --yes' again to finish it".
    [[nodiscard]] QString remedy() const;
    /// The complete message: "'clustd leave' is unfinished on this machine", followed by remedy().
    [[nodiscard]] QString text() const;
    [[nodiscard]] QJsonValue value(const QString &key) const
    {
        return m_progressFileContents.value(key);
    }

    /// Sets the command line that the user is told to run again. The next saveProgress() writes
    /// it to disk.
    void setLine(const QString &line);
    /// Adds @p values to the progress file and syncs the file to disk. Errors: System.
    [[nodiscard]] Result<void> saveProgress(const QJsonObject &values = {});
    void remove();

    /// Returns an error that tells the user that the command is unfinished because of @p cause. The
    /// error has the code Timeout (exit code 7).
    [[nodiscard]] Error failure(const Error &cause) const;

private:
    [[nodiscard]] QString progressFileSuffix() const;

    QString m_configFilePath;
    Kind m_commandKind;
    QJsonObject m_progressFileContents;
    bool m_progressFileExists = false;
};

/// A file lock that lets only one command at a time change the host for a configuration. The kernel
/// releases the lock when the process dies.
class CommandLock
{
public:
    /// Acquires the lock without waiting. Errors: Refused, if another command holds it; System.
    [[nodiscard]] static Result<CommandLock> acquire(const QString &file);
    [[nodiscard]] static bool isHeld(const QString &file);

    CommandLock(CommandLock &&) = default;
    CommandLock &operator=(CommandLock &&) = delete;
    /// Releases the lock and deletes the lock file.
    ~CommandLock();

private:
    CommandLock(QString path, Descriptor descriptor);

    QString m_lockFilePath;
    Descriptor m_descriptor;
};

} // namespace clustd::provisioning
