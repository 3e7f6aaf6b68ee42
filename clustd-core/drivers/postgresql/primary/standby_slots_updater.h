#pragma once

#include "drivers/contract/replication.h"
#include "drivers/postgresql/sql/replica_slot_queries.h"
#include "drivers/postgresql/sql/sql_session.h"

#include <QObject>
#include <QTimer>

#include <functional>

namespace clustd::drivers {

/// Returns the value that `synchronized_standby_slots` should have: the slots of the streaming
/// replicas. While they are too few to complete a commit, a failover may discard what they have, so
/// the result is kAwaitingReplicasSlot.
/// @param rule what a commit waits for now
[[nodiscard]] QString chooseStandbySlots(
    const QList<queries::ReplicaSlotUse::Stream> &streams, const CommitRule &rule);

/// Keeps `synchronized_standby_slots` up to date on a primary whose replicas synchronize its
/// logical slots (PostgreSQL 17). This setting withholds a change from logical subscribers until
/// all streaming replicas have it. Without it, a subscriber could get ahead of the replica that is
/// promoted in a failover, and miss the new primary's first writes (PostgreSQL 17 manual, 29.3).
///
/// If the user has set a value, this class leaves it unchanged.
///
/// Thread: the driver chain's thread. Owner: the driver. Errors: a failed query is repeated at the
/// next poll.
class StandbySlotsUpdater : public QObject
{
    Q_OBJECT
public:
    /// @param server a session with the local server
    /// @param ruleInForce returns what a commit waits for; no replica while it is alone (D4)
    StandbySlotsUpdater(
        SqlSession &server, std::function<CommitRule()> ruleInForce, QObject *parent);

    void startPolling();
    void stopPolling() { m_pollTimer.stop(); }
    /// Polls at once, unless polling is stopped.
    void poll();

private:
    SqlSession &m_localSession;
    const std::function<CommitRule()> m_ruleInForce;
    QTimer m_pollTimer;
};

} // namespace clustd::drivers
