#include "node/state/etcd_fleet.h"

#include "config/config_checks.h"
#include "control/control_client.h"
#include "crypto/client_name.h"
#include "node/node_text.h"
#include "node/state/fleet_entry.h"
#include "util/words.h"

#include <QCborArray>
#include <QJsonObject>
#include <QRandomGenerator>
#include <QUdpSocket>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// In a larger fleet, only machines that have been master report Symptoms.
constexpr std::size_t kSmallFleetMax = 30;
/// What many machines want to tell at once, an etcd that was away for example, is spread: each word
/// goes to all of them.
constexpr int kTellAfterMs = 100;
constexpr int kTellAfterMsPerMachine = 20;
/// After a longer outage, an operator may well have started the service by hand.
constexpr Duration kBriefOutageMax = 1min;
constexpr int kCleanUpSpreadMs = 60'000;
constexpr auto kWithdrawalTimeout = 2s;

/// The address by which this machine reaches @p endpoint. Nothing is sent.
QString ownAddressTowards(const QUrl &endpoint)
{
    QUdpSocket socket;
    socket.connectToHost(endpoint.host(), quint16(endpoint.port()));
    return socket.waitForConnected(500) ? socket.localAddress().toString() : QString();
}

} // namespace

EtcdFleet::EtcdFleet(const OwnMachine &self, const mesh::Mesh &mesh,
    mastership::ElectionLoop &election, Peers &peers, EventLog &events, Alarms &alarms)
    : m_self(self)
    , m_mesh(mesh)
    , m_election(election)
    , m_peers(peers)
    , m_events(events)
    , m_alarms(alarms)
    , m_health(self, alarms)
    , m_publish(this)
    , m_cleanUp(this)
    , m_masterOverdueAt(self.startedAt + 2 * self.config.timing.failoverWithin)
{
    m_cleanUp.setSingleShot(true);
    connect(&m_cleanUp, &QTimer::timeout, this, &EtcdFleet::cleanUpDue);
    connect(&election, &mastership::ElectionLoop::noticed, this, &EtcdFleet::onNotice);
    m_publish.setSingleShot(true);
    connect(&m_publish, &QTimer::timeout, this, &EtcdFleet::publish);
    connect(&events, &EventLog::recorded, this, [this](const QString &event) {
        if (isSharedThroughEtcd(event))
            publishSoon(); // The others hear of it with that.
    });
}

Result<void> EtcdFleet::connectTo(
    const config::Etcd &etcd, quint16 port, std::function<PeerDetail()> detail)
{
    const config::Cluster &cluster = m_self.config.cluster;
    m_detail = std::move(detail);
    // Even if it cannot read the other entries, a machine registers before it could take over.
    m_firstWriteAt = m_self.clock.now() + m_self.config.timing.promise / 2;
    m_address = m_self.config.server.remoteAddress;
    if (m_address.isEmpty()) {
        m_address.setScheme(u"ws"_s);
        m_address.setHost(ownAddressTowards(etcd.endpoints.front()));
        m_address.setPort(port);
    }
    Result<etcd::Credentials> credentials = etcd::credentialsOf(config::accessOf(etcd));
    if (!credentials)
        return fail(credentials.error());
    m_register = std::make_unique<etcd::EtcdRegister>(std::move(*credentials),
        etcd::EtcdRegister::Place{etcd.prefix, cluster.name, cluster.id}, m_self.config.timing);
    const etcd::EtcdRegister *servers = m_register.get();
    connect(servers, &etcd::EtcdRegister::heard, this,
        [this](const election::Event &event) { m_election.feed(event); });
    connect(servers, &etcd::EtcdRegister::said, this, &EtcdFleet::onSaid);
    connect(servers, &etcd::EtcdRegister::listed, this, &EtcdFleet::onListed);
    connect(servers, &etcd::EtcdRegister::gone, this, [this](const NodeId &machine) {
        m_keyIds.erase(machine);
        m_peers.expire(machine);
    });
    connect(servers, &etcd::EtcdRegister::troubleChanged, this,
        [this](const QString &why, const QString &remedy) {
            m_troubleChangedAt = m_self.clock.now();
            m_trouble = {ErrorCode::Unreachable, {}, why, remedy};
            updateAccessAlarm();
        });
    connect(
        &m_election, &mastership::ElectionLoop::call, m_register.get(), &etcd::EtcdRegister::call);
    connect(&m_election, &mastership::ElectionLoop::publish, this,
        [this](const election::NodeStatus &status) {
            m_status = status;
            m_written = {};
            publish();
        });
    return {};
}

bool EtcdFleet::renew(const config::Etcd &fresh)
{
    const config::Etcd &own = m_self.config.cluster.etcd;
    if (own == fresh || own.endpoints != fresh.endpoints || own.prefix != fresh.prefix)
        return false;
    const auto credentials = etcd::credentialsOf(config::accessOf(fresh));
    if (credentials)
        m_register->renew(*credentials);
    return credentials.has_value();
}

