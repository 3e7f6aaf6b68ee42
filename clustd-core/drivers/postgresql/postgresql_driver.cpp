#include "drivers/postgresql/postgresql_driver.h"

#include "drivers/postgresql/files/database_entries.h"
#include "drivers/processes/process_table.h"
#include "util/log_categories.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kServerProcessPollInterval = 10ms;
constexpr std::chrono::milliseconds kSessionRetryDelay = 1s;
constexpr Duration kPreStopCheckpointTimeout = 1h;
/// For this long after a promotion, a planned stop waits for the replicas to connect.
constexpr Duration kReplicasConnectTimeout = 4s;
constexpr std::chrono::milliseconds kReplicasConnectPollInterval = 50ms;
constexpr Duration kHungDiskKillTimeout = 500ms;
/// A starting server counts as idle if its CPU usage is at most 1/kIdleCpuThresholdDivisor of one
/// CPU.
constexpr quint64 kIdleCpuThresholdDivisor = 100;

/// Returns the CPU time of @p server and its children, in clock ticks.
quint64 readProcessTreeCpuTicks(pid_t server)
{
    quint64 sum = 0;
    const Processes all = readDescendants();
    for (const Process &process : all) {
        if (process.session == server || process.parent == server)
            sum += process.cpuTicks;
    }
    return sum;
}

} // namespace

