#include "node/status_sender.h"

#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

namespace {
constexpr auto kPeerDetailSendInterval = 5s;
}

StatusSender::StatusSender(
    const OwnMachine &self, mesh::Mesh &mesh, std::function<PeerDetail()> detail)
    : m_self(self)
    , m_mesh(mesh)
    , m_buildPeerDetail(std::move(detail))
{
}

void StatusSender::send(const election::NodeIncarnation &to, const election::NodeStatus &status)
{
    wire::NodeStatusMessage message{status, {}};
    const Instant now = m_self.clock.now();
    const auto sent = m_peerDetailSentAt.find(to.machine);
    if (sent == m_peerDetailSentAt.end() || now - sent->second >= kPeerDetailSendInterval) {
        message.detail = cachedPeerDetail(now);
        // Add the current time only now, because the cached status details may be up to one
        // heartbeat interval old.
        message.detail->insert(QLatin1StringView("clock_ms"), QDateTime::currentMSecsSinceEpoch());
    }
    if (m_mesh.send(to, message) && message.detail)
        m_peerDetailSentAt[to.machine] = now;
}

void StatusSender::renew()
{
    m_peerDetailSentAt.clear();
    m_cachedPeerDetail.reset();
}

const QCborMap &StatusSender::cachedPeerDetail(Instant now)
{
    if (!m_cachedPeerDetail || now - m_peerDetailBuiltAt >= m_self.config.timing.heartbeat) {
        m_cachedPeerDetail = toCbor(m_buildPeerDetail(), QDateTime::currentDateTimeUtc());
        m_peerDetailBuiltAt = now;
    }
    return *m_cachedPeerDetail;
}

} // namespace clustd::node
