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

/// A PostgreSQL server as a child of this process: the primary on the master, a replica of it on
/// every other machine. As with PromotableDriver, start() for the master promotes what runs.
///
/// Where the role ends, the server is shut down in order, which sends the replicas all that was
/// written; its next start is that of a replica. A fence kills it: what follows is a crash
/// recovery. Whoever goes on where it was, under the same mastership or after an orderly stop of
/// all, starts as the primary that it was: PostgreSQL would empty unlogged tables otherwise.
///
/// A replica compares its history (WriteHistory) with that of the master before it follows it.
/// Where they have parted, CopyRepair mends it. Meanwhile the copy is not whole, and counts for the
/// election as it was before (D5 of docs/RULES.md).
///
/// Its parts by file: postgresql_driver.cpp the actions, postgresql_start.cpp what a server is
/// started as, postgresql_primary.cpp promotion, postgresql_replica.cpp whom it follows,
/// postgresql_position.cpp how far its data reach, postgresql_health.cpp its checks.
class PostgresqlDriver final : public ExecDriver
{
    Q_OBJECT
public:
    /// @param config its `own` holds PostgresqlSettings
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
        Down, ///< Nothing runs, or what was asked for has failed
        Preparing, ///< What do the data say?
        Resting, ///< Whole, and shut down as a primary: it waits for who is master
        Launching,
        Replica,
        Promoting,
        Primary,
        Repairing, ///< The copy is rewound or fetched
        Stopping
    };
    using Continuation = std::function<void()>;
    /// A value of m_rulePresent that equals no rule, so that the next takeRule() sets one.
    static constexpr QLatin1StringView kStandbyNamesUnknown{"?"};
    struct Position
    {
        WriteHistory history;
        quint64 end = 0;
        bool isPaused = false; ///< The replay
        bool hasReceived = false; ///< From a primary, since the server started.
    };

    [[nodiscard]] const PostgresqlSettings &settings() const
    {
        return config().own.as<PostgresqlSettings>();
    }
    [[nodiscard]] QString ownerName() const;
    [[nodiscard]] Result<bool> ensureReplicaAccess() const;

    // One thing at a time: postgresql_driver.cpp
    void setStep(Step step);
    /// @return @p then, which does nothing once another step has begun
    template <typename Then> [[nodiscard]] auto inStep(Then then)
    {
        return m_stepScope.whileOn(then);
    }
    /// A continuation for what works on the process or its data, until the result is called: orders
    /// wait for that, and an urgent one comes in the place of @p then.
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

    // Whether it works: postgresql_health.cpp
    void answerLater(const Done &done, const Outcome &outcome);
    void onProgress(const queries::Progress &row);
    [[nodiscard]] bool areWritesStalled(qint64 written);
    void pollSlotsAndSettings();
    void recheckReplicaAccess();

    // What it is started as: postgresql_start.cpp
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
    /// Sets the rule by which commits wait, if it is another one than the server has.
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
    void takeBaseBackup(const QString &why, CopyFetch::ExistingData former);
    void onRepaired(bool isRepaired);
    void scheduleRestart(const QString &why);
    void restartIfAllAreStreaming(const QString &why);
    void relaunch(const QString &why);
    [[nodiscard]] QString masterConninfo() const;
    /// @param name by which the master counts this copy among those that confirm its writes
    [[nodiscard]] QString replicationConninfo(const QString &name) const;
    void reportRepairTrouble(const RepairTrouble &trouble);

    // How far its data reach: postgresql_position.cpp
    /// Nothing: it is not known yet.
    void readPosition(const std::function<void(const std::optional<Position> &)> &then);
    [[nodiscard]] std::optional<Position> positionOf(const queries::LocalPosition &row);
    void findWalEnd(const std::function<void(quint64)> &then);
    void findWalEnd(const WalFile &file, const std::function<void(quint64)> &then);
    void readStoppedPosition(const DataRead &then);
    void readEndOfWal(const DataRead &then);
    [[nodiscard]] DataCopy toDataCopy(const Position &position) const;
    /// There are data, and no rewind of them was interrupted: what that leaves cannot be trusted.
    [[nodiscard]] bool isUsable() const
    {
        return m_dataDirectory.hasData() && !m_memory.isBroken();
    }

    const DataFolder m_dataDirectory;
    CopyMemory m_memory;
    Activation m_activation; ///< Of the last start
    bool m_wasStarted = false;
    Topology m_topology;
    CommitRule m_commitRule;

    Step m_step = Step::Down;
    PendingAction m_stepScope; ///< Nobody waits for its answer
    PendingAction m_action; ///< What the chain waits for
    bool m_isOperationRunning = false; ///< The process or a tool, on the data
    struct QueuedAction
    {
        Done done;
        Continuation next;
        bool isUrgent = false; ///< What is under way is ended for it
    };
    std::optional<QueuedAction> m_queuedAction; ///< Waits for what is under way

    // The server here
    std::optional<ControlData> m_controlData; ///< Before its last start
    std::optional<Position> m_surveyedPosition; ///< Of data that were never clustd's
    quint64 m_origin = 0; ///< See DataCopy
    std::optional<quint64> m_walEnd; ///< Of what lay on disk before its last start
    QStringList m_serverOptions; ///< Of its last start, beside those of the file
    bool m_areCommitsEnforced = false; ///< Its options override settings that weaken commits.
    QString m_slotName; ///< At the master, by slotName() at its last start
    bool m_needsMasterWal = false; ///< Its last start could end only with WAL of the master
    bool m_hasRaisedSettings
        = false; ///< Its last start outweighed settings that were below the primary's
    bool m_isRestartingWithOwnSettings = false; ///< restartWithOwnSettings() is under way.
    Term m_ownSettingsRestartToken; ///< That restart is tried once for each fencing token.
    QString m_settingsAlarmText;
    Instant m_settingsComparedAt{}; ///< When the settings were compared with the primary's
    quint64 m_lastCpuTicks = 0; ///< That its processes have made, at the last look
    QFileSystemWatcher
        m_standbySignalWatcher; ///< standby.signal: it goes when the server leaves recovery
    QDateTime m_hbaModifiedAt; ///< Time of the pg_hba.conf that was seen last
    QString m_appliedStandbyNames; ///< `synchronous_standby_names`, as clustd has set it
    QStringList m_startOutput; ///< By a server that starts, the last lines
    bool m_hasServerRun = false; ///< Since clustd's runner was started
    bool m_isResumed = false; ///< A primary that goes on under the same mastership
    PsqlSession m_localSession;
    PsqlSession m_slowSession; ///< What may take long, on the same server
    ToolRun m_offlineTool; ///< Works on the data while the server is down
    ToolRun m_auxiliaryTool; ///< Changes nothing
    ServerWatch m_serverWatch;
    DiskProbe m_diskProbe;
    qint64 m_lastFlushed = 0; ///< By the primary, at the last check
    Instant m_flushAdvancedAt{}; ///< When that last changed
    ShutdownWatch m_shutdownWatch;

    // Its place among the others
    PsqlSession m_masterSession; ///< The other machine's server
    PsqlSession m_masterPollSession; ///< The same, for a look now and then
    const DriverNote m_portNote; ///< On which a primary was found last
    quint16 m_masterPort; ///< That, or the one of the server here
    QString m_followedConninfo; ///< Address that the server here was told
    Term m_followedToken; ///< The mastership whose history it was compared with
    WriteHistory m_masterHistory; ///< As it was compared last
    QString m_masterSystemId;
    bool m_wasRewound = false; ///< In vain, if it must be mended again
    bool m_isRebuildRequested = false;
    PendingAction m_masterQuery; ///< To the master; only the last one counts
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
