#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/replication_queries.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Manages synchronous replication on a primary (D3, D4). It sets how many replicas a commit waits
/// for, and reports which replicas have every acknowledged commit.
///
/// Thread: the driver chain's. Owner: the driver. Errors: failed queries are retried.
class SynchronousStandbys : public QObject
{
    Q_OBJECT
public:
    /// @param localSession, slowSession sessions with the local server; the second runs slow
    /// statements
    SynchronousStandbys(
        PsqlSession &localSession, PsqlSession &slowSession, QString driver, QObject *parent);

    /// Returns `synchronous_standby_names` for @p rule; empty if the rule is asynchronous.
    [[nodiscard]] static QString standbyNamesFor(const CommitRule &rule);
    /// Whether @p value has the form that standbyNamesFor() produces. A server may still have such
    /// a value after synchronous replication has ended.
    [[nodiscard]] static bool isSetByClustd(const QString &value);
    /// Returns the SQL that sets `synchronous_standby_names` to @p names and reloads.
    [[nodiscard]] static QString applySql(const QString &names);

    void setTopology(const Topology &topology) { m_permittedReport = topology.aloneSince; }
    /// A running primary applies the rule without a restart.
    void setRule(const CommitRule &rule);
    /// Begins a new tenure, in which no replica is known to be complete yet.
    void begin();
    /// Continues the same tenure after a restart of the server.
    void resume();
    void end();

Q_SIGNALS:
    void copiesSeen(const clustd::drivers::CopiesSeen &seen);
    /// Emitted when commits have waited for several seconds because no replica is nearly up to
    /// date, and again when that ends.
    void delayed(bool isDelayed);
    /// Emitted when `synchronous_standby_names` was changed outside clustd and has been set again.
    /// Commits may not have waited in between.
    void restored();

private:
    void applySetting(bool doCommitsWait);
    void awaitSetting(Instant until);
    void restoreSetting();
    void pollReplicas();
    void handleReplicaStates(const queries::Standbys &standbys);
    void updateDelayAlarm(bool isAnyNear);
    [[nodiscard]] QString wantedStandbyNames() const
    {
        return m_doCommitsWait ? standbyNamesFor(m_rule) : QString();
    }

    PsqlSession &m_localSession;
    PsqlSession &m_slowSession;
    const QString m_driverName;
    CommitRule m_rule;
    quint64 m_permittedReport = 0; ///< See Topology::aloneSince.
    bool m_isPrimary = false; ///< True from begin() or resume() until end().
    bool m_doCommitsWait = true; ///< False while the primary commits alone.
    bool m_isSettingApplied = false; ///< The server has loaded the wanted setting.
    /// The setting has been applied once, so a later mismatch is a change made outside clustd.
    bool m_wasSettingApplied = false;
    quint64 m_generation = 0; ///< Incremented to discard the results of earlier queries.
    /// Every commit after this WAL position has waited for replicas. A replica that has reached it
    /// has every acknowledged commit.
    std::optional<quint64> m_commitsWaitFrom;
    /// The last report to the election. Its number starts from the clock, so that the numbers of an
    /// earlier instance are not reused.
    CopiesSeen m_lastReport{
        quint64(clusterNow().time_since_epoch() / std::chrono::milliseconds(1)), {}};
    bool m_hasBegun = false;
    /// When commits last had no reason to block, or the tenure began.
    Instant m_commitsPossibleAt{};
    bool m_isDelayReported = false;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
