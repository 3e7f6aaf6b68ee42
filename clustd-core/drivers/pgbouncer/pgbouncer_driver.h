#pragma once

#include "control/alarm_message.h"
#include "drivers/contract/pending_action.h"
#include "drivers/pgbouncer/admin_console.h"
#include "drivers/pgbouncer/pooler_config.h"
#include "drivers/pgbouncer/pooler_resume.h"
#include "drivers/processes/tool_run.h"

#include <QTimer>

#include <map>
#include <memory>
#include <vector>

namespace clustd::drivers {

/// Pauses the clients of a database in PgBouncer during a switchover. The driver sends PAUSE before
/// the old master's other drivers stop, and RESUME after the new master's other drivers have
/// started. It must be the last driver in the configuration, because the last driver stops first
/// and starts last.
///
/// Open transactions have until timeouts.stop to finish; then the switchover proceeds. A failed
/// RESUME is repeated at each health check. The master also polls PgBouncer's settings, and raises
/// an alarm if a setting would prolong a failover. A follower polls them to test its login, because
/// it could not send RESUME without one (doubt, rule R13).
class PgbouncerDriver final : public Driver
{
    Q_OBJECT
public:
    /// Creates the driver. The member `config.own` must hold a PgbouncerSettings value.
    PgbouncerDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void setDuty(const Duty &duty) override;
    [[nodiscard]] bool isPreflightPending() const override;
    void repeatPreflight() override;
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
        /// Why the last poll could not log in. It is empty if PgBouncer was merely down.
        control::AlarmMessage loginFault;
        bool wasPolled = false;
    };
    /// The connection that pauses and resumes one database in one PgBouncer. Each database needs
    /// its own connection, because PAUSE blocks until that database's transactions have ended.
    struct PauseCommandConnection
    {
        QString connectionString;
        QString argument; ///< See pauseArguments().
        std::unique_ptr<ToolRun> psql;
        /// True if the database may be paused, because PgBouncer has not confirmed a RESUME yet.
        bool isPossiblyPaused = false;
        QString lastCommandError;
        std::unique_ptr<PoolerResume> resume = {};
    };
    [[nodiscard]] const PgbouncerSettings &pgbouncerSettings() const
    {
        return config().own.as<PgbouncerSettings>();
    }
    [[nodiscard]] bool isLocalToThisMachine(const QString &address) const;
    void updatePolling();
    void pollPoolerSettings();
    void onPoolerSettingsRead(const QString &address, const Result<QStringList> &lines);
    void updateAlarms();
    void sendPause(PauseCommandConnection &pooler);
    void sendResume(PauseCommandConnection &pooler);
    void noteReply(PauseCommandConnection &pooler, const QString &action, const QString &error);
    void resumePausedDatabases();
    void finishActionIfAllReplied();
    void onPauseTimeout();

    std::vector<std::unique_ptr<PauseCommandConnection>> m_pauseCommandConnections;
    /// The connections to PgBouncer's admin console, by address. They exist while the driver polls.
    std::map<QString, AdminConsole> m_adminConsoles;
    /// Where each connection string led at its last successful poll; see reachedConnection().
    std::map<QString, QString> m_reachedConnections;
    QTimer m_settingsPollTimer;
    control::AlarmMessage m_settingsAlarmText;
    control::AlarmMessage m_cannotServeText;
    bool m_isFollower = false;
    /// True if the driver was started. Only then does a stop send PAUSE.
    bool m_isStarted = false;
    PendingAction m_pendingAction; ///< The driver action that has not completed yet.
    bool m_isLatestActionHealthCheck = false;
    /// True from start() until the first health check. Both start() and that check send RESUME,
    /// because the old master's PAUSE may reach a slow PgBouncer after the first RESUME.
    bool m_mustResumeAtNextCheck = false;
};

} // namespace clustd::drivers
