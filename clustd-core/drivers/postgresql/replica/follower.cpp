#include "drivers/postgresql/replica/follower.h"

#include "drivers/postgresql/config/tls_settings.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

Follower::Follower(Driver &driver, ServerControl &control, ActionQueue &actions,
    LocalServer &server, DatabaseState &database, PersistentReplicationState &persistentState,
    CommitProtection &commitProtection, SynchronousStandbys &standbys, const Topology &topology,
    const SqlSession::Factory &newSession)
    : AlarmSource(&driver)
    , m_driver(driver)
    , m_control(control)
    , m_actions(actions)
    , m_server(server)
    , m_database(database)
    , m_persistentState(persistentState)
    , m_commitProtection(commitProtection)
    , m_standbys(standbys)
    , m_topology(topology)
    , m_sessionToMaster(*newSession(this))
    , m_pollSessionToMaster(*newSession(this))
    , m_masterPortFile(driver.scope(), server.driverName(), u"port"_s)
    , m_masterPort(server.settings().port)
    , m_pendingMasterStateQuery(this)
    , m_masterPollTimer(this)
    , m_replicaLagMonitor(server.machine(), server.settings().maxLagBytes, this)
    , m_blockingQueryTerminator(server.session(), this)
    , m_thirdPartySlotMonitor(server.slowSession(), driver.scope(), server.driverName(), this)
    , m_primarySettingsSync(
          server.slowSession(), server.directory(), driver.scope(), server.driverName(), this)
    , m_repair(
          server.settings(), server.directory(), persistentState, m_sessionToMaster,
          [this](const QStringList &argv) { return m_server.toolSpec(argv); }, driver.scope(),
          server.driverName(), this)
    , m_masterProbe(
          newSession, [this] { return needsMasterProbe(); }, this)
{
    connect(&m_masterProbe, &MasterProbe::primaryAnswered, this, &Follower::recordVoteBound);
    connect(
        &m_masterProbe, &MasterProbe::primaryLost, this, &Follower::cancelRepairIfDataAreIntact);
    m_masterPollTimer.setSingleShot(true);
    connect(&m_masterPollTimer, &QTimer::timeout, this, &Follower::pollMaster);
    connect(&m_replicaLagMonitor, &ReplicaLagMonitor::lagChanged, &driver, &Driver::rowChanged);
    connect(&m_repair, &ReplicaRepair::ended, this, &Follower::onRepairFinished);
    connect(&m_thirdPartySlotMonitor, &ThirdPartySlotMonitor::slotsAtRiskChanged, &driver,
        &Driver::rowChanged);
    connect(&m_repair, &ReplicaRepair::progressChanged, &driver, &Driver::rowChanged);
    connect(&m_repair, &ReplicaRepair::problemOccurred, this, &Follower::reportRepairProblem);
}

void Follower::setEnabled(bool isEnabled)
{
    m_isEnabled = isEnabled;
    if (!isEnabled)
        m_masterProbe.stop();
    else if (m_actions.step() == Step::StoppedOrFailed)
        m_masterProbe.start();
}

void Follower::onStepChanged()
{
    if (m_actions.isServerUp())
        m_masterProbe.stop();
    else if (m_isEnabled && m_actions.step() == Step::InspectingDataDirectory)
        m_masterProbe.start();
}

void Follower::onMasterChanged()
{
    pointSessionsAtMaster();
    if (m_actions.step() == Step::RunningAsReplica && m_standbys.rule().isSynchronous()
        && m_topology.master != m_server.machine())
        m_blockingQueryTerminator.startPolling(m_topology.host);
    m_wasRewindAttempted = false;
    m_replicaLagMonitor.setNotStreamingReason({});
    if (m_repair.isRunning() && m_topology.master != m_server.machine())
        m_repair.setMasterEndpoint(masterEndpoint());
    scheduleMasterPoll(0ms);
}

void Follower::recordProgress(const queries::ReplicationProgress &row)
{
    const bool isPaused = row.isReplayPaused;
    const bool isInConflict = row.isReplayBlocked;
    ReplicaLagMonitor::WalProgress progress{row.isReplica, row.isStreaming, row.receivedPosition,
        row.replayedPosition, row.primaryWalEnd, {}, row.hasApplyDelay};
    if (isPaused)
        progress.replayBlockedReason
            = {u"WAL replay is paused here, so a failover to this machine would be slow"_s,
                u"run SELECT pg_wal_replay_resume()"_s};
    else if (isInConflict)
        progress.replayBlockedReason
            = u"a query is blocking WAL replay here; a switchover to this machine would "
              u"terminate the query"_s;
    m_replicaLagMonitor.recordProgress(progress);
    // A replica with foreign WAL cannot replay what it receives, if it receives anything.
    if (!row.isStreaming || row.replayedPosition != row.receivedPosition)
        compareAgainIfWalIsForeign();
    if (progress.isStreaming && progress.primaryWalEnd > 0)
        m_repair.recordReplicaStreaming();
    if (m_actions.step() == Step::RunningAsReplica && m_standbys.rule().isSynchronous()
        && (isInConflict || isPaused))
        m_blockingQueryTerminator.startPolling(m_topology.host);
}

