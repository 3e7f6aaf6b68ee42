#pragma once

#include "drivers/contract/connection_table.h"
#include "mastership/services.h"
#include "node/state/peers.h"

#include <QObject>
#include <QTimer>

#include <map>

namespace clustd::node {

/// Keeps the master's likely successors informed of its clients' connections, and hands that list
/// to the drivers when this machine becomes master. The list stays in memory, and is never parsed
/// here. It affects no decision. Thread: the cluster thread.
class ConnectionRelay : public QObject
{
    Q_OBJECT
public:
    /// All references must outlive this object.
    ConnectionRelay(const OwnMachine &self, mesh::Mesh &mesh, const Peers &peers,
        const mastership::ElectionLoop &election, mastership::Services &services);

    /// Call it after the drivers have received the command to start the tenure @p token.
    void beginTenure(Term token);
    /// Chooses the machines to inform. Call it when the master changes, and about once a second.
    void updateReceivers();

private:
    using Table = drivers::ConnectionTable;

    [[nodiscard]] std::vector<NodeId> likelySuccessors() const;
    void handleReport(const drivers::News &news);
    void handleContent(const election::NodeIncarnation &peer, const wire::Content &content);
    void resendAll(const election::NodeIncarnation &peer);
    void sendPieces();

    const OwnMachine &m_self;
    mesh::Mesh &m_mesh;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    mastership::Services &m_services;
    Table m_table; ///< That of the latest master, which may be this machine.
    /// The drivers have replaced the table since this machine last became master or followed one.
    bool m_isTableOwn = false;
    std::map<NodeId, Table::Backlog> m_receivers;
    Term m_token; ///< The fencing token of the last tenure that this daemon has begun.
    /// The previous master's table, while it is handed to the drivers.
    Table m_inherited;
    Table::Backlog m_inheritedBacklog;
    QTimer m_sendTimer;
};

} // namespace clustd::node
