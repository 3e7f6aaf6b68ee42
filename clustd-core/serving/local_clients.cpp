#include "serving/local_clients.h"

#include "link/limits.h"
#include "link/local_channel.h"
#include "util/log_categories.h"

#include <QLocalSocket>

#include <algorithm>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

namespace clustd::serving {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns the user id of the connected process, or nothing if it has already disconnected.
std::optional<uid_t> peerUserId(const QLocalSocket &socket)
{
    ucred credentials{};
    socklen_t size = sizeof credentials;
    const bool isKnown
        = ::getsockopt(int(socket.socketDescriptor()), SOL_SOCKET, SO_PEERCRED, &credentials, &size)
        == 0;
    return isKnown ? std::optional(credentials.uid) : std::nullopt;
}

/// Returns a display name for a local user: "cli" for root and the daemon's own user. Other users
/// are shown by uid, because looking up a user name can block for a long time.
QString lookUpUserName(uid_t user)
{
    return user == 0 || user == ::geteuid() ? u"cli"_s : u"uid-%1"_s.arg(user);
}

} // namespace

LocalClients::LocalClients(Descriptor listening, QString node, QObject *parent)
    : QObject(parent)
    , m_localMachineId(std::move(node))
{
    connect(&m_server, &QLocalServer::newConnection, this, &LocalClients::acceptConnections);
    if (!m_server.listen(qintptr(listening.get()))) {
        qCWarning(lcCluster, "cannot listen on the local socket: %s -> local clients use TCP",
            qUtf8Printable(m_server.errorString()));
        return;
    }
    static_cast<void>(listening.release()); // m_server now owns the descriptor.
}

LocalClients::~LocalClients() = default;

void LocalClients::acceptConnections()
{
    while (QLocalSocket *socket = m_server.nextPendingConnection()) {
        const std::optional<uid_t> user = peerUserId(*socket);
        const auto userConnections = std::count_if(m_clients.begin(), m_clients.end(),
            [&user](const auto &client) { return client.second.user == user; });
        if (!user || userConnections >= kConnectionsPerUserMax) {
            delete socket;
            continue;
        }
        const mesh::ClientId id = m_nextClientId++;
        auto *channel = new link::LocalChannel(
            socket, crypto::PeerRole::Admin, link::LocalChannel::kClientMessageBytesMax, this);
        m_clients[id] = {channel, *user};
        connect(channel, &link::LocalChannel::received, this,
            [this, id](const wire::Content &content) { Q_EMIT received(id, content); });
        connect(channel, &link::LocalChannel::lost, this, [this, id] { dropClient(id); });
        channel->send(wire::ClientEvent{u"hello"_s, {{u"node"_s, m_localMachineId}}});
        qCDebug(lcLink).noquote() << u"admin/%1 on this machine -> connected"_s.arg(
            lookUpUserName(*user));
        Q_EMIT up({id, crypto::PeerRole::Admin, lookUpUserName(*user), u"this machine"_s});
    }
}

void LocalClients::dropClient(mesh::ClientId client)
{
    const auto found = m_clients.find(client);
    if (found == m_clients.end())
        return;
    found->second.channel->deleteLater();
    m_clients.erase(found);
    Q_EMIT down(client);
}

bool LocalClients::send(mesh::ClientId client, const wire::Content &content)
{
    const auto found = m_clients.find(client);
    if (found == m_clients.end())
        return false;
    if (found->second.channel->queuedBytes() > link::kQueueMaxToClient) {
        dropClient(client); // The client has stopped reading.
        return false;
    }
    return found->second.channel->send(content);
}

qint64 LocalClients::queued(mesh::ClientId client) const
{
    const auto found = m_clients.find(client);
    return found == m_clients.end() ? 0 : found->second.channel->queuedBytes();
}

} // namespace clustd::serving