void EtcdFleet::end(const std::function<void()> &done)
{
    publish();
    m_hasLeft = true;
    auto *timeout = new QTimer(this);
    timeout->setSingleShot(true);
    connect(timeout, &QTimer::timeout, this, done, Qt::SingleShotConnection);
    connect(m_register.get(), &etcd::EtcdRegister::withdrawn, timeout,
        [timeout] { timeout->start(0); });
    timeout->start(kWithdrawalTimeout);
    m_register->withdraw();
}

void EtcdFleet::look()
{
    if (!m_isSizeKnown && m_register->trouble().isEmpty()
        && std::max(m_registeredAt, m_troubleChangedAt)
            < m_self.clock.now() - m_self.config.timing.failoverWithin) {
        m_isSizeKnown = true;
        if (isSmall() && m_cleanUp.isActive())
            m_cleanUp.start(0);
        publishSoon();
    }
    const election::Situation situation = m_election.situation();
    m_health.update(m_register->servers(), situation.role == election::Role::Master);
    updateAccessAlarm();
    updateDoubt(situation.master);
    m_alarms.set(m_register->hasDuplicate(), u"duplicate-id"_s, m_self.id(),
        u"another machine has the id %1, too: give each its own (hostnamectl set-hostname NAME, or "
        u"cluster.id)"_s.arg(m_self.id()));
}

void EtcdFleet::updateAccessAlarm()
{
    const Error error
        = m_trouble.what.isEmpty() ? m_register->entryFailure().value_or(m_trouble) : m_trouble;
    m_alarms.set(!error.what.isEmpty(), u"etcd-unreachable"_s, m_self.id(),
        u"etcd cannot be used: %1; without it the master stops at the end of its lease, and nobody "
        u"takes over: %2"_s.arg(error.what,
            error.remedy.isEmpty()
                ? u"check the servers of cluster.etcd.endpoints and the connection to them"_s
                : error.remedy));
}

/// Only a working master shows that the fault is this machine's, so a doubt neither begins nor ends
/// without one. The delay lets a new password or secret reach all machines.
void EtcdFleet::updateDoubt(const std::optional<NodeId> &master)
{
    const control::AlarmMessage doubt
        = master && master != m_self.nodeId() ? doubtBeside(*master) : QString();
    const Instant now = m_self.clock.now();
    if (doubt.isEmpty())
        m_doubtFrom = kNever;
    else
        m_doubtFrom = std::min(m_doubtFrom, now + m_self.config.timing.failoverWithin);
    if (master && (doubt.isEmpty() || now >= m_doubtFrom))
        m_doubt = doubt;
}

control::AlarmMessage EtcdFleet::doubtBeside(const NodeId &master) const
{
    if (m_register->entryFailure())
        return u"it cannot write its entry to etcd"_s;
    const auto theirs = m_keyIds.find(master);
    if (theirs == m_keyIds.end() || std::ranges::any_of(m_mesh.keyIds(), [&](const QString &id) {
            return theirs->second.contains(id);
        }))
        return {};
    return {u"its cluster.secret differs from that of the master"_s,
        u"give both the same secret or, if they belong to different clusters, give "
        u"each cluster its own cluster.name"_s};
}

bool EtcdFleet::isSmall() const
{
    return m_isSizeKnown && m_peers.all().size() < kSmallFleetMax;
}

void EtcdFleet::onNotice(const election::Notice &notice)
{
    const Instant now = m_self.clock.now();
    const EventKind kind = notice.kind;
    if (kind == EventKind::QuorumLost) {
        m_etcdLostAt = now;
        m_peers.setEtcdReachable(false);
    } else if (kind == EventKind::QuorumRegained) {
        m_peers.setEtcdReachable(true);
        cleanUpAfter(now - m_etcdLostAt);
    } else if (kind == EventKind::Inactive || kind == EventKind::MasterLost
        || kind == EventKind::MasterDied || kind == EventKind::MasterReleased) {
        m_masterOverdueAt = now + m_self.config.timing.heartbeat;
    } else if (kind == EventKind::MasterElected) {
        if (const Instant overdueAt = std::exchange(m_masterOverdueAt, kNever); now > overdueAt)
            cleanUpAfter(now - overdueAt);
    }
}

/// A clean-up reads the whole process table. If hundreds of machines that share hardware with etcd
/// do that together, they cause the next outage, and with it the next clean-up.
void EtcdFleet::cleanUpAfter(Duration outage)
{
    if (isSmall() || outage > kBriefOutageMax)
        Q_EMIT cleanUpDue();
    else if (!m_cleanUp.isActive())
        m_cleanUp.start(QRandomGenerator::global()->bounded(kCleanUpSpreadMs));
}

