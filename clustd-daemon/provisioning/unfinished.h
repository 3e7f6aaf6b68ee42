#pragma once

#include "util/descriptor.h"
#include "util/result.h"

#include <QJsonObject>
#include <QList>

#include <optional>

/// The record and the lock by which a command that changes a host survives a kill or a power cut,
/// and excludes other commands. Their files are beside the configuration, or in the state directory
/// if the configuration's directory is read-only. Thread: main.
namespace clustd::provisioning {

/// The record of a command that has begun to change this host. It is on disk before the first
/// change and is removed after the last one. It holds no secret.
class Unfinished
{
public:
    enum class Kind { Init, Join, Leave, LeaveAll, Apply };

    /// Reads the record of this kind for the configuration @p file, if there is one.
    Unfinished(QString file, Kind kind);

    /// All records that exist for @p file.
    [[nodiscard]] static QList<Unfinished> allOf(const QString &file);
    static void removeAllOf(const QString &file);

    [[nodiscard]] bool exists() const { return m_exists; }
    [[nodiscard]] Kind kind() const { return m_kind; }
    /// The name of the command, such as "init" or "leave --all".
    [[nodiscard]] QString command() const;
    /// The advice for the user, such as "type 'clustd leave --yes' again to finish it".
    [[nodiscard]] QString remedy() const;
    /// The complete message: "'clustd leave' is unfinished on this machine", followed by remedy().
    [[nodiscard]] QString text() const;
    [[nodiscard]] QJsonValue value(const QString &key) const { return m_values.value(key); }

    /// Sets the command line that remedy() names. The next store() writes it.
    void setLine(const QString &line);
    /// Adds @p values and writes the record durably. Errors: System.
    [[nodiscard]] Result<void> store(const QJsonObject &values = {});
    void remove();

    /// Wraps @p cause in the error of an unfinished command, which is Timeout (exit code 7).
    [[nodiscard]] Error failure(const Error &cause) const;

private:
    [[nodiscard]] QString suffix() const;

    QString m_file;
    Kind m_kind;
    QJsonObject m_values;
    bool m_exists = false;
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
    /// Deletes the lock file, so that a refused command leaves nothing behind.
    ~CommandLock();

private:
    CommandLock(QString path, Descriptor descriptor);

    QString m_path;
    Descriptor m_descriptor;
};

} // namespace clustd::provisioning
