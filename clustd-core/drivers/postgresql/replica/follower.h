#pragma once

#include "drivers/postgresql/monitors/replica_lag_monitor.h"
#include "drivers/postgresql/monitors/third_party_slot_monitor.h"
#include "drivers/postgresql/primary/commit_protection.h"
#include "drivers/postgresql/primary/primary_settings_sync.h"
#include "drivers/postgresql/primary/synchronous_standbys.h"
#include "drivers/postgresql/replica/master_probe.h"
#include "drivers/postgresql/replica/replica_repair.h"
#include "drivers/postgresql/replica/wal_replay_unblocker.h"
#include "drivers/postgresql/server/database_state.h"

namespace clustd::drivers {

/// Makes the local server replicate from the master, and has it repaired if it cannot. It owns the
/// connections to the master and everything that is known about the master's server.
///
/// Thread: the driver chain's. Owner: the driver. All references must outlive this object.
class Follower : public AlarmSource
{
    Q_OBJECT
public:
    Follower(Driver &driver, ServerControl &control, ActionQueue &actions, LocalServer &server,
        DatabaseState &database, PersistentReplicationState &persistentState,
        CommitProtection &commitProtection, SynchronousStandbys &standbys, const Topology &topology,
        const SqlSession::Factory &newSession);

    /// The follower polls the master only after the driver was started as a replica.
    void setEnabled(bool isEnabled);
    void onStepChanged();
    void scheduleMasterPoll(std::chrono::milliseconds after) { m_masterPollTimer.start(after); }
    void cancelMasterPoll() { m_masterPollTimer.stop(); }
    void onMasterChanged();
    void onPromoted();
    void stopFollowing();
    void stopHelperProcesses();
    /// The term for which replication from the current master's address was configured, if any.
    [[nodiscard]] std::optional<Term> followedTerm() const;
    /// Returns the `primary_conninfo` with which this replica streams WAL from the master.
    /// @param name the application_name, which the primary looks up in `synchronous_standby_names`
    [[nodiscard]] QString replicationConninfo(const QString &name) const;
    /// Records the master as the source of a repaired replica, and returns its `primary_conninfo`.
    [[nodiscard]] QString beginRepairStream();
    void recordMasterPort(quint16 port);
    void scheduleStaggeredRestart(const QString &why);

    void recordProgress(const queries::ReplicationProgress &row);
    [[nodiscard]] ReplicaLagMonitor &lag() { return m_replicaLagMonitor; }
    [[nodiscard]] const ReplicaLagMonitor &lag() const { return m_replicaLagMonitor; }

    void chooseSlotName();
    [[nodiscard]] bool usesSlot() const { return !m_replicationSlotName.isEmpty(); }
    [[nodiscard]] ThirdPartySlotMonitor &thirdPartySlots() { return m_thirdPartySlotMonitor; }
    [[nodiscard]] const ThirdPartySlotMonitor &thirdPartySlots() const
    {
        return m_thirdPartySlotMonitor;
    }
    void syncSlotsAndSettingsFromPrimary();
    void verifyReplicationSettings();

    void requestReplicaRebuild();
    void dropRebuildRequest() { m_isRebuildRequested = false; }
    [[nodiscard]] bool isRebuildRequested() const { return m_isRebuildRequested; }
    [[nodiscard]] const ReplicaRepair &repair() const { return m_repair; }
    void cancelRepair() { m_repair.cancel(); }
    void startOldDataCleanup() { m_repair.startOldDataCleanup(); }
    void reportRepairProblem(const RepairProblem &problem);

private:
    using Step = ServerStep;
    static constexpr std::chrono::milliseconds kMasterPollRetryDelay{10};
    static constexpr std::chrono::milliseconds kMasterPollInterval{1000};

