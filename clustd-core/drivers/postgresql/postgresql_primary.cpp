// Promotes a replica, or resumes a primary after a restart.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/sql/shared_sql.h"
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
    const Activation &activation, const WalPoint &start, const WriteHistory &recorded)
{
    const quint64 id = recorded.lastEntryTerm() == activation.token
        ? recorded.lastEntry().id
        : QRandomGenerator::system()->generate64() | 1U;
    return {activation.token, start.lsn, id, activation.isLossAccepted, start.timeline};
}

} // namespace

void PostgresqlDriver::promote()
{
    // Drop any pending rebuild request, because the local data are about to become the primary's.
    m_follower.dropRebuildRequest();
    m_actions.setStep(Step::Promoting);
    readPositionAndPromote();
}

void PostgresqlDriver::readPositionAndPromote()
{
    m_database.queryPosition(
        m_actions.bindToStep([this](const std::optional<LocalDataPosition> &position) {
            // Retry if there is no position yet. Right after a start, the driver is still searching
            // for the end of the WAL on disk.
            if (!position || position->origin == WalOrigin::Unverified)
                m_actions.continueAfter(
                    kPromotionPollInterval, [this] { readPositionAndPromote(); });
            else if (position->isReplayPaused)
                compareSettingsWithPrimary([this, position](bool isTooSmall) {
                    // If a setting such as max_connections is lower than on the former primary, a
                    // promotion would make the server exit. Restart it with the higher value first.
                    if (isTooSmall)
                        restartServer(
                            u"the former primary had higher limits, such as max_connections"_s);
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
        history.add(makeTenureEntry(m_activation, {0, position.walEndLsn}, history));
    if (!m_actions.failUnlessStored(m_persistentState.recordRoleAndHistory(
            PersistentReplicationState::Role::Primary, m_database.systemId(), history)))
        return;
    // Remove recovery.signal, which an earlier clustd release may have left behind. With that file,
    // the promoted server would enter recovery again.
    (void)m_server.directory().removeRecoverySignal();
    m_server.query(m_standbys.standbyNamesUpdateSql() + u"SELECT pg_promote(false);"_s,
        m_actions.bindToStep([this](const Result<QStringList> &result) {
            if (result)
                awaitPromotion(clusterNow() + config().timeouts.start);
            else
                m_actions.fail(
                    u"cannot be promoted: "_s + result.error().text(), m_server.lastFatalLogLine());
        }));
}

/// Polls until the server has left recovery, and terminates queries that block the replay.
/// PostgreSQL would wait for them for up to max_standby_streaming_delay.
void PostgresqlDriver::awaitPromotion(Instant until)
{
    const Instant now = clusterNow();
    const bool isGraceOver = now >= until - config().timeouts.start + kBlockingQueryGracePeriod;
    const QString end = isGraceOver ? terminateBlockingQueriesSql() + u';' : QString();
    m_server.query(prependStatements(end, queries::isInRecovery()),
        m_actions.bindToStep([this, until](const Result<bool> &isInRecovery) {
            const bool isPastDeadline = clusterNow() >= until;
            if (!isInRecovery)
                m_actions.fail(isInRecovery.error().text(), m_server.lastFatalLogLine());
            else if (!*isInRecovery)
                recordTenureInWriteHistory();
            else if (isPastDeadline && !isGettingOn())
                m_actions.fail(
                    u"the server is still a replica, because its promotion has timed out"_s);
            else
                m_actions.continueAfter(kPromotionPollInterval, [=, this] {
                    awaitPromotion(isPastDeadline ? clusterNow() + config().timeouts.start : until);
                });
        }));
}

/// Adds an entry for this master to the write history in the database, so that every replica learns
/// which master wrote its data. The entry is committed without waiting for replicas. Later commits
/// wait as usual.
void PostgresqlDriver::recordTenureInWriteHistory()
{
    m_server.query(
        prependStatements(m_standbys.standbyNamesUpdateSql(), queries::tenureStartPosition()),
        m_actions.bindToStep([this](const Result<queries::TenureStartPosition> &tenure) {
            if (!tenure)
                return m_actions.fail(tenure.error().text(), m_server.lastFatalLogLine());
            // The promotion has replayed all WAL, so the write history in the database is up to
            // date, unless somebody has dropped or restored the role that holds it.
            const Term token = m_activation.token;
            WriteHistory history = tenure->writeHistory;
            const WriteHistory recorded = m_database.recordedHistory();
            const WriteHistory earlier = recorded.without(token);
            if (history.wasOverwrittenSince(earlier, tenure->walPosition))
                history = earlier.truncatedAt(tenure->walPosition);
            if (history.lastEntryTerm() != token)
                history.add(makeTenureEntry(
                    m_activation, {tenure->timeline, tenure->walPosition}, recorded));
            m_server.query(DatabaseRoleMaintainer::storeWriteHistorySql(history),
                m_actions.bindToStep([this, history](const Result<QStringList> &written) {
                    if (!written)
                        return m_actions.fail(written.error().text(), m_server.lastFatalLogLine());
                    if (!m_actions.failUnlessStored(m_persistentState.recordRoleAndHistory(
                            PersistentReplicationState::Role::Primary, m_database.systemId(),
                            history)))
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
/// @return false if no restart is needed, so that the caller must enter the primary role
bool PostgresqlDriver::restartWithConfiguredSettings()
{
    // Restart only if clustd has raised a setting, and at most once per tenure. Do not restart if
    // max_prepared_transactions is among the raised settings. The restart would lower it again, and
    // the server cannot start if it holds more prepared transactions than that limit.
    if (!m_areLimitsRaisedToMatchPrimary
        || !m_serverCommandLineOptions.filter(u"max_prepared_transactions="_s).isEmpty()
        || std::exchange(m_termOfLastRestartForSettings, m_activation.token) == m_activation.token)
        return false;
    m_server.settingsMonitor().checkBeforeRestart(m_actions.bindToStep([this](bool wouldStart) {
        if (!wouldStart)
            return enterPrimaryRole();
        qCInfo(lcDrivers).noquote() << config().name
                + u": the server still uses the former primary's higher limits, such as "
                  u"max_connections -> restart it with its configured limits"_s;
        m_isRestartingToResetSettings = true;
        stopServer([this] { prepareStart(); });
    }));
    return true;
}

void PostgresqlDriver::enterPrimaryRole()
{
    const bool isNew = !m_isRestartWithinTenure || m_isRestartingToResetSettings;
    m_isRestartWithinTenure = m_isRestartingToResetSettings = false;
    if (!std::exchange(m_settingsMismatchMessage, {}).isEmpty())
        Q_EMIT alarmed(u"settings-differ"_s, {});
    m_actions.setStep(Step::RunningAsPrimary);
    m_database.forgetInspection(); // Its write history lacks this tenure.
    m_follower.onPromoted();
    m_actions.finish(Outcome::ok());
    const WriteHistory history = m_database.recordedHistory();
    m_databaseRoleMaintainer.startMaintainingLoginRole(history);
    m_commitProtection.trackAsPrimary(m_database.systemId(), history.lastEntry(),
        [this] { return m_standbys.isCommittingAlone(); });
    // A rewound replica cannot start until the new primary has run a checkpoint.
    m_server.slowSession().runQuery(u"CHECKPOINT;"_s, 1h,
        m_actions.bindToStep([this](const auto &) { m_follower.startOldDataCleanup(); }));
    m_server.onlineTool().cancel();
    m_server.onlineTool().start(
        m_server.toolSpec({u"/bin/sh"_s, u"-c"_s, QString::fromLatin1(kRestorePartialWalScript),
            u"sh"_s, m_server.directory().path() + u"/pg_wal"_s}),
        u"cp"_s, 10min, [](const auto &) {});
    m_follower.recordMasterPort(settings().port);
    if (m_follower.usesSlot())
        m_standbySlotsUpdater.startPolling();
    m_serverHealthMonitor.startPolling(true);
    // Update `synchronous_standby_names` if commits must now wait for different replicas.
    if (const QString statements = m_standbys.standbyNamesUpdateSql(); !statements.isEmpty())
        m_server.execute(statements);
    if (isNew)
        m_standbys.startForNewTenure();
    else
        m_standbys.resumeAfterServerRestart();
}

} // namespace clustd::drivers
