// Promotes a replica, or resumes a primary after a restart.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/shared_sql.h"
#include "util/log_categories.h"

#include <QRandomGenerator>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kPromotionPollInterval = 10ms;
/// How long queries may block a promotion before they are terminated.
constexpr Duration kBlockingQueryGracePeriod = 100ms;

/// A script that copies each WAL file NAME.partial back to NAME, and marks the copy as archived.
///
/// With archiving on, a promotion renames the last WAL file of the previous timeline to
/// NAME.partial. After two promotions within one WAL segment, a replica that missed both still
/// needs the file NAME. Without the copy, the primary cannot find that file, and the replica
/// retries forever.
///
/// A hard link cannot replace the copy. The server would recycle the two names as two WAL segments,
/// which would then share one file.
constexpr auto kRestorePartialWalScript = R"(cd "$1" && for f in *.partial; do
    n=${f%.partial}
    [ -e "$f" ] && [ ! -e "$n" ] || continue
    cp "$f" xlogtemp.clustd && sync xlogtemp.clustd && touch "archive_status/$n.done" &&
        mv xlogtemp.clustd "$n"
done)";

/// Returns the write history entry for the tenure @p activation.
/// @param recorded the history in clustd's state files. If it already has the tenure, the
/// identifier is kept, so that the files and the database agree even after a crash.
WriteHistory::Entry makeTenureEntry(
    const Activation &activation, quint64 startLsn, const WriteHistory &recorded)
{
    const quint64 id = recorded.lastEntryTerm() == activation.token
        ? recorded.lastEntry().id
        : QRandomGenerator::system()->generate64() | 1U;
    return {activation.token, startLsn, id, activation.isLossAccepted};
}

} // namespace

void PostgresqlDriver::promote()
{
    // Drop any pending rebuild request, because the local data are about to become the primary's.
    m_isRebuildRequested = false;
    setStep(Step::Promoting);
    readPositionAndPromote();
}

void PostgresqlDriver::readPositionAndPromote()
{
    queryRunningServerPosition(
        bindToCurrentStep([this](const std::optional<LocalDataPosition> &position) {
            // Retry if there is no position yet. Right after a start, the driver is still searching
            // for the end of the WAL on disk.
            if (!position)
                continueStepAfterDelay(
                    kPromotionPollInterval, [this] { readPositionAndPromote(); });
            else if (position->isReplayPaused)
                compareSettingsWithPrimary([this, position](bool isTooSmall) {
                    // If a setting such as max_connections is lower than on the former primary, a
                    // promotion would make the server exit. Restart it with the higher value first.
                    if (isTooSmall)
                        restartServer(u"the former primary had larger settings"_s);
                    else
                        recordPositionAndPromote(*position);
                });
            else
                recordPositionAndPromote(*position);
        }));
}

/// Adds this tenure to the local copy of the write history, then promotes the replica. The write
/// history in the database can be updated only after the promotion. If the power fails before that
/// update, the copy in clustd's state files still shows which master wrote the newest WAL.
void PostgresqlDriver::recordPositionAndPromote(const LocalDataPosition &position)
{
    WriteHistory history = position.writeHistory;
    if (history.lastEntryTerm() != m_activation.token)
        history.add(makeTenureEntry(m_activation, position.walEndLsn, history));
    if (!failUnlessStored(m_persistentState.recordRoleAndHistory(
            PersistentReplicationState::Role::Primary, m_controlData->systemIdentifier, history)))
        return;
    // Remove recovery.signal, which an earlier clustd release may have left behind. With that file,
    // the promoted server would enter recovery again.
    (void)m_dataDirectory.removeRecoverySignal();
    m_localSession.runQuery(standbyNamesUpdateSql() + u"SELECT pg_promote(false);"_s,
        config().timeouts.check, bindToCurrentStep([this](const Result<QStringList> &result) {
            if (result)
                awaitPromotion(clusterNow() + config().timeouts.start);
            else
                failRunningAction(
                    u"cannot be promoted: "_s + result.error().text(), lastFatalLogLine());
        }));
}

/// Returns the SQL that sets `synchronous_standby_names` and reloads the configuration. Returns an
/// empty string if the value is unchanged, because a reload would delay a running promotion by
/// wal_retrieve_retry_interval.
QString PostgresqlDriver::standbyNamesUpdateSql()
{
    const QString rule = SynchronousStandbys::formatStandbyNames(m_synchronousCommitRule);
    const bool isPresent = std::exchange(m_appliedStandbyNames, rule) == rule;
    return isPresent ? QString() : SynchronousStandbys::buildStandbyNamesSql(rule);
}

/// Polls until the server has left recovery, and terminates queries that block the replay.
/// PostgreSQL would wait for them for up to max_standby_streaming_delay.
void PostgresqlDriver::awaitPromotion(Instant until)
{
    const Instant now = clusterNow();
    const bool isGraceOver = now >= until - config().timeouts.start + kBlockingQueryGracePeriod;
    const QString end = isGraceOver ? terminateBlockingQueriesSql() + u';' : QString();
    m_localSession.runQuery(prependStatements(end, queries::isInRecovery()),
        config().timeouts.check, bindToCurrentStep([this, until](const Result<bool> &isInRecovery) {
            const bool isPastDeadline = clusterNow() >= until;
            if (!isInRecovery)
                failRunningAction(isInRecovery.error().text(), lastFatalLogLine());
            else if (!*isInRecovery)
                recordTenureInWriteHistory();
            else if (isPastDeadline && !isGettingOn())
                failRunningAction(u"is still a replica"_s);
            else
                continueStepAfterDelay(kPromotionPollInterval, [=, this] {
                    awaitPromotion(isPastDeadline ? clusterNow() + config().timeouts.start : until);
                });
        }));
}

