// Health checks and periodic monitoring of the running server.

#include "drivers/postgresql/postgresql_driver.h"
#include "util/log_categories.h"

#include <QFileInfo>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

void PostgresqlDriver::reportOutcomeAsync(const Done &done, const Outcome &outcome)
{
    QMetaObject::invokeMethod(
        this, [done, outcome] { done(outcome); }, Qt::QueuedConnection);
}

void PostgresqlDriver::checkStart(const Activation & /*activation*/, Done done)
{
    const auto server = m_dataDirectory.readPostmasterInfo();
    reportOutcomeAsync(done,
        server && server->isAcceptingConnections && server->pid == servicePid()
            ? Outcome::ok()
            : Outcome::failed(u"it does not take connections yet"_s));
}

/// Checks the health of a running replica or primary by querying it. In every other state the check
/// passes, even while the driver restarts the server, for example after pg_rewind. A restart that
/// hangs is detected by `timeouts.start` instead.
void PostgresqlDriver::check(const Activation &activation, Done done)
{
    if (m_step != Step::RunningAsReplica && m_step != Step::RunningAsPrimary) {
        if (m_step == Step::StoppedUntilMasterKnown && isUnmanagedServerRunning())
            stopUnmanagedServer(clusterNow() + config().timeouts.stop, [this] { prepareStart(); });
        if (m_step == Step::StoppedUntilMasterKnown
            || (m_step == Step::StoppedOrFailed && !hasUsableData()))
            m_replicaLagMonitor.updateStreamingAlarm(false);
        reportOutcomeAsync(done, Outcome::ok());
        return;
    }
    m_localSession.runQuery(queries::replicationProgress(), config().timeouts.check,
        [this, isOfMaster = activation.isOfMaster(), done](
            const Result<queries::ReplicationProgress> &row) {
            if (!row) {
                done(Outcome::failed(row.error().text()));
                return;
            }
            onReplicationProgress(*row);
            if (isOfMaster && row->isReplica)
                done(Outcome::failed(u"the server is a replica"_s));
            else if (isOfMaster && areWritesStalled(row->receivedPosition))
                done(Outcome::failed(m_diskProbe.hangDescription()));
            else
                done(Outcome::ok());
        });
}

void PostgresqlDriver::onReplicationProgress(const queries::ReplicationProgress &row)
{
    const bool isPaused = row.isReplayPaused;
    const bool isInConflict = row.isReplayBlocked;
    ReplicaLagMonitor::WalProgress progress{row.isReplica, row.isStreaming, row.receivedPosition,
        row.replayedPosition, row.primaryWalEnd, {}, row.hasApplyDelay};
    if (isPaused)
        progress.replayBlockedReason
            = u"WAL replay is paused here, so a failover to this machine would be slow. To fix: "
              u"run SELECT pg_wal_replay_resume()"_s;
    else if (isInConflict)
        progress.replayBlockedReason
            = u"a query holds up the replay here; a switchover to this machine would "
              u"end it"_s;
    m_replicaLagMonitor.recordProgress(progress);
    m_persistentState.generation().recordProgress(
        m_dataDirectory, std::max(row.receivedPosition, row.replayedPosition), clusterNow());
    m_commitProtection.recordReceivedLsn(quint64(row.receivedPosition));
    if (progress.isStreaming && progress.primaryWalEnd > 0)
        m_repair.recordReplicaStreaming();
    restoreHbaRulesIfFileChanged();
    if (m_step != Step::RunningAsReplica)
        return;
    if (m_synchronousCommitRule.isSynchronous() && (isInConflict || isPaused))
        m_blockingQueryTerminator.startPolling(m_topology.host);
    if (!progress.isReplica)
        onUnexpectedPromotion();
    else if (isPaused || m_areLimitsRaisedToMatchPrimary || !m_settingsMismatchMessage.isEmpty())
        restartIfLimitsBelowPrimary();
}

/// Restores clustd's lines in pg_hba.conf, which a configuration management tool may have replaced.
void PostgresqlDriver::restoreHbaRulesIfFileChanged()
{
    const QDateTime changedAt = QFileInfo(settings().hbaFile).lastModified();
    if (std::exchange(m_hbaModifiedAt, changedAt) == changedAt)
        return;
    const Result<bool> admitted = ensureRequiredHbaRules();
    Q_EMIT alarmed(u"replicas-refused"_s,
        admitted
            ? QString()
            : u"the lines for clustd cannot be written into %1, without which no replica is let "
              u"in. To fix: add them at its top: %2"_s.arg(admitted.error().what,
                  requiredHbaRules(serverUserName()).trimmed().replace(u'\n', u" / "_s)));
    if (!admitted || !*admitted)
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 lacked the lines for replicas -> added them again"_s.arg(
               config().name, settings().hbaFile);
    m_hbaModifiedAt = QFileInfo(settings().hbaFile).lastModified();
    m_localSession.runQuery(
        u"SELECT pg_reload_conf();"_s, config().timeouts.check, [](const auto &) {});
}

/// Returns true if the disk probe's test write hangs and the WAL position @p written has stopped
/// advancing. Both are required, because the WAL still advances on a disk that is merely busy.
bool PostgresqlDriver::areWritesStalled(qint64 written)
{
    const Instant now = clusterNow();
    if (std::exchange(m_lastFlushedWalPosition, written) != written)
        m_walFlushAdvancedAt = now;
    return std::min(m_diskProbe.pendingWriteAge(), now - m_walFlushAdvancedAt)
        >= 2 * config().timeouts.check;
}

/// Polls the replication slots that other programs have created on the primary, and raises an alarm
/// if one is lost or unused. The primary polls itself. A replica also creates local copies of the
/// physical slots, and copies the primary's ALTER SYSTEM changes.
void PostgresqlDriver::syncSlotsAndSettingsFromPrimary()
{
    // Skip this poll if the disk is slow, because reading files would block this thread.
    if (m_diskProbe.pendingWriteAge() > 1s)
        return;
    if (m_step == Step::RunningAsPrimary)
        m_thirdPartySlotMonitor.syncFromPrimary(scope().node, m_longRunningQuerySession);
    const bool isFollowing = m_followedMasterConninfo == masterConninfo()
        && m_followedMasterTerm == m_topology.fencingToken;
    if (m_step != Step::RunningAsReplica || !isFollowing || !m_pollSessionToMaster.isIdle())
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

} // namespace clustd::drivers
