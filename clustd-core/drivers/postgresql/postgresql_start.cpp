// Inspects the data directory and starts the server in the right role.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/server_parameters.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/log_categories.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kControlDataTimeout = 10s;
/// The time limit for inspecting a database in single-user mode. It is long because the inspection
/// may begin with a crash recovery.
constexpr Duration kSingleUserInspectionTimeout = 24h;
/// How long a former primary stays shut down while no master is known, so that it can resume as
/// primary if it wins the election. After this time, it starts as a replica.
constexpr std::chrono::milliseconds kFormerPrimaryElectionTimeout = 10s;
constexpr Duration kSettingsCompareInterval = 10s;
/// The first PostgreSQL version with the setting allow_alter_system.
constexpr int kAllowAlterSystemVersionMin = 17;
constexpr qsizetype kStartupOutputLinesMax = 50;

/// Whether @p line reports a fatal error of the server. A client that is rejected during startup
/// also causes a FATAL line, which is ignored.
bool isFatalLogLine(const QString &line)
{
    return (line.contains("FATAL"_L1) || line.contains("PANIC"_L1))
        && !line.contains("the database system is"_L1);
}

} // namespace

ChildSpec PostgresqlDriver::makeToolChildSpec(const QStringList &argv) const
{
    ChildSpec spec;
    spec.argv = argv;
    spec.environment = withEnvironment(forPostgresql(inheritedEnvironment()),
        commandEnvironment(scope(), config().name, {}, "check", m_activation, Duration::zero()));
    // Make the tools print English, because clustd parses their output. LANGUAGE must be cleared
    // too, because it overrides every locale except "C".
    spec.environment = withEnvironment(
        spec.environment, {"LC_ALL=C.UTF-8", "LANGUAGE=", "PGPASSWORD=" + m_topology.password});
    // Set HOME to that of the database's user, because libpq looks for certificates there.
    if (settings().ownerAccount)
        spec.environment
            = withEnvironment(spec.environment, settings().ownerAccount->environment());
    spec.account = settings().ownerAccount;
    spec.folder = "/";
    spec.isPowerless = true;
    return spec;
}

ServerConfig PostgresqlDriver::loadServerConfig() const
{
    ServerConfig config(settings().postgresqlConfPath());
    config.readAutoConf(settings().dataDirectory);
    for (const auto &[name, value] : settings().serverParameters)
        config.set(name, value);
    return config;
}

void PostgresqlDriver::prepareStart()
{
    if (!failUnlessStored(m_persistentState.storeFinishedRepair()))
        return;
    setStep(Step::InspectingDataDirectory);
    m_offlineToolRunner.start(makeToolChildSpec({settings().binDirectory + u"/pg_controldata"_s,
                                  u"-D"_s, m_dataDirectory.path()}),
        u"pg_controldata"_s, kControlDataTimeout,
        beginBlockingOperation([this](const Result<QStringList> &lines) {
            const auto control = lines ? ControlData::fromLines(*lines) : std::nullopt;
            if (control)
                onControlDataRead(*control);
            else
                failRunningAction(u"%1 cannot be read: %2"_s.arg(m_dataDirectory.path(),
                    lines ? u"pg_controldata says nothing of use"_s : lines.error().text()));
        }));
}

void PostgresqlDriver::onControlDataRead(const ControlData &control)
{
    if (!failUnlessStored(checkForReplacedData()))
        return;
    // A tenure covers only the data with which it was won (D9).
    if (m_activation.isOfMaster() && m_activation.token == m_tenureWithReplacedData) {
        failRunningAction(
            u"%1 was replaced or restored while this machine was master, so a new election must decide which data count"_s
                .arg(m_dataDirectory.path()));
        return;
    }
    m_controlData = control;
    m_walEndBeforeServerStart.reset();
    if (!m_dataDirectory.isPointInTimeRecoveryPending() && !needsSingleUserInspection()
        && !failUnlessStored(detectManualPromotion()))
        return;
    switch (decideStartStep(collectStartDecisionInputs())) {
    case StartStep::InspectDatabase:
        return inspectInSingleUserMode(u"postgres"_s);
    case StartStep::StayShutDown:
        return deferStartUntilMasterKnown();
    case StartStep::StartAsReplica:
        return launchServer(ServerStartMode::Replica);
    case StartStep::StartAsPrimary:
        return launchServer(ServerStartMode::Primary);
    case StartStep::RunPointInTimeRecovery:
        return launchServer(ServerStartMode::PointInTimeRecovery);
    }
}

