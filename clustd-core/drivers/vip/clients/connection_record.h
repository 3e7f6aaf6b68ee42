#pragma once

#include "drivers/vip/clients/tcp_segment.h"
#include "util/instant.h"

namespace clustd::drivers {

/// Follows the captured segments of one connection, so that clustd can probe or reset it without
/// its socket. It is pure.
class ConnectionRecord
{
public:
    /// Call note() for @p first too.
    ConnectionRecord(const TcpSegment &first, bool isFromClient);

    void note(const TcpSegment &segment, bool isFromClient, Instant now);

    /// Returns a segment that the client must answer, and that changes nothing.
    [[nodiscard]] TcpSegment keepalive() const;
    /// The number of a reset must be exact, and the data in flight may or may not have arrived, so
    /// there can be two.
    [[nodiscard]] std::vector<TcpSegment> resetsForClient() const;
    [[nodiscard]] TcpSegment resetForService() const;

    /// Counts the segments of this machine.
    [[nodiscard]] std::uint64_t sentCount() const { return m_sentCount; }
    /// Whether the client has repeated its data for a second, and this machine has not answered.
    [[nodiscard]] bool isClientStuck(Instant now) const;
    /// Whether this machine has sent nothing but the same data for a second.
    [[nodiscard]] bool isServiceStuck() const;

private:
    /// Follows the data that one end sends, and notices if it only repeats them.
    struct SentData
    {
        std::optional<std::uint32_t> sequence;
        int repetitions = 0;
        Instant firstRepetitionAt{};
        Instant lastRepetitionAt{};

        void note(const TcpSegment &segment, Instant now);
    };

    TcpSegment
        m_ack; ///< This machine's ACK, with the highest number that the client has confirmed.
    std::uint32_t m_sentEnd; ///< The sequence number after all that this machine has sent.
    std::uint64_t m_sentCount = 0;
    SentData m_ofClient; ///< It is cleared when this machine acknowledges them, or has no window.
    SentData m_ofService;
};

} // namespace clustd::drivers