PostgresqlDriver::PostgresqlDriver(
    DriverConfig config, ProcessScope scope, const SqlSession::Factory &newSession)
    : ExecDriver(std::move(config), std::move(scope))
    , m_persistentState(this->scope(), this->config().name)
    , m_actions(*this, *this)
    , m_server(*this, m_activation, m_topology, newSession)
    , m_database(m_server, m_persistentState, m_actions, *this, m_activation, m_topology,
          [this] { return m_follower.followedTerm(); })
    , m_standbySignalWatcher(this)
    , m_offlineToolRunner(this)
    , m_serverHealthMonitor(
          m_server.slowSession(),
          [this] {
              return m_server.toolSpec({settings().binDirectory + u"/postgres"_s, u"--version"_s});
          },
          settings(), this)
    , m_shutdownStallMonitor(m_server.directory(), m_server.disk(), this->config().name, this)
    , m_crashRecoveryMonitor(
          m_server, [this] { return servicePid(); }, this)
    , m_connectionProbe(this)
    , m_databaseRoleMaintainer(m_server.slowSession(), this->config().name, this)
    , m_standbySlotsUpdater(
          m_server.session(),
          [this] { return m_standbys.isCommittingAlone() ? CommitRule() : m_standbys.rule(); },
          this)
    , m_moveLossScan(m_server, this)
    , m_failoverSlotMonitor(m_server.session(), this)
    , m_standbys(m_server.session(), m_server.slowSession(), this->config().name, this)
    , m_commitProtection(m_server.session(), this->scope(), this->config().name, this)
    , m_follower(*this, *this, m_actions, m_server, m_database, m_persistentState,
          m_commitProtection, m_standbys, m_topology, newSession)
{
    m_actions.setStep(Step::StoppedOrFailed);
    connect(this, &Driver::ended, this, &PostgresqlDriver::onServerExited);
    connect(this, &Driver::output, this, [this](const QString &line) {
        if (m_actions.step() == Step::Launching)
            m_server.recordStartupOutput(line);
    });
    connect(&m_standbySignalWatcher, &QFileSystemWatcher::fileChanged, this, [this] {
        if (m_actions.step() == Step::RunningAsReplica && !m_server.directory().hasStandbySignal())
            onUnexpectedPromotion();
    });
    const QList<AlarmSource *> alarmSources = findChildren<AlarmSource *>();
    for (const AlarmSource *source : alarmSources)
        connect(source, &AlarmSource::alarmed, this, &Driver::alarmed);
    connect(&m_shutdownStallMonitor, &ShutdownStallMonitor::diskHangDetected, this, [this] {
        killNow();
        // A restart or a repair must not begin while the server's processes exist.
        if (m_actions.step() == Step::Stopping)
            ExecDriver::cutShort();
    });
    connect(&m_shutdownStallMonitor, &ShutdownStallMonitor::crashDetected, this,
        &PostgresqlDriver::killNow);
    connect(&m_moveLossScan, &MoveLossScan::reported, this,
        [this](const LossesFound &report) { Q_EMIT said(report); });
    connect(&m_failoverSlotMonitor, &FailoverSlotMonitor::usableSlotsChanged, this,
        &Driver::rowChanged);
    connect(&m_serverHealthMonitor, &ServerHealthMonitor::pollStarted, &m_follower,
        &Follower::syncSlotsAndSettingsFromPrimary);
    connect(&m_serverHealthMonitor, &ServerHealthMonitor::pollStarted, &m_follower,
        &Follower::verifyReplicationSettings);
    connect(&m_serverHealthMonitor, &ServerHealthMonitor::pollStarted, this,
        [this] { m_server.checkConfigFiles(m_standbys.rule().isSynchronous()); });
    connect(&m_serverHealthMonitor, &ServerHealthMonitor::replicaRestartRequested, &m_follower,
        &Follower::scheduleStaggeredRestart);
    connect(&m_standbys, &SynchronousStandbys::caughtUpReplicasReported, this,
        [this](const CaughtUpReplicasReport &replicas) {
            CopiesReported report{replicas.sequenceNumber, {}};
            for (const QString &machine : replicas.caughtUpMachines)
                report.whole.push_back(machine.toStdString());
            for (const QString &machine : replicas.enforcedCommitRule.members)
                report.ruleMembers.push_back(machine.toStdString());
            report.ruleAcks = replicas.enforcedCommitRule.requiredAckCount;
            Q_EMIT said(ServiceReport(report));
        });
    // Subscribers must wait again before such a report lets a replica be elected.
    connect(&m_standbys, &SynchronousStandbys::caughtUpReplicasReported, &m_standbySlotsUpdater,
        &StandbySlotsUpdater::poll);
    connect(&m_standbys, &SynchronousStandbys::standbyNamesSettingRestored, &m_serverHealthMonitor,
        &ServerHealthMonitor::recordStandbyNamesEditReverted);
    connect(&m_standbys, &SynchronousStandbys::standbyNamesWriteFailed, this,
        &PostgresqlDriver::shutDownIfAutoConfIsUnreadable);
    connect(&m_standbys, &SynchronousStandbys::commitsBlockedChanged, this, [this](bool isDelayed) {
        Q_EMIT alarmed(u"no-synchronous-standby"_s,
            isDelayed
                ? control::AlarmMessage{u"too few replicas confirm transactions -> commits wait"_s,
                    u"bring a replica back. To commit without a replica in one session, run SET "
                    u"synchronous_commit = local"_s}
                : QString());
    });
}

void PostgresqlDriver::take(const DriverOrder &command)
{
    if (const auto *topology = std::get_if<Topology>(&command))
        setTopology(*topology);
    else if (const auto *rule = std::get_if<CommitRule>(&command))
        setCommitRule(*rule);
    else if (std::holds_alternative<RebuildCopy>(command))
        m_follower.requestReplicaRebuild();
    else if (const auto *election = std::get_if<AwaitElection>(&command))
        setElectionAwaited(election->isOn);
    else if (const auto *search = std::get_if<FindLosses>(&command))
        findLosses(*search);
}

/// A machine that shuts down keeps voting with its position at the shutdown, because it cannot wait
/// for a scan of the WAL. A machine that stays must be able to campaign, which needs that scan.
void PostgresqlDriver::setElectionAwaited(bool isAwaited)
{
    m_isElectionAwaited = isAwaited;
    if (!isAwaited && m_actions.step() == Step::StoppedUntilMasterKnown)
        m_database.forgetPositionAtShutdown();
}

void PostgresqlDriver::findLosses(const FindLosses &command)
{
    if (m_actions.step() == Step::RunningAsPrimary)
        m_moveLossScan.start(command);
    else
        Q_EMIT said(LossesFound{command.askedAt, {}, true, u"the primary is not running"_s});
}

