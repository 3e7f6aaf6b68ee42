// Reconnects quickly after a network outage. A stalled TCP connection resumes only at its next
// retransmission, and the interval between retransmissions doubles each time. The mesh therefore
// tries new connections in parallel with a stalled link, and the first one that succeeds replaces
// the link. This also helps when a firewall has lost its connection table.

#include "mesh/mesh_private.h"

#include <algorithm>

namespace clustd::mesh {

using link::Link;

void Mesh::Private::onStalled(const Link &link)
{
    const NodeId machine{link.peer().name};
    const auto peer = machines.find(machine);
    if (peer == machines.end() || writtenLink({machine, {}}) != &link)
        return;
    peer->second.rtt = link.roundTrip();
    peer->second.keyIndex = std::size_t(std::ranges::find_if(*keys, [&link](const auto &one) {
        return one.keyId() == link.peer().keyId;
    }) - keys->begin());
    const std::vector<MachineAddress> &entries = roster.roster().machines;
    for (std::size_t i = 0; i < targets.size(); ++i) {
        if (entries[i].id == machine && targets[i]->redialUntil == Instant{})
            targets[i]->redialUntil = clock.now() + config.fastRedialTime;
    }
    scheduleDials();
}

void Mesh::Private::updateRedialing(Target &target, const MachineAddress &entry, Instant now)
{
    for (const Target::Attempt &attempt : target.attempts) {
        if (now >= attempt.expiresAt)
            cancelIfUnanswered(attempt.link);
    }
    std::erase_if(target.attempts,
        [](const Target::Attempt &one) { return !one.link || !one.link->isOpening(); });
    if (!target.isRedialing())
        return;
    const auto peer = entry.id ? machines.find(*entry.id) : machines.end();
    if (isClosing || peer == machines.end() || now >= target.redialUntil)
        return endRedialing(target);
    if (!peer->second.links.empty() && !peer->second.links.back()->isStalled()) {
        endRedialing(target);
        // The next retransmission of its SYN would only create a duplicate link.
        cancelIfUnanswered(target.dialer->link());
    }
}

void Mesh::Private::redial(Target &target, const Peer &peer, Instant now)
{
    const Duration interval = std::max<Duration>(link::kFastRedialInterval, 2 * peer.rtt);
    target.redialAt = now + interval;
    link::Dialer::Settings settings = dialerSettings(target.uri);
    if (peer.keyIndex >= settings.credentials.size())
        return;
    if (!target.lastAddress.isNull())
        settings.uri.setHost(target.lastAddress.toString());
    link::refreshNeighbourCacheEntry(QHostAddress(settings.uri.host()));

    // The peer accepts only a limited number of concurrent handshakes from this machine. At that
    // limit, close the oldest attempt that is still waiting for its connection to open.
    if (target.attempts.size() >= std::size_t(link::kUnauthenticatedMaxPerMachine)) {
        const auto oldest = std::ranges::find_if(
            target.attempts, [](const Target::Attempt &one) { return one.link->isConnecting(); });
        if (oldest == target.attempts.end())
            return;
        oldest->link->close(crypto::CloseReason::GoingAway);
        target.attempts.erase(oldest);
    }
    auto *attempt = new Link(Link::ClientSide{settings.uri, settings.self,
                                 std::move(settings.credentials[peer.keyIndex]), settings.ready,
                                 settings.liveness, {}, settings.source},
        this, clock, this);
    watch(attempt, nullptr);
    // Stop the rapid reconnection attempts if the peer refuses one, because a refusal shows that
    // the network works again. The regular dialer then reports the refusal and retries with
    // back-off.
    connect(attempt, &Link::lost, target.dialer.get(),
        [this, &target](const link::Disconnection &ending) {
            if (ending.isRefusal())
                endRedialing(target);
        });
    target.attempts.push_back({attempt, now + link::kUnauthenticatedMaxPerMachine * interval});
    attempt->start();
}

void Mesh::Private::endRedialing(Target &target)
{
    target.redialUntil = {};
    // An accepted attempt continues, because the peer would report its end as a failed handshake.
    for (const Target::Attempt &attempt : target.attempts)
        cancelIfUnanswered(attempt.link);
}

void Mesh::Private::cancelIfUnanswered(Link *attempt)
{
    if (attempt == nullptr || !attempt->isUnanswered())
        return;
    if (const auto note = links.find(attempt); note != links.end())
        note->second.target = nullptr;
    attempt->close(crypto::CloseReason::GoingAway);
}

} // namespace clustd::mesh
