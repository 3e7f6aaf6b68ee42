#include "drivers/vip/drain/connection_judge.h"

#include "util/clock.h"

#include <utility>

namespace clustd::drivers {

namespace {

/// Linux answers one probe in 500 ms, so these give a client three chances within 1.4 s.
constexpr int kUnansweredProbesMax = 7;
/// A round examines this many connections, beside those that are in doubt.
constexpr std::size_t kBatchSize = 5000;
/// So many probes at once may exceed a router's queue, or a kernel's limit for one second.
constexpr std::size_t kBurstProbesMin = 50;
constexpr std::size_t kRoundsPerSecond = 5;
/// That is for the first probe and for one reply. A client that is always late must not count.
constexpr int kLateAnswersMax = 2;

} // namespace

ConnectionJudge::ConnectionJudge(ConnectionRefuser &refuser, int interface)
    : m_refuser(refuser)
    , m_interface(interface)
{
}

std::vector<TcpConnection> ConnectionJudge::findBroken(
    const std::vector<TcpSocket> &sockets, const std::vector<TcpConnection> &translated)
{
    m_batchCount = (sockets.size() + translated.size()) / kBatchSize + 1;
    m_wasBurst = std::exchange(m_probeCount, 0) >= kBurstProbesMin;
    std::vector<TcpConnection> broken;
    const auto hasFailed = [this](const TcpConnection &connection) {
        const auto trial = m_trials.find(connection);
        const ConnectionRecord *record = m_refuser.find(connection);
        return (record != nullptr && record->isClientStuck(clusterNow()))
            || (trial != m_trials.end() && trial->second.probes > kUnansweredProbesMax
                && m_round > m_patientUntil);
    };
    TcpSockets kernel;
    std::size_t index = 0;
    for (const TcpSocket &socket : sockets) {
        const TcpConnection &connection = socket.connection;
        const auto state = isDue(connection, index++)
            ? kernel.find(connection, int(socket.boundInterface))
            : std::nullopt;
        if (state && state->progress && needsProbe(connection, *state->progress, state->awaitsAck))
            m_refuser.provokeClient(connection, m_interface);
        if (hasFailed(connection))
            broken.push_back(connection);
    }
    // A NAT would not translate a keepalive, so the test is whether the service's ACK gets out.
    for (const TcpConnection &connection : translated) {
        const ConnectionRecord *record = m_refuser.find(connection);
        if (record == nullptr || record->sentCount() == 0)
            continue;
        if (isDue(connection, index++) && needsProbe(connection, record->sentCount(), false))
            m_refuser.provokeService(connection, m_interface);
        if (hasFailed(connection) || record->isServiceStuck())
            broken.push_back(connection);
    }
    ++m_round;
    return broken;
}

bool ConnectionJudge::isDue(const TcpConnection &connection, std::size_t index) const
{
    const auto trial = m_trials.find(connection);
    return index / kBatchSize == m_round % m_batchCount
        || (trial != m_trials.end() && trial->second.probes > 0);
}

bool ConnectionJudge::needsProbe(
    const TcpConnection &connection, std::uint64_t progress, bool awaitsAck)
{
    if (m_trials.size() >= kConnectionsMax && !m_trials.contains(connection))
        return false;
    Trial &trial = m_trials.try_emplace(connection, progress).first->second;
    if (trial.progress != progress) {
        // Probes are being lost while the path works, so the silence of others proves nothing yet.
        if (m_wasBurst && trial.probes > 1 && ++trial.lateAnswers <= kLateAnswersMax)
            m_patientUntil = m_round + kRoundsPerSecond;
        trial = {progress, 0, true, trial.lateAnswers};
        return false;
    }
    trial.probes = awaitsAck || !trial.hasWorked ? trial.probes + 1 : 0;
    m_probeCount += trial.probes > 0 ? 1 : 0;
    return trial.probes > 0;
}

} // namespace clustd::drivers
