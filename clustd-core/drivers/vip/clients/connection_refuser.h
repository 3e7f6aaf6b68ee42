#pragma once

#include "drivers/vip/clients/connection_record.h"
#include "drivers/vip/clients/held_addresses.h"
#include "drivers/vip/clients/segment_sender.h"
#include "drivers/vip/clients/segment_tap.h"

#include <QTimer>

#include <deque>
#include <set>

namespace clustd::drivers {

/// Resets clients (RFC 9293, 3.10.7.1) during a drain, and for a few seconds after the removal of a
/// virtual IP. Their sockets may be unable to send by then, so the refuser records their sequence
/// numbers and next hops beforehand.
///
/// A client that is reset before the next master announces the address would send its SYN to this
/// machine, and repeat it only after a second. The refuser therefore waits for that announcement.
///
/// It refuses new connections only at the ports of a database, which has stopped before. The kernel
/// drops any other SYN.
///
/// It never claims the address, and leaves no state in the kernel, so it needs no fencing. All
/// drivers share it, because closing a packet socket blocks for about 10 ms.
/// Thread: the ClientWorker's. Errors: ignored; clients then wait for a tickle.
class ConnectionRefuser : public QObject
{
    Q_OBJECT
public:
    explicit ConnectionRefuser(QObject *parent);
    /// Sends the resets that are still waiting.
    ~ConnectionRefuser() override;

    /// Records the segments of the addresses of @p drivers for the next few seconds.
    void watch(const AddressesByDriver &drivers);
    /// This machine has the addresses @p held again. Its records of them may be outdated.
    void forget(const HeldAddresses &held);
    /// Refuses new connections to @p ports as soon as the watched addresses @p held are removed.
    void refuse(const HeldAddresses &held, const std::set<std::uint16_t> &ports);
    /// Handles the packets that are waiting. A long job must call this now and then.
    void readPackets() { m_tap.readPackets(); }

    /// Makes this machine's end of each connection speak, so that idle ones are recorded too. It
    /// stops at @p deadline, or when the driver removes the addresses.
    void record(const std::vector<TcpConnection> &connections, const HeldAddresses &held,
        QDeadlineTimer deadline);
    /// Makes this machine's end of one connection send an ACK (RFC 5961, 4.2).
    void provokeService(const TcpConnection &connection, int interface);
    /// Makes the client send an ACK, with a keepalive, or with a tickle if nothing is recorded.
    void provokeClient(const TcpConnection &connection, int interface);
    /// Returns null if no segment of @p connection has been captured.
    [[nodiscard]] const ConnectionRecord *find(const TcpConnection &connection) const;
    /// Returns when a client has last asked this machine for a new connection to @p held.
    [[nodiscard]] Instant lastSynAt(const HeldAddresses &held) const;

    /// Resets the client's end at once, again a little later, and whenever the client speaks.
    void reset(const TcpConnection &connection);
    /// Leaves the reset of the client's end to finish(). Returns false if that is impossible.
    /// @param closesService whether the service's end may be closed without telling the client
    [[nodiscard]] bool deferReset(const TcpConnection &connection, bool closesService);
    /// Resets @p remaining and the deferred connections, and begins the last seconds. Call it after
    /// the removal of @p held.
    /// @param awaitsAnnouncement whether the resets wait for a successor, for a second at most
    void finish(const HeldAddresses &held, const std::vector<TcpConnection> &remaining,
        bool awaitsAnnouncement);
    [[nodiscard]] bool isWaiting() const;

private:
    struct Watched
    {
        SharedAddresses held;
        std::set<std::uint16_t> refusedPorts = {};
        QDeadlineTimer refusalDeadline{QDeadlineTimer::Forever};
        std::set<TcpConnection> remaining = {};
        Instant lastSynAt{};
        bool isFinished = false;
        bool isReleased = false; ///< The resets no longer wait.
    };
    struct Recorded
    {
        ConnectionRecord record;
        /// It never changes to another interface, because a later route may lead nowhere.
        SegmentTap::Path path;
        bool isReset = false;
    };

    void handle(const TcpSegment &segment, bool isFromClient, const SegmentTap::Path &path);
    void release(Watched &watched);
    void releaseAll();
    void repeatResets();

    SegmentTap m_tap;
    SegmentSender m_sender;
    std::map<IpAddress, Watched> m_watched;
    std::map<TcpConnection, Recorded> m_records;
    bool m_hasWaitedInVain = false; ///< The other drivers of this move then wait for no record.
    std::deque<TcpConnection> m_unrepeated; ///< Their clients have had only one reset.
    QTimer m_repeatTimer;
    QTimer m_announcementTimer;
    QTimer m_closeTimer;
};

} // namespace clustd::drivers
