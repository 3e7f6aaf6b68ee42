#pragma once

#include "mastership/policy_loop.h"
#include "node/state/event_log.h"
#include "node/state/peers.h"
#include "node/state/persistent_settings.h"
#include "serving/control_backend.h"

#include <vector>

namespace clustd::node {

class EtcdFleet;

/// Manages the pause of the cluster, during which clustd runs no elections and restarts no services
/// (rule C4). An operator requests the pause on the master, and status messages propagate it to the
/// other machines. The pause lasts until an operator resumes the cluster or the pause expires.
/// Thread: the cluster thread.
class PauseOrders : public QObject
{
    Q_OBJECT
public:
    /// All references must outlive this object. @p fleet is null unless etcd elects the master.
    PauseOrders(const OwnMachine &self, PersistentSettings &settings, Peers &peers,
        const mastership::ElectionLoop &election, const mastership::PolicyLoop &policy,
        EventLog &events, const EtcdFleet *fleet);

    [[nodiscard]] bool isOn() const { return m_isPaused; }

    void pause(const serving::PauseRequest &request, serving::Reply reply);
    void resume(const serving::Asker &asker, serving::Reply reply);

    /// Ends the pause if it has expired. Then calls answer() to send any replies that are due. Call
    /// it about once a second.
    void look();
    /// Replies to the pending pause and resume requests once no machine is unconfirmed, or after a
    /// timeout.
    void answer();
    /// Returns the connected machines that have not confirmed the current state. During a pause,
    /// it also returns the possible successors that are not connected.
    [[nodiscard]] QStringList unconfirmedMachines() const;

Q_SIGNALS:
    /// Emitted when the pause begins or ends, and when its reason or expiry time changes.
    void changed(bool isOn);

private:
    [[nodiscard]] QStringList possibleSuccessors() const;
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
    const EtcdFleet *m_fleet;
    bool m_isPaused;
    std::vector<PendingReply> m_pendingReplies;
};

} // namespace clustd::node
