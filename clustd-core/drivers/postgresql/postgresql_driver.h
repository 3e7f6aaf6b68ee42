#pragma once

#include "control/alarm_message.h"
#include "drivers/contract/database_server.h"
#include "drivers/exec/exec_driver.h"
#include "drivers/postgresql/monitors/crash_recovery_monitor.h"
#include "drivers/postgresql/monitors/failover_slot_monitor.h"
#include "drivers/postgresql/monitors/server_health_monitor.h"
#include "drivers/postgresql/monitors/shutdown_stall_monitor.h"
#include "drivers/postgresql/primary/database_role_maintainer.h"
#include "drivers/postgresql/primary/move_loss_scan.h"
#include "drivers/postgresql/primary/standby_slots_updater.h"
#include "drivers/postgresql/replica/follower.h"
#include "drivers/postgresql/server/connection_probe.h"

#include <QFileSystemWatcher>

#include <functional>

namespace clustd::drivers {

/// Runs a PostgreSQL server as a child process: the primary on the master, and a replica on every
/// other machine. The server normally starts as a replica, and start() on the master promotes it.
///
/// When this machine stops being master, the server is shut down cleanly, which sends all WAL to
/// the replicas. The server then starts as a replica. Fencing kills the server, so its next start
/// is a crash recovery.
///
/// A start as a replica empties unlogged tables, so decideStartStep() restarts a former primary as
/// a primary where it can.
class PostgresqlDriver final : public ExecDriver, public DatabaseServer, private ServerControl
{
    Q_OBJECT
public:
    /// Creates the driver. `config.own`, the settings specific to the driver type, must be of type
    /// PostgresqlSettings.
    PostgresqlDriver(
        DriverConfig config, ProcessScope scope, const SqlSession::Factory &newSession);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool hasCheck() const override { return true; }
    void check(const Activation &activation, Done done) override;
    void cutShort() override { m_actions.cutShort(); }
    void take(const DriverOrder &command) override;
    void setTopology(const Topology &topology);
    void setCommitRule(const CommitRule &rule);
    void readData(const DataRead &then) override;
    void describe(control::DriverRow &row) const override;
    void prepareStop(const std::function<void()> &then) override;
    void resume() override { m_standbys.restartAlarmDelay(); }
    [[nodiscard]] bool isRecoveringFromCrash() const override;
    void detectCrash() override;
    [[nodiscard]] std::uint16_t clientPort() const override { return settings().port; }

protected:
    [[nodiscard]] const ExecSettings &own() const override
    {
        return settings().serverProcessSettings;
    }
    [[nodiscard]] std::chrono::milliseconds probeInterval() const override;
    [[nodiscard]] bool isProbed() const override { return true; }
    void checkStart(const Activation &activation, Done done) override;
    [[nodiscard]] bool isGettingOn() override;
    [[nodiscard]] bool isHelper(const FoundProcess &process) const override
    {
        return process.name == u"psql";
    }
    void onAdjusted() override;
    void complete(ChildSpec &spec, const char *action, Duration within) const override;

private:
    using Step = ServerStep;

    [[nodiscard]] const PostgresqlSettings &settings() const { return m_server.settings(); }

    // Actions: postgresql_driver.cpp
    void setElectionAwaited(bool isAwaited);
    void findLosses(const FindLosses &command);
    void onStepChanged(Step previous) override;
    [[nodiscard]] bool isRepairRunning() const override { return m_follower.repair().isRunning(); }
    void abortBlockingWork() override;
    void stopServer(const Continuation &then) override;
    void restartServer(const QString &why) override;
    void shutDownOrKillServer(const Activation &activation, Done done);
    void shutDownIfAutoConfIsUnreadable();
    void onServerExited();
    void stopMonitorsAndCloseSessions();
    [[nodiscard]] Done beginStopOperation();
    void awaitReplicasAfterPromotion(const Continuation &then);
    void stopUnmanagedServer(Instant until, const Continuation &then);
    void awaitUnmanagedServerExit(Instant until, const Continuation &then);
    [[nodiscard]] pid_t findUnmanagedServer() const;
    [[nodiscard]] bool isUnmanagedServerRunning() const { return findUnmanagedServer() != 0; }

    // Health checks and their helpers: postgresql_health.cpp
    void pointSessionsAtServer(const DataDirectory::PostmasterInfo &server);
    void failHungServer(const Done &done);
    void onUnexpectedPromotion();
    void onReplicationProgress(const queries::ReplicationProgress &row);