/// Whether the database must be inspected in single-user mode before it starts. That is the case if
/// clustd has never run it and it is not a standby, for example after pg_upgrade.
bool PostgresqlDriver::needsSingleUserInspection() const
{
    return !m_persistentState.isManagedSystemId(m_controlData->systemIdentifier)
        && !m_inspectedDataPosition && !m_dataDirectory.hasStandbySignal();
}

StartDecisionInputs PostgresqlDriver::collectStartDecisionInputs() const
{
    using DataState = StartDecisionInputs::DataState;
    using MasterLocation = StartDecisionInputs::MasterLocation;
    const Term written = m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier)
                             .lastEntryTerm();
    const bool isUntouched
        = !m_dataDirectory.hasStandbySignal() && !m_persistentState.positionBeforeRepair();
    DataState dataState = DataState::Replica;
    if (m_dataDirectory.isPointInTimeRecoveryPending())
        dataState = DataState::RestoredBackup;
    else if (needsSingleUserInspection())
        dataState = DataState::NotInspected;
    else if (isUntouched
        && m_persistentState.recordedRole() == PersistentReplicationState::Role::Primary
        && written != Term{})
        dataState = written == m_activation.token ? DataState::PrimaryInCurrentTenure
                                                  : DataState::PrimaryInEarlierTenure;
    else if (isUntouched && m_inspectedDataPosition)
        dataState = m_systemIdIfNotEmpty == 0 ? DataState::NeverManagedEmpty
                                              : DataState::NeverManagedWithUserData;
    const bool isElsewhere = !m_topology.master.isEmpty() && m_topology.master != scope().node;
    const MasterLocation master = m_activation.isOfMaster() ? MasterLocation::ThisMachine
        : isElsewhere                                       ? MasterLocation::OtherMachine
                                                            : MasterLocation::Unknown;
    return {
        dataState, master, m_controlData->isShutDownAsPrimary(), m_wasServerLaunched, isPaused()};
}

/// Inspects a database that clustd has never run. It uses single-user mode, because a start as a
/// replica would empty the unlogged tables.
void PostgresqlDriver::inspectInSingleUserMode(const QString &database)
{
    QStringList argv{
        settings().binDirectory + u"/postgres"_s, u"--single"_s, u"-D"_s, m_dataDirectory.path()};
    if (!settings().configFileOutsideDataDirectory.isEmpty())
        argv += {u"-c"_s, u"config_file="_s + settings().configFileOutsideDataDirectory};
    argv += serverCommandLineOptions(
        ServerStartMode::Primary, settings(), loadServerConfig(), *m_controlData);
    for (const char *setting : {"lc_messages=C", "log_destination=stderr", "logging_collector=off",
             "default_transaction_read_only=off", "default_transaction_isolation=read committed",
             "statement_timeout=0"})
        argv += {u"-c"_s, QString::fromLatin1(setting)};
    // Create a database role for the owner of the data directory if there is none, because clustd
    // connects as that user.
    const QByteArray account = "DO $$BEGIN IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = "
        + sqlLiteral(serverUserName()).toUtf8() + ") THEN CREATE ROLE \""
        + serverUserName().toUtf8() + "\" SUPERUSER LOGIN; END IF; END$$\n";
    const QByteArray create = database == u"postgres" ? "" : "CREATE DATABASE postgres\n";
    m_offlineToolRunner.start(makeToolChildSpec(argv + QStringList{database}),
        u"postgres --single"_s, kSingleUserInspectionTimeout,
        beginBlockingOperation([this, database](const Result<QStringList> &lines) {
            // The failure may mean that the database "postgres" is missing, so retry with
            // template1. If the cause was something else, the retry fails too and reports the
            // error.
            if (!lines && database == u"postgres")
                inspectInSingleUserMode(u"template1"_s);
            else if (lines)
                onDatabaseInspected(*lines);
            else
                failRunningAction(lines.error().text());
        }),
        create + account + queries::inspectStoppedDatabase().sql.toUtf8());
}

