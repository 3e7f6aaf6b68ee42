#pragma once

#include "drivers/processes/account.h"
#include "drivers/processes/child_process.h"

#include <QStringList>

#include <optional>

/// How clustd reaches PgBouncer's admin console, and what the replies mean. Thread: any.
namespace clustd::drivers {

/// The configuration of a driver with `type: pgbouncer`.
struct PgbouncerSettings
{
    /// One libpq connection string per PgBouncer instance, without a database name.
    QStringList connectionStrings;
    QStringList databasesToPause; ///< The databases to pause; empty means all.
    QString psqlPath;
    std::optional<Account> psqlAccount;
    QStringList virtualIps = {}; ///< Those of all drivers.

    friend bool operator==(const PgbouncerSettings &, const PgbouncerSettings &) = default;
};

/// Returns the psql process that sends @p commands to the PgBouncer at @p connection.
[[nodiscard]] ChildSpec adminConsoleCommand(
    const PgbouncerSettings &settings, const QString &connection, const QStringList &commands);

/// Returns the arguments of PAUSE and RESUME, one per command. An empty one means all databases.
[[nodiscard]] QStringList pauseArguments(const PgbouncerSettings &settings);

/// Returns true if @p error, the reply to RESUME, means that nothing was paused.
[[nodiscard]] bool meansNotPaused(const QString &error);

/// Returns true if psql's @p error shows that PgBouncer runs, but does not admit this machine.
[[nodiscard]] bool isLoginRejected(const QString &error);

/// Returns the remedy for a rejected login of @p machine. Other machines print it too.
[[nodiscard]] QString loginRemedy(const PgbouncerSettings &settings, const QString &machine);

/// Returns true if @p connection names a Unix socket, a loopback address or one of @p virtualIps.
[[nodiscard]] bool isMachineLocal(const QString &connection, const QStringList &virtualIps);

/// Returns the host and address that psql's `\conninfo` names in @p lines, as a connection string.
/// The string is empty if it names none, or this machine by its host name.
[[nodiscard]] QString reachedConnection(const QStringList &lines);

/// Returns only the host and port of a connection string. The rest may contain a password.
[[nodiscard]] QString poolerHostAndPort(const QString &connection);

} // namespace clustd::drivers
