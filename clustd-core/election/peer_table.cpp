#include "election/peer_table.h"

#include <algorithm>

namespace clustd::election {
namespace {

template <typename Peers> auto position(Peers &peers, const NodeId &id)
{
    return std::lower_bound(peers.begin(), peers.end(), id,
        [](const Peer &peer, const NodeId &wanted) { return peer.id < wanted; });
}

Standing standing(const Peer &peer)
{
    return {peer.id, peer.priority, peer.service};
}

} // namespace

std::vector<NodeId> PeerTable::keepOnly(const std::vector<NodeId> &members)
{
    std::vector<NodeId> gone;
    std::erase_if(m_peers, [&](const Peer &peer) {
        const bool isGone = std::find(members.begin(), members.end(), peer.id) == members.end();
        if (isGone)
            gone.push_back(peer.id);
        return isGone;
    });
    for (const NodeId &id : members)
        add(id);
    return gone;
}

Peer *PeerTable::add(const NodeId &id)
{
    const auto at = position(m_peers, id);
    if (at != m_peers.end() && at->id == id)
        return &*at;
    if (m_peers.size() >= m_sizeMax)
        return nullptr;
    Peer peer;
    peer.id = id;
    return &*m_peers.insert(at, std::move(peer));
}

Peer *PeerTable::find(const NodeId &id)
{
    const auto at = position(m_peers, id);
    return at != m_peers.end() && at->id == id ? &*at : nullptr;
}

const Peer *PeerTable::find(const NodeId &id) const
{
    const auto at = position(m_peers, id);
    return at != m_peers.end() && at->id == id ? &*at : nullptr;
}

bool PeerTable::precedes(const Peer &peer, const Standing &self) const
{
    ServiceRecord record = peer.service;
    if (!record.data)
        record.data = self.record.data;
    // D1 comes before a failed check. With five voters, older data could otherwise win.
    if (record.data != self.record.data
        && (!peer.canServe() || self.record.lastRun == LastRun::CannotStart))
        return record.data > self.record.data;
    return comesBefore({peer.id, peer.priority, record}, self, m_workedIn);
}

std::size_t PeerTable::rankOf(const Standing &self, Duration span, Instant now) const
{
    return std::size_t(std::count_if(m_peers.begin(), m_peers.end(), [&](const Peer &peer) {
        return peer.isEligible && peer.isHeardWithin(span, now) && precedes(peer, self);
    }));
}

const Peer *PeerTable::firstEligible(Duration span, Instant now) const
{
    const Peer *first = nullptr;
    for (const Peer &peer : m_peers) {
        if (peer.isEligible && peer.isHeardWithin(span, now)
            && (!first || comesBefore(standing(peer), standing(*first), m_workedIn)))
            first = &peer;
    }
    return first;
}

std::vector<const Peer *> PeerTable::eligible(Duration span, Instant now) const
{
    std::vector<const Peer *> result;
    for (const Peer &peer : m_peers) {
        if (peer.isEligible && peer.isHeardWithin(span, now))
            result.push_back(&peer);
    }
    std::sort(result.begin(), result.end(), [this](const Peer *a, const Peer *b) {
        return comesBefore(standing(*a), standing(*b), m_workedIn);
    });
    return result;
}

Instant PeerTable::nextSilence(Duration span, Instant now) const
{
    Instant next = kNever;
    for (const Peer &peer : m_peers) {
        if (peer.isEligible && peer.isHeardWithin(span, now))
            next = std::min(next, peer.lastSign() + span + Duration(1));
    }
    return next;
}

} // namespace clustd::election