void PostgresqlDriver::onDatabaseInspected(const QStringList &lines)
{
    const std::optional<queries::DatabaseInspection> found
        = queries::inspectStoppedDatabase().parse(lines);
    if (!found) {
        failRunningAction(
            u"cannot be asked what its data are"_s, lines.isEmpty() ? QString() : lines.last());
        return;
    }
    m_inspectedDataPosition = LocalDataPosition{found->writeHistory, 0};
    m_systemIdIfNotEmpty = found->hasUserData || found->writeHistory.lastEntryTerm() != Term{}
        ? m_controlData->systemIdentifier.toULongLong()
        : 0;
    prepareStart(); // The inspection has changed pg_control, so read it again.
}

/// Detects that someone has promoted this replica without clustd, in which case standby.signal is
/// missing. Records the divergence point, so that the writes made since then will be discarded.
Result<void> PostgresqlDriver::detectManualPromotion()
{
    const bool hasLeftRecovery
        = m_persistentState.recordedRole() == PersistentReplicationState::Role::Replica
        && !m_dataDirectory.hasStandbySignal() && m_controlData->lastRanAsPrimary()
        && !m_persistentState.positionBeforeRepair();
    const WriteHistory history
        = m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier);
    if (!hasLeftRecovery || history.lastEntryTerm() == Term{})
        return {};
    // Find the WAL position at which the local data diverge from the master's. If the manual
    // promotion created a timeline, they diverge where that timeline starts. Otherwise the position
    // is unknown, which is recorded as 0.
    const quint64 newest = readNewestTimelineStartLsn(m_dataDirectory.path() + u"/pg_wal"_s);
    const quint64 divergence = newest > history.lastEntryStartLsn() ? newest : 0;
    qCWarning(lcDrivers).noquote()
        << u"%1: this copy was a primary without clustd's order -> take back what only it has"_s
               .arg(config().name);
    // The position is stored last, because this function does nothing once a position is stored.
    if (Result<void> stored = m_persistentState.recordDivergenceLsn(divergence); !stored)
        return stored;
    return m_persistentState.recordPositionBeforeRepair(
        {history.truncatedAt(divergence > 0 ? divergence : m_controlData->checkpointLsn)
                .lastEntryTerm(),
            divergence > 0 ? divergence : m_controlData->checkpointLsn, false});
}

void PostgresqlDriver::deferStartUntilMasterKnown()
{
    setStep(Step::StoppedUntilMasterKnown);
    finishRunningAction(Outcome::ok());
    scheduleMasterPoll(0ms);
    const bool wasManagedPrimary
        = m_persistentState.recordedRole() == PersistentReplicationState::Role::Primary;
    if (wasManagedPrimary && !m_dataDirectory.isPointInTimeRecoveryPending())
        continueStepAfterDelay(
            kFormerPrimaryElectionTimeout, [this] { launchServer(ServerStartMode::Replica); });
}

// ---- Launching the server