void PostgresqlDriver::setTopology(const Topology &topology)
{
    const bool hasMasterChanged = m_topology.master != topology.master
        || m_topology.host != topology.host || m_topology.fencingToken != topology.fencingToken
        || m_topology.password != topology.password;
    m_topology = topology;
    m_follower.lag().setTopology(topology);
    m_standbys.setTopology(topology);
    m_commitProtection.setTopology(topology);
    m_databaseRoleMaintainer.setPassword(topology.password);
    if (!hasMasterChanged || topology.master.isEmpty())
        return;
    // If the server was launched before the master was known and needs the master's WAL to start,
    // give it the master's address now.
    const bool isWaitingForWal = m_actions.step() == Step::Launching && m_needsMasterWalToStart
        && servicePid() > 0 && topology.master != scope().node;
    if (isWaitingForWal && m_server.passwordFile().write(topology.password)
        && m_server.directory().updateAutoConf(
            {{u"primary_conninfo"_s, m_follower.beginRepairStream()}}))
        ::kill(servicePid(), SIGHUP);
    m_follower.onMasterChanged();
}

/// Sets which replicas a commit waits for. A running replica updates its
/// `synchronous_standby_names` at once. If that fails, the update is repeated at promotion.
void PostgresqlDriver::setCommitRule(const CommitRule &rule)
{
    if (m_standbys.rule() == rule)
        return;
    m_standbys.setCommitRule(rule);
    m_commitProtection.setSynchronous(rule.isSynchronous());
    m_serverHealthMonitor.setSynchronous(rule.isSynchronous());
    if (m_actions.step() != Step::RunningAsReplica)
        return;
    if (hasWeakSyncCommitSettings())
        restartServer(u"the server's settings would weaken synchronous replication"_s);
    else if (const QString statements = m_standbys.standbyNamesUpdateSql(); !statements.isEmpty())
        m_server.query(statements, [this](const Result<QStringList> &result) {
            if (!result)
                m_standbys.recordAppliedNames(std::nullopt);
        });
}

/// A reload skips an unreadable postgresql.auto.conf, which ends synchronous replication, and ALTER
/// SYSTEM cannot restore it. A clean shutdown sends the unprotected commits to the replicas.
void PostgresqlDriver::shutDownIfAutoConfIsUnreadable()
{
    if (isPaused() || servicePid() <= 0 || m_server.disk().pendingWriteAge() > 1s)
        return;
    const Result<QByteArray> text = readUntrustedFile(
        settings().dataDirectory + u"/postgresql.auto.conf"_s, settings().ownerAccount);
    if (text)
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: commits no longer wait for replicas (%2) -> shut down the primary"_s.arg(
               config().name, text.error().what);
    ::kill(servicePid(), SIGINT);
}

void PostgresqlDriver::readData(const DataRead &then)
{
    // The configuration covers the time before the first commit rule arrives.
    const bool isSynchronous = m_standbys.rule().isSynchronous() || settings().isSynchronous;
    m_database.readPosition(isSynchronous, [this, then](DataCopy position) {
        position.generation = m_persistentState.generation().number();
        position.markedTenure = m_commitProtection.mark().newestTenure();
        then(position);
    });
}

