#pragma once

#include "crypto/cluster_secret.h"
#include "etcd/etcd_register.h"
#include "node/event_log.h"
#include "node/peers.h"
#include "serving/control_backend.h"

#include <QTimer>
#include <QUrl>

#include <functional>
#include <memory>
#include <optional>

namespace clustd::node {

/// The way to the other machines where etcd decides who is master. They have no links with each
/// other: what they say of themselves and hear of the others goes through its servers, and orders
/// through the ports for clients. Thread: the cluster thread.
class EtcdFleet : public QObject
{
    Q_OBJECT
public:
    /// All outlive this.
    EtcdFleet(const OwnMachine &self, mastership::ElectionLoop &election, Peers &peers,
        EventLog &events, Alarms &alarms);

    /// @param port at which clients reach this machine
    /// @param detail what this machine says of itself. Errors: Config, System.
    [[nodiscard]] Result<void> connectTo(
        const config::Etcd &etcd, quint16 port, std::function<PeerDetail()> detail);
    void begin() { m_register->begin(); }
    /// What opens the servers is other than before. Other servers need a restart. True: taken over.
    bool renew(const config::Etcd &fresh);
    /// Something of what this machine says of itself has changed.
    void publishSoon();
    /// The others need not miss it.
    void leave() { m_isLeaving = true; }
    /// Nothing is told any more.
    void end() { m_hasLeft = true; }
    /// Whether etcd will go on writing, and its certificates hold. To be called every second or so.
    void look();

    [[nodiscard]] QUrl address() const { return m_address; } ///< Of this machine, for the others
    [[nodiscard]] control::LinkRow link() const;
    /// See ControlBackend.
    [[nodiscard]] bool ask(const QString &machine, const wire::Request &request,
        const serving::Asker &asker, std::chrono::milliseconds timeout,
        const serving::Reply &reply);

private:
    void publish();
    void onSaid(const election::NodeIncarnation &machine, const election::NodeStatus &status,
        const QJsonObject &told);
    void noteServers(const std::vector<etcd::ServerState> &servers);

    const OwnMachine &m_self;
    mastership::ElectionLoop &m_election;
    Peers &m_peers;
    EventLog &m_events;
    Alarms &m_alarms;
    std::function<PeerDetail()> m_detail;
    std::unique_ptr<etcd::EtcdRegister> m_register;
    std::optional<election::NodeStatus> m_status; ///< What the others are to know there
    QTimer m_publish; ///< What changes at the same time is told together
    QUrl m_address;
    std::optional<crypto::ClusterKeys> m_keys; ///< For orders
    Instant m_lookAt = Instant::min(); ///< When to look again; only the master does
    bool m_isLeaving = false;
    bool m_hasLeft = false;
};

} // namespace clustd::node
