#include "node/state/connection_relay.h"

#include "link/tcp_socket.h"

#include <algorithm>

namespace clustd::node {

namespace {

constexpr std::size_t kInformedSuccessorsMax = 3;
constexpr std::chrono::milliseconds kPieceInterval{5};
/// A link's queue counts as empty with this much in flight, because the receiver may delay the
/// acknowledgement of its last segments for 40 ms.
constexpr qint64 kUnacknowledgedBytesMax = qint64{2} * link::kSegmentMax;

} // namespace

ConnectionRelay::ConnectionRelay(const OwnMachine &self, mesh::Mesh &mesh, const Peers &peers,
    const mastership::ElectionLoop &election, mastership::Services &services)
    : m_self(self)
    , m_mesh(mesh)
    , m_peers(peers)
    , m_election(election)
    , m_services(services)
    , m_sendTimer(this)
{
    m_sendTimer.setSingleShot(true);
    connect(&m_sendTimer, &QTimer::timeout, this, &ConnectionRelay::sendPieces);
    connect(&services, &mastership::Services::said, this, &ConnectionRelay::handleReport);
    connect(&mesh, &mesh::Mesh::peerContent, this, &ConnectionRelay::handleContent);
    connect(&mesh, &mesh::Mesh::peerUp, this, &ConnectionRelay::resendAll);
    connect(&mesh, &mesh::Mesh::peerRelinked, this, &ConnectionRelay::resendAll);
    connect(&mesh, &mesh::Mesh::peerRecovered, this, &ConnectionRelay::resendAll);
}

void ConnectionRelay::beginTenure(Term token)
{
    m_token = token;
    m_inherited = m_table;
    m_inheritedBacklog = {m_inherited.nonEmptyPages()};
    m_isTableOwn = false;
    m_receivers.clear();
    m_sendTimer.stop();
    sendPieces();
}

void ConnectionRelay::updateReceivers()
{
    const election::Situation situation = m_election.situation();
    if (!m_isTableOwn)
        return;
    std::vector<NodeId> wanted;
    if (situation.phase == election::Phase::Starting || situation.phase == election::Phase::Active)
        wanted = likelySuccessors();
    else if (situation.master && situation.master != m_self.nodeId())
        wanted = {*situation.master}; // It may not have been among the likely successors.
    else
        return;
    std::erase_if(m_receivers, [&wanted](const auto &receiver) {
        return std::ranges::count(wanted, receiver.first) == 0;
    });
    for (const NodeId &machine : wanted)
        m_receivers.try_emplace(machine, Table::Backlog{Table::PageSet().set()});
    sendPieces();
}

/// The order of succession changes with the replicas' positions. Except for the first, the present
/// receivers are therefore preferred. A machine that cannot take over now may do so in a moment.
std::vector<NodeId> ConnectionRelay::likelySuccessors() const
{
    std::vector<NodeId> ranked;
    for (const election::Successor &successor : m_election.succession())
        ranked.push_back(successor.id);
    if (!ranked.empty())
        std::stable_partition(ranked.begin() + 1, ranked.end(),
            [this](const NodeId &machine) { return m_receivers.contains(machine); });
    for (const auto &[machine, peer] : m_peers.all()) {
        if (peer.detailReceivedAt && peer.detail.role != u"witness"
            && std::ranges::count(ranked, machine) == 0)
            ranked.push_back(machine);
    }
    std::erase_if(ranked, [this](const NodeId &machine) {
        return !m_mesh.isUp(machine) || !m_peers.counts({machine, {}});
    });
    ranked.resize(std::min(ranked.size(), kInformedSuccessorsMax));
    return ranked;
}

void ConnectionRelay::handleReport(const drivers::News &news)
{
    const auto *report = drivers::newsOf<drivers::ConnectionsChanged>(news);
    if (report == nullptr)
        return;
    const Table::PageSet changed = m_table.update(Table::pagesIn(report->piece));
    for (auto &[machine, backlog] : m_receivers)
        backlog.pages |= changed;
    m_services.tell(drivers::ReadConnections{});
    if (std::exchange(m_isTableOwn, true))
        sendPieces();
    else
        updateReceivers();
}

void ConnectionRelay::handleContent(
    const election::NodeIncarnation &peer, const wire::Content &content)
{
    const auto *message = std::get_if<wire::Connections>(&content);
    if (message == nullptr || !m_peers.counts(peer))
        return;
    const election::Situation situation = m_election.situation();
    const std::vector<Table::Page> pages = Table::pagesIn(message->piece);
    if (situation.phase != election::Phase::None) {
        // The previous master lists its last connections only after it has stopped.
        m_inheritedBacklog.pages |= m_inherited.update(pages);
        sendPieces();
    } else if (!situation.master || situation.master == peer.machine
        || situation.master == m_self.nodeId()) {
        m_table.update(pages);
        m_isTableOwn = false;
        m_receivers.clear();
    }
}

/// Pieces that were on their way over the previous link may be lost.
void ConnectionRelay::resendAll(const election::NodeIncarnation &peer)
{
    if (const auto receiver = m_receivers.find(peer.machine); receiver != m_receivers.end()) {
        receiver->second.pages.set();
        m_sendTimer.start(kPieceInterval);
    }
}

/// Sends one piece to each receiver whose queue is empty, so a heartbeat waits behind one at most.
void ConnectionRelay::sendPieces()
{
    if (m_sendTimer.isActive())
        return;
    if (m_inheritedBacklog.pages.any()) {
        m_services.tell(drivers::WakeClients{m_token, m_inherited.takePiece(m_inheritedBacklog)});
        m_sendTimer.start(kPieceInterval);
    }
    for (auto &[machine, backlog] : m_receivers) {
        if (backlog.pages.none() || !m_mesh.isUp(machine))
            continue;
        if (m_mesh.queued({machine, {}}) <= kUnacknowledgedBytesMax)
            m_mesh.send({machine, {}}, wire::Connections{m_table.takePiece(backlog)});
        m_sendTimer.start(kPieceInterval);
    }
}

} // namespace clustd::node
