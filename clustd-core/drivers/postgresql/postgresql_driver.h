#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/exec/exec_driver.h"
#include "drivers/postgresql/commit_protection.h"
#include "drivers/postgresql/control_data.h"
#include "drivers/postgresql/data_directory.h"
#include "drivers/postgresql/database_role_maintainer.h"
#include "drivers/postgresql/disk_probe.h"
#include "drivers/postgresql/persistent_replication_state.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/primary_settings_sync.h"
#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/replica_lag_monitor.h"
#include "drivers/postgresql/replica_repair.h"
#include "drivers/postgresql/replication_queries.h"
#include "drivers/postgresql/server_health_monitor.h"
#include "drivers/postgresql/server_options.h"
#include "drivers/postgresql/shutdown_stall_monitor.h"
#include "drivers/postgresql/standby_slots_updater.h"
#include "drivers/postgresql/start_step.h"
#include "drivers/postgresql/synchronous_standbys.h"
#include "drivers/postgresql/third_party_slot_monitor.h"
#include "drivers/postgresql/wal_end.h"
#include "drivers/postgresql/wal_replay_unblocker.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

#include <QDateTime>
#include <QFileSystemWatcher>

#include <functional>
#include <utility>

namespace clustd::drivers {

/// Runs a PostgreSQL server as a child process: the primary on the master, and a replica on every
/// other machine. The server normally starts as a replica, and start() on the master promotes it.
///
/// When this machine stops being master, the server is shut down cleanly, which sends all WAL to
/// the replicas. The server then starts as a replica. Fencing kills the server, so its next start
/// is a crash recovery.
///
/// A start as a replica empties unlogged tables. To preserve them, a former primary starts as a
/// primary in two cases: within the same tenure, and after a clean stop of the whole cluster.
class PostgresqlDriver final : public ExecDriver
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
    void cutShort() override;
    void take(const DriverOrder &command) override;
    void setTopology(const Topology &topology);
    void setCommitRule(const CommitRule &rule);
    void readData(const DataRead &then) override;
    void describe(control::DriverRow &row) const override;
    void prepareStop(const std::function<void()> &then) override;
    void resume() override { m_synchronousStandbys.restartAlarmDelay(); }
    void requestReplicaRebuild();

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
    enum class Step {
        StoppedOrFailed, ///< No server runs, or the last action has failed.
        InspectingDataDirectory, ///< The data directory is being inspected before a start.
        /// The data directory is consistent, but the server stays shut down until a master is
        /// known.
        StoppedUntilMasterKnown,
        Launching,
        RunningAsReplica,
        Promoting,
        RunningAsPrimary,
        Repairing, ///< The server is being restarted, rewound or replaced by a base backup.
        Stopping
    };
    using Continuation = std::function<void()>;
    /// A placeholder for m_appliedStandbyNames when the server's `synchronous_standby_names` is
    /// unknown. It differs from every real value, so the next update always writes the setting.
    static constexpr QLatin1StringView kStandbyNamesUnknown{"?"};
    struct LocalDataPosition
    {
        WriteHistory writeHistory;
        quint64 walEndLsn = 0;
        bool isReplayPaused = false; ///< WAL replay is paused.
        bool hasReceivedWalSinceStart = false; ///< The server has received WAL since it started.
    };

    [[nodiscard]] const PostgresqlSettings &settings() const
    {
        return config().own.as<PostgresqlSettings>();
    }
    [[nodiscard]] QString serverUserName() const;
    [[nodiscard]] Result<bool> ensureRequiredHbaRules() const;

