#include "node/health/link_measurements.h"

#include "node/node_text.h"
#include "util/find_by.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;

namespace {

/// Estimates the limit of an earlier release from its promise, which also grows with F.
Duration estimateRoundTripMax(const HeardPeer &peer, const election::Timing &own)
{
    const Duration promise = peer.status.pace ? peer.status.pace->promise : own.promise;
    return own.roundTripMax() / 1000
        * (std::min(promise, election::kPromiseMax) * 1000 / own.promise);
}

Duration smoothedRoundTrip(const HeardPeer &from, const QString &to)
{
    const control::LinkRow *link = findBy(from.detail.links, &control::LinkRow::to, to);
    return reportedRoundTrip(link != nullptr ? link->rttUs : 0);
}

} // namespace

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
    std::vector<std::pair<SlowLinks::Machine, const HeardPeer *>> earlierReleases;
    for (const mesh::PeerView &peer : peers.machinesWithLinkState()) {
        if (!peers.isUp(peer.id))
            continue;
        SlowLinks::Machine machine{text(peer.id), own.roundTripMax,
            peer.ready && peer.ready->role == u"witness", isVoter(peer.id)};
        const HeardPeer *heard = peers.find(peer.id);
        const bool hasDetail
            = heard && heard->detailReceivedAt && heard->incarnation == peer.incarnation;
        if (hasDetail && heard->detail.roundTripMaxUs > 0) {
            machine.roundTripMax = reportedRoundTrip(heard->detail.roundTripMaxUs);
        } else if (hasDetail) {
            machine.roundTripMax = estimateRoundTripMax(*heard, timing);
            // The master needs no pre-vote to keep its lease.
            machine.hasShortPreVote = !view.master || view.master->machine != peer.id;
            // A stalled machine inflates only the time that the other end measures.
            for (const auto &[other, otherHeard] : earlierReleases)
                links.push_back({machine, other,
                    std::min(smoothedRoundTrip(*heard, other.id),
                        smoothedRoundTrip(*otherHeard, machine.id)),
                    true});
            earlierReleases.emplace_back(machine, heard);
        }
        links.push_back({own, machine, peer.shortestRtt});
    }
    return links;
}

} // namespace clustd::node