void PostgresqlDriver::launchServer(ServerStartMode as)
{
    // The data may have been replaced while the server stayed shut down.
    DataGeneration &generation = m_persistentState.generation();
    const quint64 inspectedGeneration = generation.number();
    if (!failUnlessStored(checkForReplacedData()))
        return;
    if (generation.number() != inspectedGeneration)
        return prepareStart();
    if (!failUnlessStored(generation.startTracking(m_dataDirectory)))
        return;
    generation.advanceStamp(m_dataDirectory);
    setStep(Step::Launching);
    m_wasServerLaunched = true;
    m_lastCpuTicks = 0;
    m_startupOutput.clear();
    if (const Result<void> written = writeConfigFilesForLaunch(as); !written) {
        failRunningAction(written.error().text());
        return;
    }
    // Use synchronous replication if the cluster has agreed on it, even if this machine's
    // configuration file does not enable it. Safety must not depend on a local file (J1).
    PostgresqlSettings effective = settings();
    effective.isSynchronous = effective.isSynchronous || m_synchronousCommitRule.isSynchronous();
    m_hasSyncCommitOverrides = effective.isSynchronous;
    m_serverCommandLineOptions
        = serverCommandLineOptions(as, effective, loadServerConfig(), *m_controlData);
    // Allow ALTER SYSTEM, because the driver uses it to configure replication.
    if (m_dataDirectory.majorVersion() >= kAllowAlterSystemVersionMin)
        m_serverCommandLineOptions += {u"-c"_s, u"allow_alter_system=on"_s};
    m_areLimitsRaisedToMatchPrimary = as == ServerStartMode::Replica
        && !describeSettingsLowerThanPrimary(loadServerConfig(), *m_controlData).isEmpty();
    m_replicationSlotName = computeReplicationSlotName();
    ExecDriver::start(m_activation, beginBlockingOperation([this, as](const Outcome &outcome) {
        const QString fatalLine = outcome.isOk ? QString() : lastFatalLogLine();
        if (outcome.isOk)
            onServerLaunched(as);
        else
            failRunningAction(outcome.why, fatalLine.isEmpty() ? outcome.output : fatalLine);
    }));
}

Result<void> PostgresqlDriver::writeConfigFilesForLaunch(ServerStartMode as)
{
    const bool isReplica = as == ServerStartMode::Replica;
    // A server needs the master's WAL to start after a rewind or a base backup, or if it has lost
    // its own WAL.
    m_needsMasterWalToStart = isReplica
        && (m_persistentState.recordedRole() == PersistentReplicationState::Role::RepairedReplica
            || !WalFile::findNewestInUse(
                m_dataDirectory.path() + u"/pg_wal"_s, m_controlData->walSegmentSize));
    const QString from = m_needsMasterWalToStart && !m_topology.master.isEmpty()
            && m_topology.master != scope().node
        ? replicationConninfo(u"clustd-mending"_s)
        : QString();
    DataDirectory::AutoConfSettings changes = autoConfChangesForParameters(settings());
    changes[u"primary_conninfo"_s] = from;
    changes.insert(slotSettingsToReset(isReplica, loadServerConfig()));
    const QString standbys = loadServerConfig().value(u"synchronous_standby_names"_s);
    if (m_synchronousCommitRule.isSynchronous())
        changes[u"synchronous_standby_names"_s]
            = SynchronousStandbys::formatStandbyNames(m_synchronousCommitRule);
    else if (standbys.isEmpty() || SynchronousStandbys::isFormattedByClustd(standbys))
        changes[u"synchronous_standby_names"_s] = QString();
    m_appliedStandbyNames = changes.value(u"synchronous_standby_names"_s);
    Result<void> done = as == ServerStartMode::PointInTimeRecovery
        ? Result<void>()
        : m_dataDirectory.setStandbySignal(isReplica);
    if (done)
        done = m_dataDirectory.updateAutoConf(changes);
    if (done)
        done = m_dataDirectory.writePasswordFile(m_topology.password);
    if (done && isReplica)
        m_dataDirectory.removeUnusedTimelineHistories(m_controlData->timeline);
    const Result<bool> admitted = done ? ensureRequiredHbaRules() : Result<bool>(false);
    const QString startFile
        = QFileInfo(settings().configFileOutsideDataDirectory).path() + u"/start.conf"_s;
    const Result<bool> isAutostartDisabled
        = admitted && !settings().configFileOutsideDataDirectory.isEmpty()
        ? disableDebianAutoStart(startFile,
            chooseFileEditingAccount(
                startFile, settings().configFileOutsideDataDirectory, settings().ownerAccount))
        : Result<bool>(false);
    for (const Result<bool> &step : {admitted, isAutostartDisabled}) {
        if (done && !step)
            done = clustd::fail(step.error());
    }
    if (!done)
        return done;
    if (*isAutostartDisabled)
        qCInfo(lcDrivers).noquote()
            << u"%1: the system does not start the server any more (start.conf: manual)"_s.arg(
                   config().name);
    if (*admitted)
        qCInfo(lcDrivers).noquote()
            << u"%1: added the lines for replicas to %2"_s.arg(config().name, settings().hbaFile);
    return {};
}

