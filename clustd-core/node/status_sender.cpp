#include "node/status_sender.h"

#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

namespace {
constexpr auto kDetailInterval = 5s;
}

StatusSender::StatusSender(
    const OwnMachine &self, mesh::Mesh &mesh, std::function<PeerDetail()> detail)
    : m_self(self)
    , m_mesh(mesh)
    , m_makeDetail(std::move(detail))
{
}

void StatusSender::send(const election::NodeIncarnation &to, const election::NodeStatus &status)
{
    wire::NodeStatusMessage message{status, {}};
    const Instant now = m_self.clock.now();
    const auto sent = m_detailSentAt.find(to.machine);
    if (sent == m_detailSentAt.end() || now - sent->second >= kDetailInterval) {
        message.detail = detail(now);
        // Add the current time only now, because the cached status details may be up to one
        // heartbeat interval old.
        message.detail->insert(QLatin1StringView("clock_ms"), QDateTime::currentMSecsSinceEpoch());
    }
    if (m_mesh.send(to, message) && message.detail)
        m_detailSentAt[to.machine] = now;
}

void StatusSender::renew()
{
    m_detailSentAt.clear();
    m_detail.reset();
}

const QCborMap &StatusSender::detail(Instant now)
{
    if (!m_detail || now - m_detailBuiltAt >= m_self.config.timing.heartbeat) {
        m_detail = toCbor(m_makeDetail(), QDateTime::currentDateTimeUtc());
        m_detailBuiltAt = now;
    }
    return *m_detail;
}

} // namespace clustd::node