/// Adds an entry for this master to the write history in the database, so that every replica learns
/// which master wrote its data. The entry is committed without waiting for replicas. Later commits
/// wait as usual.
void PostgresqlDriver::recordTenureInWriteHistory()
{
    m_localSession.runQuery(
        prependStatements(standbyNamesUpdateSql(), queries::tenureStartPosition()),
        config().timeouts.check,
        bindToCurrentStep([this](const Result<queries::TenureStartPosition> &tenure) {
            if (!tenure) {
                failRunningAction(tenure.error().text(), lastFatalLogLine());
                return;
            }
            // The promotion has replayed all WAL, so the write history in the database is up to
            // date.
            const Term token = m_activation.token;
            WriteHistory history = tenure->writeHistory;
            const WriteHistory recorded
                = m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier);
            // If the database has no write history, use the copy in clustd's state files. The
            // database stores the history as a setting of the role `clustd` (ALTER ROLE ... SET),
            // so dropping that role deletes the history.
            if (history.lastEntryTerm() == Term{})
                history = recorded;
            if (history.lastEntryTerm() != token)
                history.add(makeTenureEntry(m_activation, tenure->walPosition, recorded));
            m_localSession.runQuery(DatabaseRoleMaintainer::storeWriteHistorySql(history),
                config().timeouts.check,
                bindToCurrentStep([this, history](const Result<QStringList> &written) {
                    if (!written) {
                        failRunningAction(written.error().text(), lastFatalLogLine());
                        return;
                    }
                    if (!failUnlessStored(m_persistentState.recordRoleAndHistory(
                            PersistentReplicationState::Role::Primary,
                            m_controlData->systemIdentifier, history)))
                        return;
                    m_persistentState.clearDivergenceLsn();
                    m_persistentState.clearPositionBeforeRepair();
                    if (!restartWithConfiguredSettings())
                        enterPrimaryRole();
                }));
        }));
}

/// Restarts a newly promoted server with its own configured settings, if clustd had raised settings
/// such as max_connections to match the previous primary. Without the restart, each new primary
/// would inherit the raised values, and they could never be lowered. The server has no clients yet,
/// so a restart is cheapest now.
/// @return whether a restart has begun
bool PostgresqlDriver::restartWithConfiguredSettings()
{
    // Restart only if clustd has raised a setting, and at most once per tenure. Do not restart if
    // max_prepared_transactions is among the raised settings. The restart would lower it again, and
    // the server cannot start if it holds more prepared transactions than that limit.
    if (!m_areLimitsRaisedToMatchPrimary
        || !m_serverCommandLineOptions.filter(u"max_prepared_transactions="_s).isEmpty()
        || std::exchange(m_termOfLastRestartForSettings, m_activation.token) == m_activation.token)
        return false;
    qCInfo(lcDrivers).noquote() << config().name
            + u": it runs with the larger settings of the former primary -> restart it with its own"_s;
    m_isRestartingToResetSettings = true;
    stopMonitorsAndCloseSessions();
    setStep(Step::Repairing);
    ExecDriver::stop(
        m_activation, beginBlockingOperation([this](const Outcome &) { prepareStart(); }));
    return true;
}

void PostgresqlDriver::enterPrimaryRole()
{
    const bool isNew = !m_isRestartWithinTenure || m_isRestartingToResetSettings;
    m_isRestartWithinTenure = m_isRestartingToResetSettings = false;
    if (!std::exchange(m_settingsMismatchMessage, {}).isEmpty())
        Q_EMIT alarmed(u"settings-differ"_s, {});
    setStep(Step::RunningAsPrimary);
    m_inspectedDataPosition.reset(); // Its write history lacks this tenure.
    m_followedMasterConninfo.clear();
    reportRepairProblem({});
    finishRunningAction(Outcome::ok());
    const WriteHistory history
        = m_persistentState.writeHistoryForSystemId(m_controlData->systemIdentifier);
    m_databaseRoleMaintainer.startMaintainingLoginRole(history);
    m_commitProtection.trackAsPrimary(m_controlData->systemIdentifier, history.lastEntry(),
        [this] { return m_synchronousStandbys.isCommittingAlone(); });
    // A rewound replica cannot start until the new primary has run a checkpoint.
    m_longRunningQuerySession.runQuery(u"CHECKPOINT;"_s, 1h,
        bindToCurrentStep([this](const auto &) { m_repair.startOldDataCleanup(); }));
    m_onlineToolRunner.cancel();
    m_onlineToolRunner.start(
        makeToolChildSpec({u"/bin/sh"_s, u"-c"_s, QString::fromLatin1(kRestorePartialWalScript),
            u"sh"_s, m_dataDirectory.path() + u"/pg_wal"_s}),
        u"cp"_s, 10min, [](const auto &) {});
    recordMasterPort(settings().port);
    if (!m_replicationSlotName.isEmpty())
        m_standbySlotsUpdater.startPolling();
    m_serverHealthMonitor.startPolling(true);
    // Update `synchronous_standby_names` if commits must now wait for different replicas.
    if (const QString statements = standbyNamesUpdateSql(); !statements.isEmpty())
        m_localSession.runQuery(statements, config().timeouts.check, [](const auto &) {});
    if (isNew)
        m_synchronousStandbys.startForNewTenure();
    else
        m_synchronousStandbys.resumeAfterServerRestart();
}

} // namespace clustd::drivers