void PostgresqlDriver::describe(control::DriverRow &row) const
{
    row.lagBytes = m_follower.lag().replayLagBytes();
    row.writtenBytes = m_follower.lag().primaryWalPosition();
    row.isLate = m_follower.lag().isMaxLagExceeded();
    row.isDelayed = m_follower.lag().hasApplyDelay()
        || (m_actions.step() == Step::RunningAsReplica
            && m_serverHealthMonitor.hasCollationMismatch());
    row.copy = m_follower.repair().progress();
    row.majorVersion = m_majorVersion;
    if (m_commitProtection.isHoldingData() && row.healthy) {
        row.healthy = false;
        row.detail = u"its data have diverged from the primary's"_s;
    }
    if (!m_sessionRefusal.isEmpty()) {
        row.state = toText(Phase::Starting);
        row.healthy = false;
        row.detail = m_sessionRefusal;
    }
    if (m_majorVersion >= FailoverSlotMonitor::kServerVersionMin)
        row.reports.failoverSlots = m_failoverSlotMonitor.usableSlots();
    const QStringList &atRisk = m_follower.thirdPartySlots().slotsAtRisk();
    if (m_actions.step() == Step::RunningAsPrimary && !atRisk.isEmpty() && row.healthy
        && row.detail.isEmpty())
        row.detail = u"a change of master loses the logical slot "_s + atRisk.join(u", "_s);
    if (m_actions.step() == Step::StoppedUntilMasterKnown && row.isUp() && row.detail.isEmpty()) {
        row.state = toText(Phase::Stopped);
        row.detail = m_topology.master.isEmpty()
            ? u"shut down until a master is elected"_s
            : u"shut down until the primary on %1 answers"_s.arg(m_topology.master);
    }
}

std::chrono::milliseconds PostgresqlDriver::probeInterval() const
{
    return m_sessionRefusal.isEmpty() ? kServerProcessPollInterval : kSessionRetryDelay;
}

/// Returns whether the starting server is making progress, judged by its CPU usage. Called when the
/// start timeout expires. Returning true extends the timeout, because crash recovery may take
/// hours.
bool PostgresqlDriver::isGettingOn()
{
    // Mark the data as broken if the server waits for WAL that the master has removed. This
    // happens, for example, if an old backup was restored and there is no WAL archive.
    if (isWaitingForRemovedWal()) {
        if (const Result<void> marked = m_persistentState.markDataUnusable(); !marked)
            m_follower.reportRepairProblem(RepairProblem::fromError(marked.error()));
        return false;
    }
    if (m_crashRecoveryMonitor.isProgressing())
        return true;
    const quint64 cpuTicks = readProcessTreeCpuTicks(servicePid());
    const quint64 perSecond = quint64(::sysconf(_SC_CLK_TCK));
    const auto seconds = quint64(config().timeouts.start / 1s);
    return cpuTicks - std::exchange(m_lastCpuTicks, cpuTicks)
        > perSecond * seconds / kIdleCpuThresholdDivisor;
}

void PostgresqlDriver::onStepChanged(Step previous)
{
    const Step step = m_actions.step();
    if (step == Step::RunningAsPrimary && previous != Step::RunningAsPrimary) {
        m_primarySince = clusterNow();
        m_crashRecoveryMonitor.recordPrimaryUp();
    }
    m_follower.onStepChanged();
    if (!std::exchange(m_sessionRefusal, {}).isEmpty())
        Q_EMIT rowChanged();
    if (step != Step::StoppedOrFailed && step != Step::InspectingDataDirectory
        && step != Step::Launching
        && !(step == Step::StoppedUntilMasterKnown && m_isElectionAwaited))
        m_database.forgetPositionAtShutdown();
    if ((previous == Step::StoppedUntilMasterKnown) != (step == Step::StoppedUntilMasterKnown))
        Q_EMIT rowChanged();
    m_shutdownStallMonitor.stopPolling();
    if (step == Step::Launching) {
        m_shutdownStallMonitor.recordLaunch();
        m_crashRecoveryMonitor.recordLaunch();
        m_isPostmasterHung = false;
        m_majorVersion = m_server.directory().majorVersion();
        Q_EMIT rowChanged();
    } else if (previous == Step::Launching && (m_actions.isServerUp() || step == Step::Promoting)) {
        m_shutdownStallMonitor.recordServerUp(
            ticksNow() + 1); // A launch may take less than a tick.
    }
    if (m_actions.isServerUp() && m_follower.usesSlot())
        m_failoverSlotMonitor.startPolling(servicePid(), step == Step::RunningAsPrimary);
    else if (step == Step::Promoting)
        m_failoverSlotMonitor.pausePolling();
    else
        m_failoverSlotMonitor.stopPolling();
}

void PostgresqlDriver::abortBlockingWork()
{
    if (m_follower.repair().isRunning())
        m_follower.cancelRepair();
    else if (m_offlineToolRunner.isRunning())
        m_offlineToolRunner.cancel();
    else
        ExecDriver::cutShort();
}

