#pragma once

#include "election/cluster_members.h"
#include "election/local_machine.h"
#include "election/outbox.h"
#include "election/step_clock.h"
#include "election/vote_record.h"

#include <optional>

namespace clustd::election {

/// Tracks which machine is master. On a follower, it answers the heartbeats (V5), notices the
/// loss of the master, and gives a suspended master time to resume (U6).
class KnownMaster
{
public:
    KnownMaster(const StepClock &clock, Outbox &outbox, const VoteRecord &votes,
        const ClusterMembers &cluster, const LocalMachine &local, NodeIncarnation self);

    /// The sender of the last accepted heartbeat, or this machine during its own tenure.
    [[nodiscard]] const std::optional<NodeIncarnation> &current() const { return m_master; }
    [[nodiscard]] bool isSelf() const { return m_master == m_self; }
    [[nodiscard]] bool isFollowing() const { return m_master && !isSelf(); }
    /// The master's fencing token; 0 if it is unknown or the service has no data.
    [[nodiscard]] Term masterToken() const;

    // This machine as master
    void beginTenure(Term token);
    void endTenure() { m_master.reset(); }
    [[nodiscard]] Term lastOwnToken() const { return m_lastToken; }

    // Heartbeats
    /// Records an accepted heartbeat. The master is lost unless another follows within @p patience.
    void follow(const NodeIncarnation &master, Term term, Duration patience);
    void acknowledge(const NodeIncarnation &to, const Heartbeat &heartbeat);
    void refuseHeartbeat(const NodeIncarnation &to, const Heartbeat &heartbeat, const char *why);
    /// Repeats the last acknowledgement with a newer position, because the service may be down
    /// while the master waits for it (M8). For the lease, this is merely a duplicate.
    void reportPosition();
    [[nodiscard]] bool isHeartbeatRecent() const;

    // Loss of the master
    [[nodiscard]] Instant expiresAt() const { return m_masterUntil; }
    void checkTimeout();
    void handleRelease(const ReleasedIncarnation &released);
    /// Marks @p peer as heard, unless it is behind the master's term. If that ends this machine's
    /// isolation, the wait for the previous master begins (U6).
    void recordContact(Peer &peer, bool isBehind);
    /// Whether this machine delays starting an election, to give the previous master time to resume
    /// its suspended service (U6).
    [[nodiscard]] bool awaitsLastMaster() const;
    [[nodiscard]] Instant nextDeadline() const;

private:
    /// @param how MasterLost, MasterReleased or MasterDied
    void loseMaster(EventKind how);
    /// Whether this machine has lost contact with the master and with a majority at the same time
    /// (U6). If so, the whole network has probably failed. If only the master had failed, this
    /// machine would still receive messages from the other followers, which send their status as
    /// soon as a heartbeat is late (V7).
    [[nodiscard]] bool isIsolated() const;

    const StepClock &m_clock;
    Outbox &m_outbox;
    const VoteRecord &m_votes;
    const ClusterMembers &m_cluster;
    const LocalMachine &m_local;

    const NodeIncarnation m_self;
    std::optional<NodeIncarnation> m_master;
    Term m_masterTerm; ///< The term of the last accepted heartbeat.
    Instant m_masterHeardAt = Instant::min();
    Instant m_masterUntil = Instant::min();
    /// The acknowledgement of the last heartbeat, if that asked for the position (J2).
    std::optional<HeartbeatAck> m_positionAck;
    std::optional<NodeIncarnation> m_lastMaster; ///< Kept until it is known to have stepped down.
    Instant m_awaitMasterUntil = Instant::min();
    Term m_lastToken;
};

} // namespace clustd::election
