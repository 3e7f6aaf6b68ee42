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
    SynchronousStandbys(PsqlSession &local, PsqlSession &chores, QString driver, QObject *parent);

    /// The value of `synchronous_standby_names` for @p rule; empty if it is asynchronous.
    [[nodiscard]] static QString namesOf(const CommitRule &rule);
    /// Whether @p value is what namesOf() writes: a server may still have it when it is wanted no
    /// more.
    [[nodiscard]] static bool isOurs(const QString &value);
    /// Statements that put it in force.
    [[nodiscard]] static QString inForce(const QString &names);

    void setTopology(const Topology &topology) { m_aloneSince = topology.aloneSince; }
    /// A primary that is running takes over the rule without a restart.
    void setRule(const CommitRule &rule);
    /// A new mastership: what the others have is not known yet.
    void begin();
    /// Goes on with the same mastership, after a restart of the server.
    void goOn();
    void end();

Q_SIGNALS:
    void copiesSeen(const clustd::drivers::CopiesSeen &seen);
    /// Commits have waited for a while since no replica runs that has the data; or do no more.
    void delayed(bool isDelayed);
    /// Somebody has changed it, and commits did not wait; it is in force again.
    void restored();

private:
    void set(bool isWaiting);
    void await(Instant until);
    void restore();
    void look();
    void judge(const queries::Standbys &standbys);
    void tellDelay(bool isAnyNear);
    [[nodiscard]] QString names() const { return m_isWaiting ? namesOf(m_rule) : QString(); }

    PsqlSession &m_local;
    PsqlSession &m_chores;
    const QString m_driver;
    CommitRule m_rule;
    quint64 m_aloneSince = 0; ///< See Topology.
    bool m_isPrimary = false; ///< From begin() or goOn() until end().
    bool m_isWaiting = true; ///< A commit waits for replicas
    bool m_isInForce = false; ///< The server has heard of that
    bool m_wasInForce = false; ///< Since its start: who changes it now is not us
    quint64 m_count = 0; ///< Of changes to it
    std::optional<quint64> m_wholeFrom; ///< Who has this, has all that was ever confirmed
    /// The copies as they were told last. Numbers of an earlier object of this kind do not come
    /// again.
    CopiesSeen m_copies{
        quint64(clusterNow().time_since_epoch() / std::chrono::milliseconds(1)), {}};
    bool m_hasBegun = false;
    Instant m_confirmedAt{}; ///< When there last was a replica for it, or a new mastership
    bool m_isDelayTold = false;
    QTimer m_look;
};

} // namespace clustd::drivers
