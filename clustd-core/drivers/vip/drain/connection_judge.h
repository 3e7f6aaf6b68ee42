#pragma once

#include "drivers/vip/clients/connection_refuser.h"
#include "drivers/vip/clients/tcp_sockets.h"

namespace clustd::drivers {

/// Finds the connections of a drain that no longer work, whatever the cause.
///
/// Each connection must complete one round trip after the forwarding has begun. Later, only data
/// that stay unacknowledged cast doubt on it, so a pause of an idle client does no harm.
///
/// Thread: the ClientWorker's. Owner: OutgoingDrain.
class ConnectionJudge
{
public:
    /// @param refuser watches the connections; outlives this object
    ConnectionJudge(ConnectionRefuser &refuser, int interface);

    /// Probes the connections that are in doubt, and returns those that have failed. Call it every
    /// 200 ms. It counts these calls, so a stall of the caller condemns no connection.
    /// @param translated connections without a socket; see NatConnections
    [[nodiscard]] std::vector<TcpConnection> findBroken(
        const std::vector<TcpSocket> &sockets, const std::vector<TcpConnection> &translated);

private:
    struct Trial
    {
        std::uint64_t progress = 0; ///< It changes whenever the connection has worked.
        int probes = 0; ///< Since the last change.
        bool hasWorked = false;
        int lateAnswers = 0;
    };

    [[nodiscard]] bool isDue(const TcpConnection &connection, std::size_t index) const;
    [[nodiscard]] bool needsProbe(
        const TcpConnection &connection, std::uint64_t progress, bool awaitsAck);

    ConnectionRefuser &m_refuser;
    const int m_interface;
    std::map<TcpConnection, Trial> m_trials;
    std::size_t m_round = 0;
    std::size_t m_batchCount = 1;
    std::size_t m_probeCount = 0; ///< In this round.
    bool m_wasBurst = false; ///< In the previous round.
    std::size_t m_patientUntil = 0; ///< No connection fails by silence until after this round.
};

} // namespace clustd::drivers
