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

/// Serves local programs that connect to the daemon's Unix socket. Every user who may open that
/// socket is an admin.
///
/// Thread: the cluster thread. Owner: ControlServer.
class LocalClients : public QObject
{
    Q_OBJECT
public:
    /// Limits the connections of each user, so that one user cannot lock out the others.
    static constexpr int kConnectionsPerUserMax = 16;

    /// @param listening a listening Unix socket
    /// @param node the id of this machine, which is sent to each client in the first message
    LocalClients(Descriptor listening, QString node, QObject *parent = nullptr);
    ~LocalClients() override;

    /// Whether @p client is the id of a local client and not of a mesh client.
    [[nodiscard]] static bool owns(mesh::ClientId client)
    {
        return (client & kLocalClientIdFlag) != 0;
    }
    /// Returns false if the client has disconnected or was dropped.
    bool send(mesh::ClientId client, const wire::Content &content);
    [[nodiscard]] qint64 queued(mesh::ClientId client) const;

Q_SIGNALS:
    void up(const clustd::mesh::ClientInfo &client);
    void down(clustd::mesh::ClientId client);
    void received(clustd::mesh::ClientId client, const clustd::wire::Content &content);

private:
    static constexpr mesh::ClientId kLocalClientIdFlag = mesh::ClientId{1} << 63U;

    struct Client
    {
        link::LocalChannel *channel = nullptr; ///< A QObject child of LocalClients.
        uid_t user = 0;
    };
    void acceptConnections();
    void dropClient(mesh::ClientId client);

    const QString m_localMachineId;
    QLocalServer m_server;
    std::map<mesh::ClientId, Client> m_clients;
    mesh::ClientId m_nextClientId = kLocalClientIdFlag;
};

} // namespace clustd::serving
