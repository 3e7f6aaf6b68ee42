#pragma once

#include "drivers/pgbouncer/admin_console.h"
#include "drivers/processes/tool_run.h"

#include <QDeadlineTimer>

namespace clustd::drivers {

/// Returns the command that marks a pause of all databases as clustd's own, or removes that mark.
/// The mark is a value of `suspend_timeout`, which only PgBouncer's deprecated online restart uses.
[[nodiscard]] QString pauseMarkCommand(bool isMarked);

/// Ends one pause of one PgBouncer.
///
/// Before version 1.23, PgBouncer shuts down by pausing all databases, and a RESUME without an
/// argument cancels that. Its console does not tell the two apart. A pause that lacks clustd's mark
/// is therefore ended only if PgBouncer outlives its last transaction.
///
/// Thread: any one.
class PoolerResume : public QObject
{
public:
    /// @param argument see pauseArguments()
    /// @param changed is called whenever isRunning() or isWaiting() may have changed
    PoolerResume(PgbouncerSettings settings, QString connection, QString argument,
        std::function<void()> changed);

    [[nodiscard]] bool isRunning() const { return m_isRunning; }
    /// Returns whether it waits for transactions, which may take long.
    [[nodiscard]] bool isWaiting() const { return m_isRunning && m_isWaiting; }
    /// Returns why the pause may still be in force after the end, or an empty string.
    [[nodiscard]] const QString &error() const { return m_error; }

private:
    void look();
    void judgePause();
    void resume();
    void run(const QStringList &commands, const std::function<void(const QString &)> &then);
    void finish(const QString &error);

    const PgbouncerSettings m_settings;
    const QString m_connection;
    const QString m_argument;
    const std::function<void()> m_changed;
    const QDeadlineTimer m_limit;
    ToolRun m_psql;
    QStringList m_output;
    QString m_error;
    bool m_isRunning = true;
    bool m_isWaiting = false;
    bool m_wasIdle = false; ///< The last look has found a pause without a transaction.
};

} // namespace clustd::drivers
