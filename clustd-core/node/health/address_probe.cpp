#include "node/health/address_probe.h"

#include "drivers/contract/driver_type.h"
#include "link/source_address.h"
#include "node/node_text.h"
#include "util/find_by.h"
#include "util/manual_path.h"

#include <QNetworkInterface>
#include <QNetworkProxy>
#include <QTcpSocket>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr int kProbingMachinesMax = 3;
/// The maximum number of simultaneous connection attempts. Attempts overlap, because a round trip
/// may take longer than the interval between two attempts.
constexpr std::size_t kConcurrentProbesMax = 4;
constexpr auto kInterfacesPollInterval = 60s;
constexpr auto kMissingRoutePollInterval = 5s;
/// A provider may confirm a move shortly before its routers follow.
constexpr auto kProviderMoveGrace = 5s;

/// A default route does not count if this machine has only a link-local address to send from.
bool hasRouteTo(const QHostAddress &address)
{
    return link::kernelSourceAddress(address).isGlobal();
}

bool isPrivateAddress(const QHostAddress &address)
{
    const QStringList networks{u"10.0.0.0/8"_s, u"172.16.0.0/12"_s, u"192.168.0.0/16"_s,
        u"100.64.0.0/10"_s, u"fc00::/7"_s};
    return std::ranges::any_of(networks, [&address](const QString &network) {
        return address.isInSubnet(QHostAddress::parseSubnet(network));
    });
}

/// Returns true if this machine should be able to reach @p address. A private address qualifies
/// only if this machine is in its subnet. A witness at another site, for example, may have no route
/// to the address, although the clients can reach it.
bool shouldBeReachableFromHere(
    const QHostAddress &address, const QList<QNetworkInterface> &interfaces)
{
    if (!address.isGlobal())
        return false;
    if (!isPrivateAddress(address))
        return true;
    for (const QNetworkInterface &interface : interfaces) {
        const QList<QNetworkAddressEntry> entries = interface.addressEntries();
        for (const QNetworkAddressEntry &entry : entries) {
            if (entry.ip() != address && address.isInSubnet(entry.ip(), entry.prefixLength()))
                return true;
        }
    }
    return false;
}

/// Returns the name of the tunnel in whose subnet @p address is, or an empty string.
QString tunnelWithSubnetOf(const QHostAddress &address, const QList<QNetworkInterface> &interfaces)
{
    for (const QNetworkInterface &interface : interfaces) {
        if (!interface.flags().testFlag(QNetworkInterface::IsPointToPoint))
            continue;
        const QList<QNetworkAddressEntry> entries = interface.addressEntries();
        for (const QNetworkAddressEntry &entry : entries) {
            if (address.isInSubnet(entry.ip(), entry.prefixLength()))
                return interface.name();
        }
    }
    return {};
}

} // namespace

bool canProbe(const QHostAddress &address, const QList<QNetworkInterface> &interfaces)
{
    return shouldBeReachableFromHere(address, interfaces) && hasRouteTo(address);
}

AddressProbe::AddressProbe(const OwnMachine &self, const Peers &peers,
    const mastership::ElectionLoop &election, Alarms &alarms)
    : m_self(self)
    , m_peers(peers)
    , m_election(election)
    , m_alarms(alarms)
{
    m_nextAttemptTimer.setSingleShot(true);
    m_nextAttemptTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_nextAttemptTimer, &QTimer::timeout, this, &AddressProbe::startConnectionAttempt);
    connect(&peers, &Peers::changed, this, &AddressProbe::updateMaster);
}

std::optional<control::ProbeRow> AddressProbe::result() const
{
    return m_isProbing ? std::optional(m_schedule.lastMeasuredDowntime()) : std::nullopt;
}

