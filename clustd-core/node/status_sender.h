#pragma once

#include "node/own_machine.h"
#include "node/peer_detail.h"

#include <functional>
#include <map>
#include <optional>

namespace clustd::node {

/// Sends the election's status, and with it what people see of this machine: seldom, and at once
/// when that has changed. Thread: the cluster thread.
class StatusSender
{
public:
    /// All outlive this. @param detail what this machine says of itself
    StatusSender(const OwnMachine &self, mesh::Mesh &mesh, std::function<PeerDetail()> detail);

    void send(const election::NodeIncarnation &to, const election::NodeStatus &status);
    /// The next status of each machine carries it.
    void renew();

private:
    [[nodiscard]] const QCborMap &detail(Instant now);

    const OwnMachine &m_self;
    mesh::Mesh &m_mesh;
    const std::function<PeerDetail()> m_makeDetail;
    std::optional<QCborMap>
        m_detail; ///< Made once for all machines that it is sent to in one round
    Instant m_detailMadeAt{};
    std::map<NodeId, Instant> m_detailSentAt;
};

} // namespace clustd::node
