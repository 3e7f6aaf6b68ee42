#pragma once

#include "drivers/contract/drain_message.h"
#include "drivers/vip/clients/connection_scanner.h"
#include "drivers/vip/drain/connection_judge.h"
#include "drivers/vip/drain/drain_footprint.h"

namespace clustd::drivers {

inline constexpr QStringView kWhyBroken
    = u"clients no longer answered; they may have gone or run on the new master, or a firewall or "
      u"a lost route on the old master may block them";

/// The old master's side of a drain. It keeps one driver's addresses on `lo`, so that their
/// connections continue, and watches these connections.
///
/// Thread: the ClientWorker's. Errors: texts that say why the drain must end; empty if it need not.
class OutgoingDrain
{
public:
    /// @param scanner the tenure's, which knows the ports of the service
    /// @param refuser outlives this object
    OutgoingDrain(const SharedAddresses &held, ConnectionScanner scanner,
        ConnectionRefuser &refuser, Duration duration);

    /// Call it before the driver removes its addresses.
    [[nodiscard]] QString begin(QDeadlineTimer deadline);
    /// Renews the addresses, and resets the connections that have broken. Call it every 200 ms.
    [[nodiscard]] QString poll();
    void recordReply();
    /// Resets the remaining connections, and removes the addresses.
    void end();

    /// Whether the deadline has passed, or no connection is left and no client asks for a new one.
    [[nodiscard]] bool isOver() const;
    [[nodiscard]] Term token() const { return m_held->token; }
    [[nodiscard]] DrainMessage message() const;
    [[nodiscard]] qint64 connectionCount() const { return m_connectionCount; }
    /// Includes brokenCount(), the connections that were reset because they no longer worked.
    [[nodiscard]] qint64 resetCount() const { return m_resetCount; }
    [[nodiscard]] qint64 brokenCount() const { return m_brokenCount; }
    [[nodiscard]] Duration duration() const { return m_duration; }
    [[nodiscard]] Duration elapsed() const;
    /// Returns the connections that have begun since the drain began, each only once.
    [[nodiscard]] std::vector<TcpConnection> takeNewConnections();

private:
    ConnectionScanner::Scan scan();
    void reset(const std::vector<TcpConnection> &connections);

    const SharedAddresses m_held;
    const AddressesByDriver m_addresses;
    const Duration m_duration;
    const Instant m_beganAt;
    ConnectionScanner m_scanner;
    ConnectionRefuser &m_refuser;
    ConnectionJudge m_judge;
    std::optional<DrainFootprint> m_footprint{std::in_place}; ///< Until end().
    std::set<TcpConnection> m_known;
    std::vector<TcpConnection> m_new;
    std::set<TcpConnection> m_reset; ///< The kernel may still list some of them.
    qint64 m_connectionCount = 0;
    qint64 m_resetCount = 0;
    qint64 m_brokenCount = 0;
    std::uint64_t m_arrived = 0;
    Instant m_heardAt = kNever; ///< The last reply of the new master, or else the end of begin().
    int m_replyCount = 0;
    Instant m_announcedAt = kNever;
};

} // namespace clustd::drivers