    // Running one action at a time: postgresql_driver.cpp
    void setStep(Step step);
    /// Wraps the callback @p then. The returned callback does nothing if setStep() has been called
    /// in the meantime.
    template <typename Then> [[nodiscard]] auto bindToCurrentStep(Then then)
    {
        return m_currentStepAction.whileOn(then);
    }
    /// Marks the beginning of a blocking operation, such as launching the server or running a tool
    /// on its data. Calls such as start() and stop() are queued until the operation ends.
    /// @param then runs when the operation ends, before the queued call. It is skipped if the
    /// operation was aborted.
    /// @return the function that the caller must call when the operation ends
    template <typename Then> [[nodiscard]] auto beginBlockingOperation(Then then)
    {
        m_isBlockingOperationRunning = true;
        return [this, then = bindToCurrentStep(then)](const auto &...results) {
            m_isBlockingOperationRunning = false;
            if (!m_queuedAction || !m_queuedAction->preemptsRunningOperation)
                then(results...);
            runQueuedAction();
        };
    }
    void queueStartOrStop(Done done, bool isStop, const Continuation &next);
    [[nodiscard]] bool isBlockingWorkRunning() const
    {
        return m_isBlockingOperationRunning || m_repair.isRunning();
    }
    void runQueuedAction();
    void abortBlockingWork();
    void finishRunningAction(const Outcome &outcome);
    void failRunningAction(const QString &why, const QString &output = {});
    /// Returns whether a record was @p stored. If it was not, the running action fails.
    [[nodiscard]] bool failUnlessStored(const Result<void> &stored);
    void continueStepAfterDelay(std::chrono::milliseconds after, const Continuation &next);
    void onServerExited();
    void stopMonitorsAndCloseSessions();
    [[nodiscard]] Done beginStopOperation();
    void awaitReplicasAfterPromotion(const Continuation &then);
    void stopUnmanagedServer(Instant until, const Continuation &then);
    void awaitUnmanagedServerExit(Instant until, const Continuation &then);
    [[nodiscard]] bool isUnmanagedServerRunning() const;

    // Health checks and their helpers: postgresql_health.cpp
    /// Passes @p outcome to @p done later, from the event loop.
    void reportOutcomeAsync(const Done &done, const Outcome &outcome);
    void onReplicationProgress(const queries::ReplicationProgress &row);
    [[nodiscard]] bool areWritesStalled(qint64 written);
    void syncSlotsAndSettingsFromPrimary();
    void restoreHbaRulesIfFileChanged();

    // Starting the server: postgresql_start.cpp
    void prepareStart();
    void onControlDataRead(const ControlData &control);
    void inspectInSingleUserMode(const QString &database);
    void onDatabaseInspected(const QStringList &lines);
    Result<void> detectManualPromotion();
    [[nodiscard]] bool needsSingleUserInspection() const;
    [[nodiscard]] StartDecisionInputs collectStartDecisionInputs() const;
    void deferStartUntilMasterKnown();
    void launchServer(ServerStartMode as);
    [[nodiscard]] Result<void> writeConfigFilesForLaunch(ServerStartMode as);
    void onServerLaunched(ServerStartMode as);
    [[nodiscard]] bool hasWeakSyncCommitSettings() const;
    void restartIfLimitsBelowPrimary();
    void compareSettingsWithPrimary(const std::function<void(bool isTooSmall)> &then);
    [[nodiscard]] ServerConfig loadServerConfig() const;
    void recordStartupOutput(const QString &line);
    [[nodiscard]] QStringList recentLogLines() const;
    [[nodiscard]] QString lastFatalLogLine() const;
    [[nodiscard]] bool isWaitingForRemovedWal() const;
    [[nodiscard]] ChildSpec makeToolChildSpec(const QStringList &argv) const;

    // The primary: postgresql_primary.cpp
    void promote();
    void readPositionAndPromote();
    void recordPositionAndPromote(const LocalDataPosition &position);
    void awaitPromotion(Instant until);
    /// Returns the SQL that updates `synchronous_standby_names` to match m_synchronousCommitRule,
    /// or an empty string if the setting is up to date. The caller must run the SQL, because this
    /// function already records the new value as applied.
    [[nodiscard]] QString standbyNamesUpdateSql();
    void recordTenureInWriteHistory();
    [[nodiscard]] bool restartWithConfiguredSettings();
    void enterPrimaryRole();

