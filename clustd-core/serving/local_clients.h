#pragma once

#include "mesh/mesh.h"
#include "util/descriptor.h"

#include <QLocalServer>
#include <QObject>

#include <map>
#include <memory>

#include <sys/types.h>

namespace clustd::link {
class LocalChannel;
}

namespace clustd::serving {

/// Programs of this machine that speak to the daemon over its Unix socket. Whoever may open that is
/// an admin.
///
/// Thread: the cluster thread. Owner: ControlServer.
class LocalClients : public QObject
{
    Q_OBJECT
public:
    /// The connections of one user, so that no other is kept out.
    static constexpr int kConnectionsPerUserMax = 16;

    /// @param listening a Unix socket
    /// @param node the id of this machine, which each is told first
    LocalClients(Descriptor listening, QString node, QObject *parent = nullptr);
    ~LocalClients() override;

    /// Whether @p client is one of these and not of the mesh.
    [[nodiscard]] static bool owns(mesh::ClientId client)
    {
        return (client & kLocalClientBit) != 0;
    }
    /// False when it has left.
    bool send(mesh::ClientId client, const wire::Content &content);
    [[nodiscard]] qint64 queued(mesh::ClientId client) const;

Q_SIGNALS:
    void up(const clustd::mesh::ClientInfo &client);
    void down(clustd::mesh::ClientId client);
    void received(clustd::mesh::ClientId client, const clustd::wire::Content &content);

private:
    static constexpr mesh::ClientId kLocalClientBit = mesh::ClientId{1} << 63U;

    struct Client
    {
        link::LocalChannel *channel = nullptr; ///< Child
        uid_t user = 0;
    };
    void accept();
    void drop(mesh::ClientId client);

    const QString m_node;
    QLocalServer m_server;
    std::map<mesh::ClientId, Client> m_clients;
    mesh::ClientId m_nextClientId = kLocalClientBit;
};

} // namespace clustd::serving
