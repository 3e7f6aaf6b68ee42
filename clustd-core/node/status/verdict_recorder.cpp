#include "node/status/verdict_recorder.h"

#include "control/diagnosis.h"

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

bool recordsVerdict(const control::ClusterStatus &status)
{
    if (status.hearsay || (status.master && !control::isMasterLost(status)))
        return status.master == status.self;
    // A daemon that has just started has not heard of the master yet.
    const auto first = std::ranges::find_if(status.nodes, [](const control::NodeRow &node) {
        return node.isReachable() && node.state != u"starting";
    });
    return first != status.nodes.end() && first->id == status.self;
}

} // namespace

std::optional<QCborMap> VerdictRecorder::update(const control::ClusterStatus &status, Instant now)
{
    if (!recordsVerdict(status)) {
        reset();
        return std::nullopt;
    }
    QCborMap detail = control::verdictEventDetail(status);
    // The texts may contain figures that change all the time. Each tenure gets a verdict.
    QCborMap essence = detail;
    essence.remove(u"cause"_s);
    essence.remove(u"remedy"_s);
    essence.remove(u"unserved_ms"_s);
    if (!status.active)
        essence.remove(u"can_lose"_s);
    essence[u"token"_s] = qint64(status.token);
    if (m_recorded == essence)
        return std::nullopt;
    // A follower that comes and goes must not flood the journal. An outage is never delayed.
    const bool isServed = control::verdictOf(status) <= control::Verdict::Paused;
    if (isServed && now < m_quietUntil)
        return std::nullopt;
    m_quietUntil = isServed ? now + std::chrono::seconds(2) : now;
    m_recorded = essence;
    return detail;
}

} // namespace clustd::node
