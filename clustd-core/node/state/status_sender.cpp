#include "node/state/status_sender.h"

#include "wire/codec.h"

#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

namespace {
constexpr auto kPeerDetailSendInterval = 5s;
constexpr auto kClockAgeMax = 5ms;
} // namespace

StatusSender::StatusSender(
    const OwnMachine &self, mesh::Mesh &mesh, std::function<PeerDetail()> detail)
    : m_self(self)
    , m_mesh(mesh)
    , m_buildOwnDetail(std::move(detail))
{
    // The last detail may have been lost with the old link, or dropped there as outdated.
    const auto resend = [this](const election::NodeIncarnation &peer) { renewFor(peer.machine); };
    connect(&mesh, &mesh::Mesh::peerRelinked, this, resend);
    connect(&mesh, &mesh::Mesh::peerRecovered, this, resend);
}

void StatusSender::send(const election::NodeIncarnation &to, const election::NodeStatus &status)
{
    const Instant now = m_self.clock.now();
    const auto sent = m_ownDetailSentAt.find(to.machine);
    if (sent != m_ownDetailSentAt.end() && now - sent->second < kPeerDetailSendInterval) {
        if (!m_plain || m_plain->status != status)
            m_plain = Encoding{status, {wire::encode(wire::NodeStatusMessage{status, {}})}, now};
        m_mesh.send(to, m_plain->message);
        return;
    }
    if (!m_detailed || m_detailed->status != status || now - m_detailed->at > kClockAgeMax) {
        wire::NodeStatusMessage message{status, cachedOwnDetail(now)};
        // Add the current time only now, because the cached status details may be up to one
        // heartbeat interval old.
        message.detail->insert(QLatin1StringView("clock_ms"), QDateTime::currentMSecsSinceEpoch());
        m_detailed = Encoding{status, {wire::encode(message)}, now};
    }
    if (m_mesh.send(to, m_detailed->message))
        m_ownDetailSentAt[to.machine] = now;
}

void StatusSender::renew()
{
    m_ownDetailSentAt.clear();
    m_cachedOwnDetail.reset();
    m_detailed.reset();
}

const QCborMap &StatusSender::cachedOwnDetail(Instant now)
{
    if (!m_cachedOwnDetail || now - m_ownDetailBuiltAt >= m_self.config.timing.heartbeat) {
        m_cachedOwnDetail = toCbor(m_buildOwnDetail(), QDateTime::currentDateTimeUtc());
        m_ownDetailBuiltAt = now;
    }
    return *m_cachedOwnDetail;
}

} // namespace clustd::node
