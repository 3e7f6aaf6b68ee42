#include "drivers/vip/clients/connection_record.h"

#include <utility>

#include <netinet/tcp.h>

namespace clustd::drivers {

namespace {

constexpr std::chrono::seconds kStuckDuration{1};

/// Sequence numbers wrap around.
bool isAfter(std::uint32_t one, std::uint32_t other)
{
    return std::int32_t(one - other) > 0;
}

void advanceSequence(std::uint32_t &number, std::uint32_t to)
{
    if (isAfter(to, number))
        number = to;
}

} // namespace

ConnectionRecord::ConnectionRecord(const TcpSegment &first, bool isFromClient)
    : m_ack{first.connection, TH_ACK, isFromClient ? first.acknowledgement : first.sequence,
        first.sequence}
    , m_sentEnd(m_ack.sequence)
{
}

void ConnectionRecord::note(const TcpSegment &segment, bool isFromClient, Instant now)
{
    if (isFromClient) {
        advanceSequence(m_ack.sequence, segment.acknowledgement);
        advanceSequence(m_sentEnd, segment.acknowledgement);
        return m_ofClient.note(segment, now);
    }
    m_ack.acknowledgement = segment.acknowledgement;
    m_ack.window = segment.window;
    m_ack.timestamps = segment.timestamps;
    advanceSequence(m_sentEnd, segment.sequence + segment.length + (segment.flags & TH_FIN));
    ++m_sentCount;
    m_ofService.note(segment, now);
    if (segment.window == 0 || isAfter(segment.acknowledgement, m_ofClient.sequence.value_or(0)))
        m_ofClient = {};
}

void ConnectionRecord::SentData::note(const TcpSegment &segment, Instant now)
{
    if (segment.length == 0)
        return;
    const auto previous = std::exchange(sequence, segment.sequence);
    repetitions = previous && !isAfter(segment.sequence, *previous) ? repetitions + 1 : 0;
    lastRepetitionAt = now;
    if (repetitions <= 1)
        firstRepetitionAt = now;
}

TcpSegment ConnectionRecord::keepalive() const
{
    TcpSegment segment = m_ack;
    --segment.sequence;
    return segment;
}

std::vector<TcpSegment> ConnectionRecord::resetsForClient() const
{
    std::vector<TcpSegment> resets{{m_ack.connection, TH_RST, m_sentEnd}};
    if (m_ack.sequence != m_sentEnd)
        resets.push_back({m_ack.connection, TH_RST, m_ack.sequence});
    return resets;
}

TcpSegment ConnectionRecord::resetForService() const
{
    return {m_ack.connection, TH_RST, m_ack.acknowledgement};
}

/// If this machine's answers were never captured, they may take a tunnel.
bool ConnectionRecord::isClientStuck(Instant now) const
{
    return m_sentCount > 0 && m_ofClient.repetitions >= 2
        && now - m_ofClient.firstRepetitionAt >= kStuckDuration;
}

/// A captured ACK may never reach the service, so only a further repetition proves the fault.
bool ConnectionRecord::isServiceStuck() const
{
    return m_ofService.repetitions >= 3
        && m_ofService.lastRepetitionAt - m_ofService.firstRepetitionAt >= kStuckDuration;
}

} // namespace clustd::drivers
