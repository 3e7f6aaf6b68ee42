#include "drivers/postgresql/postgresql_driver.h"

#include "drivers/processes/process_table.h"
#include "util/log_categories.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <csignal>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kServerProcessPollInterval = 10ms;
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
    /// The index of utime in /proc/PID/stat, counted from the field after the process name.
    constexpr int kUserTimeField = 11;
    quint64 sum = 0;
    const Processes all = readDescendants();
    for (const Process &process : all) {
        if (process.session != server && process.parent != server)
            continue;
        QFile file(u"/proc/%1/stat"_s.arg(process.pid));
        if (!file.open(QIODevice::ReadOnly))
            continue;
        const QByteArray line = file.readAll();
        const QList<QByteArray> fields = line.mid(line.lastIndexOf(')') + 2).split(' ');
        sum += fields.value(kUserTimeField).toULongLong()
            + fields.value(kUserTimeField + 1).toULongLong();
    }
    return sum;
}

} // namespace

PostgresqlDriver::PostgresqlDriver(
    DriverConfig config, ProcessScope scope, const SqlSession::Factory &newSession)
    : ExecDriver(std::move(config), std::move(scope))
    , m_dataDirectory(settings().dataDirectory, settings().ownerAccount)
    , m_persistentState(this->scope(), this->config().name)
    , m_currentStepAction(this)
    , m_runningAction(this)
    , m_standbySignalWatcher(this)
    , m_localSession(*newSession(this))
    , m_longRunningQuerySession(*newSession(this))
    , m_offlineToolRunner(this)
    , m_onlineToolRunner(this)
    , m_serverHealthMonitor(
          m_longRunningQuerySession,
          [this] {
              return makeToolChildSpec({settings().binDirectory + u"/postgres"_s, u"--version"_s});
          },
          settings(), this)
    , m_diskProbe(settings().dataDirectory, this)
    , m_shutdownStallMonitor(m_dataDirectory, m_diskProbe, this->config().name, this)
    , m_sessionToMaster(*newSession(this))
    , m_pollSessionToMaster(*newSession(this))
    , m_masterPortFile(this->scope(), this->config().name, u"port"_s)
    , m_masterPort(settings().port)
    , m_pendingMasterStateQuery(this)
    , m_masterPollTimer(this)
    , m_replicaLagMonitor(this->scope(), this->config().name, settings().maxLagBytes, this)
    , m_blockingQueryTerminator(m_localSession, this)
    , m_databaseRoleMaintainer(m_longRunningQuerySession, this->config().name, this)
    , m_thirdPartySlotMonitor(m_longRunningQuerySession, this->scope(), this->config().name, this)
    , m_standbySlotsUpdater(m_localSession, this)
    , m_primarySettingsSync(
          m_longRunningQuerySession, m_dataDirectory, this->scope(), this->config().name, this)
    , m_synchronousStandbys(m_localSession, m_longRunningQuerySession, this->config().name, this)
    , m_commitProtection(m_localSession, this->scope(), this->config().name, this)
    , m_repair(
          settings(), m_dataDirectory, m_persistentState, m_sessionToMaster,
          [this](const QStringList &argv) { return makeToolChildSpec(argv); }, this->scope(),
          this->config().name, this)
{
    setStep(Step::StoppedOrFailed);
    m_masterPollTimer.setSingleShot(true);
    connect(&m_masterPollTimer, &QTimer::timeout, this, &PostgresqlDriver::pollMaster);
    connect(this, &Driver::ended, this, &PostgresqlDriver::onServerExited);
    connect(this, &Driver::output, this, &PostgresqlDriver::recordStartupOutput);
    connect(&m_standbySignalWatcher, &QFileSystemWatcher::fileChanged, this, [this] {
        if (m_step == Step::RunningAsReplica && !m_dataDirectory.hasStandbySignal())
            onUnexpectedPromotion();
    });
    connect(&m_replicaLagMonitor, &ReplicaLagMonitor::lagChanged, this, &Driver::rowChanged);
    const QList<AlarmSource *> alarmSources = findChildren<AlarmSource *>();
    for (const AlarmSource *source : alarmSources)
        connect(source, &AlarmSource::alarmed, this, &Driver::alarmed);
    connect(&m_shutdownStallMonitor, &ShutdownStallMonitor::diskHangDetected, this, [this] {
        killNow();
        ExecDriver::cutShort();
    });
    connect(&m_serverHealthMonitor, &ServerHealthMonitor::pollStarted, this,
        &PostgresqlDriver::syncSlotsAndSettingsFromPrimary);
    connect(&m_serverHealthMonitor, &ServerHealthMonitor::replicaRestartRequested, this,
        &PostgresqlDriver::scheduleStaggeredRestart);
    connect(&m_synchronousStandbys, &SynchronousStandbys::caughtUpReplicasReported, this,
        [this](const CaughtUpReplicasReport &replicas) {
            CopiesReported report{replicas.sequenceNumber, {}};
            for (const QString &machine : replicas.caughtUpMachines)
                report.whole.push_back(machine.toStdString());
            for (const QString &machine : replicas.enforcedCommitRule.members)
                report.ruleMembers.push_back(machine.toStdString());
            report.ruleAcks = replicas.enforcedCommitRule.requiredAckCount;
            Q_EMIT said(ServiceReport(report));
        });
    connect(&m_synchronousStandbys, &SynchronousStandbys::standbyNamesSettingRestored,
        &m_serverHealthMonitor, &ServerHealthMonitor::recordStandbyNamesEditReverted);
    connect(&m_synchronousStandbys, &SynchronousStandbys::commitsBlockedChanged, this,
        [this](bool isDelayed) {
            Q_EMIT alarmed(u"no-synchronous-standby"_s,
                isDelayed ? u"no replica runs that has the data -> commits wait. To repair "
                            u"something by SQL, "
                            u"begin with SET synchronous_commit = local"_s
                          : QString());
        });
    connect(&m_repair, &ReplicaRepair::ended, this, &PostgresqlDriver::onRepairFinished);
    connect(&m_repair, &ReplicaRepair::progressChanged, this, &Driver::rowChanged);
    connect(
        &m_repair, &ReplicaRepair::problemOccurred, this, &PostgresqlDriver::reportRepairProblem);
}

