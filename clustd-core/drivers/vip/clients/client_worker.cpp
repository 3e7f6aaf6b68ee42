#include "drivers/vip/clients/client_worker.h"

#include <QThread>

#include <iterator>

namespace clustd::drivers {

namespace {

/// This leaves a second to list a connection and to send it, before it is two seconds old.
constexpr std::chrono::milliseconds kConnectionScanInterval{1000};
/// The alarm ends well below the limit, so that a load near the limit raises it only once.
constexpr std::size_t kConnectionsEndingAlarm = kConnectionsMax * 8 / 10;
/// A successor usually has the address by then. The full refusal would delay every restart.
constexpr std::chrono::milliseconds kRefusalAtShutdown{500};
constexpr std::size_t kResetsBetweenReads = 64;
constexpr std::chrono::milliseconds kScanSharingDuration{100};

std::vector<TcpSocket> socketsAt(const HeldAddresses &held, const std::vector<TcpSocket> &sockets)
{
    std::vector<TcpSocket> found;
    std::ranges::copy_if(sockets, std::back_inserter(found),
        [&held](const TcpSocket &socket) { return held.contains(socket.connection.server); });
    return found;
}

} // namespace

ClientWorker::ClientWorker()
    : m_finishTimer(this)
    , m_refuser(this)
    , m_drains(m_held, m_refuser, this)
    , m_scanTimer(this)
{
    m_finishTimer.setSingleShot(true);
    connect(&m_finishTimer, &QTimer::timeout, this, &ClientWorker::finishMoves);
    m_scanTimer.setTimerType(Qt::PreciseTimer);
    m_scanTimer.setInterval(kConnectionScanInterval);
    connect(&m_scanTimer, &QTimer::timeout, this, &ClientWorker::scan);
    connect(&m_drains, &Drains::forwardingEnded, this, &ClientWorker::beginWaking);
    connect(&m_drains, &Drains::connectionsFound, this, [this](const auto &connections) {
        m_tenure.released.insert(m_tenure.released.end(), connections.begin(), connections.end());
        publish();
    });
}

void ClientWorker::enterTenure(Term token)
{
    if (m_tenure.waker && m_tenure.token == token)
        return;
    const bool followsOtherMaster = !m_tenure.isOwn || token.value() > m_tenure.token.value() + 1;
    m_tenure = {.token = token, .waker = std::make_unique<ClientWaker>(m_held, followsOtherMaster)};
    m_backlog = {};
}

void ClientWorker::hold(const SharedAddresses &held)
{
    finishMoves();
    m_drains.cancelOutgoing(held->driver);
    m_refuser.forget(*held);
    m_movingSocketsExpiry = {};
    enterTenure(held->token);
    m_tenure.isOwn = true;
    std::erase_if(m_tenure.released,
        [&held](const TcpConnection &connection) { return held->contains(connection.server); });
    if (held->isTracked)
        m_held[held->driver] = held;
    else if (m_held.erase(held->driver) > 0)
        scan();
    if (!m_held.empty() && !m_scanTimer.isActive())
        m_scanTimer.start();
}

void ClientWorker::beginMove(
    const SharedAddresses &held, const PlannedMove &move, QDeadlineTimer deadline)
{
    if (move.drain > Duration::zero()) {
        m_tenure.scanner.distrustPorts();
        scan();
        if (m_drains.beginOutgoing(held, m_tenure.scanner, move.drain, deadline))
            return;
    }
    m_moves[held->driver] = {held, held->isTracked && move.isCertain, move.awaitsAnnouncement};
    if (held->isTracked && m_movingSocketsExpiry.hasExpired()) {
        // The refuser comes first, so that it sees every connection that the scan misses.
        m_refuser.watch(m_held);
        m_tenure.scanner.distrustPorts();
        m_movingSockets = scan();
        m_movingSocketsExpiry.setRemainingTime(kScanSharingDuration);
    }
    m_refuser.watch({{held->driver, held}});
    m_refuser.refuse(*held, move.databasePorts);
    if (!held->isTracked)
        return;
    // The successor tickles these clients too, in case a reset is lost.
    retainConnections(*held);
    if (!move.isCertain)
        return;
    const std::vector<TcpSocket> sockets = socketsAt(*held, m_movingSockets);
    if (move.awaitsAnnouncement)
        m_refuser.record(connectionsOf(sockets), *held, deadline);
    resetConnections(sockets, m_moves[held->driver], HeldAddresses::State::Held);
}

/// Destroys @p sockets as long as the addresses have @p state. A service that is told of an error
/// may drop the data that it has yet to process, so a socket with such data stays. Its client gets
/// a tickle, whose answer lets the refuser reset the client alone.
void ClientWorker::resetConnections(
    const std::vector<TcpSocket> &sockets, const Move &move, HeldAddresses::State state)
{
    const bool isHeld = state == HeldAddresses::State::Held;
    TcpSockets kernel;
    for (std::size_t i = 0; i < sockets.size() && move.held->state == state; ++i) {
        if (i % kResetsBetweenReads == 0)
            m_refuser.readPackets();
        const TcpConnection &connection = sockets[i].connection;
        const auto found = kernel.find(connection, int(sockets[i].boundInterface));
        const bool hasInput = found && found->hasInput;
        if (isHeld && move.awaitsAnnouncement
            && m_refuser.deferReset(connection, found && !hasInput))
            continue;
        if (hasInput && isHeld)
            m_tenure.waker->send(connection, move.held->interface.index);
        else if (!hasInput && kernel.destroy(sockets[i]) == EOPNOTSUPP)
            return;
    }
}

void ClientWorker::release(const SharedAddresses &held)
{
    if (auto move = m_moves.extract(held->driver)) {
        m_removed.insert(std::move(move));
        m_quitDeadline.setRemainingTime(kRefusalAtShutdown);
        if (!m_finishTimer.isActive())
            m_finishTimer.start(kScanSharingDuration);
    } else {
        forget(*held);
    }
    if (std::ranges::all_of(
            m_held, [this](const auto &one) { return m_removed.contains(one.first); }))
        finishMoves();
    m_drains.checkIncoming();
}

void ClientWorker::finishMoves()
{
    m_finishTimer.stop();
    const bool isAnyTracked = std::ranges::any_of(
        m_removed, [](const auto &one) { return one.second.held->isTracked; });
    const std::vector<TcpSocket> sockets = isAnyTracked ? scan() : std::vector<TcpSocket>();
    for (const auto &[driver, move] : std::exchange(m_removed, {})) {
        const auto remaining
            = move.resetsConnections ? socketsAt(*move.held, sockets) : std::vector<TcpSocket>();
        m_refuser.finish(*move.held, connectionsOf(remaining), move.awaitsAnnouncement);
        // The service would otherwise keep them open, and wait for them when it stops.
        resetConnections(remaining, move, HeldAddresses::State::Removed);
        forget(*move.held);
    }
}

void ClientWorker::forget(const HeldAddresses &held)
{
    retainConnections(held);
    m_held.erase(held.driver);
    if (m_held.empty()) {
        m_movingSockets = std::vector<TcpSocket>();
        m_scanTimer.stop();
        setLimitExceeded(false);
    }
}

void ClientWorker::quitAfterMove()
{
    m_drains.abortOutgoing(QStringLiteral("clustd exits on the old master"));
    QTimer::singleShot(int(m_quitDeadline.remainingTime()), this, [this] {
        if (m_refuser.isWaiting())
            m_quitDeadline.setRemainingTime(kScanSharingDuration);
        m_quitDeadline.hasExpired() ? thread()->quit() : quitAfterMove();
    });
}

void ClientWorker::addClientsToWake(Term token, const QByteArray &piece)
{
    // Only a start can replace a tenure that holds addresses, so its limits cannot be renewed.
    if (m_held.empty())
        enterTenure(token);
    if (m_tenure.token == token)
        m_tenure.waker->add(connectionsIn(piece));
}

void ClientWorker::wakeClients()
{
    if (m_held.empty() || std::exchange(m_tenure.hasServed, true))
        return;
    beginWaking();
    m_tenure.waker->wakeOwnClients();
    scan(); // The service may close its ports before the first regular scan.
}

/// During a drain, the clients of the previous master still have working connections.
void ClientWorker::beginWaking()
{
    if (m_tenure.hasServed && !m_held.empty() && !m_drains.isForwarding()
        && !std::exchange(m_tenure.isWaking, true))
        m_tenure.waker->begin();
}

std::vector<TcpSocket> ClientWorker::scan()
{
    ConnectionScanner::Scan found = m_tenure.scanner.scan(m_held);
    m_tenure.listed = found.connections();
    if (!found.isComplete || m_tenure.listed.size() < kConnectionsEndingAlarm)
        setLimitExceeded(!found.isComplete);
    if (m_held.empty())
        m_scanTimer.stop();
    publish();
    return std::move(found.sockets);
}

void ClientWorker::retainConnections(const HeldAddresses &held)
{
    for (const TcpConnection &connection : std::exchange(m_tenure.listed, {})) {
        if (!held.contains(connection.server))
            m_tenure.listed.push_back(connection);
        else if (m_tenure.released.size() < kConnectionsMax)
            m_tenure.released.push_back(connection);
    }
}

/// The list includes the clients that this master has yet to wake, because its start may fail.
void ClientWorker::publish()
{
    std::vector<TcpConnection> connections = m_tenure.listed;
    const auto append = [&connections](const std::vector<TcpConnection> &more) {
        const std::size_t count = std::min(more.size(), kConnectionsMax - connections.size());
        std::copy_n(more.begin(), count, std::back_inserter(connections));
    };
    append(m_tenure.released);
    append(m_tenure.waker->waiting());
    if (!connections.empty() || !m_isTableEmpty) {
        m_isTableEmpty = connections.empty();
        m_backlog.pages |= m_table.update(toPages(std::move(connections)));
    }
    if (!std::exchange(m_tenure.hasPublished, true))
        m_backlog.pages.set(); // The daemon has the table of the previous master.
    sendChanges();
}

void ClientWorker::requestChanges(bool isFirst)
{
    m_areChangesRequested = true;
    if (isFirst && !m_held.empty() && m_tenure.hasPublished)
        m_backlog.pages.set();
    sendChanges();
}

void ClientWorker::sendChanges()
{
    if (m_backlog.pages.any() && std::exchange(m_areChangesRequested, false))
        Q_EMIT connectionsChanged(m_table.takePiece(m_backlog));
}

void ClientWorker::setLimitExceeded(bool isExceeded)
{
    if (std::exchange(m_isLimitExceeded, isExceeded) != isExceeded)
        Q_EMIT limitChanged(isExceeded);
}

} // namespace clustd::drivers