void AddressProbe::updateTargets()
{
    std::vector<Target> configured;
    for (const drivers::DriverConfig &driver : m_self.config.drivers) {
        if (driver.runOn != drivers::RunOn::Master)
            continue;
        const QList<drivers::ExclusiveResource> addresses
            = driver.type->clientAddresses(driver.own);
        for (const drivers::ExclusiveResource &address : addresses) {
            const auto written = driver.written.find(address.key);
            configured.push_back({QHostAddress(address.name), driver.name, address.key,
                written != driver.written.end() ? written->second : QString()});
        }
    }
    const Instant now = m_self.clock.now();
    // A route can vanish at any time. A previous master may have had it only with the virtual IP.
    const bool hasLostRoute
        = m_isProbing && !hasRouteTo(m_targetsToProbe[m_schedule.currentAddressIndex()].address);
    const bool isDue = hasLostRoute || (!configured.empty() && now >= m_nextTargetsUpdateAt);
    if (configured != m_configuredTargets || isDue) {
        m_configuredTargets = configured;
        const QList<QNetworkInterface> interfaces = QNetworkInterface::allInterfaces();
        std::erase_if(configured, [&](const Target &target) {
            return !shouldBeReachableFromHere(target.address, interfaces);
        });
        for (Target &target : configured)
            target.tunnel = tunnelWithSubnetOf(target.address, interfaces);
        const auto unroutedCount = std::erase_if(
            configured, [](const Target &target) { return !hasRouteTo(target.address); });
        m_nextTargetsUpdateAt
            = now + (unroutedCount > 0 ? kMissingRoutePollInterval : kInterfacesPollInterval);
        if (configured != m_targetsToProbe) {
            m_targetsToProbe = std::move(configured);
            closeOldestAttempts(0);
            m_schedule.setAddressCount(m_targetsToProbe.size());
        }
    }
    updateMaster();
    updateHealth();
}

/// Whether this machine is one of the few that probe the virtual IPs. Machines with lower ids are
/// preferred. The number is limited so that a large cluster does not flood its master.
bool AddressProbe::isDesignatedProber() const
{
    const auto isBefore = [this](const auto &peer) {
        return peer.first < m_self.nodeId() && peer.second.detail.virtualIpDowntimeReport
            && m_peers.isUp(peer.first);
    };
    return std::ranges::count_if(m_peers.all(), isBefore) < kProbingMachinesMax;
}

void AddressProbe::updateMaster()
{
    if (m_configuredTargets.empty() && !m_isProbing)
        return;
    const election::Situation situation = m_election.situation();
    const bool isServing = situation.phase == election::Phase::Active;
    const HeardPeer *master = situation.master ? m_peers.find(*situation.master) : nullptr;
    std::uint64_t activeTerm = isServing ? situation.term.value() : 0;
    if (master != nullptr) {
        m_master = *situation.master;
        m_masterPort = static_cast<quint16>(QUrl(master->detail.uri).port(m_masterPort));
        if (master->status.state == "active")
            activeTerm = master->status.term.value();
    }
    if (m_masterPort == 0)
        m_masterPort = static_cast<quint16>(m_self.config.server.remoteAddress.port(3001));

    const bool isProbing
        = !m_targetsToProbe.empty() && !isServing && !m_isDraining && isDesignatedProber();
    // A machine that is starting or stopping the service may answer its own probes.
    const std::uint64_t probedTerm
        = isProbing && situation.phase == election::Phase::None ? activeTerm : 0;
    if (std::exchange(m_probedTerm, probedTerm) != probedTerm)
        selectMeasuredAddresses();
    const bool hasMoved = m_schedule.updateActiveMasterTerm(activeTerm, m_self.clock.now());
    const bool hasToggled = std::exchange(m_isProbing, isProbing) != isProbing;
    if (!hasMoved && !hasToggled)
        return;
    closeOldestAttempts(0);
    if (isProbing) {
        scheduleAttempt({});
    } else {
        m_nextAttemptTimer.stop();
        m_schedule.abortDowntimeMeasurement();
    }
    // Defer the alarm update and resultChanged() to the event loop. Both can trigger a step of the
    // election, and this function may itself be running inside such a step.
    QMetaObject::invokeMethod(
        this,
        [this, hasToggled] {
            updateAlarm();
            if (hasToggled)
                Q_EMIT resultChanged();
        },
        Qt::QueuedConnection);
}

void AddressProbe::setDraining(bool isDraining)
{
    m_isDraining = isDraining;
    updateMaster();
}

void AddressProbe::scheduleAttempt(Duration delay)
{
    m_nextAttemptTimer.start(std::chrono::ceil<std::chrono::milliseconds>(delay));
}

void AddressProbe::startConnectionAttempt()
{
    closeOldestAttempts(kConcurrentProbesMax - 1);
    scheduleAttempt(m_schedule.recordAttemptAndGetDelay(m_self.clock.now()));
    auto *socket = new QTcpSocket(this);
    m_attemptSockets.push_back(socket);
    socket->setProxy(QNetworkProxy::NoProxy);
    connect(socket, &QTcpSocket::connected, this, &AddressProbe::handleTargetReachable);
    connect(socket, &QTcpSocket::errorOccurred, this, [this](QAbstractSocket::SocketError error) {
        if (error == QAbstractSocket::ConnectionRefusedError)
            handleTargetReachable();
    });
    const QHostAddress address = m_targetsToProbe[m_schedule.currentAddressIndex()].address;
    m_health.recordAttempt(address.toString(), m_self.clock.now());
    socket->connectToHost(address, m_masterPort);
    updateAlarm();
}

