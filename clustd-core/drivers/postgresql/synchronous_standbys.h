#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/psql_session.h"
#include "drivers/postgresql/replication_queries.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// D3, D4 on a primary: how many replicas a commit waits for, and which of them have all that was
/// ever confirmed.
///
/// Thread: the chain's. Owner: the driver. Errors: what the server does not answer is asked again.
class SynchronousStandbys : public QObject
{
    Q_OBJECT
public:
    /// @param local, chores sessions with the server here; the second for what may take long
    SynchronousStandbys(
        PsqlSession &localSession, PsqlSession &slowSession, QString driver, QObject *parent);

    /// The value of `synchronous_standby_names` for @p rule; empty if it is asynchronous.
    [[nodiscard]] static QString standbyNamesFor(const CommitRule &rule);
    /// Whether @p value is what standbyNamesFor() writes: a server may still have it when it is
    /// wanted no more.
    [[nodiscard]] static bool isSetByClustd(const QString &value);
    /// Statements that put it in force.
    [[nodiscard]] static QString applySql(const QString &names);

    void setTopology(const Topology &topology) { m_permittedReport = topology.aloneSince; }
    /// A primary that is running takes over the rule without a restart.
    void setRule(const CommitRule &rule);
    /// A new mastership: what the others have is not known yet.
    void begin();
    /// Goes on with the same mastership, after a restart of the server.
    void resume();
    void end();

Q_SIGNALS:
    void copiesSeen(const clustd::drivers::CopiesSeen &seen);
    /// Commits have waited for a while since no replica runs that has the data; or do no more.
    void delayed(bool isDelayed);
    /// Somebody has changed it, and commits did not wait; it is in force again.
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
    quint64 m_permittedReport = 0; ///< See Topology.
    bool m_isPrimary = false; ///< From begin() or resume() until end().
    bool m_doCommitsWait = true; ///< A commit waits for replicas
    bool m_isSettingApplied = false; ///< The server has heard of that
    bool m_wasSettingApplied = false; ///< Since its start: who changes it now is not us
    quint64 m_generation = 0; ///< Of changes to it
    std::optional<quint64> m_commitsWaitFrom; ///< Who has this, has all that was ever confirmed
    /// The copies as they were told last. Numbers of an earlier object of this kind do not come
    /// again.
    CopiesSeen m_lastReport{
        quint64(clusterNow().time_since_epoch() / std::chrono::milliseconds(1)), {}};
    bool m_hasBegun = false;
    Instant m_commitsPossibleAt{}; ///< When there last was a replica for it, or a new mastership
    bool m_isDelayReported = false;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