    // Starting the server: postgresql_start.cpp
    void prepareStart() override;
    void launchServer(ServerStartMode as) override;
    void readControlData();
    void onControlDataRead(const ControlData &control);
    void inspectInSingleUserMode(const QString &database);
    void onDatabaseInspected(const QStringList &lines);
    void deferStartUntilMasterKnown();
    void scheduleStartAsReplica();
    [[nodiscard]] Result<void> writeConfigFilesForLaunch(ServerStartMode as);
    void onServerLaunched(ServerStartMode as);
    [[nodiscard]] bool hasWeakSyncCommitSettings() const;
    void restartIfLimitsBelowPrimary();
    void compareSettingsWithPrimary(const std::function<void(bool isTooSmall)> &then);
    [[nodiscard]] bool isWaitingForRemovedWal() const;

    // Absent data: postgresql_absent_data.cpp
    void awaitAbsentData(const DataAbsence &absence);
    void pollAbsentData(const QString &reported);
    [[nodiscard]] bool canStartOnReturnedData();
    [[nodiscard]] bool isServerDirectoryHidden();
    void discardDataMountedOverServer();

    // The primary: postgresql_primary.cpp
    void promote();
    void readPositionAndPromote();
    void recordPositionAndPromote(const LocalDataPosition &position);
    void awaitPromotion(Instant until);
    void recordTenureInWriteHistory();
    [[nodiscard]] bool restartWithConfiguredSettings();
    void enterPrimaryRole();

    PersistentReplicationState m_persistentState;
    /// The arguments of the last start(), which tell whether this machine is the master.
    Activation m_activation;
    Topology m_topology;
    bool m_isElectionAwaited = false; ///< See AwaitElection.
    ActionQueue m_actions;
    LocalServer m_server;
    DatabaseState m_database;

    Instant m_primarySince{}; ///< When the server last became the primary.

    /// The command-line options that the driver added at the server's last start.
    QStringList m_serverCommandLineOptions;
    /// True if the server was started with the command-line options for synchronous replication.
    /// These options override any configured setting that would weaken synchronous replication.
    bool m_hasSyncCommitOverrides = false;
    bool m_isReplayDelayOverridden = false;
    /// True if the server cannot finish starting without WAL from the master, as after pg_rewind.
    bool m_needsMasterWalToStart = false;
    /// True if clustd raised settings such as max_connections to the primary's values when it
    /// started the replica.
    bool m_areLimitsRaisedToMatchPrimary = false;
    /// True while a newly promoted server restarts to reset raised limits, such as max_connections,
    /// to their configured values. See m_areLimitsRaisedToMatchPrimary.
    bool m_isRestartingToResetSettings = false;
    /// The election term in which restartWithConfiguredSettings() last restarted the server. It
    /// limits these restarts to one per term.
    Term m_termOfLastRestartForSettings;
    /// The text of the alarm `settings-differ`; empty while the alarm is not raised.
    control::AlarmMessage m_settingsMismatchMessage;
    Instant m_settingsComparedAt{};
    quint64 m_lastCpuTicks = 0; ///< The server's CPU time at the last progress check.
    /// Watches standby.signal, which the server deletes when it leaves recovery.
    QFileSystemWatcher m_standbySignalWatcher;
    /// True if the primary was restarted while this machine remained master.
    bool m_isRestartWithinTenure = false;
    /// Runs programs, such as pg_controldata, that need the server to be stopped.
    ToolRun m_offlineToolRunner;
    ServerHealthMonitor m_serverHealthMonitor;
    ShutdownStallMonitor m_shutdownStallMonitor;
    CrashRecoveryMonitor m_crashRecoveryMonitor;
    ConnectionProbe m_connectionProbe;
    QString m_sessionRefusal; ///< Why the starting replica refused the last session, if it did.
    bool m_isPostmasterHung = false; ///< The server would ignore a request to shut down.

    DatabaseRoleMaintainer m_databaseRoleMaintainer;
    StandbySlotsUpdater m_standbySlotsUpdater;
    MoveLossScan m_moveLossScan;
    FailoverSlotMonitor m_failoverSlotMonitor;
    int m_majorVersion = 0; ///< The version of the data at the last start or launch.
    SynchronousStandbys m_standbys;
    CommitProtection m_commitProtection;
    Follower m_follower;
};

} // namespace clustd::drivers