void AddressProbe::handleTargetReachable()
{
    closeOldestAttempts(0);
    m_health.recordAnswer(m_targetsToProbe[m_schedule.currentAddressIndex()].address.toString());
    const control::ProbeRow before = m_schedule.lastMeasuredDowntime();
    scheduleAttempt(m_schedule.recordAnswerAndGetDelay(m_self.clock.now()));
    updateAlarm();
    if (m_schedule.lastMeasuredDowntime() != before)
        Q_EMIT resultChanged();
}

void AddressProbe::closeOldestAttempts(std::size_t keepCount)
{
    for (; m_attemptSockets.size() > keepCount; m_attemptSockets.pop_front()) {
        m_attemptSockets.front()->disconnect(this);
        m_attemptSockets.front()->deleteLater();
    }
}

/// Returns true if only a network problem can explain why a virtual IP does not answer. That is the
/// case if the master is alive, has the same virtual IP configured, and reports its driver as
/// healthy.
bool AddressProbe::isNetworkPathAtFault(const Target &target, Instant silentSince) const
{
    const HeardPeer *master = m_peers.find(m_master);
    if (master == nullptr || master->detail.pause.on)
        return false;
    const bool isAlive = std::max(master->statusReceivedAt, master->heartbeatAt) > silentSince + 2s
        || m_self.clock.now() - silentSince > m_self.config.timing.failoverWithin + 2s;
    return isAlive
        && std::ranges::any_of(master->detail.drivers, [&target](const control::DriverRow &row) {
               const auto written = row.keys.find(target.configKey);
               return row.name == target.driverName && row.isUp() && row.healthy
                   && written != row.keys.end() && written->second == target.virtualIpChecksum;
           });
}

bool AddressProbe::isProviderMovingAddress() const
{
    const HeardPeer *master = m_peers.find(m_master);
    return master != nullptr
        && std::ranges::any_of(master->detail.drivers, [this](const control::DriverRow &row) {
               if (row.state != u"starting")
                   return false;
               const auto *driver
                   = findBy(m_self.config.drivers, &drivers::DriverConfig::name, row.name);
               return driver && driver->type->directsClients(driver->own);
           });
}

void AddressProbe::updateAlarm()
{
    if (isProviderMovingAddress())
        m_providerMoveEndsAt = m_self.clock.now() + kProviderMoveGrace;
    const QString code = u"address-unreachable"_s;
    const std::optional<Instant> since = m_isProbing ? m_schedule.unansweredSince() : std::nullopt;
    const bool isRaised = since && m_self.clock.now() >= m_providerMoveEndsAt
        && isNetworkPathAtFault(m_targetsToProbe[m_schedule.currentAddressIndex()], *since);
    const QString master = text(m_master);
    m_alarms.clearWhere(
        code, [&](const QString &machine) { return !isRaised || machine != master; });
    if (!isRaised)
        return;
    const Target &target = m_targetsToProbe[m_schedule.currentAddressIndex()];
    if (!target.tunnel.isEmpty()) {
        m_alarms.set(true, code, master,
            {u"%1 has the virtual IP %2, but %3 gets no answer from that address through "
             u"the tunnel %4. A tunnel has no ARP, so it does not learn that the address "
             u"has moved; WireGuard sends it to the one peer whose AllowedIPs contain it"_s.arg(
                 master, target.address.toString(), m_self.id(), target.tunnel),
                u"use a dns driver instead, or put the address on a layer-2 network, such as "
                u"VXLAN over the tunnel"_s});
        return;
    }
    m_alarms.set(true, code, master,
        {u"%1 has the virtual IP %2, but %3 gets no answer from that address, so "
         u"clients probably get none either"_s.arg(master,
             m_targetsToProbe[m_schedule.currentAddressIndex()].address.toString(), m_self.id()),
            withManualPath(
                u"check that the firewall of %1 allows the service's ports and port %3 at this "
                u"address, and that %1 and %2 have a link to the clients' network. Otherwise "
                u"the network probably filters ARP or ties the address to one server, as most "
                u"hosting providers do: move the address with the provider's API "
                u"(/usr/share/doc/clustd/PROVIDERS.md)"_s)
                .arg(master, m_self.id(), QString::number(m_masterPort))});
}

} // namespace clustd::node
