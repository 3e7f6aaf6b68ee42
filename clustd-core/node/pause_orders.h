#pragma once

#include "mastership/policy_loop.h"
#include "node/event_log.h"
#include "node/kept_settings.h"
#include "node/peers.h"
#include "serving/control_backend.h"

#include <vector>

namespace clustd::node {

/// C4, the pause of the cluster: said by a person to the master, passed on from machine to machine,
/// until a person or its time ends it. Thread: the cluster thread.
class PauseOrders : public QObject
{
    Q_OBJECT
public:
    /// All outlive this.
    PauseOrders(const OwnMachine &self, KeptSettings &settings, Peers &peers,
        const mastership::ElectionLoop &election, const mastership::PolicyLoop &policy,
        EventLog &events);

    [[nodiscard]] bool isOn() const { return m_isPaused; }

    void pause(const serving::PauseRequest &request, serving::Reply reply);
    void resume(const serving::Asker &asker, serving::Reply reply);

    /// Ends it when its time is over, and answers who waits. To be called every second or so.
    void look();
    /// Answers those who wait for the others to know.
    void answer();

Q_SIGNALS:
    /// Also when only its reason or its end is other than before.
    void changed(bool isOn);

private:
    void publishState();
    void adoptPeerPause(const NodeId &machine);
    void replyWhenConfirmed(serving::Reply reply);
    void refuse(
        const serving::Reply &reply, const std::optional<NodeId> &master, const QString &why);

    /// A person who is told 'paused' relies on it at once, so the others must know first.
    struct PendingReply
    {
        serving::Reply reply;
        Instant deadline{};
    };

    const OwnMachine &m_self;
    KeptSettings &m_settings;
    Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    const mastership::PolicyLoop &m_policy;
    EventLog &m_events;
    bool m_isPaused;
    std::vector<PendingReply> m_pendingReplies;
};

} // namespace clustd::node