void PostgresqlDriver::start(const Activation &activation, Done done)
{
    m_follower.cancelMasterPoll();
    if (activation.token != m_activation.token)
        m_crashRecoveryMonitor.endTenure();
    const auto finish = [this, done = std::move(done)](const Outcome &outcome) {
        if (!outcome.isOk)
            m_crashRecoveryMonitor.recordFailedStart();
        done(outcome);
    };
    m_actions.enqueue(finish, false, [this, activation] {
        m_activation = activation;
        const bool isOfMaster = activation.isOfMaster();
        m_follower.setEnabled(!isOfMaster);
        if (!m_server.disk().isDiskHung() && m_actions.step() == Step::StoppedOrFailed)
            m_majorVersion = m_server.directory().majorVersion();
        if (m_server.disk().isDiskHung()
            && (isOfMaster || m_actions.step() != Step::RunningAsReplica)) {
            m_actions.fail(m_server.disk().hangDescription());
        } else if (const Result<void> accessible = checkIsAccessible(m_server.directory());
                   !accessible) {
            m_actions.fail(accessible.error().text());
        } else if (const std::optional<DataAbsence> absence = m_database.findAbsence(); absence
                   && settings().missingConfigFileError().isEmpty()
                   && m_server.location().checkNotStale()) {
            awaitAbsentData(*absence);
        } else if (const PathError missing = settings().pathValidationError(); !missing.isEmpty()) {
            // Fail now, before a base backup fills the data directory. To create a missing
            // postgresql.conf, the operator must run pg_createcluster while that directory is
            // empty.
            m_actions.fail(missing.text());
        } else if (const Result<void> checked
                   = m_actions.isServerUp() ? Result<void>() : m_server.location().checkNotStale();
                   !checked) {
            m_actions.fail(checked.error().text());
        } else if (!m_database.hasUsableData() && isOfMaster) {
            m_actions.fail(
                u"%1 holds no complete database: create one with initdb or pg_createcluster"_s.arg(
                    m_server.directory().path()));
        } else if (m_actions.step() == Step::RunningAsReplica && isOfMaster) {
            promote();
        } else if (!m_database.hasUsableData() || m_actions.step() == Step::RunningAsReplica
            || (m_follower.isRebuildRequested() && !isOfMaster && !m_topology.master.isEmpty())) {
            // Report that the start succeeded, without launching the server. Either the server
            // already runs as a replica, or it needs a base backup first. Polling the master starts
            // that backup in the background.
            m_actions.finish(Outcome::ok());
            m_follower.scheduleMasterPoll(0ms);
        } else {
            prepareStart();
        }
    });
}

void PostgresqlDriver::stopServer(const Continuation &then)
{
    stopMonitorsAndCloseSessions();
    m_actions.setStep(Step::Repairing);
    shutDownOrKillServer(
        m_activation, m_actions.beginBlockingOperation([then](const Outcome &) { then(); }));
}

bool PostgresqlDriver::isRecoveringFromCrash() const
{
    return servicePid() != 0 && m_shutdownStallMonitor.isRecoveringFromCrash(servicePid());
}

void PostgresqlDriver::shutDownOrKillServer(const Activation &activation, Done done)
{
    if (isRecoveringFromCrash()) {
        qCWarning(lcDrivers).noquote() << config().name
                + u": the server is recovering from a crash, and cannot shut down cleanly -> SIGKILL"_s;
        killNow();
    } else if (servicePid() != 0) {
        m_shutdownStallMonitor.startPolling(servicePid());
    }
    ExecDriver::stop(activation, [this, done = std::move(done)](const Outcome &outcome) {
        m_shutdownStallMonitor.stopPolling();
        done(outcome);
    });
}

/// Stops the server, then decides again how to start it.
void PostgresqlDriver::restartServer(const QString &why)
{
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 -> restart the server as a replica"_s.arg(config().name, why);
    stopServer([this] { prepareStart(); });
}