    void pollMaster();
    void compareAgainIfWalIsForeign();
    void pointSessionsAtMaster();
    void tryOtherPortOfMaster();
    void decideHowToFollowMaster(const queries::MasterServerState &master);
    [[nodiscard]] bool hasFormerSource() const;
    void disconnectFromFormerSource();
    void awaitDisconnection();
    void followMasterOrRepairReplica(const LocalDataPosition &local, const WriteHistory &master);
    [[nodiscard]] bool holdDataIfProtected(const std::optional<LocalDataPosition> &local);
    void startFollowingMaster(const WriteHistory &master);
    void prepareReplicationSlots();
    void configureReplication(const QString &extraSql);
    void diagnoseStalledStream();
    [[nodiscard]] bool needsRestartForTimeline(const LocalDataPosition &local) const;
    void leaveAbandonedTimeline();
    void leavePinnedTimeline(quint32 pinned);
    void checkMasterHasWal(quint64 position);
    void reconfigureStalledReplica();
    void retryBecause(const QString &reason);
    /// Returns whether a record was @p stored. If it was not, the replica raises an alarm and
    /// decides again later how to follow the master.
    [[nodiscard]] bool retryUnlessStored(const Result<void> &stored);
    void stopAndRepair(const QString &what, const Continuation &repair);
    void takeBaseBackup(const QString &why, BaseBackupJob::LocalDataState existingData);
    [[nodiscard]] bool needsMasterProbe() const;
    void recordVoteBound(const queries::MasterServerState &master);
    void cancelRepairIfDataAreIntact();
    void onRepairFinished(bool isRepaired);
    void restartIfAllReplicasAreStreaming(const QString &why);
    [[nodiscard]] ReplicaRepair::MasterEndpoint masterEndpoint() const;
    [[nodiscard]] QString masterConninfo() const;

    const Driver &m_driver;
    ServerControl &m_control;
    ActionQueue &m_actions;
    LocalServer &m_server;
    DatabaseState &m_database;
    PersistentReplicationState &m_persistentState;
    CommitProtection &m_commitProtection;
    SynchronousStandbys &m_standbys;
    const Topology &m_topology;

    bool m_isEnabled = false;
    /// The name of this replica's replication slot on the master; empty if it needs no slot. The
    /// name is determined each time the server starts.
    QString m_replicationSlotName;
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
    QString m_sourceMachine; ///< The machine from which WAL may still arrive, if any.
    std::chrono::milliseconds m_disconnectPollDelay{};
    /// The fencing token (election term) of the master that this replica was last configured to
    /// follow.
    Term m_followedMasterTerm;
    Term m_comparedTerm; ///< The term of the master whose history was compared last.
    Term m_termOfTimelineRestart; ///< The last term in which an abandoned timeline was left.
    /// After a change of the secret, replication keeps this password until the master accepts the
    /// new one.
    QByteArray m_replicationPassword;
    /// The server's replication settings are no longer those that clustd has configured, or its WAL
    /// has left the master's history.
    bool m_mustReconfigure = false;
    /// The master's write history, as read when this replica last compared itself with the master.
    WriteHistory m_masterWriteHistory;
    QString m_masterSystemId;
    quint64 m_masterWalEnd = 0;
    /// pg_rewind has already been tried. If the replica still diverges, it takes a base backup.
    bool m_wasRewindAttempted = false;
    bool m_isRebuildRequested = false;
    bool m_isRebuilding = false; ///< The running repair serves a request to rebuild.
    /// Tracks the latest query to the master, so that results of earlier queries are ignored.
    PendingAction m_pendingMasterStateQuery;
    QTimer m_masterPollTimer;
    ReplicaLagMonitor m_replicaLagMonitor;
    WalReplayUnblocker m_blockingQueryTerminator;
    ThirdPartySlotMonitor m_thirdPartySlotMonitor;
    PrimarySettingsSync m_primarySettingsSync;
    ReplicaRepair m_repair;
    MasterProbe m_masterProbe;
};

} // namespace clustd::drivers