/// Called when the driver's configuration has changed. Writes the settings under the key
/// `parameters` to postgresql.auto.conf and reloads the server. Some of them take effect only at
/// the server's next start.
void PostgresqlDriver::onAdjusted()
{
    if (m_step != Step::RunningAsReplica && m_step != Step::RunningAsPrimary)
        return;
    if (const Result<void> written
        = m_dataDirectory.updateAutoConf(autoConfChangesForParameters(settings()));
        !written) {
        qCWarning(lcDrivers).noquote() << u"%1: %2"_s.arg(config().name, written.error().text());
        return;
    }
    m_localSession.runQuery(
        u"SELECT pg_reload_conf();"_s, config().timeouts.check, [](const auto &) {});
}

void PostgresqlDriver::complete(ChildSpec &spec, const char *action, Duration /*within*/) const
{
    spec.environment = forPostgresql(spec.environment);
    if (qstrcmp(action, "start") == 0)
        spec.argv += m_serverCommandLineOptions;
}

void PostgresqlDriver::onServerLaunched(ServerStartMode as)
{
    m_startupOutput.clear();
    const auto server = m_dataDirectory.readPostmasterInfo();
    if (!server) {
        failRunningAction(u"the server has ended"_s, lastFatalLogLine());
        return;
    }
    ChildSpec spec = makeToolChildSpec(psqlCommand(settings().binDirectory,
        u"host='%1' port=%2 user='%3' dbname=postgres"_s.arg(
            server->socketDirectory, QString::number(server->port), serverUserName())));
    m_localSession.setPsqlCommand(spec);
    m_longRunningQuerySession.setPsqlCommand(spec);
    m_diskProbe.startProbing(config().timeouts.check);
    if (hasWeakSyncCommitSettings()) {
        restartServer(u"replication became synchronous while it started"_s);
    } else if (as == ServerStartMode::Primary) {
        setStep(Step::Promoting);
        m_isRestartWithinTenure
            = m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier)
                  .lastEntryTerm()
            == m_activation.token;
        if (m_isRestartWithinTenure)
            enterPrimaryRole();
        else
            recordTenureInWriteHistory();
    } else if (as == ServerStartMode::PointInTimeRecovery) {
        setStep(Step::Promoting);
        awaitPromotion(clusterNow() + config().timeouts.start);
    } else {
        setStep(Step::RunningAsReplica);
        m_standbySignalWatcher.addPath(m_dataDirectory.standbySignalPath());
        m_serverHealthMonitor.startPolling(false);
        // Treat the new replica as streaming for now. This gives it time to connect to the master
        // before the alarm `replica-not-streaming` is raised.
        m_replicaLagMonitor.updateStreamingAlarm(true);
        restartIfLimitsBelowPrimary();
        if (m_activation.isOfMaster()) {
            promote();
        } else {
            finishRunningAction(Outcome::ok());
            m_repair.startOldDataCleanup();
            scheduleMasterPoll(0ms);
        }
    }
}

/// Whether the server runs with a setting that is unsafe for synchronous replication. clustd
/// overrides such settings on the server's command line, but only if replication is synchronous at
/// launch. If replication becomes synchronous later, the server must be restarted.
bool PostgresqlDriver::hasWeakSyncCommitSettings() const
{
    return m_synchronousCommitRule.isSynchronous() && !m_hasSyncCommitOverrides
        && isUnsafeForSynchronousReplication(loadServerConfig());
}

/// Restarts the replica if settings such as max_connections are below the primary's. PostgreSQL
/// pauses WAL replay in that case.
void PostgresqlDriver::restartIfLimitsBelowPrimary()
{
    const Instant now = clusterNow();
    if (m_onlineToolRunner.isRunning() || now - m_settingsComparedAt < kSettingsCompareInterval)
        return;
    m_settingsComparedAt = now;
    compareSettingsWithPrimary([this](bool isTooSmall) {
        if (isTooSmall)
            restartServer(u"the primary has larger settings"_s);
    });
}

