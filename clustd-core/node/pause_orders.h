#pragma once

#include "mastership/policy_loop.h"
#include "node/event_log.h"
#include "node/peers.h"
#include "node/persistent_settings.h"
#include "serving/control_backend.h"

#include <vector>

namespace clustd::node {

/// Manages the pause of the cluster, during which clustd runs no elections and restarts no services
/// (rule C4). An operator requests the pause on the master, and status messages propagate it to the
/// other machines. The pause lasts until an operator resumes the cluster or the pause expires.
/// Thread: the cluster thread.
class PauseOrders : public QObject
{
    Q_OBJECT
public:
    /// All references must outlive this object.
    PauseOrders(const OwnMachine &self, PersistentSettings &settings, Peers &peers,
        const mastership::ElectionLoop &election, const mastership::PolicyLoop &policy,
        EventLog &events);

    [[nodiscard]] bool isOn() const { return m_isPaused; }

    void pause(const serving::PauseRequest &request, serving::Reply reply);
    void resume(const serving::Asker &asker, serving::Reply reply);

    /// Ends the pause if it has expired. Then calls answer() to send any replies that are due. Call
    /// it about once a second.
    void look();
    /// Replies to the pending pause and resume requests once all reachable peers have confirmed the
    /// new state, or after a timeout.
    void answer();

Q_SIGNALS:
    /// Emitted when the pause begins or ends, and when its reason or expiry time changes.
    void changed(bool isOn);

private:
    void refreshPauseState();
    void adoptPauseStateFromPeer(const NodeId &machine);
    void replyOncePeersConfirmPause(serving::Reply reply);
    void refuseAsNotMaster(
        const serving::Reply &reply, const std::optional<NodeId> &master, const QString &why);

    /// A reply to a pause or resume request. It is delayed until the peers have confirmed the
    /// change, because an operator who sees 'paused' assumes that no machine will start a failover.
    struct PendingReply
    {
        serving::Reply reply;
        Instant deadline{};
    };

    const OwnMachine &m_self;
    PersistentSettings &m_persistentSettings;
    Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    const mastership::PolicyLoop &m_policy;
    EventLog &m_events;
    bool m_isPaused;
    std::vector<PendingReply> m_pendingReplies;
};

} // namespace clustd::node
