#pragma once

#include "control/alarm_message.h"
#include "drivers/contract/pending_action.h"
#include "drivers/pgbouncer/pooler_config.h"
#include "drivers/processes/account.h"
#include "drivers/processes/tool_run.h"

#include <QTimer>

#include <map>
#include <memory>
#include <vector>

namespace clustd::drivers {

/// The configuration of a driver with `type: pgbouncer`.
struct PgbouncerSettings
{
    /// One libpq connection string per PgBouncer instance, without a database name.
    QStringList connectionStrings;
    QStringList databasesToPause; ///< The databases to pause; empty means all.
    QString psqlPath;
    std::optional<Account> psqlAccount;

    friend bool operator==(const PgbouncerSettings &, const PgbouncerSettings &) = default;
};

/// Pauses the clients of a database in PgBouncer during a switchover. The driver sends PAUSE before
/// the old master's other drivers stop, and RESUME after the new master's other drivers have
/// started. It must be the last driver in the configuration, because the last driver stops first
/// and starts last.
///
/// Open transactions have until timeouts.stop to finish; then the switchover proceeds. A failed
/// RESUME is repeated at each health check. The master also polls PgBouncer's settings, and raises
/// an alarm if a setting would prolong a failover.
class PgbouncerDriver final : public Driver
{
    Q_OBJECT
public:
    /// Creates the driver. The member `config.own` must hold a PgbouncerSettings value.
    PgbouncerDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void killNow() override { cutShort(); }
    [[nodiscard]] bool canOutliveUs() const override { return false; }

private:
    struct AdminConsole
    {
        std::unique_ptr<ToolRun> psql = std::make_unique<ToolRun>();
        /// The PgBouncer settings that the last poll read.
        PoolerConfig config;
    };
    /// The connection that pauses and resumes one database in one PgBouncer. Each database needs
    /// its own connection, because PAUSE blocks until that database's transactions have ended.
    struct PauseCommandConnection
    {
        QString connectionString;
        /// The name of the database to pause. An empty name means all databases.
        QString database;
        std::unique_ptr<ToolRun> psql;
        /// True if the database may be paused, because PgBouncer has not confirmed a RESUME yet.
        bool isPossiblyPaused = false;
        QString lastCommandError;
    };
    [[nodiscard]] const PgbouncerSettings &pgbouncerSettings() const
    {
        return config().own.as<PgbouncerSettings>();
    }
    [[nodiscard]] ChildSpec adminConsoleCommand(
        const QString &address, const QString &command) const;
    void pollPoolerSettings();
    void onPoolerSettingsRead(const QString &address, const QStringList &lines);
    void setMisconfigurationAlarm(const control::AlarmMessage &what);
    void stopPollingSettings();
    void sendCommand(PauseCommandConnection &pooler, const QString &command);
    void resumePausedDatabases();
    void finishActionIfAllReplied();
    void onPauseTimeout();

    std::vector<std::unique_ptr<PauseCommandConnection>> m_pauseCommandConnections;
    /// The connections to PgBouncer's admin console, by address. They exist while this machine is
    /// master.
    std::map<QString, AdminConsole> m_adminConsoles;
    QTimer m_settingsPollTimer;
    control::AlarmMessage m_settingsAlarmText;
    /// True if the driver was started. Only then does a stop send PAUSE.
    bool m_isStarted = false;
    PendingAction m_pendingAction; ///< The driver action that has not completed yet.
    bool m_isLatestActionHealthCheck = false;
    /// True from start() until the first health check. Both start() and that check send RESUME,
    /// because the old master's PAUSE may reach a slow PgBouncer after the first RESUME.
    bool m_mustResumeAtNextCheck = false;
};

/// Returns only the host and port of a connection string. The rest may contain a password.
[[nodiscard]] QString poolerHostAndPort(const QString &connection);

} // namespace clustd::drivers