    // The replica: postgresql_replica.cpp
    void onUnexpectedPromotion();
    void pollMaster();
    void pointSessionsAtMaster();
    void tryOtherPortOfMaster();
    void recordMasterPort(quint16 port);
    void decideHowToFollowMaster(const queries::MasterServerState &master);
    void followMasterOrRepairReplica(const LocalDataPosition &local, const WriteHistory &master);
    [[nodiscard]] bool holdDataIfProtected(const std::optional<LocalDataPosition> &local);
    void startFollowingMaster(const WriteHistory &master);
    void prepareReplicationSlots();
    void configureReplication(const QString &extraSql);
    [[nodiscard]] QString computeReplicationSlotName() const;
    void diagnoseStalledStream();
    void verifyReplicationSettings();
    void scheduleMasterPoll(std::chrono::milliseconds after);
    /// Returns whether a record was @p stored. If it was not, the replica raises an alarm and
    /// decides again later how to follow the master.
    [[nodiscard]] bool retryUnlessStored(const Result<void> &stored);
    void stopAndRepair(const QString &what, const Continuation &repair);
    void takeBaseBackup(const QString &why, BaseBackupJob::LocalDataState existingData);
    void onRepairFinished(bool isRepaired);
    void scheduleStaggeredRestart(const QString &why);
    void restartIfAllReplicasAreStreaming(const QString &why);
    void restartServer(const QString &why);
    [[nodiscard]] QString masterConninfo() const;
    /// Returns the `primary_conninfo` with which this replica streams WAL from the master.
    /// @param name the application_name, which the primary looks up in `synchronous_standby_names`
    [[nodiscard]] QString replicationConninfo(const QString &name) const;
    void reportRepairProblem(const RepairProblem &problem);

    // The data position: postgresql_position.cpp
    /// Queries the running server for its WAL position and write history, and passes them to
    /// @p then. Passes std::nullopt if the position is not known yet.
    void queryRunningServerPosition(
        const std::function<void(const std::optional<LocalDataPosition> &)> &then);
    [[nodiscard]] std::optional<LocalDataPosition> positionFromQueryResult(
        const queries::LocalWalState &row);
    void findWalEnd(const std::function<void(quint64)> &then);
    void findWalEnd(const WalFile &file, const std::function<void(quint64)> &then);
    void readPosition(const DataRead &then);
    /// Checks whether somebody has replaced or restored the data, and if so, forgets what the
    /// driver knows about them. It must succeed before a stopped server's data are used or
    /// reported.
    Result<void> checkForReplacedData();
    void recordPositionAtShutdown();
    void readStoppedServerPosition(const DataRead &then);
    void readPositionFromWalOnDisk(const DataRead &then);
    [[nodiscard]] DataCopy toReportedPosition(const LocalDataPosition &position) const;
    /// Whether the data directory contains a database that can be started. Returns false if the
    /// directory is empty or marked as broken, for example after an interrupted pg_rewind.
    [[nodiscard]] bool hasUsableData() const
    {
        return m_dataDirectory.hasData() && !m_persistentState.isDataUnusable();
    }

    const DataDirectory m_dataDirectory;
    PersistentReplicationState m_persistentState;
    /// The arguments of the last start(), which tell whether this machine is the master.
    Activation m_activation;
    bool m_wasStartEverRequested = false;
    Topology m_topology;
    CommitRule m_synchronousCommitRule;

    Step m_step = Step::StoppedOrFailed;
    Instant m_primarySince{}; ///< When the server last became the primary.
    /// Tracks the callbacks and the timer that belong to m_step. setStep() cancels them.
    PendingAction m_currentStepAction;
    /// Holds the completion callback of the action in progress, such as start() or stop().
    PendingAction m_runningAction;
    /// The server is starting or stopping, or a tool is working on the data directory.
    bool m_isBlockingOperationRunning = false;
    struct QueuedAction
    {
        Done completionCallback;
        Continuation run;
        /// True if the running operation must be aborted so that this action can run.
        bool preemptsRunningOperation = false;
    };
    std::optional<QueuedAction> m_queuedAction; ///< Runs when the current operation has ended.