/// A daemon's status changes several times just after its start. The larger the fleet, the longer
/// the daemon waits to combine these changes into its first write.
void EtcdFleet::onListed()
{
    if (knowsMachines())
        return;
    m_listedAt = m_self.clock.now();
    m_firstWriteAt
        = std::min<Instant>(m_firstWriteAt, m_listedAt + std::ssize(m_peers.all()) * 5ms);
    publish();
    Q_EMIT machinesListed();
}

void EtcdFleet::publishSoon()
{
    const int spread = kTellAfterMsPerMachine * int(m_peers.all().size());
    if (!m_publish.isActive())
        m_publish.start(kTellAfterMs + QRandomGenerator::global()->bounded(spread + 1));
}

void EtcdFleet::publish()
{
    if (!m_status || m_hasLeft)
        return;
    m_publish.stop();
    const election::Situation situation = m_election.situation();
    const bool hasBeenMaster = situation.token != Term{};
    if (const Instant now = m_self.clock.now(); !hasBeenMaster && now < m_firstWriteAt) {
        m_publish.start(std::chrono::ceil<std::chrono::milliseconds>(m_firstWriteAt - now));
        return;
    }
    const auto precedesSelf = [this](const auto &peer) {
        return !peer.second.expiredAt && isBefore(text(peer.first), m_self.id());
    };
    Symptoms symptoms = Symptoms::Omitted;
    if (isSmall() || hasBeenMaster)
        symptoms = Symptoms::Reported;
    else if (m_isSizeKnown && std::ranges::none_of(m_peers.all(), precedesSelf))
        symptoms = Symptoms::VerdictsOnly;
    PeerDetail own = m_detail();
    own.isShuttingDown = m_isLeaving;
    QCborMap entry = buildFleetEntry(
        std::move(own), m_events.journal(), symptoms, QDateTime::currentDateTimeUtc());
    entry[u"key_ids"_s] = QCborArray::fromStringList(m_mesh.keyIds());
    if (situation.role != election::Role::Master && !hasNewsForFleet(m_written, entry, m_self.id()))
        return;
    m_written = entry;
    m_register->publish({m_self.nodeId(), m_self.incarnation}, *m_status, entry.toJsonObject());
}

void EtcdFleet::onSaid(const election::NodeIncarnation &machine, const election::NodeStatus &status,
    const QJsonObject &told)
{
    const QCborMap detail = QCborMap::fromJsonObject(told);
    if (machine.machine == m_self.nodeId()) {
        if (machine.incarnation == m_self.incarnation)
            m_registeredAt = std::min(m_registeredAt, m_self.clock.now());
        return;
    }
    m_keyIds[machine.machine] = told[u"key_ids"].toVariant().toStringList();
    // Who comes later reads what was written long ago.
    m_peers.take(machine, {status, detail},
        QDateTime::fromString(detail[u"written_at"_s].toString(), Qt::ISODateWithMs));
    std::vector<control::EventEntry> entries;
    for (const QCborValue entry : detail[u"events"_s].toArray()) {
        if (Result<control::EventEntry> read = control::eventFromCbor(entry.toMap()))
            entries.push_back(std::move(*read));
    }
    m_events.journal().merge(text(machine.machine), entries);
}

control::LinkRow EtcdFleet::link() const
{
    control::LinkRow row;
    row.from = m_self.id();
    row.to = u"etcd"_s;
    row.state = m_register->trouble().isEmpty() ? u"up"_s : u"down"_s;
    return row;
}

bool EtcdFleet::ask(const QString &machine, const wire::Request &request,
    const serving::Asker &asker, std::chrono::milliseconds timeout, const serving::Reply &reply)
{
    const HeardPeer *known = m_peers.find(NodeId{machine.toStdString()});
    if (known == nullptr || known->expiredAt)
        return false;
    // This machine has checked that it is an admin who asks, by which token; the other one sees who
    // it is. A replacement, since a former token of the same person may be revoked.
    const std::optional<std::string> serial = crypto::freshSerial();
    if (!serial)
        return false;
    const crypto::ClientName name{asker.section(u'/', 1).toStdString(), *serial, {}, true};
    const QUrl uri(known->detail.uri);
    if (!uri.isValid())
        return false;
    control::ControlClient::Setup setup;
    setup.uris.push_back(uri);
    setup.credentials = m_mesh.adminCredentials(name.text());
    if (setup.credentials.empty())
        return false;
    setup.software = u"clustd "_s + m_self.version;
    auto *client = new control::ControlClient(std::move(setup), this);
    client->request(request.method, request.params, timeout,
        [client, reply](const control::ControlClient::Answer &answer) {
            client->close();
            client->deleteLater();
            reply(answer);
        });
    client->open();
    return true;
}

} // namespace clustd::node
