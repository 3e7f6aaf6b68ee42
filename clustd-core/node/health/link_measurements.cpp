#include "node/health/link_measurements.h"

#include "node/node_text.h"

#include <algorithm>
#include <chrono>

namespace clustd::node {

using namespace std::chrono_literals;

Duration reportedRoundTrip(std::int64_t microseconds)
{
    return std::clamp<std::chrono::microseconds>(microseconds * 1us, 0us, 1h);
}

std::vector<SlowLinks::Measurement> collectLinkMeasurements(
    const OwnMachine &self, const Peers &peers, const election::View &view)
{
    const election::Timing &timing = self.config.timing;
    const auto isVoter = [&view](const NodeId &id) { return !view.set || view.set->contains(id); };
    const SlowLinks::Machine own{
        self.id(), timing.roundTripMax(), self.isWitness(), isVoter(self.nodeId())};
    std::vector<SlowLinks::Measurement> links;
    for (const mesh::PeerView &peer : peers.machinesWithLinkState()) {
        if (!peers.isUp(peer.id))
            continue;
        SlowLinks::Machine machine{text(peer.id), own.roundTripMax,
            peer.ready && peer.ready->role == u"witness", isVoter(peer.id)};
        const HeardPeer *heard = peers.find(peer.id);
        const bool hasDetail
            = heard && heard->detailReceivedAt && heard->incarnation == peer.incarnation;
        if (hasDetail && heard->detail.roundTripMaxUs > 0)
            machine.roundTripMax = reportedRoundTrip(heard->detail.roundTripMaxUs);
        links.push_back({own, machine, peer.shortestRtt});
    }
    return links;
}

} // namespace clustd::node