void PostgresqlDriver::take(const DriverOrder &command)
{
    if (const auto *topology = std::get_if<Topology>(&command))
        setTopology(*topology);
    else if (const auto *rule = std::get_if<CommitRule>(&command))
        setCommitRule(*rule);
    else if (std::holds_alternative<RebuildCopy>(command))
        requestReplicaRebuild();
}

void PostgresqlDriver::describe(control::DriverRow &row) const
{
    row.lagBytes = m_replicaLagMonitor.replayLagBytes();
    row.writtenBytes = m_replicaLagMonitor.primaryWalPosition();
    row.isLate = m_replicaLagMonitor.isMaxLagExceeded();
    row.isDelayed = m_replicaLagMonitor.hasApplyDelay()
        || (m_step == Step::RunningAsReplica && m_serverHealthMonitor.hasCollationMismatch());
    row.copy = m_repair.baseBackupProgress();
    if (m_commitProtection.isHoldingData() && row.healthy) {
        row.healthy = false;
        row.detail = u"its data have diverged from the primary's"_s;
    }
    if (m_step == Step::StoppedUntilMasterKnown && row.isUp() && row.detail.isEmpty()) {
        row.state = toText(Phase::Stopped);
        row.detail = m_topology.master.isEmpty()
            ? u"shut down until a master is elected"_s
            : u"shut down until the primary on %1 answers"_s.arg(m_topology.master);
    }
}

std::chrono::milliseconds PostgresqlDriver::probeInterval() const
{
    return kServerProcessPollInterval;
}

QString PostgresqlDriver::serverUserName() const
{
    return settings().ownerAccount ? settings().ownerAccount->user : u"postgres"_s;
}

