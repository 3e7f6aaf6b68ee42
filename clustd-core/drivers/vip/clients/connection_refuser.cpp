#include "drivers/vip/clients/connection_refuser.h"

#include "drivers/vip/clients/tcp_sockets.h"
#include "util/clock.h"

#include <chrono>
#include <ranges>
#include <utility>

#include <netinet/tcp.h>

namespace clustd::drivers {

namespace {

constexpr std::chrono::seconds kRefusalDuration{3};
/// A machine that forwards packets may be the clients' route to the next master, so it must not
/// refuse for long. It may also drop them, as Docker's firewall does, so it must refuse at first.
constexpr std::chrono::milliseconds kRouterRefusalDuration{250};
/// finish() comes up to 100 ms after the removal, so no client waits for more than a second.
constexpr std::chrono::milliseconds kAnnouncementTimeout{850};
/// A busy kernel answers a segment only after the call that has sent it.
constexpr std::chrono::milliseconds kRecordTimeout{50};
constexpr std::chrono::seconds kStuckDuration{1};
constexpr std::size_t kSegmentsBetweenReads = 64;

/// Sequence numbers wrap around.
bool isAfter(std::uint32_t one, std::uint32_t other)
{
    return std::int32_t(one - other) > 0;
}

/// Returns the client's socket if the client runs on this machine.
std::optional<TcpSocketState> findOwnClient(const TcpConnection &connection)
{
    return TcpSockets().find(connection.reversed(), 0);
}

} // namespace

ConnectionRefuser::ConnectionRefuser(QObject *parent)
    : QObject(parent)
    , m_tap(this)
    , m_announcementTimer(this)
    , m_closeTimer(this)
{
    connect(&m_tap, &SegmentTap::captured, this, &ConnectionRefuser::handle);
    connect(&m_tap, &SegmentTap::claimed, this, [this](const IpAddress &address, int interface) {
        const auto watched = m_watched.find(address);
        if (watched != m_watched.end()
            && watched->second.held->interface.index
                == interface && watched->second.held->state == HeldAddresses::State::Removed)
            release(watched->second);
    });
    m_announcementTimer.setSingleShot(true);
    m_announcementTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_announcementTimer, &QTimer::timeout, this, &ConnectionRefuser::releaseAll);
    m_closeTimer.setSingleShot(true);
    connect(&m_closeTimer, &QTimer::timeout, this, [this] {
        m_tap.close();
        m_sender = {};
        m_watched.clear();
        m_records.clear();
        m_hasWaitedInVain = false;
    });
}

ConnectionRefuser::~ConnectionRefuser()
{
    releaseAll();
}

void ConnectionRefuser::watch(const AddressesByDriver &drivers)
{
    m_closeTimer.start(kRefusalDuration);
    bool hasChanged = false;
    for (const auto &[driver, held] : drivers) {
        for (const IpAddress &address : held->addresses) {
            if (!held->interface.mac || m_watched[address].held == held)
                continue;
            m_watched[address] = {held};
            hasChanged = true;
        }
    }
    if (hasChanged)
        m_tap.listen(std::ranges::to<std::vector>(std::views::keys(m_watched)));
}

void ConnectionRefuser::refuse(const HeldAddresses &held, const std::set<std::uint16_t> &ports)
{
    for (const IpAddress &address : held.addresses) {
        if (const auto watched = m_watched.find(address); watched != m_watched.end())
            watched->second.refusedPorts = ports;
    }
}

// ---- recording

