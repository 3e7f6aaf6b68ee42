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
/// A slow link drops much of a burst of resets, so they are repeated at 5,000 a second.
constexpr std::chrono::milliseconds kRepeatDelay{200};
constexpr std::chrono::milliseconds kRepeatInterval{10};
constexpr int kRepeatBatchMax = 50;
constexpr std::size_t kSegmentsBetweenReads = 64;

/// Returns the client's socket if the client runs on this machine.
std::optional<TcpSocketState> findOwnClient(const TcpConnection &connection)
{
    return TcpSockets().find(connection.reversed(), 0);
}

} // namespace

ConnectionRefuser::ConnectionRefuser(QObject *parent)
    : QObject(parent)
    , m_tap(this)
    , m_repeatTimer(this)
    , m_announcementTimer(this)
    , m_closeTimer(this)
{
    connect(&m_tap, &SegmentTap::captured, this, &ConnectionRefuser::handle);
    connect(&m_tap, &SegmentTap::claimed, this, [this](const IpAddress &address, int index) {
        const auto watched = m_watched.find(address);
        if (watched != m_watched.end() && watched->second.held->interface.index == index
            && watched->second.held->state == HeldAddresses::State::Removed)
            release(watched->second);
    });
    connect(&m_repeatTimer, &QTimer::timeout, this, &ConnectionRefuser::repeatResets);
    m_announcementTimer.setSingleShot(true);
    m_announcementTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_announcementTimer, &QTimer::timeout, this, &ConnectionRefuser::releaseAll);
    m_closeTimer.setSingleShot(true);
    connect(&m_closeTimer, &QTimer::timeout, this, [this] {
        m_tap.close();
        m_sender = {};
        m_watched.clear();
        m_records.clear();
        m_unrepeated.clear();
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

void ConnectionRefuser::forget(const HeldAddresses &held)
{
    for (const IpAddress &address : held.addresses) {
        const auto watched = m_watched.find(address);
        if (watched == m_watched.end())
            continue;
        release(watched->second);
        m_watched.erase(watched);
        std::erase_if(
            m_records, [&address](const auto &one) { return one.first.server == address; });
    }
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
    // A packet passes each layer of a bond or a VLAN, and only an outgoing one passes the top
    // first.
    auto recorded = m_records.find(connection);
    const bool isNew = recorded == m_records.end();
    const int expected = isNew ? 0 : recorded->second.path.interface;
    if (path.interface != expected
        && (isFromClient ? path.interface != watched.held->interface.index : !isNew))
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
    }
    const bool isTickle = segment.sequence == 0 && segment.acknowledgement == 0;
    if (kind != TH_ACK || isTickle || (isNew && m_records.size() >= kConnectionsMax))
        return;
    recorded = m_records.try_emplace(
        recorded, connection, ConnectionRecord(segment, isFromClient), path);
    recorded->second.record.note(segment, isFromClient, clusterNow());
    // During a drain, a client's segments come from the new master, which is no way back.
    if (!isFromClient)
        recorded->second.path = path;
    else if (recorded->second.isReset
        || (watched.isFinished && watched.isReleased && watched.remaining.contains(connection)))
        reset(connection);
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
    const ConnectionRecord *record = find(connection);
    m_sender.sendToClient(
        record != nullptr ? record->keepalive() : TcpSegment{connection, TH_SYN | TH_ACK},
        interface);
}

const ConnectionRecord *ConnectionRefuser::find(const TcpConnection &connection) const
{
    const auto recorded = m_records.find(connection);
    return recorded != m_records.end() ? &recorded->second.record : nullptr;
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
    if (const auto recorded = m_records.find(connection); recorded != m_records.end()) {
        if (!std::exchange(recorded->second.isReset, true))
            m_unrepeated.push_back(connection);
        if (!m_unrepeated.empty() && !m_repeatTimer.isActive())
            m_repeatTimer.start(kRepeatDelay);
        for (const TcpSegment &segment : recorded->second.record.resetsForClient())
            m_tap.sendToClient(segment, recorded->second.path);
    } else if (const auto client = findOwnClient(connection)) {
        TcpSockets().destroy(client->socket);
    }
}

void ConnectionRefuser::repeatResets()
{
    for (int i = 0; i < kRepeatBatchMax && !m_unrepeated.empty(); ++i, m_unrepeated.pop_front()) {
        const auto recorded = m_records.find(m_unrepeated.front());
        if (recorded != m_records.end() && recorded->second.isReset)
            reset(recorded->first);
    }
    if (m_unrepeated.empty())
        m_repeatTimer.stop();
    else
        m_repeatTimer.start(kRepeatInterval);
}

bool ConnectionRefuser::deferReset(const TcpConnection &connection, bool closesService)
{
    const auto watched = m_watched.find(connection.server);
    const ConnectionRecord *record = find(connection);
    if (watched == m_watched.end() || (record == nullptr && !findOwnClient(connection)))
        return false;
    watched->second.remaining.insert(connection);
    // An IPv4 socket falls silent with its address, but an IPv6 socket would still send its reset.
    if (closesService && connection.server.isV6() && record != nullptr)
        m_sender.sendToService(record->resetForService(), watched->second.held->interface.index);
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
