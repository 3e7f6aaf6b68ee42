#pragma once

#include "drivers/vip/clients/held_addresses.h"
#include "drivers/vip/clients/segment_sender.h"
#include "drivers/vip/clients/tcp_sockets.h"
#include "util/instant.h"

#include <QObject>
#include <QTimer>

#include <deque>
#include <set>

namespace clustd::drivers {

/// Wakes the clients of the previous master, during one tenure.
///
/// A *tickle* is an empty segment with wrong sequence numbers. The client answers it with the right
/// ones (RFC 5961, 4.2), and this machine's kernel then resets the connection, which it does not
/// know. The tickle is a SYN-ACK, because a Linux NAT drops a plain ACK outside its window.
/// But Linux 5 answers only about 1,000 of those a second, so every other tickle of a host with
/// many connections is a plain ACK.
///
/// The list comes from the daemon, which is not trusted. The limits of this class bound the packets
/// that a hijacked daemon can cause (docs/SECURITY.md).
///
/// Thread: the ClientWorker's. Errors: ignored; the client then waits for its own timeout.
class ClientWaker : public QObject
{
    Q_OBJECT
public:
    /// @param held outlives this object
    /// @param followsOtherMaster false if this machine was also the previous master
    ClientWaker(const AddressesByDriver &held, bool followsOtherMaster);

    void add(const std::vector<TcpConnection> &connections);
    /// Starts the 10 s in which tickles are sent. Call it only once.
    void begin();
    /// The connections that have not had their first tickle.
    [[nodiscard]] std::vector<TcpConnection> waiting() const;
    /// Sends one tickle at once.
    void send(const TcpConnection &connection, int interface, bool isPlainAck = false);
    /// Sends one tickle to each client on this machine or behind it. The kernel drops what the
    /// previous master sends them, because its source is now an address of this machine.
    void wakeOwnClients();

private:
    struct Tickle
    {
        TcpConnection connection;
        Instant dueAt{};
        bool isOfBusyHost = false;
        std::uint8_t rejectedAnswers = 0; ///< By a socket of this machine.
        std::optional<std::uint32_t> segmentsReceived = {}; ///< By it, before the last tickle.
    };
    static constexpr std::size_t kRoundCount = 4;

    void sendDueTickles();
    [[nodiscard]] bool isDead(const TcpSocketState &state, Tickle &tickle, bool isLastRound) const;
    void end();

    const AddressesByDriver &m_held;
    const bool m_followsOtherMaster;
    const Instant m_tenureBeganAt;
    std::set<TcpConnection> m_added;
    std::map<IpAddress, int> m_addedByClient;
    std::array<std::deque<Tickle>, kRoundCount> m_rounds; ///< Each is ordered by time.
    SegmentSender m_sender;
    Instant m_endsAt = kNever;
    QTimer m_batchTimer;
};

} // namespace clustd::drivers