void ConnectionRefuser::handle(
    const TcpSegment &segment, bool isFromClient, const SegmentTap::Path &path)
{
    const TcpConnection &connection = segment.connection;
    const auto found = m_watched.find(connection.server);
    if (found == m_watched.end())
        return;
    Watched &watched = found->second;
    // A packet passes each layer of a bond or a VLAN, and an outgoing one passes the top first. A
    // record keeps its interface, because a later route may lead nowhere.
    const auto record = m_records.find(connection);
    const bool isOnRecordedPath
        = record != m_records.end() ? record->second.path.interface == path.interface : !isFromClient;
    if (!isOnRecordedPath && !(isFromClient && path.interface == watched.held->interface.index))
        return;
    const int kind = segment.flags & (TH_SYN | TH_ACK | TH_RST);
    if (isFromClient && kind == TH_SYN) {
        // The client has reused its port, so its next segments belong to another connection.
        m_records.erase(connection);
        watched.remaining.erase(connection);
        watched.lastSynAt = clusterNow();
        if (watched.held->state == HeldAddresses::State::Removed
            && watched.refusedPorts.contains(connection.serverPort)
            && !watched.refusalDeadline.hasExpired())
            m_tap.sendToClient({connection, TH_RST | TH_ACK, 0, segment.sequence + 1}, path);
    } else if (kind == TH_ACK) {
        update(segment, isFromClient, path);
        const auto updated = m_records.find(connection);
        const bool isDue
            = watched.isFinished && watched.isReleased && watched.remaining.contains(connection);
        if (isFromClient && updated != m_records.end() && (isDue || updated->second.isReset))
            reset(connection);
    }
}

void ConnectionRefuser::update(
    const TcpSegment &segment, bool isFromClient, const SegmentTap::Path &path)
{
    const TcpConnection &connection = segment.connection;
    const bool isTickle = segment.sequence == 0 && segment.acknowledgement == 0;
    if (isTickle || (m_records.size() >= kConnectionsMax && !m_records.contains(connection)))
        return;
    // During a drain, a client's later segments come from the new master, which is no way back.
    const std::uint32_t ownSequence = isFromClient ? segment.acknowledgement : segment.sequence;
    Record &record
        = m_records
              .try_emplace(connection,
                  TcpSegment{connection, TH_ACK, ownSequence, segment.sequence}, path, ownSequence)
              .first->second;
    const auto advance = [](std::uint32_t &number, std::uint32_t to) {
        number = isAfter(to, number) ? to : number;
    };
    if (isFromClient) {
        advance(record.next.sequence, ownSequence);
        advance(record.sentEnd, ownSequence);
        record.ofClient.note(segment);
        return;
    }
    record.next = {connection, TH_ACK, record.next.sequence, segment.acknowledgement,
        segment.window, segment.timestamps};
    advance(record.sentEnd, segment.sequence + segment.length + (segment.flags & TH_FIN));
    record.path = path;
    ++record.sentCount;
    record.ofService.note(segment);
    if (segment.window == 0
        || isAfter(segment.acknowledgement, record.ofClient.sequence.value_or(0)))
        record.ofClient = {};
}

void ConnectionRefuser::SentData::note(const TcpSegment &segment)
{
    if (segment.length == 0)
        return;
    const auto previous = std::exchange(sequence, segment.sequence);
    repetitions = previous && !isAfter(segment.sequence, *previous) ? repetitions + 1 : 0;
    lastRepetitionAt = clusterNow();
    if (repetitions <= 1)
        firstRepetitionAt = lastRepetitionAt;
}

void ConnectionRefuser::record(const std::vector<TcpConnection> &connections,
    const HeldAddresses &held, QDeadlineTimer deadline)
{
    if (!held.interface.mac)
        return;
    for (std::size_t i = 0; i < connections.size(); ++i) {
        if (i % kSegmentsBetweenReads == 0)
            readPackets();
        if (held.state != HeldAddresses::State::Held || deadline.hasExpired())
            return;
        provokeService(connections[i], held.interface.index);
    }
    readPackets();
    deadline = std::min(deadline, QDeadlineTimer(kRecordTimeout));
    for (const TcpConnection &connection : connections) {
        while (!m_records.contains(connection) && !findOwnClient(connection)) {
            m_hasWaitedInVain = m_hasWaitedInVain || !m_tap.awaitPackets(deadline);
            if (m_hasWaitedInVain)
                return;
        }
    }
}

/// A strict firewall would drop any other wrong segment, and a NAT would not translate it.
void ConnectionRefuser::provokeService(const TcpConnection &connection, int interface)
{
    m_sender.sendToService({connection, TH_SYN}, interface);
}

void ConnectionRefuser::provokeClient(const TcpConnection &connection, int interface)
{
    TcpSegment segment{connection, TH_SYN | TH_ACK};
    if (const auto record = m_records.find(connection); record != m_records.end()) {
        segment = record->second.next;
        --segment.sequence;
    }
    m_sender.sendToClient(segment, interface);
}

