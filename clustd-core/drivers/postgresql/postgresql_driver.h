#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/exec/exec_driver.h"
#include "drivers/postgresql/control_data.h"
#include "drivers/postgresql/copy_memory.h"
#include "drivers/postgresql/copy_repair.h"
#include "drivers/postgresql/data_folder.h"
#include "drivers/postgresql/disk_probe.h"
#include "drivers/postgresql/failover_slots.h"
#include "drivers/postgresql/postgresql_settings.h"
#include "drivers/postgresql/primary_settings.h"
#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/replay_watch.h"
#include "drivers/postgresql/replica_watch.h"
#include "drivers/postgresql/replication_queries.h"
#include "drivers/postgresql/replication_role.h"
#include "drivers/postgresql/server_options.h"
#include "drivers/postgresql/server_watch.h"
#include "drivers/postgresql/shutdown_watch.h"
#include "drivers/postgresql/slot_watch.h"
#include "drivers/postgresql/start_step.h"
#include "drivers/postgresql/synchronous_standbys.h"
#include "drivers/postgresql/wal_end.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

#include <QDateTime>
#include <QFileSystemWatcher>

#include <functional>
#include <utility>

namespace clustd::drivers {

/// Runs a PostgreSQL server as a child process: the primary on the master, and a replica on every
/// other machine. As with PromotableDriver, start() on the master promotes the running server.
///
/// When a tenure ends, the server is shut down cleanly, which sends all WAL to the replicas, and it
/// starts as a replica next. Fencing kills the server, so its next start is a crash recovery.
/// Within the same tenure, or after a clean stop of the whole cluster, a primary restarts as a
/// primary, because a start as a replica would empty its unlogged tables.
///
/// A replica compares its WriteHistory with the master's before it follows the master. If they have
/// diverged, CopyRepair repairs the replica. Meanwhile the machine cannot become master, and votes
/// with its position from before the repair (D5 of docs/RULES.md).
///
/// The implementation is split into postgresql_driver.cpp (actions), postgresql_start.cpp (starting
/// the server), postgresql_primary.cpp (promotion), postgresql_replica.cpp (following the master),
/// postgresql_position.cpp (the data position) and postgresql_health.cpp (health checks).
class PostgresqlDriver final : public ExecDriver
{
    Q_OBJECT
public:
    /// @param config has PostgresqlSettings in its member `own`
    PostgresqlDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool hasCheck() const override { return true; }
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void take(const DriverOrder &order) override;
    void setTopology(const Topology &topology);
    void setCommitRule(const CommitRule &rule);
    void readData(const DataRead &then) override;
    void describe(control::DriverRow &row) const override;
    void prepareStop(const std::function<void()> &then) override;
    void rebuild();

protected:
    [[nodiscard]] const ExecSettings &own() const override { return settings().server; }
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
        Down, ///< No server runs, or the last action has failed.
        Preparing, ///< The data directory is being inspected before a start.
        /// The data are consistent, and the server stays shut down until a master is known.
        Resting,
        Launching,
        Replica,
        Promoting,
        Primary,
        Repairing, ///< The server is being restarted, rewound or replaced by a base backup.
        Stopping
    };
    using Continuation = std::function<void()>;
    /// A value of m_appliedStandbyNames that matches no rule, which forces the next update.
    static constexpr QLatin1StringView kStandbyNamesUnknown{"?"};
    struct Position
    {
        WriteHistory history;
        quint64 end = 0;
        bool isPaused = false; ///< WAL replay is paused.
        bool hasReceived = false; ///< The server has received WAL since it started.
    };

    [[nodiscard]] const PostgresqlSettings &settings() const
    {
        return config().own.as<PostgresqlSettings>();
    }
    [[nodiscard]] QString ownerName() const;
    [[nodiscard]] Result<bool> ensureReplicaAccess() const;

    // Running one action at a time: postgresql_driver.cpp
    void setStep(Step step);
    /// Wraps @p then so that it does nothing once setStep() has been called again.
    template <typename Then> [[nodiscard]] auto inStep(Then then)
    {
        return m_stepScope.whileOn(then);
    }
    /// Wraps the callback of an operation on the server process or its data. New actions are queued
    /// until the callback is called. If an urgent action is queued by then, it runs instead of @p
    /// then.
    template <typename Then> [[nodiscard]] auto whenOperationEnds(Then then)
    {
        m_isOperationRunning = true;
        return [this, then = inStep(then)](const auto &...results) {
            m_isOperationRunning = false;
            if (!m_queuedAction || !m_queuedAction->isUrgent)
                then(results...);
            runQueuedAction();
        };
    }
    void queueAction(Done done, bool isStop, const Continuation &next);
    [[nodiscard]] bool isBusy() const { return m_isOperationRunning || m_repair.isRunning(); }
    void runQueuedAction();
    void interrupt();
    void finishAction(const Outcome &outcome);
    void fail(const QString &why, const QString &output = {});
    void scheduleInStep(std::chrono::milliseconds after, const Continuation &next);
    void onServerEnded();
    void detachFromServer();
    [[nodiscard]] Done stopHandler();
    void stopForeignServer(Instant until, const Continuation &then);
    void awaitForeignServerExit(Instant until, const Continuation &then);
    [[nodiscard]] bool isForeignServerRunning() const;

