#pragma once

#include "node/own_machine.h"
#include "node/peer_detail.h"

#include <functional>
#include <map>
#include <optional>

namespace clustd::node {

/// Sends the election's status to the peers. It attaches this machine's PeerDetail every few
/// seconds, and immediately after a change. Thread: the cluster thread.
class StatusSender
{
public:
    /// @p self and @p mesh must outlive this object. @p detail builds this machine's PeerDetail.
    StatusSender(const OwnMachine &self, mesh::Mesh &mesh, std::function<PeerDetail()> detail);

    void send(const election::NodeIncarnation &to, const election::NodeStatus &status);
    /// Makes the next status to each peer carry a newly built PeerDetail.
    void renew();

private:
    [[nodiscard]] const QCborMap &detail(Instant now);

    const OwnMachine &m_self;
    mesh::Mesh &m_mesh;
    const std::function<PeerDetail()> m_makeDetail;
    /// Cached for one heartbeat interval, so that it is built once for all peers.
    std::optional<QCborMap> m_detail;
    Instant m_detailMadeAt{};
    std::map<NodeId, Instant> m_detailSentAt;
};

} // namespace clustd::node
