// Inspects the data directory and starts the server in the right role.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/server/server_parameters.h"
#include "drivers/postgresql/server/socket_directories.h"
#include "drivers/processes/command_environment.h"
#include "util/log_categories.h"

#include <QFileInfo>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The time limit for inspecting a database in single-user mode. It is long because the inspection
/// may begin with a crash recovery.
constexpr Duration kSingleUserInspectionTimeout = 24h;
/// How long a former primary stays shut down while no master is known, so that it can resume as
/// primary if it wins the election. After this time, it starts as a replica.
constexpr std::chrono::milliseconds kFormerPrimaryElectionTimeout = 10s;
constexpr Duration kSettingsCompareInterval = 10s;
/// The first PostgreSQL version with the setting allow_alter_system.
constexpr int kAllowAlterSystemVersionMin = 17;

} // namespace

void PostgresqlDriver::prepareStart()
{
    if (!m_actions.failUnlessStored(m_persistentState.storeFinishedRepair()))
        return;
    if (m_persistentState.isDataUnusable())
        return m_actions.fail(
            u"%1 is not consistent, and needs a base backup"_s.arg(m_server.directory().path()));
    m_actions.setStep(Step::InspectingDataDirectory);
    m_server.settingsMonitor().validateParameters(
        m_actions.bindToStep([this] { readControlData(); }));
}

void PostgresqlDriver::readControlData()
{
    m_server.runPgControldata(m_offlineToolRunner,
        m_actions.beginBlockingOperation([this](const Result<QStringList> &lines) {
            const auto control = lines ? ControlData::fromLines(*lines) : std::nullopt;
            if (control)
                onControlDataRead(*control);
            else
                m_actions.fail(u"%1 cannot be read: %2"_s.arg(m_server.directory().path(),
                    lines ? u"the output of pg_controldata is incomplete"_s
                          : lines.error().text()));
        }));
}