    // Health checks: postgresql_health.cpp
    void answerLater(const Done &done, const Outcome &outcome);
    void onProgress(const queries::Progress &row);
    [[nodiscard]] bool areWritesStalled(qint64 written);
    void pollSlotsAndSettings();
    void recheckReplicaAccess();

    // Starting the server: postgresql_start.cpp
    void prepareStart();
    void onControlRead(const ControlData &control);
    void surveyDatabase(const QString &database);
    void onSurveyed(const QStringList &lines);
    void detectManualPromotion();
    [[nodiscard]] bool needsSurvey() const;
    [[nodiscard]] StartFacts startFacts() const;
    void restUntilMasterIsKnown();
    void launch(StartAs as);
    [[nodiscard]] Result<void> writeStartFiles(StartAs as);
    void onLaunched(StartAs as);
    [[nodiscard]] bool mayWeakenCommits() const;
    void checkSettingsAgainstPrimary();
    void compareSettings(const std::function<void(bool isTooSmall)> &then);
    [[nodiscard]] ServerConfig serverConfig() const;
    void recordStartOutput(const QString &line);
    [[nodiscard]] QStringList recentLogLines() const;
    [[nodiscard]] QString lastFatalLogLine() const;
    [[nodiscard]] bool isWaitingForRemovedWal() const;
    [[nodiscard]] ChildSpec toolSpec(const QStringList &argv) const;

    // The primary: postgresql_primary.cpp
    void promote();
    void beginPromotion();
    void promoteFrom(const Position &position);
    void awaitPromotion(Instant until);
    /// Returns the SQL that applies the commit rule, or an empty string if the server already has
    /// the rule. The caller must run the SQL, because the rule counts as applied from now on.
    [[nodiscard]] QString commitRuleUpdateSql();
    void recordTenure();
    [[nodiscard]] bool restartWithOwnSettings();
    void enterPrimaryRole();

    // The replica: postgresql_replica.cpp
    void onLeftRecovery();
    void pollMaster();
    void configureMasterSessions();
    void tryOtherPort();
    void recordMasterPort(quint16 port);
    void compareWithMaster(const queries::MasterState &master);
    void compareHistories(const Position &local, const WriteHistory &master);
    void follow(const WriteHistory &master);
    void prepareReplicationSlots();
    void configureReplication(const QString &extraSql);
    [[nodiscard]] QString slotName() const;
    void diagnoseStalledStream();
    void verifyReplicationSettings();
    void scheduleMasterPoll(std::chrono::milliseconds after);
    void stopAndRepair(const QString &what, const Continuation &repair);
    void takeBaseBackup(const QString &why, CopyFetch::ExistingData existingData);
    void onRepaired(bool isRepaired);
    void scheduleRestart(const QString &why);
    void restartIfAllAreStreaming(const QString &why);
    void relaunch(const QString &why);
    [[nodiscard]] QString masterConninfo() const;
    /// @param name the application_name, which the primary matches against its synchronous standbys
    [[nodiscard]] QString replicationConninfo(const QString &name) const;
    void reportRepairTrouble(const RepairTrouble &trouble);

    // The data position: postgresql_position.cpp
    /// Passes std::nullopt to @p then if the position is not known yet.
    void readPosition(const std::function<void(const std::optional<Position> &)> &then);
    [[nodiscard]] std::optional<Position> positionOf(const queries::LocalPosition &row);
    void findWalEnd(const std::function<void(quint64)> &then);
    void findWalEnd(const WalFile &file, const std::function<void(quint64)> &then);
    void readStoppedPosition(const DataRead &then);
    void readEndOfWal(const DataRead &then);
    [[nodiscard]] DataCopy toDataCopy(const Position &position) const;
    /// Whether the data directory holds data that no interrupted repair has left half changed.
    [[nodiscard]] bool isUsable() const
    {
        return m_dataDirectory.hasData() && !m_memory.isBroken();
    }