Result<bool> PostgresqlDriver::ensureRequiredHbaRules() const
{
    const PostgresqlSettings &pgSettings = settings();
    return addRequiredHbaRules(pgSettings.hbaFile, serverUserName(),
        chooseFileEditingAccount(pgSettings.hbaFile, pgSettings.configFileOutsideDataDirectory,
            pgSettings.ownerAccount));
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
            reportRepairProblem(RepairProblem::fromError(marked.error()));
        return false;
    }
    const quint64 cpuTicks = readProcessTreeCpuTicks(servicePid());
    const quint64 perSecond = quint64(::sysconf(_SC_CLK_TCK));
    const auto seconds = quint64(config().timeouts.start / 1s);
    return cpuTicks - std::exchange(m_lastCpuTicks, cpuTicks)
        > perSecond * seconds / kIdleCpuThresholdDivisor;
}

// ---- Running one action at a time

void PostgresqlDriver::setStep(Step step)
{
    if (step == Step::RunningAsPrimary && m_step != Step::RunningAsPrimary)
        m_primarySince = clusterNow();
    if (step != Step::StoppedOrFailed && step != Step::InspectingDataDirectory
        && step != Step::Launching)
        m_positionAtShutdown.reset();
    if ((std::exchange(m_step, step) == Step::StoppedUntilMasterKnown)
        != (step == Step::StoppedUntilMasterKnown))
        Q_EMIT rowChanged();
    m_shutdownStallMonitor.stopPolling();
    m_currentStepAction.forget();
}

void PostgresqlDriver::continueStepAfterDelay(
    std::chrono::milliseconds after, const Continuation &next)
{
    m_currentStepAction.limit(after, next);
}

void PostgresqlDriver::queueStartOrStop(Done done, bool isStop, const Continuation &next)
{
    m_masterPollTimer.stop();
    const auto answer = [this, done = std::move(done)](
                            const Outcome &outcome) { reportOutcomeAsync(done, outcome); };
    // A stop aborts any work in progress. A start aborts only a repair (pg_rewind or a base
    // backup), because a repair may take hours. It waits for any other work to end.
    m_queuedAction = QueuedAction{answer, next, isStop || m_repair.isRunning()};
    if (!isBlockingWorkRunning())
        runQueuedAction();
    else if (m_queuedAction->preemptsRunningOperation)
        abortBlockingWork();
}

void PostgresqlDriver::runQueuedAction()
{
    if (!m_queuedAction || isBlockingWorkRunning())
        return;
    const QueuedAction command = *std::exchange(m_queuedAction, std::nullopt);
    m_runningAction.begin(command.completionCallback);
    command.run();
}

void PostgresqlDriver::abortBlockingWork()
{
    if (m_repair.isRunning())
        m_repair.cancel();
    else if (m_offlineToolRunner.isRunning())
        m_offlineToolRunner.cancel();
    else
        ExecDriver::cutShort();
}

/// Passes @p outcome to the callback of the action in progress, such as start() or stop(). If no
/// action is in progress, a successful outcome is ignored, and a failed one emits ended() to report
/// that the service has stopped unexpectedly.
void PostgresqlDriver::finishRunningAction(const Outcome &outcome)
{
    if (m_runningAction.isOn())
        m_runningAction.answer(outcome);
    else if (!outcome.isOk)
        Q_EMIT ended(outcome.why, outcome.output);
}

void PostgresqlDriver::failRunningAction(const QString &why, const QString &output)
{
    setStep(Step::StoppedOrFailed);
    finishRunningAction(Outcome::failed(why, output));
}

bool PostgresqlDriver::failUnlessStored(const Result<void> &stored)
{
    if (!stored)
        failRunningAction(stored.error().text());
    return stored.has_value();
}

void PostgresqlDriver::cutShort()
{
    if (m_queuedAction) {
        m_runningAction.begin(std::exchange(m_queuedAction, std::nullopt)->completionCallback);
        finishRunningAction(Outcome::failed(u"was cut short"_s));
    } else if (m_runningAction.isOn()) {
        if (isBlockingWorkRunning())
            abortBlockingWork();
        failRunningAction(u"was cut short"_s);
    }
}

// ---- Actions