void PostgresqlDriver::onControlDataRead(const ControlData &control)
{
    if (!m_actions.failUnlessStored(m_database.checkForReplacedData()))
        return;
    // A tenure covers only the data with which it was won (D9).
    if (m_activation.isOfMaster() && m_database.wasReplacedDuring(m_activation.token))
        return m_actions.fail(
            u"%1 was replaced or restored while this machine was master, so a new election must decide which data count"_s
                .arg(m_server.directory().path()));
    if (!m_actions.failUnlessStored(m_database.recordControlData(control)))
        return;
    switch (
        decideStartStep(m_database.collectStartDecisionInputs(isPaused() || m_isElectionAwaited))) {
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

/// Inspects a database that clustd has never run. It uses single-user mode, because a start as a
/// replica would empty the unlogged tables.
void PostgresqlDriver::inspectInSingleUserMode(const QString &database)
{
    QStringList argv{settings().binDirectory + u"/postgres"_s, u"--single"_s, u"-D"_s,
        m_server.directory().path()};
    if (!settings().configFileOutsideDataDirectory.isEmpty())
        argv += {u"-c"_s, u"config_file="_s + settings().configFileOutsideDataDirectory};
    argv += serverCommandLineOptions(
        ServerStartMode::Primary, settings(), m_server.loadConfig(), *m_database.controlData());
    for (const char *setting : {"lc_messages=C", "log_destination=stderr", "logging_collector=off",
             "default_transaction_read_only=off", "default_transaction_isolation=read committed",
             "statement_timeout=0", "search_path=pg_catalog,pg_temp"})
        argv += {u"-c"_s, QString::fromLatin1(setting)};
    // Create a database role for the owner of the data directory if there is none, because clustd
    // connects as that user.
    const QByteArray account = "DO $$BEGIN IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = "
        + sqlLiteral(m_server.userName()).toUtf8() + ") THEN CREATE ROLE \""
        + m_server.userName().toUtf8() + "\" SUPERUSER LOGIN; END IF; END$$\n";
    const QByteArray create = database == u"postgres" ? "" : "CREATE DATABASE postgres\n";
    m_offlineToolRunner.start(m_server.toolSpec(argv + QStringList{database}),
        u"postgres --single"_s, kSingleUserInspectionTimeout,
        m_actions.beginBlockingOperation([this, database](const Result<QStringList> &lines) {
            // The failure may mean that the database "postgres" is missing, so retry with
            // template1. If the cause was something else, the retry fails too and reports the
            // error.
            if (!lines && database == u"postgres")
                inspectInSingleUserMode(u"template1"_s);
            else if (lines)
                onDatabaseInspected(*lines);
            else
                m_actions.fail(lines.error().text());
        }),
        create + account + queries::inspectStoppedDatabase().sql.toUtf8());
}

void PostgresqlDriver::onDatabaseInspected(const QStringList &lines)
{
    const std::optional<queries::DatabaseInspection> found
        = queries::inspectStoppedDatabase().parse(lines);
    if (!found)
        return m_actions.fail(u"the database could not be inspected in single-user mode"_s,
            lines.isEmpty() ? QString() : lines.last());
    m_database.recordInspection(*found);
    prepareStart(); // The inspection has changed pg_control, so read it again.
}

void PostgresqlDriver::deferStartUntilMasterKnown()
{
    m_actions.setStep(Step::StoppedUntilMasterKnown);
    m_actions.finish(Outcome::ok());
    m_follower.scheduleMasterPoll(0ms);
    const bool wasManagedPrimary
        = m_persistentState.recordedRole() == PersistentReplicationState::Role::Primary;
    if (wasManagedPrimary && !m_server.directory().isPointInTimeRecoveryPending())
        scheduleStartAsReplica();
}

/// The wait begins again while no election can be expected: during a pause, and shortly after the
/// start with a long `failover_within`.
void PostgresqlDriver::scheduleStartAsReplica()
{
    m_actions.continueAfter(kFormerPrimaryElectionTimeout, [this, wasPaused = isPaused()] {
        if (wasPaused || isPaused() || m_isElectionAwaited)
            scheduleStartAsReplica();
        else
            launchServer(ServerStartMode::Replica);
    });
}

void PostgresqlDriver::launchServer(ServerStartMode as)
{
    if (const Result<void> claimed = m_server.location().claim(); !claimed)
        return m_actions.fail(claimed.error().text());
    // The data may have been replaced while the server stayed shut down.
    DataGeneration &generation = m_persistentState.generation();
    const quint64 inspectedGeneration = generation.number();
    if (!m_actions.failUnlessStored(m_database.checkForReplacedData()))
        return;
    if (generation.number() != inspectedGeneration)
        return prepareStart();
    if (!m_actions.failUnlessStored(generation.startTracking(m_server.directory())))
        return;
    generation.advanceStamp(m_server.directory());
    m_persistentState.volumes().record(m_server.directory());
    m_follower.repair().restoreFilesSetAside();
    createSocketDirectories(settings(), m_server.loadConfig());
    m_actions.setStep(Step::Launching);
    m_database.recordLaunch(as);
    m_lastCpuTicks = 0;
    m_server.clearStartupOutput();
    if (const Result<void> written = writeConfigFilesForLaunch(as); !written)
        return m_actions.fail(written.error().text());
    // Use synchronous replication if the cluster has agreed on it, even if this machine's
    // configuration file does not enable it. Safety must not depend on a local file (J1).
    PostgresqlSettings effective = settings();
    effective.isSynchronous = effective.isSynchronous || m_standbys.rule().isSynchronous();
    m_hasSyncCommitOverrides = effective.isSynchronous;
    m_serverCommandLineOptions
        = serverCommandLineOptions(as, effective, m_server.loadConfig(), *m_database.controlData());
    // A replica must replay all its WAL before it follows a new master, so a delay would hold up
    // commits after a failover. Replay cannot be undone, so the delay stays until commits wait.
    m_isReplayDelayOverridden = m_standbys.rule().isSynchronous();
    if (m_isReplayDelayOverridden)
        m_serverCommandLineOptions += {u"-c"_s, u"recovery_min_apply_delay=0"_s};
    if (const std::optional<quint32> timeline = m_database.pinnedTimeline()) {
        // A number needs its history file, which `current` does not.
        const bool isCurrent = *timeline == m_database.controlData()->timeline;
        m_serverCommandLineOptions += {u"-c"_s,
            u"recovery_target_timeline="_s
                + (isCurrent ? u"current"_s : QString::number(*timeline))};
    }
    const Result<QStringList> tlsOptions = m_server.prepareTlsOptions();
    if (!tlsOptions)
        return m_actions.fail(tlsOptions.error().text());
    m_serverCommandLineOptions += *tlsOptions;
    // Allow ALTER SYSTEM, because the driver uses it to configure replication.
    if (m_server.directory().majorVersion() >= kAllowAlterSystemVersionMin)
        m_serverCommandLineOptions += {u"-c"_s, u"allow_alter_system=on"_s};
    m_areLimitsRaisedToMatchPrimary = as == ServerStartMode::Replica
        && !describeSettingsLowerThanPrimary(m_server.loadConfig(), *m_database.controlData())
                .isEmpty();
    m_follower.lag().clearLagAndAlarms();
    ExecDriver::start(
        m_activation, m_actions.beginBlockingOperation([this, as](const Outcome &outcome) {
            const QString fatalLine = outcome.isOk ? QString() : m_server.lastFatalLogLine();
            if (outcome.isOk)
                onServerLaunched(as);
            else
                m_actions.fail(outcome.why, fatalLine.isEmpty() ? outcome.output : fatalLine);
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
                m_server.directory(), m_database.controlData()->walSegmentSize));
    // An empty value overrides any primary_conninfo in postgresql.conf. The replica must not stream
    // before its history has been compared with the master's.
    QString from = u""_s;
    if (m_needsMasterWalToStart && !m_topology.master.isEmpty()
        && m_topology.master != scope().node) {
        if (Result<void> written = m_server.passwordFile().write(m_topology.password); !written)
            return written;
        from = m_follower.beginRepairStream();
    }
    DataDirectory::AutoConfSettings changes
        = autoConfChangesForParameters(m_server.settingsMonitor().usableSettings());
    changes[u"primary_conninfo"_s] = from;
    const QString standbys = m_server.loadConfig().value(u"synchronous_standby_names"_s);
    if (m_standbys.rule().isSynchronous())
        changes[u"synchronous_standby_names"_s]
            = SynchronousStandbys::formatStandbyNames(m_standbys.rule());
    else if (standbys.isEmpty() || SynchronousStandbys::isFormattedByClustd(standbys))
        changes[u"synchronous_standby_names"_s] = QString();
    m_standbys.recordAppliedNames(changes.value(u"synchronous_standby_names"_s));
    Result<void> done = as == ServerStartMode::PointInTimeRecovery
        ? Result<void>()
        : m_server.directory().setStandbySignal(isReplica);
    if (done)
        done = m_server.directory().updateAutoConf(changes);
    m_follower.chooseSlotName(); // Those changes may affect wal_level.
    if (done)
        done = m_server.directory().updateAutoConf(
            slotSettingsForLaunch(m_follower.usesSlot(), m_server.loadConfig(),
                ServerConfig(settings().postgresqlConfPath(), settings().ownerAccount)));
    m_server.directory().removeLegacyPasswordFile();
    m_server.locateHbaFile();
    if (done && isReplica)
        m_database.removeUnusedTimelineHistories();
    const Result<bool> admitted = done ? m_server.ensureRequiredHbaRules() : Result<bool>(false);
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
            << u"%1: disabled the automatic start of PostgreSQL at boot (start.conf: manual)"_s.arg(
                   config().name);
    if (*admitted)
        qCInfo(lcDrivers).noquote() << u"%1: added the access rules for replicas to %2"_s.arg(
            config().name, m_server.hbaFile());
    return {};
}

/// Called when the driver's configuration has changed. Writes the settings under the key
/// `parameters` to postgresql.auto.conf and reloads the server. Some of them take effect only at
/// the server's next start.
void PostgresqlDriver::onAdjusted()
{
    if (m_actions.isServerUp())
        m_server.applyParameters();
}

void PostgresqlDriver::complete(ChildSpec &spec, const char *action, Duration /*within*/) const
{
    spec.environment = forPostgresql(spec.environment);
    if (qstrcmp(action, "start") == 0)
        spec.argv += m_serverCommandLineOptions;
}

void PostgresqlDriver::onServerLaunched(ServerStartMode as)
{
    m_server.clearStartupOutput();
    if (!m_server.directory().readPostmasterInfo())
        return m_actions.fail(u"the server has exited"_s, m_server.lastFatalLogLine());
    m_database.recordSuccessfulLaunch();
    m_server.disk().startProbing(config().timeouts.check);
    if (hasWeakSyncCommitSettings()) {
        restartServer(u"replication became synchronous while the server was starting"_s);
    } else if (as == ServerStartMode::Primary) {
        m_actions.setStep(Step::Promoting);
        m_isRestartWithinTenure
            = m_database.recordedHistory().lastEntryTerm() == m_activation.token;
        if (m_isRestartWithinTenure)
            enterPrimaryRole();
        else
            recordTenureInWriteHistory();
    } else if (as == ServerStartMode::PointInTimeRecovery) {
        m_actions.setStep(Step::Promoting);
        awaitPromotion(clusterNow() + config().timeouts.start);
    } else {
        m_actions.setStep(Step::RunningAsReplica);
        m_standbySignalWatcher.addPath(m_server.directory().standbySignalPath());
        m_serverHealthMonitor.startPolling(false);
        // Treat the new replica as streaming for now. This gives it time to connect to the master
        // before the alarm `replica-not-streaming` is raised.
        m_follower.lag().updateStreamingAlarm(true);
        restartIfLimitsBelowPrimary();
        if (m_activation.isOfMaster()) {
            promote();
        } else {
            m_actions.finish(Outcome::ok());
            m_follower.startOldDataCleanup();
            m_follower.scheduleMasterPoll(0ms);
        }
    }
}

/// Whether the server runs with a setting that is unsafe for synchronous replication. clustd
/// overrides such settings on the server's command line, but only if replication is synchronous at
/// launch. If replication becomes synchronous later, the server must be restarted.
bool PostgresqlDriver::hasWeakSyncCommitSettings() const
{
    return m_standbys.rule().isSynchronous()
        && ((!m_hasSyncCommitOverrides && hasWeakSynchronousCommit(m_server.loadConfig()))
            || (!m_isReplayDelayOverridden && hasReplayDelay(m_server.loadConfig())));
}

/// Restarts the replica if settings such as max_connections are below the primary's. PostgreSQL
/// pauses WAL replay in that case.
void PostgresqlDriver::restartIfLimitsBelowPrimary()
{
    const Instant now = clusterNow();
    if (m_server.onlineTool().isRunning() || now - m_settingsComparedAt < kSettingsCompareInterval)
        return;
    m_settingsComparedAt = now;
    compareSettingsWithPrimary([this](bool isTooSmall) {
        if (!isTooSmall)
            return;
        m_server.settingsMonitor().checkBeforeRestart(m_actions.bindToStep([this](bool wouldStart) {
            if (wouldStart)
                restartServer(u"the primary has higher limits, such as max_connections"_s);
        }));
    });
}

void PostgresqlDriver::compareSettingsWithPrimary(const std::function<void(bool isTooSmall)> &then)
{
    m_server.onlineTool().cancel();
    m_server.runPgControldata(
        m_server.onlineTool(), m_actions.bindToStep([this, then](const Result<QStringList> &lines) {
            const auto control = lines ? ControlData::fromLines(*lines) : std::nullopt;
            if (!control)
                return then(false);
            const QStringList smaller
                = describeSettingsLowerThanPrimary(m_server.loadConfig(), *control);
            const control::AlarmMessage text = smaller.isEmpty()
                ? QString()
                : control::AlarmMessage{
                    smaller.join(u", "_s) + u" -> the replica runs with the larger value"_s,
                    u"set it here too, or the lower limit will apply after a failover to this "
                    u"machine"_s};
            if (std::exchange(m_settingsMismatchMessage, text) != text)
                Q_EMIT alarmed(u"settings-differ"_s, text);
            if (smaller.isEmpty()) {
                if (m_areLimitsRaisedToMatchPrimary)
                    m_follower.scheduleStaggeredRestart(
                        u"limits such as max_connections no longer need to be raised to match the "
                        u"primary"_s);
                then(false);
                return;
            }
            m_server.query(queries::isAnySettingBelowMinimum(control->minHotStandbySettings),
                m_actions.bindToStep(
                    [then](const Result<bool> &isBelow) { then(isBelow && *isBelow); }));
        }));
}

/// Whether a replica is stuck in its start after a pg_rewind or a base backup, because the master
/// has removed WAL that it needs. The caller then marks the local data to be discarded. Other
/// replicas are excluded, because their data may hold the only copy of a commit.
bool PostgresqlDriver::isWaitingForRemovedWal() const
{
    constexpr int kFailedWalRequestsMin = 3;
    if (m_actions.step() != Step::Launching
        || m_persistentState.recordedRole() != PersistentReplicationState::Role::RepairedReplica)
        return false;
    const QStringList lines = m_server.recentLogLines();
    return lines.filter(u"has already been removed"_s).size() >= kFailedWalRequestsMin
        && lines.filter(u"restored log file"_s).isEmpty();
}

} // namespace clustd::drivers