void PostgresqlDriver::compareSettingsWithPrimary(const std::function<void(bool isTooSmall)> &then)
{
    m_onlineToolRunner.cancel();
    m_onlineToolRunner.start(makeToolChildSpec({settings().binDirectory + u"/pg_controldata"_s,
                                 u"-D"_s, m_dataDirectory.path()}),
        u"pg_controldata"_s, kControlDataTimeout,
        bindToCurrentStep([this, then](const Result<QStringList> &lines) {
            const auto control = lines ? ControlData::fromLines(*lines) : std::nullopt;
            if (!control) {
                then(false);
                return;
            }
            const QStringList smaller
                = describeSettingsLowerThanPrimary(loadServerConfig(), *control);
            const QString text = smaller.isEmpty() ? QString()
                                                   : smaller.join(u", "_s)
                    + u" -> the replica runs with the larger value. To fix: set it here too, or "
                      u"the lower limit will apply after a failover to this machine"_s;
            if (std::exchange(m_settingsMismatchMessage, text) != text)
                Q_EMIT alarmed(u"settings-differ"_s, text);
            if (smaller.isEmpty()) {
                if (m_areLimitsRaisedToMatchPrimary)
                    scheduleStaggeredRestart(
                        u"it needs no larger settings than its own any more"_s);
                then(false);
                return;
            }
            m_localSession.runQuery(
                queries::isAnySettingBelowMinimum(control->minHotStandbySettings),
                config().timeouts.check, bindToCurrentStep([then](const Result<bool> &isBelow) {
                    then(isBelow && *isBelow);
                }));
        }));
}

void PostgresqlDriver::recordStartupOutput(const QString &line)
{
    if (m_step != Step::Launching)
        return;
    m_startupOutput += line;
    if (m_startupOutput.size() > kStartupOutputLinesMax)
        m_startupOutput.removeFirst();
}

/// Returns the end of the server's log file if it has one, and otherwise its captured output.
QStringList PostgresqlDriver::recentLogLines() const
{
    constexpr qint64 kLogTailBytes = 8192;
    const ScopedFileSystemUser asOwner(settings().ownerAccount);
    QFile current(m_dataDirectory.path() + u"/current_logfiles"_s);
    if (!current.open(QIODevice::ReadOnly))
        return m_startupOutput;
    QString path = QString::fromUtf8(current.readLine()).section(u' ', 1).trimmed();
    if (!path.startsWith(u'/'))
        path.prepend(m_dataDirectory.path() + u'/');
    QFile log(path);
    if (!log.open(QIODevice::ReadOnly))
        return {};
    log.seek(std::max<qint64>(0, log.size() - kLogTailBytes));
    return QString::fromUtf8(log.readAll()).split(u'\n', Qt::SkipEmptyParts);
}

/// Returns the last FATAL or PANIC line, which gives the reason why the server exited.
QString PostgresqlDriver::lastFatalLogLine() const
{
    const QStringList lines = recentLogLines();
    const auto reason = std::find_if(lines.rbegin(), lines.rend(), isFatalLogLine);
    return reason == lines.rend() ? QString() : *reason;
}

/// Whether a replica is stuck in its start after a pg_rewind or a base backup, because the master
/// has removed WAL that it needs. The caller then marks the local data to be discarded. Other
/// replicas are excluded, because their data may hold the only copy of a commit.
bool PostgresqlDriver::isWaitingForRemovedWal() const
{
    constexpr int kFailedWalRequestsMin = 3;
    if (m_step != Step::Launching
        || m_persistentState.recordedRole() != PersistentReplicationState::Role::RepairedReplica)
        return false;
    const QStringList lines = recentLogLines();
    return lines.filter(u"has already been removed"_s).size() >= kFailedWalRequestsMin
        && lines.filter(u"restored log file"_s).isEmpty();
}

} // namespace clustd::drivers
