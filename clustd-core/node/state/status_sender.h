#pragma once

#include "node/state/own_machine.h"
#include "node/state/peer_detail.h"

#include <QObject>

#include <functional>
#include <map>
#include <optional>

namespace clustd::node {

/// Sends this machine's election status to the peers. The detailed status (PeerDetail) is attached
/// every few seconds, and immediately after a change. Thread: the cluster thread.
class StatusSender : public QObject
{
public:
    /// The first two arguments must outlive this object.
    /// @param detail a function that builds this machine's detailed status
    StatusSender(const OwnMachine &self, mesh::Mesh &mesh, std::function<PeerDetail()> detail);

    void send(const election::NodeIncarnation &to, const election::NodeStatus &status);
    /// Makes the next send() to each peer attach a newly built PeerDetail. Sends nothing itself.
    void renew();
    /// Makes the next send() to @p peer attach the PeerDetail.
    void renewFor(const NodeId &peer) { m_ownDetailSentAt.erase(peer); }

private:
    /// The election sends the same status to all peers, so it is encoded once.
    struct Encoding
    {
        election::NodeStatus status;
        wire::Encoded message;
        Instant at{};
    };

    [[nodiscard]] const QCborMap &cachedOwnDetail(Instant now);

    const OwnMachine &m_self;
    mesh::Mesh &m_mesh;
    const std::function<PeerDetail()> m_buildOwnDetail;
    /// This machine's encoded PeerDetail. It is cached for one heartbeat interval, so that it is
    /// built only once for all peers.
    std::optional<QCborMap> m_cachedOwnDetail;
    Instant m_ownDetailBuiltAt{};
    std::optional<Encoding> m_plain;
    std::optional<Encoding> m_detailed;
    std::map<NodeId, Instant> m_ownDetailSentAt;
};

} // namespace clustd::node