void PostgresqlDriver::onServerExited()
{
    if (m_actions.step() == Step::StoppedOrFailed)
        return;
    if (m_actions.step() == Step::RunningAsPrimary)
        m_crashRecoveryMonitor.recordExit();
    stopMonitorsAndCloseSessions();
    m_actions.setStep(Step::StoppedOrFailed);
    if (m_actions.hasRunningAction())
        m_actions.finish(Outcome::failed(u"the server has exited"_s, m_server.lastFatalLogLine()));
}

void PostgresqlDriver::stopMonitorsAndCloseSessions()
{
    if (const QStringList watched = m_standbySignalWatcher.files(); !watched.isEmpty())
        m_standbySignalWatcher.removePaths(watched);
    m_follower.stopFollowing();
    m_standbys.stop();
    m_commitProtection.stopTracking();
    m_serverHealthMonitor.stopPolling();
    m_server.disk().stopProbing();
    m_connectionProbe.stop();
    m_databaseRoleMaintainer.stopMaintainingLoginRole();
    m_standbySlotsUpdater.stopPolling();
    m_moveLossScan.cancel();
    if (m_actions.step() == Step::RunningAsPrimary && !m_server.disk().isDiskHung())
        m_follower.thirdPartySlots().recordLocalPrimarySlots(m_server.directory().slotNames());
    m_server.session().close(u"the server has stopped"_s);
    m_server.slowSession().close(u"the server has stopped"_s);
    m_follower.stopHelperProcesses();
    discardDataMountedOverServer();
    if (m_actions.isServerUp())
        m_persistentState.generation().advanceStamp(m_server.directory());
    if (!m_server.disk().isDiskHung() && m_server.directory().hasData())
        m_persistentState.setTablespacePaths(
            BaseBackupDirectories::readTablespacePaths(m_server.directory().path()));
}

/// Marks a stop as in progress, and returns the callback that receives its outcome. On a hung disk,
/// server processes may remain even after SIGKILL. The stop then still counts as successful: those
/// processes cannot acknowledge commits and can change only the local data, so another machine may
/// safely take over.
Driver::Done PostgresqlDriver::beginStopOperation()
{
    return m_actions.beginBlockingOperation([this](const Outcome &outcome) {
        m_actions.setStep(Step::StoppedOrFailed);
        const QList<FoundProcess> left = outcome.isOk ? QList<FoundProcess>() : processesLeft();
        const bool isHarmless = !outcome.isOk && m_server.disk().isDiskHung()
            && std::all_of(left.begin(), left.end(),
                [](const FoundProcess &process) { return isKilled(process.pid); });
        m_actions.finish(isHarmless ? Outcome::ok() : outcome);
    });
}

void PostgresqlDriver::stop(const Activation &activation, Done done)
{
    if (activation.isRoleEnding)
        m_crashRecoveryMonitor.endTenure();
    else
        m_crashRecoveryMonitor.recordRestart();
    m_follower.cancelMasterPoll();
    m_actions.enqueue(std::move(done), true, [this, activation] {
        const bool wasPrimary = m_actions.step() == Step::RunningAsPrimary;
        stopMonitorsAndCloseSessions();
        m_actions.setStep(Step::Stopping);
        stopUnmanagedServer(clusterNow() + config().timeouts.stop, [this, activation, wasPrimary] {
            // After a crash or a hang, a clean shutdown is impossible.
            if (servicePid() == 0 || m_isPostmasterHung || m_server.disk().isDiskHung()) {
                ExecDriver::fence(activation, Duration::zero(),
                    m_server.disk().isDiskHung() ? kHungDiskKillTimeout : kKillWithin,
                    beginStopOperation());
                return;
            }
            shutDownOrKillServer(activation,
                [this, wasPrimary, finish = beginStopOperation()](const Outcome &outcome) {
                    if (wasPrimary && outcome.isOk)
                        m_database.recordPositionAtShutdown();
                    finish(outcome);
                });
        });
    });
}