    const DataFolder m_dataDirectory;
    CopyMemory m_memory;
    Activation m_activation; ///< The activation passed to the last start().
    bool m_wasStarted = false;
    Topology m_topology;
    CommitRule m_commitRule;

    Step m_step = Step::Down;
    PendingAction m_stepScope; ///< Cancels a step's callbacks when the step ends.
    PendingAction m_action; ///< The action whose result the driver chain awaits.
    /// The server is starting or stopping, or a tool is working on the data directory.
    bool m_isOperationRunning = false;
    struct QueuedAction
    {
        Done done;
        Continuation next;
        bool isUrgent = false; ///< The running operation is aborted for this action.
    };
    std::optional<QueuedAction> m_queuedAction; ///< Runs when the current operation has ended.

    // The local server
    /// pg_control as it was read before the server's last start.
    std::optional<ControlData> m_controlData;
    /// The result of surveying a database that clustd has never run.
    std::optional<Position> m_surveyedPosition;
    /// The system identifier if the survey found user data; otherwise 0. See DataCopy::origin.
    quint64 m_origin = 0;
    /// The end of the WAL that was on disk before the server's last start.
    std::optional<quint64> m_walEnd;
    /// The command-line options that the driver added at the server's last start.
    QStringList m_serverOptions;
    /// The server's options override settings that would weaken synchronous commits.
    bool m_areCommitsEnforced = false;
    /// This replica's slot on the master, as of the last start; empty if it needs none.
    QString m_slotName;
    /// The server needs WAL from the master to complete its last start.
    bool m_needsMasterWal = false;
    /// The last start raised settings, such as max_connections, to the primary's values.
    bool m_hasRaisedSettings = false;
    /// restartWithOwnSettings() has begun a restart that is not yet complete.
    bool m_isRestartingWithOwnSettings = false;
    /// The token of the last restartWithOwnSettings(), which is tried once in each tenure.
    Term m_ownSettingsRestartToken;
    QString m_settingsAlarmText;
    Instant m_settingsComparedAt{};
    quint64 m_lastCpuTicks = 0; ///< The server's CPU time at the last progress check.
    /// Watches standby.signal, which the server deletes when it leaves recovery.
    QFileSystemWatcher m_standbySignalWatcher;
    QDateTime m_hbaModifiedAt; ///< The modification time of pg_hba.conf at the last check.
    /// The value that clustd last gave to `synchronous_standby_names`.
    QString m_appliedStandbyNames;
    QStringList m_startOutput; ///< The last lines that the starting server has printed.
    /// The server has been launched since clustd's runner started.
    bool m_hasServerRun = false;
    bool m_isResumed = false; ///< The primary was restarted within the same tenure.
    PsqlSession m_localSession;
    PsqlSession m_slowSession; ///< A second local session, for slow statements.
    ToolRun m_offlineTool; ///< Runs tools on the data while the server is down.
    ToolRun m_auxiliaryTool; ///< Runs tools that are safe beside a running server.
    ServerWatch m_serverWatch;
    DiskProbe m_diskProbe;
    qint64 m_lastFlushed = 0; ///< The primary's WAL position at the last check.
    Instant m_flushAdvancedAt{}; ///< When m_lastFlushed last changed.
    ShutdownWatch m_shutdownWatch;

    // Replication
    PsqlSession m_masterSession; ///< A session with the master's server.
    /// A second session with the master's server, for periodic checks.
    PsqlSession m_masterPollSession;
    const DriverNote m_portNote; ///< Stores the port on which a primary was last found.
    quint16 m_masterPort; ///< The port to try on the master: the stored or the local one.
    QString m_followedConninfo; ///< The master that the local server is configured to follow.
    /// The fencing token of the master whose history was last accepted.
    Term m_followedToken;
    WriteHistory m_masterHistory; ///< The master's history at the last comparison.
    QString m_masterSystemId;
    /// pg_rewind has already been tried. If the replica still diverges, it takes a base backup.
    bool m_wasRewound = false;
    bool m_isRebuildRequested = false;
    PendingAction m_masterQuery; ///< Discards the results of all but the latest query.
    QTimer m_masterPollTimer;
    ReplicaWatch m_replicaWatch;
    ReplayWatch m_replayWatch;
    ReplicationRole m_replicationRole;
    SlotWatch m_slotWatch;
    FailoverSlots m_failoverSlots;
    PrimarySettings m_primarySettings;
    SynchronousStandbys m_synchronousStandbys;
    CopyRepair m_repair;
};

} // namespace clustd::drivers