void PostgresqlDriver::start(const Activation &activation, Done done)
{
    queueStartOrStop(std::move(done), false, [this, activation] {
        m_activation = activation;
        m_wasStartEverRequested = true;
        const bool isOfMaster = activation.isOfMaster();
        if (m_diskProbe.isDiskHung() && (isOfMaster || m_step != Step::RunningAsReplica)) {
            failRunningAction(m_diskProbe.hangDescription());
        } else if (const QString missing = settings().pathValidationError(); !missing.isEmpty()) {
            // Fail now, before a base backup fills the data directory. To create a missing
            // postgresql.conf, the operator must run pg_createcluster while that directory is
            // empty.
            failRunningAction(missing);
        } else if (!hasUsableData() && isOfMaster) {
            failRunningAction(
                u"%1 holds no complete database: create one with initdb or pg_createcluster"_s.arg(
                    m_dataDirectory.path()));
        } else if (m_step == Step::RunningAsReplica && isOfMaster) {
            promote();
        } else if (!hasUsableData() || m_step == Step::RunningAsReplica
            || (m_isRebuildRequested && !isOfMaster && !m_topology.master.isEmpty())) {
            // Report that the start succeeded, without launching the server. Either the server
            // already runs as a replica, or it needs a base backup first. Polling the master starts
            // that backup in the background.
            finishRunningAction(Outcome::ok());
            scheduleMasterPoll(0ms);
        } else {
            prepareStart();
        }
    });
}

void PostgresqlDriver::onServerExited()
{
    if (m_step == Step::StoppedOrFailed)
        return;
    stopMonitorsAndCloseSessions();
    setStep(Step::StoppedOrFailed);
    if (m_runningAction.isOn())
        finishRunningAction(Outcome::failed(u"the server has ended"_s, lastFatalLogLine()));
}

void PostgresqlDriver::stopMonitorsAndCloseSessions()
{
    if (const QStringList watched = m_standbySignalWatcher.files(); !watched.isEmpty())
        m_standbySignalWatcher.removePaths(watched);
    m_followedMasterConninfo.clear();
    m_masterPollTimer.stop();
    m_replicaLagMonitor.clearLagAndAlarms();
    m_synchronousStandbys.stop();
    m_commitProtection.stopTracking();
    m_serverHealthMonitor.stopPolling();
    m_diskProbe.stopProbing();
    m_blockingQueryTerminator.stopPolling();
    m_databaseRoleMaintainer.stopMaintainingLoginRole();
    m_thirdPartySlotMonitor.clearAlarms();
    m_standbySlotsUpdater.stopPolling();
    m_primarySettingsSync.clearAlarm();
    if (m_step == Step::RunningAsPrimary && !m_diskProbe.isDiskHung())
        m_thirdPartySlotMonitor.recordLocalPrimarySlots(m_dataDirectory.slotNames());
    m_localSession.close(u"the server has stopped"_s);
    m_longRunningQuerySession.close(u"the server has stopped"_s);
    // Each session with the remote master runs a psql process on this machine. End those processes,
    // so that they are not mistaken for leftover processes of the local server.
    m_sessionToMaster.close(u"the server here has stopped"_s);
    m_pollSessionToMaster.close(u"the server here has stopped"_s);
    m_repair.cancelOldDataCleanup();
    if (m_step == Step::RunningAsPrimary || m_step == Step::RunningAsReplica)
        m_persistentState.generation().advanceStamp(m_dataDirectory);
    if (!m_diskProbe.isDiskHung() && m_dataDirectory.hasData())
        m_persistentState.setTablespacePaths(
            BaseBackupDirectories::readTablespacePaths(m_dataDirectory.path()));
}

/// Marks a stop as in progress, and returns the callback that receives its outcome. On a hung disk,
/// server processes may remain even after SIGKILL. The stop then still counts as successful: those
/// processes cannot acknowledge commits and can change only the local data, so another machine may
/// safely take over.
Driver::Done PostgresqlDriver::beginStopOperation()
{
    return beginBlockingOperation([this](const Outcome &outcome) {
        setStep(Step::StoppedOrFailed);
        const QList<FoundProcess> left = outcome.isOk ? QList<FoundProcess>() : processesLeft();
        const bool isHarmless = !outcome.isOk && m_diskProbe.isDiskHung()
            && std::all_of(left.begin(), left.end(),
                [](const FoundProcess &process) { return isKilled(process.pid); });
        finishRunningAction(isHarmless ? Outcome::ok() : outcome);
    });
}