/// Runs a checkpoint while clients are still served, which shortens the shutdown checkpoint and so
/// the downtime.
void PostgresqlDriver::prepareStop(const std::function<void()> &then)
{
    if (m_actions.step() == Step::RunningAsPrimary && !m_server.disk().isDiskHung())
        m_server.slowSession().runQuery(u"CHECKPOINT;"_s, kPreStopCheckpointTimeout,
            [this, then](const auto &) { awaitReplicasAfterPromotion(then); });
    else
        then();
}

/// Shortly after a promotion, waits for the replicas to connect and then calls @p then. A primary
/// that shuts down sends its last WAL only to connected replicas. Without the wait, a switchover
/// could lose the commits made since the promotion. The wait has a time limit, because a machine
/// that is down never connects.
void PostgresqlDriver::awaitReplicasAfterPromotion(const Continuation &then)
{
    if (m_actions.step() != Step::RunningAsPrimary
        || clusterNow() - m_primarySince >= kReplicasConnectTimeout)
        return then();
    m_server.slowSession().runQuery(queries::streamingStatus(), kReplicasConnectTimeout,
        [this, then](const Result<queries::StreamingStatus> &standbys) {
            QStringList missing = m_topology.machines;
            missing.removeAll(scope().node);
            const queries::StreamingStatus connected
                = standbys.value_or(queries::StreamingStatus());
            for (const queries::StreamingStatus::Replica &standby : connected.streamingReplicas)
                missing.removeAll(standby.applicationName);
            if (missing.isEmpty())
                then();
            else
                QTimer::singleShot(kReplicasConnectPollInterval, this,
                    [this, then] { awaitReplicasAfterPromotion(then); });
        });
}

/// Returns the process id of a server that clustd has not started, or 0. After an edit of
/// `data_directory`, a server that is started by hand runs in that directory, on the same port.
pid_t PostgresqlDriver::findUnmanagedServer() const
{
    const auto server = m_server.directory().readPostmasterInfo();
    if (server && m_server.directory().isServerRunning())
        return server->pid == servicePid() ? 0 : server->pid;
    const DataDirectory named(readDifferingDataDirectory(settings()), settings().ownerAccount);
    const auto other = named.path().isEmpty() ? std::nullopt : named.readPostmasterInfo();
    return other && other->pid != servicePid() && other->port == settings().port
            && named.isServerRunning()
        ? other->pid
        : 0;
}

/// Cleanly shuts down a server of this database that was not started by clustd.
void PostgresqlDriver::stopUnmanagedServer(Instant until, const Continuation &then)
{
    const pid_t pid = findUnmanagedServer();
    if (pid == 0 || clusterNow() >= until)
        return then();
    qCInfo(lcDrivers).noquote()
        << u"%1: a server that clustd has not started runs as process %2 -> shut it down"_s.arg(
               config().name, QString::number(pid));
    ::kill(pid, SIGINT);
    awaitUnmanagedServerExit(until, then);
}

void PostgresqlDriver::awaitUnmanagedServerExit(Instant until, const Continuation &then)
{
    m_actions.continueAfter(kServerProcessPollInterval, [this, until, then] {
        if (isUnmanagedServerRunning() && clusterNow() < until)
            awaitUnmanagedServerExit(until, then);
        else
            then();
    });
}

void PostgresqlDriver::fence(
    const Activation &activation, Duration /*within*/, Duration killWithin, Done done)
{
    m_follower.cancelMasterPoll();
    m_actions.enqueue(std::move(done), true, [this, activation, killWithin] {
        stopMonitorsAndCloseSessions();
        m_actions.setStep(Step::Stopping);
        ExecDriver::fence(activation, Duration::zero(),
            m_server.disk().isDiskHung() ? std::min(killWithin, kHungDiskKillTimeout) : killWithin,
            beginStopOperation());
    });
}

void PostgresqlDriver::sweep(Duration killWithin, Done done)
{
    m_follower.cancelMasterPoll();
    m_actions.enqueue(std::move(done), true, [this, killWithin] {
        stopMonitorsAndCloseSessions();
        m_actions.setStep(Step::Stopping);
        ExecDriver::sweep(killWithin, beginStopOperation());
    });
}

} // namespace clustd::drivers
