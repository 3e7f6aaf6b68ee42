#pragma once

#include "control/alarm_message.h"
#include "etcd/etcd_register.h"
#include "node/state/etcd_health.h"
#include "node/state/event_log.h"
#include "node/state/peers.h"
#include "serving/control_backend.h"

#include <QTimer>
#include <QUrl>

#include <functional>
#include <memory>
#include <optional>

namespace clustd::node {

/// Communicates with the other machines when etcd elects the master. The machines then have no
/// links to each other: they exchange their status through etcd, and forward requests through the
/// client ports. Thread: the cluster thread.
class EtcdFleet : public QObject
{
    Q_OBJECT
public:
    /// All references must outlive this object.
    EtcdFleet(const OwnMachine &self, const mesh::Mesh &mesh, mastership::ElectionLoop &election,
        Peers &peers, EventLog &events, Alarms &alarms);

    /// Sets up the connection to etcd. Errors: Config, System.
    /// @param port the port at which clients reach this machine
    /// @param detail a function that returns the status information that this machine publishes
    [[nodiscard]] Result<void> connectTo(
        const config::Etcd &etcd, quint16 port, std::function<PeerDetail()> detail);
    void begin() { m_register->begin(); }
    /// Applies changed etcd credentials, and returns true if it did. A change of the endpoints or
    /// the prefix needs a restart.
    bool renew(const config::Etcd &newConfig);
    /// Schedules a write of this machine's status to etcd. Call it when the status has changed.
    void publishSoon();
    /// Marks this machine as leaving on purpose, so that its peers do not report it as missing.
    void leave() { m_isLeaving = true; }
    /// Writes this machine's last status and deletes its entry. Calls @p done later, within two
    /// seconds even if etcd does not answer.
    void end(const std::function<void()> &done);
    /// Updates the alarms about etcd, and doubt(). Call it about once a second.
    void look();

    /// Returns why this machine probably cannot take over (R13), or an empty message.
    [[nodiscard]] const control::AlarmMessage &doubt() const { return m_doubt; }
    /// Returns false until this daemon has read the other machines' entries for the first time.
    [[nodiscard]] bool knowsMachines() const { return m_listedAt != kNever; }
    /// Returns the address at which the other machines reach this one.
    [[nodiscard]] QUrl advertisedAddress() const { return m_address; }
    [[nodiscard]] control::LinkRow link() const;
    /// Call it only after connectTo().
    [[nodiscard]] etcd::Servers &servers() { return m_register->servers(); }
    /// Forwards a client's request to another machine through that machine's client port. See
    /// ControlBackend::askElsewhere().
    [[nodiscard]] bool ask(const QString &machine, const wire::Request &request,
        const serving::Asker &asker, std::chrono::milliseconds timeout,
        const serving::Reply &reply);

Q_SIGNALS:
    /// Emitted when knowsMachines() becomes true.
    void machinesListed();
    /// Emitted when it is time to look for a service that was started during an outage.
    void cleanUpDue();

private:
    [[nodiscard]] bool isSmall() const;
    void onNotice(const election::Notice &notice);
    void onListed();
    void publish();
    void onSaid(const election::NodeIncarnation &machine, const election::NodeStatus &status,
        const QJsonObject &detailJson);
    void cleanUpAfter(Duration outage);
    void updateAccessAlarm();
    void updateDoubt(const std::optional<NodeId> &master);
    [[nodiscard]] control::AlarmMessage doubtBeside(const NodeId &master) const;

    const OwnMachine &m_self;
    const mesh::Mesh &m_mesh;
    mastership::ElectionLoop &m_election;
    Peers &m_peers;
    EventLog &m_events;
    Alarms &m_alarms;
    std::function<PeerDetail()> m_detail;
    EtcdHealth m_health;
    std::unique_ptr<etcd::EtcdRegister> m_register;
    std::optional<election::NodeStatus> m_status; ///< The election status to publish in etcd.
    QTimer m_publish; ///< Combines simultaneous changes into one write to etcd.
    QTimer m_cleanUp;
    Instant m_etcdLostAt;
    /// An election after this time ends an outage, as opposed to an ordinary failover or start.
    Instant m_masterOverdueAt;
    QUrl m_address;
    /// The last entry that was written with `m_status`; empty if there is none yet.
    QCborMap m_written;
    Instant m_listedAt = kNever;
    /// When etcd delivered this machine's own entry, and with it all that were written earlier.
    Instant m_registeredAt = kNever;
    Instant m_firstWriteAt = kNever; ///< A follower writes nothing before this time.
    /// False while machines that started together with this one may still be registering.
    bool m_isSizeKnown = false;
    Instant m_troubleChangedAt = Instant::min();
    Error m_trouble; ///< EtcdRegister::trouble() with its remedy.
    std::map<NodeId, QStringList> m_keyIds; ///< The ids of each machine's secrets.
    control::AlarmMessage m_doubt;
    Instant m_doubtFrom = kNever;
    bool m_isLeaving = false;
    bool m_hasLeft = false;
};

} // namespace clustd::node