std::uint64_t ConnectionRefuser::sentCount(const TcpConnection &connection) const
{
    const auto record = m_records.find(connection);
    return record != m_records.end() ? record->second.sentCount : 0;
}

/// If this machine's answers were never seen, they may take another interface.
bool ConnectionRefuser::isClientStuck(const TcpConnection &connection) const
{
    const auto record = m_records.find(connection);
    if (record == m_records.end() || record->second.sentCount == 0)
        return false;
    const SentData &data = record->second.ofClient;
    return data.repetitions >= 2 && clusterNow() - data.firstRepetitionAt >= kStuckDuration;
}

/// A captured ACK may never reach the service, so only a further repetition proves the fault.
bool ConnectionRefuser::isServiceStuck(const TcpConnection &connection) const
{
    const auto record = m_records.find(connection);
    const SentData data = record != m_records.end() ? record->second.ofService : SentData();
    return data.repetitions >= 3
        && data.lastRepetitionAt - data.firstRepetitionAt >= kStuckDuration;
}

Instant ConnectionRefuser::lastSynAt(const HeldAddresses &held) const
{
    Instant last{};
    for (const auto &[address, watched] : m_watched) {
        if (watched.held.get() == &held)
            last = std::max(last, watched.lastSynAt);
    }
    return last;
}

// ---- resetting

void ConnectionRefuser::reset(const TcpConnection &connection)
{
    if (const auto record = m_records.find(connection); record != m_records.end()) {
        record->second.isReset = true;
        // The number must be exact, and the data in flight may or may not have arrived.
        for (const std::uint32_t sequence :
            std::set{record->second.sentEnd, record->second.next.sequence})
            m_tap.sendToClient({connection, TH_RST, sequence}, record->second.path);
    } else if (const auto client = findOwnClient(connection)) {
        TcpSockets().destroy(client->socket);
    }
}

bool ConnectionRefuser::deferReset(const TcpConnection &connection, bool closesService)
{
    const auto watched = m_watched.find(connection.server);
    const auto record = m_records.find(connection);
    if (watched == m_watched.end() || (record == m_records.end() && !findOwnClient(connection)))
        return false;
    watched->second.remaining.insert(connection);
    // An IPv4 socket falls silent with its address, but an IPv6 socket would still send its reset.
    if (closesService && connection.server.isV6() && record != m_records.end())
        m_sender.sendToService({connection, TH_RST, record->second.next.acknowledgement},
            record->second.path.interface);
    return true;
}

void ConnectionRefuser::finish(
    const HeldAddresses &held, const std::vector<TcpConnection> &remaining, bool awaitsAnnouncement)
{
    readPackets();
    for (const TcpConnection &connection : remaining) {
        if (const auto watched = m_watched.find(connection.server); watched != m_watched.end())
            watched->second.remaining.insert(connection);
    }
    for (auto &[address, watched] : m_watched) {
        if (watched.held.get() != &held || held.state != HeldAddresses::State::Removed)
            continue;
        if (!watched.refusedPorts.empty())
            watched.refusalDeadline.setRemainingTime(isForwarding(held.interface, address.isV6())
                    ? kRouterRefusalDuration
                    : kRefusalDuration);
        watched.isFinished = true;
        if (std::exchange(watched.isReleased, false) || !awaitsAnnouncement)
            release(watched);
    }
    if (!m_announcementTimer.isActive())
        m_announcementTimer.start(kAnnouncementTimeout);
    m_closeTimer.start(kRefusalDuration);
}

bool ConnectionRefuser::isWaiting() const
{
    return std::ranges::any_of(std::views::values(m_watched), [](const Watched &watched) {
        return watched.isFinished && !watched.isReleased && !watched.remaining.empty();
    });
}

void ConnectionRefuser::release(Watched &watched)
{
    if (!std::exchange(watched.isReleased, true) && watched.isFinished) {
        for (const TcpConnection &connection : watched.remaining)
            reset(connection);
    }
}

void ConnectionRefuser::releaseAll()
{
    for (auto &[address, watched] : m_watched) {
        if (watched.isFinished)
            release(watched);
    }
}

} // namespace clustd::drivers
