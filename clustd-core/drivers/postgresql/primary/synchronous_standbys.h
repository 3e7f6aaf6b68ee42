#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/primary/commit_progress.h"
#include "drivers/postgresql/primary/stalled_replicas.h"
#include "drivers/postgresql/sql/replication_queries.h"
#include "drivers/postgresql/sql/sql_session.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Manages synchronous replication on a primary (D3 and D4 of docs/RULES.md). It sets how many
/// replicas a commit waits for, and reports which replicas have every acknowledged commit.
///
/// Thread: runs in the thread of the drivers. Owner: PostgresqlDriver. Errors: failed queries are
/// retried.
class SynchronousStandbys : public QObject
{
    Q_OBJECT
public:
    /// @param localSession a session with the local server, for quick queries
    /// @param slowSession a second session with the local server, for slow statements such as
    /// CHECKPOINT
    SynchronousStandbys(
        SqlSession &localSession, SqlSession &slowSession, QString driver, QObject *parent);

    /// Returns `synchronous_standby_names` for @p rule; empty if the rule is asynchronous.
    [[nodiscard]] static QString formatStandbyNames(const CommitRule &rule);
    /// Whether a value of `synchronous_standby_names` has the format that clustd writes. A server
    /// may still have such a value after synchronous replication has been turned off.
    [[nodiscard]] static bool isFormattedByClustd(const QString &value);
    /// Returns the SQL that sets `synchronous_standby_names` to @p names and reloads.
    [[nodiscard]] static QString buildStandbyNamesSql(const QString &names);

    void setTopology(const Topology &topology)
    {
        m_reportApprovedForCommitAlone = topology.reportApprovedForCommitAlone;
    }
    /// Sets which replicas a commit waits for, and how many. A running primary applies the change
    /// without a restart.
    void setCommitRule(const CommitRule &rule);
    [[nodiscard]] const CommitRule &rule() const { return m_synchronousCommitRule; }
    /// Returns the SQL that updates `synchronous_standby_names` to match rule(),
    /// or an empty string if the setting is up to date. The caller must run the SQL, because this
    /// function already records the new value as applied.
    [[nodiscard]] QString standbyNamesUpdateSql();
    /// Records the value that the caller has written; std::nullopt if the write may have failed.
    void recordAppliedNames(const std::optional<QString> &names) { m_appliedStandbyNames = names; }
    /// Starts managing the primary after this machine has become master. At first, no replica is
    /// known to have all acknowledged commits.
    void startForNewTenure();
    /// Continues managing the primary after its server has restarted while this machine remained
    /// master.
    void resumeAfterServerRestart();
    void stop();
    /// Gives the replicas time to reconnect after a suspension, before commits count as blocked.
    void restartAlarmDelay();
    /// Whether a majority has allowed the primary to commit without a replica (D4).
    [[nodiscard]] bool isCommittingAlone() const
    {
        return m_synchronousCommitRule.isSynchronous() && !m_doCommitsWaitForReplicas;
    }

Q_SIGNALS:
    void caughtUpReplicasReported(const clustd::drivers::CaughtUpReplicasReport &report);
    /// Emitted with true once commits have been blocked for several seconds, because too few
    /// replicas confirm them. Emitted with false when commits can proceed again.
    void commitsBlockedChanged(bool isDelayed);
    /// Emitted after clustd has restored `synchronous_standby_names`, which someone else had
    /// changed. Commits made in the meantime may not have waited for replicas.
    void standbyNamesSettingRestored();
    /// Emitted if commits must wait for replicas, but ALTER SYSTEM has failed. The server may have
    /// reloaded its files nevertheless.
    void standbyNamesWriteFailed();

private:
    void setCommitsWaitForReplicas(bool doCommitsWait);
    void awaitStandbyNamesLoaded(Instant until);
    void restoreStandbyNames();
    void pollReplicas();
    void handleReplicaStates(const queries::StreamingStatus &standbys);
    void updateCommitsBlockedAlarm(bool doCommitsComplete);
    [[nodiscard]] QString wantedStandbyNames() const
    {
        return m_doCommitsWaitForReplicas ? formatStandbyNames(m_synchronousCommitRule) : QString();
    }

    SqlSession &m_localSession;
    SqlSession &m_longRunningQuerySession;
    const QString m_driverName;
    CommitRule m_synchronousCommitRule;
    std::optional<QString> m_appliedStandbyNames = QString();
    /// The primary may commit alone only after a majority has approved its latest report of
    /// caught-up replicas (rule D4). This is the sequence number of the approved report, or 0.
    quint64 m_reportApprovedForCommitAlone = 0;
    /// True while this object manages the local server as the primary.
    bool m_isPrimary = false;
    /// True if commits wait for replicas; false while the primary commits alone (D4).
    bool m_doCommitsWaitForReplicas = true;
    /// True once the server has loaded the intended `synchronous_standby_names`. Reset each time
    /// this object writes the setting, and when the server restarts.
    bool m_areStandbyNamesLoaded = false;
    /// True if the server has loaded the intended `synchronous_standby_names` at least once since
    /// it started or the commit rule changed. If the value differs later, someone has changed it
    /// outside clustd.
    bool m_hasServerLoadedStandbyNames = false;
    quint64 m_queryGeneration = 0; ///< Incremented to discard the results of earlier queries.
    /// The WAL position after which every commit has waited for replicas. A replica that has
    /// reached this position has every acknowledged commit.
    std::optional<quint64> m_synchronousCommitStartLsn;
    /// The last report sent to the election. Its sequence number starts at the current time in
    /// milliseconds, to avoid the numbers that an earlier object of this class has used.
    CaughtUpReplicasReport m_lastCaughtUpReport{
        quint64(clusterNow().time_since_epoch() / std::chrono::milliseconds(1)), {}};
    bool m_wasEverStarted = false;
    /// The last time at which commits were not blocked by missing replicas. The delay before the
    /// alarm about blocked commits is measured from this time.
    Instant m_commitsLastUnblockedAt{};
    CommitProgress m_commitProgress;
    StalledReplicas m_stalledReplicas;
    bool m_isCommitsBlockedAlarmRaised = false;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