void PostgresqlDriver::stop(const Activation &activation, Done done)
{
    queueStartOrStop(std::move(done), true, [this, activation] {
        const bool wasPrimary = m_step == Step::RunningAsPrimary;
        stopMonitorsAndCloseSessions();
        setStep(Step::Stopping);
        stopUnmanagedServer(clusterNow() + config().timeouts.stop, [this, activation, wasPrimary] {
            // After a crash or on a hung disk, a clean shutdown is impossible.
            if (servicePid() == 0 || m_diskProbe.isDiskHung()) {
                ExecDriver::fence(activation, Duration::zero(),
                    m_diskProbe.isDiskHung() ? kHungDiskKillTimeout : kKillWithin,
                    beginStopOperation());
                return;
            }
            m_shutdownStallMonitor.startPolling(servicePid());
            ExecDriver::stop(activation,
                [this, wasPrimary, finish = beginStopOperation()](const Outcome &outcome) {
                    if (wasPrimary && outcome.isOk)
                        recordPositionAtShutdown();
                    finish(outcome);
                });
        });
    });
}

/// Runs a checkpoint while clients are still served, which shortens the shutdown checkpoint and so
/// the downtime.
void PostgresqlDriver::prepareStop(const std::function<void()> &then)
{
    if (m_step == Step::RunningAsPrimary && !m_diskProbe.isDiskHung())
        m_longRunningQuerySession.runQuery(u"CHECKPOINT;"_s, kPreStopCheckpointTimeout,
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
    if (m_step != Step::RunningAsPrimary
        || clusterNow() - m_primarySince >= kReplicasConnectTimeout) {
        then();
        return;
    }
    m_longRunningQuerySession.runQuery(queries::streamingStatus(), kReplicasConnectTimeout,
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

bool PostgresqlDriver::isUnmanagedServerRunning() const
{
    const auto server = m_dataDirectory.readPostmasterInfo();
    return server && server->pid != servicePid() && m_dataDirectory.isServerRunning();
}

/// Cleanly shuts down a server that runs in the data directory but was not started by clustd.
void PostgresqlDriver::stopUnmanagedServer(Instant until, const Continuation &then)
{
    const auto server = m_dataDirectory.readPostmasterInfo();
    if (!server || !isUnmanagedServerRunning() || clusterNow() >= until) {
        then();
        return;
    }
    qCInfo(lcDrivers).noquote()
        << u"%1: a server that clustd has not started runs in %2 -> shut it down"_s.arg(
               config().name, m_dataDirectory.path());
    ::kill(server->pid, SIGINT);
    awaitUnmanagedServerExit(until, then);
}

void PostgresqlDriver::awaitUnmanagedServerExit(Instant until, const Continuation &then)
{
    continueStepAfterDelay(kServerProcessPollInterval, [this, until, then] {
        if (isUnmanagedServerRunning() && clusterNow() < until)
            awaitUnmanagedServerExit(until, then);
        else
            then();
    });
}

void PostgresqlDriver::fence(
    const Activation &activation, Duration /*within*/, Duration killWithin, Done done)
{
    queueStartOrStop(std::move(done), true, [this, activation, killWithin] {
        stopMonitorsAndCloseSessions();
        setStep(Step::Stopping);
        ExecDriver::fence(activation, Duration::zero(),
            m_diskProbe.isDiskHung() ? std::min(killWithin, kHungDiskKillTimeout) : killWithin,
            beginStopOperation());
    });
}

void PostgresqlDriver::sweep(Duration killWithin, Done done)
{
    queueStartOrStop(std::move(done), true, [this, killWithin] {
        stopMonitorsAndCloseSessions();
        setStep(Step::Stopping);
        ExecDriver::sweep(killWithin, beginStopOperation());
    });
}

} // namespace clustd::drivers