    // The local server
    /// pg_control as it was read before the server's last start.
    std::optional<ControlData> m_controlData;
    /// The write history that inspectInSingleUserMode() read from the database; the WAL position is
    /// left at 0. Empty if no inspection was needed. Only a database that is new to clustd is
    /// inspected, because clustd has no record of its history.
    std::optional<LocalDataPosition> m_inspectedDataPosition;
    /// The database's system identifier, with which the election tells unrelated databases apart.
    /// It is 0 if the database has not been inspected or is empty (no user data and no write
    /// history).
    quint64 m_systemIdIfNotEmpty = 0;
    /// The tenure during which the data were replaced. It must not continue with the new data.
    Term m_tenureWithReplacedData;
    /// The end of the WAL that was on disk before the server's last start.
    std::optional<quint64> m_walEndBeforeServerStart;
    /// The position of a primary that clustd has shut down cleanly, until its server runs again.
    std::optional<DataCopy> m_positionAtShutdown;
    /// The command-line options that the driver added at the server's last start.
    QStringList m_serverCommandLineOptions;
    /// True if the server was started with the command-line options for synchronous replication.
    /// These options override any configured setting that would weaken synchronous replication.
    bool m_hasSyncCommitOverrides = false;
    /// The name of this replica's replication slot on the master; empty if it needs no slot. The
    /// name is determined each time the server starts.
    QString m_replicationSlotName;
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
    QString m_settingsMismatchMessage;
    Instant m_settingsComparedAt{};
    quint64 m_lastCpuTicks = 0; ///< The server's CPU time at the last progress check.
    /// Watches standby.signal, which the server deletes when it leaves recovery.
    QFileSystemWatcher m_standbySignalWatcher;
    QDateTime m_hbaModifiedAt; ///< The modification time of pg_hba.conf at the last check.
    /// The value that clustd last gave to `synchronous_standby_names`.
    QString m_appliedStandbyNames;
    QStringList m_startupOutput; ///< The last lines that the starting server has printed.
    /// The server has been launched since clustd's runner started.
    bool m_wasServerLaunched = false;
    /// True if the primary was restarted while this machine remained master.
    bool m_isRestartWithinTenure = false;
    SqlSession &m_localSession;
    SqlSession &m_longRunningQuerySession; ///< A second local session, for slow statements.
    /// Runs programs, such as pg_controldata, that need the server to be stopped.
    ToolRun m_offlineToolRunner;
    /// Runs programs, such as pg_waldump, that may run while the server is running.
    ToolRun m_onlineToolRunner;
    ServerHealthMonitor m_serverHealthMonitor;
    DiskProbe m_diskProbe;
    qint64 m_lastFlushedWalPosition = 0; ///< The primary's WAL position at the last check.
    Instant m_walFlushAdvancedAt{}; ///< When m_lastFlushedWalPosition last changed.
    ShutdownStallMonitor m_shutdownStallMonitor;

    // Replication
    SqlSession &m_sessionToMaster; ///< A session with the master's server.
    /// A second session with the master's server, for periodic checks.
    SqlSession &m_pollSessionToMaster;
    /// Stores on disk the TCP port on which a primary was last reached.
    const DriverStateFile m_masterPortFile;
    /// The TCP port for connections to the master's server. It is normally the local server's port,
    /// but the two can differ after a major upgrade on Debian. While the master is unreachable, the
    /// driver therefore tries the local port and the port in m_masterPortFile in turn.
    quint16 m_masterPort;
    /// The connection string of the primary from which the local server is configured to replicate.
    QString m_followedMasterConninfo;
    /// The fencing token (election term) of the master that this replica was last configured to
    /// follow.
    Term m_followedMasterTerm;
    /// The master's write history, as read when this replica last compared itself with the master.
    WriteHistory m_masterWriteHistory;
    QString m_masterSystemId;
    /// pg_rewind has already been tried. If the replica still diverges, it takes a base backup.
    bool m_wasRewindAttempted = false;
    bool m_isRebuildRequested = false;
    /// Tracks the latest query to the master, so that results of earlier queries are ignored.
    PendingAction m_pendingMasterStateQuery;
    QTimer m_masterPollTimer;
    ReplicaLagMonitor m_replicaLagMonitor;
    WalReplayUnblocker m_blockingQueryTerminator;
    DatabaseRoleMaintainer m_databaseRoleMaintainer;
    ThirdPartySlotMonitor m_thirdPartySlotMonitor;
    StandbySlotsUpdater m_standbySlotsUpdater;
    PrimarySettingsSync m_primarySettingsSync;
    SynchronousStandbys m_synchronousStandbys;
    CommitProtection m_commitProtection;
    ReplicaRepair m_repair;
};

} // namespace clustd::drivers
