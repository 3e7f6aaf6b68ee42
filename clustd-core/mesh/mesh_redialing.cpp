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
    if (!redialTimer.isActive())
        redial();
}

void Mesh::Private::redial()
{
    bool isAnyLeft = false;
    const std::vector<MachineAddress> &entries = roster.roster().machines;
    for (std::size_t i = 0; i < targets.size(); ++i) {
        Target &target = *targets[i];
        if (target.redialUntil == Instant{})
            continue;
        const auto peer = entries[i].id ? machines.find(*entries[i].id) : machines.end();
        const bool isOver = isClosing || peer == machines.end() || clock.now() >= target.redialUntil
            || (!peer->second.links.empty() && !peer->second.links.back()->isStalled());
        if (isOver)
            endRedialing(target);
        else if (clock.now() >= target.redialAt)
            redial(target, peer->second);
        isAnyLeft = isAnyLeft || !isOver;
    }
    if (isAnyLeft)
        redialTimer.start(link::kFastRedialInterval);
}

void Mesh::Private::redial(Target &target, const Peer &peer)
{
    link::Dialer::Settings settings = dialerSettings(target.uri);
    if (peer.keyIndex >= settings.credentials.size())
        return;
    if (!target.lastAddress.isNull())
        settings.uri.setHost(target.lastAddress.toString());
    link::refreshNeighbourCacheEntry(QHostAddress(settings.uri.host()));
    target.redialAt = clock.now() + 2 * peer.rtt;

    // Forget the finished attempts. The peer accepts only a limited number of concurrent handshakes
    // from this machine. If the remaining attempts reach that limit, close the oldest one that is
    // still waiting for its connection to open.
    std::erase_if(target.attempts, [](const QPointer<Link> &one) { return !one || one->isUp(); });
    if (target.attempts.size() >= std::size_t(link::kUnauthenticatedMaxPerMachine)) {
        const auto oldest = std::ranges::find_if(
            target.attempts, [](const QPointer<Link> &one) { return one->isConnecting(); });
        if (oldest == target.attempts.end())
            return;
        (*oldest)->close(crypto::CloseReason::GoingAway);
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
    connect(
        attempt, &Link::lost, target.dialer.get(), [&target](const link::Disconnection &ending) {
            if (ending.isRefusal())
                endRedialing(target);
        });
    target.attempts.emplace_back(attempt);
    attempt->start();
}

void Mesh::Private::endRedialing(Target &target)
{
    target.redialUntil = {};
    for (const QPointer<Link> &attempt : std::exchange(target.attempts, {})) {
        if (attempt && attempt->isConnecting())
            attempt->close(crypto::CloseReason::GoingAway);
    }
}

} // namespace clustd::mesh
