#include "node/state/drain_relay.h"

#include <algorithm>
#include <array>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using drivers::DrainMessage;

namespace {

constexpr std::chrono::milliseconds kDrainUpdateInterval{100};
/// A driver that a reload has removed does not report the end of its drain.
constexpr Duration kDrainReportLifetime = 2 * drivers::kDrainSilenceTimeout;
/// The names on the wire, in the order of DrainMessage::Kind.
constexpr std::array kDrainStateNames{"draining"_L1, "forwarding"_L1, "ended"_L1};

} // namespace

DrainRelay::DrainRelay(const OwnMachine &self, mesh::Mesh &mesh, const Peers &peers,
    const mastership::ElectionLoop &election, mastership::Services &services,
    std::function<bool()> isHealthy)
    : m_self(self)
    , m_mesh(mesh)
    , m_peers(peers)
    , m_election(election)
    , m_services(services)
    , m_isHealthy(std::move(isHealthy))
    , m_updateTimer(this)
{
    m_updateTimer.setSingleShot(true);
    connect(&m_updateTimer, &QTimer::timeout, this, &DrainRelay::update);
    connect(&services, &mastership::Services::said, this, &DrainRelay::handleReport);
    connect(&mesh, &mesh::Mesh::peerContent, this, &DrainRelay::handleContent);
    // The offer may have been lost with the old link, and the successor does not wait for the next.
    const auto resendOffers = [this] {
        for (const auto &[driver, drain] : m_drains) {
            if (drain.last.kind == DrainMessage::Kind::Draining)
                send(drain.last);
        }
    };
    connect(&mesh, &mesh::Mesh::peerRelinked, this, resendOffers);
    connect(&mesh, &mesh::Mesh::peerRecovered, this, resendOffers);
}

void DrainRelay::awaitEnd(Duration patience, const std::function<void()> &then)
{
    if (!holdsMoves())
        return then();
    m_waiters.push_back({m_self.clock.now() + patience, then});
}

Duration DrainRelay::drainMaxFor(const election::ServiceCommand &stop) const
{
    if (!stop.isVoluntary || !m_isHealthy())
        return Duration::zero();
    const Instant now = m_self.clock.now();
    return std::max<Duration>(
        m_shutdownBeganAt.value_or(now) + drivers::kDrainDurationMax - now, Duration::zero());
}

void DrainRelay::beginShutdown()
{
    m_shutdownBeganAt = m_shutdownBeganAt.value_or(m_self.clock.now());
}

void DrainRelay::abort(const QString &why)
{
    for (const auto &[driver, drain] : m_drains) {
        if (drain.last.kind == DrainMessage::Kind::Draining)
            m_services.tell(DrainMessage{.driver = driver, .token = drain.last.token, .why = why});
    }
}

void DrainRelay::handleReport(const drivers::News &news)
{
    const auto *message = drivers::newsOf<DrainMessage>(news);
    if (message == nullptr)
        return;
    send(*message);
    if (message->kind != DrainMessage::Kind::Ended)
        m_drains[message->driver] = {*message, m_self.clock.now()};
    else if (const auto drain = m_drains.find(message->driver);
             drain != m_drains.end() && drain->second.last.token == message->token)
        m_drains.erase(drain);
    if (m_election.situation().phase == election::Phase::Fencing)
        abort(u"the old master is being fenced"_s);
    else if (!m_isHealthy())
        abort(u"a service or a check fails on the old master"_s);
    update();
}

/// The old master sends to all machines until it knows its successor.
void DrainRelay::send(const DrainMessage &message)
{
    const std::optional<NodeId> master = m_election.situation().master;
    const bool isToAll = message.kind == DrainMessage::Kind::Ended
        || (message.kind == DrainMessage::Kind::Draining && (!master || master == m_self.nodeId()));
    const std::optional<NodeId> receiver
        = message.kind == DrainMessage::Kind::Draining ? master : m_oldMaster;
    const wire::Drain content{kDrainStateNames.at(std::size_t(message.kind)), message.driver,
        message.token, message.mac, message.remaining, message.arrived, message.why};
    for (const auto &[machine, peer] : m_peers.all()) {
        if ((isToAll || machine == receiver) && m_mesh.isUp(machine))
            m_mesh.send({machine, {}}, content);
    }
}

/// An old master that leaves the cluster ceases to be a member during its drain.
void DrainRelay::handleContent(const election::NodeIncarnation &peer, const wire::Content &content)
{
    const auto *message = std::get_if<wire::Drain>(&content);
    if (message == nullptr
        || !(m_peers.counts(peer) || (isActive() && peer.machine == m_oldMaster)))
        return;
    const auto *const name = std::ranges::find(kDrainStateNames, message->state);
    if (name == kDrainStateNames.end())
        return;
    const auto kind = DrainMessage::Kind(name - kDrainStateNames.begin());
    if (kind == DrainMessage::Kind::Draining)
        m_oldMaster = peer.machine;
    m_services.tell(DrainMessage{kind, message->driver, message->token, message->mac,
        message->remaining, message->arrived, message->why});
}

void DrainRelay::update()
{
    const Instant now = m_self.clock.now();
    std::erase_if(m_drains,
        [now](const auto &entry) { return now - entry.second.sentAt > kDrainReportLifetime; });
    if (isActive())
        m_updateTimer.start(kDrainUpdateInterval);
    if (std::exchange(m_wasActive, isActive()) != isActive())
        Q_EMIT changed();
    for (const Waiter &waiter : std::exchange(m_waiters, {})) {
        if (holdsMoves() && now < waiter.until)
            m_waiters.push_back(waiter);
        else
            waiter.then();
    }
}

} // namespace clustd::node