void Follower::stopFollowing()
{
    m_followedMasterConninfo.clear();
    m_sourceMachine.clear();
    m_masterPollTimer.stop();
    m_replicaLagMonitor.clearLagAndAlarms();
    m_blockingQueryTerminator.stopPolling();
    m_thirdPartySlotMonitor.clearAlarms();
    m_primarySettingsSync.stop();
}

void Follower::stopHelperProcesses()
{
    // Each session with the remote master runs a psql process on this machine. End those processes,
    // so that they are not mistaken for leftover processes of the local server.
    m_sessionToMaster.close(u"the server here has stopped"_s);
    m_pollSessionToMaster.close(u"the server here has stopped"_s);
    m_masterProbe.session().close(u"the server here has stopped"_s);
    m_repair.cancelOldDataCleanup();
}

void Follower::onPromoted()
{
    stopFollowing();
    reportRepairProblem({});
}

std::optional<Term> Follower::followedTerm() const
{
    return m_followedMasterConninfo == masterConninfo() ? std::optional(m_followedMasterTerm)
                                                        : std::nullopt;
}

/// Polls the replication slots that other programs have created on the primary, and raises an alarm
/// if one is lost or unused. The primary polls itself. A replica also creates local copies of the
/// physical slots, and copies the primary's ALTER SYSTEM changes.
void Follower::syncSlotsAndSettingsFromPrimary()
{
    // Skip this poll if the disk is slow, because reading files would block this thread.
    if (m_server.disk().pendingWriteAge() > 1s)
        return;
    if (m_actions.step() == Step::RunningAsPrimary)
        m_thirdPartySlotMonitor.syncFromPrimary(m_server.machine(), m_server.slowSession());
    const bool isFollowing = followedTerm() == m_topology.fencingToken;
    if (m_actions.step() != Step::RunningAsReplica || !isFollowing
        || !m_pollSessionToMaster.isIdle())
        return;
    m_thirdPartySlotMonitor.syncFromPrimary(m_topology.master, m_pollSessionToMaster);
    m_primarySettingsSync.syncFromPrimary(m_topology.master, m_pollSessionToMaster);
    // Queue an empty query, whose callback runs after the queries above have finished. The callback
    // closes the session, to free a connection on the master.
    m_pollSessionToMaster.runQuery(QString(), 5s, [this](const auto &) {
        if (m_pollSessionToMaster.isIdle())
            m_pollSessionToMaster.close({});
    });
}

void Follower::pointSessionsAtMaster()
{
    const ChildSpec psql = m_server.psqlSpec(masterConninfo());
    m_sessionToMaster.setPsqlCommand(psql);
    m_pollSessionToMaster.setPsqlCommand(psql);
    m_masterProbe.session().setPsqlCommand(psql);
}

/// Switches to the other port on which the master's PostgreSQL may listen. The two candidates are:
/// - the port of the local server;
/// - the port on which a primary was last reached.
/// They can differ after a major upgrade on Debian. The replica's new server gets the next free
/// port, while the upgraded primary keeps its old port.
void Follower::tryOtherPortOfMaster()
{
    const quint16 recorded = m_masterPortFile.readAll().toUShort();
    m_masterPort = m_masterPort == m_server.settings().port && recorded != 0
        ? recorded
        : m_server.settings().port;
    pointSessionsAtMaster();
}

void Follower::recordMasterPort(quint16 port)
{
    if (m_masterPortFile.readAll().toUShort() != port)
        m_masterPortFile.writeOrWarn(QByteArray::number(port));
}

ReplicaRepair::MasterEndpoint Follower::masterEndpoint() const
{
    return {m_topology.host, masterConninfo(), m_masterWriteHistory};
}

QString Follower::masterConninfo() const
{
    return u"host=%1 port=%2 user=clustd %3"_s.arg(m_topology.host)
        .arg(m_masterPort)
        .arg(effectiveConnectionOptions(m_server.settings()))
        .trimmed();
}

/// Builds the connection string for streaming replication. Its timeouts are short, because a
/// primary that shuts down waits for its replicas and must not wait long for an unresponsive one.
/// The primary needs its own `tcp_user_timeout`: a terminated WAL sender ignores
/// `wal_sender_timeout` while it writes its error message to a full socket.
QString Follower::replicationConninfo(const QString &name) const
{
    return u"%1 passfile='%2' application_name=%3 connect_timeout=2 tcp_user_timeout=3000 "
           u"dbname=postgres options='-c wal_sender_timeout=5000 -c tcp_user_timeout=5000'"_s.arg(
               masterConninfo(), m_server.passwordFile().path(), name);
}

QString Follower::beginRepairStream()
{
    m_sourceMachine = m_topology.master;
    return replicationConninfo(u"clustd-mending"_s);
}

} // namespace clustd::drivers
