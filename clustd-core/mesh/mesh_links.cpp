#include "link/address.h"
#include "link/oldest_version.h"
#include "mesh/mesh_private.h"
#include "util/byte_order_mark.h"
#include "util/log_categories.h"

#include <QDateTime>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace clustd::mesh {

using crypto::CloseReason;
using crypto::PeerRole;
using link::Link;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {

/// A slow link gets up to half as much again, which still fits into link::kHandshakeTime.
constexpr Duration kAskOldIncarnationMax = 1s;
constexpr Duration kPingIntervalMax = 2s;
/// Every `failover_within` allows for this round trip.
constexpr Duration kNearbyRoundTripMax = 25ms;
constexpr std::chrono::milliseconds kLookAtTokens = 10min;

/// "observer/alice"
std::string fullNameOf(const crypto::PeerIdentity &identity)
{
    return std::string(crypto::toText(identity.role)) + '/' + identity.name;
}

QString nameOf(const Link &link)
{
    return QString::fromStdString(link.peer().name);
}

} // namespace

void Mesh::Private::watch(Link *link, Target *target)
{
    links.emplace(link, LinkNote{target, std::nullopt, 0, 0});
    connect(link, &Link::up, this, [this, link] { onUp(link); });
    connect(link, &Link::lost, this,
        [this, link](const link::Disconnection &ending) { onLost(link, ending); });
}

std::shared_ptr<link::RateLimit> Mesh::Private::allowanceOf(const Link &client)
{
    const std::string name = fullNameOf(client.peer());
    if (const auto known = allowances.find(name); known != allowances.end())
        return known->second;
    // Who knows the secret can come with any name, so those that say nothing any more are dropped.
    const Instant now = clock.now();
    std::erase_if(allowances, [now](const auto &entry) {
        return entry.second.use_count() == 1 && entry.second->isIdle(now);
    });
    return allowances.emplace(name, std::make_shared<link::RateLimit>()).first->second;
}

bool Mesh::Private::isRevoked(const crypto::PeerIdentity &identity) const
{
    const auto isListed = [&](const std::string &name) {
        const std::string entry = std::string(crypto::toText(identity.role)) + '/' + name;
        return std::find(config.revoked.begin(), config.revoked.end(), entry)
            != config.revoked.end();
    };
    // Up to 0.9, a token that was created while its name was listed was exempt from that entry.
    // Such tokens are still in use, so only "name+*" revokes them by name.
    return (isListed(identity.name) && !identity.client.isReplacement)
        || isListed(identity.name + "+*")
        || (!identity.client.serial.empty() && isListed(identity.client.id()));
}

bool Mesh::Private::hasEnded(const crypto::PeerIdentity &identity)
{
    return identity.client.until && QDateTime::currentSecsSinceEpoch() >= *identity.client.until;
}

link::Liveness Mesh::Private::machineLiveness() const
{
    return {std::min(10 * config.heartbeat, kPingIntervalMax),
        std::max<Duration>(2 * config.failoverWithin, 3s)};
}

void Mesh::Private::judgeClient(Link &link, LinkNote &note)
{
    // Before any X25519, which is what a handshake costs.
    const std::shared_ptr<link::RateLimit> allowance = allowanceOf(link);
    const Instant now = clock.now();
    if (!allowance->links.take(1, now))
        return link.close(CloseReason::Busy, u"the client reconnects too often"_s);
    const auto arrival = places.arrive({link.peer().role, link.peer().name}, now);
    if (!arrival)
        return link.close(CloseReason::Busy, u"too many connections"_s);
    note.place = arrival->number;
    if (arrival->displaced) {
        const auto goes = std::find_if(links.begin(), links.end(),
            [&](const auto &entry) { return entry.second.place == *arrival->displaced; });
        if (goes != links.end())
            goes->first->close(CloseReason::Busy, u"idle, replaced by another connection"_s);
    }
    link.admit({Duration::zero(), link::kClientSilence}, allowance);
    endWithItsToken(link);
}

/// Closes the link of a client when its token ends.
void Mesh::Private::endWithItsToken(Link &link)
{
    if (!link.peer().client.until)
        return;
    if (hasEnded(link.peer()))
        return link.close(CloseReason::Expired);
    // Looked at again now and then, since wall clocks are set.
    const std::chrono::seconds left(*link.peer().client.until - QDateTime::currentSecsSinceEpoch());
    QTimer::singleShot(std::clamp<std::chrono::milliseconds>(left, 100ms, kLookAtTokens), &link,
        [this, &link] { endWithItsToken(link); });
}

void Mesh::Private::noteUse(const Link *link)
{
    if (const auto note = links.find(const_cast<Link *>(link)); note != links.end())
        places.use(note->second.place, clock.now());
}

void Mesh::Private::judge(Link &link)
{
    const auto note = links.find(&link);
    if (isClosing || note == links.end())
        return link.close(CloseReason::GoingAway);
    const crypto::PeerIdentity &identity = link.peer();
    // The handshake may have begun before a reload took its secret away.
    if (!isKeyAccepted(identity))
        return link.close(CloseReason::GoingAway);
    // The role `driver` only derives keys, such as the replication password.
    if (isRevoked(identity) || identity.role == PeerRole::Driver)
        return link.close(CloseReason::Revoked);
    if (hasEnded(identity))
        return link.close(CloseReason::Expired);
    // A joiner gets the present secret, so an earlier one must not let it in.
    if (identity.role == PeerRole::Joiner
        && (identity.keyId != keys->front().keyId() || !isInvited || !isInvited(identity.name)))
        return link.close(CloseReason::Expired);

    if (identity.role != PeerRole::Node)
        return judgeClient(link, note->second);

    if (identity.name == config.self.machine.value()) {
        // With our own incarnation as well, it is this very process that dialled itself.
        if (identity.incarnation != config.self.incarnation)
            alarms.occurred(u"duplicate-id"_s, nameOf(link),
                u"another machine at %1 has our id"_s.arg(link.address()));
        return link.close(CloseReason::Self);
    }

    // A machine that nobody named is admitted too: it may be a newcomer for which our file is not
    // edited yet, and it learns from us how things are. Nothing that it says counts (S5).
    const NodeId machine{identity.name};
    // Whom this machine dials by its file needs no place: its id is learnt here.
    if (note->second.target == nullptr && !isNamed(machine) && !machines.contains(machine)
        && !isRoomForStranger())
        return link.close(CloseReason::Busy);
    if (config.refusesOldVersions)
        link.refuseOldVersion();
    Peer &peer = machines[machine];
    if (peer.links.empty() || peer.node.incarnation == identity.incarnation)
        return link.admit(machineLiveness());

    Duration rtt{};
    for (const Link *old : peer.links)
        rtt = std::max(rtt, old->roundTrip());
    const Duration wait = std::min(std::max(config.heartbeat, 4 * rtt),
        kAskOldIncarnationMax + std::min(rtt, kAskOldIncarnationMax) / 2);
    peer.waiting.push_back({&link, peer.node.incarnation, clock.now()});
    const std::vector<Link *> old = peer.links;
    for (Link *one : old)
        one->pingNow();
    QTimer::singleShot(std::chrono::ceil<std::chrono::milliseconds>(wait), Qt::PreciseTimer, &link,
        [this, &link] { resolveWaiting(&link); });
}

void Mesh::Private::resolveWaiting(Link *link)
{
    if (!links.contains(link))
        return;
    Peer &peer = machines[NodeId{link->peer().name}];
    const auto found = std::find_if(peer.waiting.begin(), peer.waiting.end(),
        [&](const Waiting &one) { return one.link == link; });
    if (found == peer.waiting.end())
        return;
    if (found->grace.postpones(std::ranges::any_of(peer.links, &Link::hasUnreadData))) {
        QTimer::singleShot(link::ReadGrace::kTime, link, [this, link] { resolveWaiting(link); });
        return;
    }
    const Waiting waiting = *found;
    peer.waiting.erase(found);

    const bool isSameIncarnationLinked
        = !peer.links.empty() && peer.node.incarnation == waiting.linkedIncarnation;
    const bool isOldAlive = isSameIncarnationLinked
        && std::any_of(peer.links.begin(), peer.links.end(),
            [&](const Link *old) { return old->meter().isAnsweredSince(waiting.askedAt); });
    if (isOldAlive) {
        alarms.occurred(u"duplicate-id"_s, nameOf(*link),
            u"two machines with the id %1 are running: one at %2, one at %3"_s.arg(
                nameOf(*link), peer.links.back()->address(), link->address()));
        return link->close(CloseReason::DuplicateId);
    }
    links[link].replaces = waiting.linkedIncarnation;
    link->admit(machineLiveness());
}

void Mesh::Private::onUp(Link *link)
{
    if (link->peer().role == PeerRole::Node)
        onMachineUp(link);
    else
        onClientUp(link);
}

void Mesh::Private::onClientUp(Link *link)
{
    const ClientId id = nextClient++;
    links[link].client = id;
    clientLinks.emplace(id, link);
    noteOldToken(link->peer());
    connect(link, &Link::received, this, [this, id, link](const wire::Content &content) {
        noteUse(link);
        Q_EMIT q.clientContent(id, content);
    });
    qCDebug(lcLink, "%s/%s at %s: authenticated -> connected", crypto::toText(link->peer().role),
        link->peer().name.c_str(), qUtf8Printable(link->address()));
    Q_EMIT q.clientUp({id, link->peer().role, nameOf(*link), link->address()});
}

void Mesh::Private::onMachineUp(Link *link)
{
    LinkNote &note = links[link];
    const election::NodeIncarnation node{NodeId{link->peer().name}, link->peer().incarnation};
    Peer &peer = machines[node.machine];
    std::optional<election::NodeIncarnation> replaced;
    if (!peer.links.empty() && peer.node != node) {
        if (note.replaces != peer.node.incarnation) {
            // Another incarnation came up after this one was judged, and nobody has asked that one
            // whether it is alive.
            return link->close(
                CloseReason::DuplicateId, u"another daemon with this id has just connected"_s);
        }
        replaced = peer.node;
        for (Link *old : std::exchange(peer.links, {}))
            old->close(CloseReason::Timeout, u"not responding, and a newer daemon has connected"_s);
    }
    const bool isNewIncarnation = peer.links.empty();
    const bool wasStalled = !isNewIncarnation && peer.links.back()->isStalled();
    if (peer.node != node)
        peer.cameFrom.clear();
    peer.node = node;
    peer.ready = link->peerReady();
    peer.links.push_back(link);
    link->watchProgress(peer.loss);
    if (isNewIncarnation)
        peer.roundTrips = {};
    connect(link, &Link::roundTripMeasured, this,
        [this, link](Duration roundTrip, Instant at) { recordRoundTrip(*link, roundTrip, at); });
    connect(link, &Link::stalled, this, [this, link] { onStalled(*link); });
    if (link->side() == wire::Side::Server) {
        checkForClone(peer, *link);
    } else if (note.target != nullptr) {
        note.target->lastEnding.reset();
        note.target->lastAddress = link->peerAddress();
        roster.metAt(note.target->uri, node.machine);
        if (std::find(dialledAddresses.begin(), dialledAddresses.end(), link->peerAddress())
            == dialledAddresses.end()) {
            dialledAddresses.push_back(link->peerAddress());
            updateMachineAddresses();
        }
    }
    takeClaim(*link);
    // Both sides dial, so a second link that soon ends again is no news.
    const char *dialled = link->side() == wire::Side::Server ? "incoming" : "outgoing";
    if (isNewIncarnation)
        qCInfo(lcLink, "%s at %s: authenticated, %s -> connected", link->peer().name.c_str(),
            qUtf8Printable(link->address()), dialled);
    else
        qCDebug(lcLink, "%s at %s: authenticated, %s -> additional connection",
            link->peer().name.c_str(), qUtf8Printable(link->address()), dialled);

    connect(
        link, &Link::received, this, [this, link, node](const wire::Content &content, Instant at) {
            if (!std::holds_alternative<wire::NodeStatusMessage>(content) || acceptStatus(*link))
                Q_EMIT q.peerContent(node, content, at);
        });
    const bool isOneClosed = decideDuplicates(peer);
    noteOldSecret(node.machine, peer);
    updateRoster();
    clearRefusals(node.machine);
    updateDialers();
    scheduleDials();
    const wire::Ready ready = link->peerReady();
    if (replaced)
        Q_EMIT q.peerDown(*replaced, u"a newer daemon on that machine has connected"_s);
    if (isNewIncarnation)
        Q_EMIT q.peerUp(node, ready);
    if (isOneClosed)
        Q_EMIT q.peerRelinked(node);
    if (wasStalled)
        Q_EMIT q.peerRecovered(node);
}

bool Mesh::Private::acceptStatus(const Link &link)
{
    const auto peer = machines.find(NodeId{link.peer().name});
    if (peer == machines.end())
        return true;
    Instant &newest = peer->second.statusLinkUpSince;
    newest = std::max(newest, link.upSince());
    // If no newer link has stayed, the peer writes on this one again.
    return std::ranges::none_of(peer->second.links, [&](const Link *other) {
        return link.upSince() < other->upSince() && other->upSince() <= newest;
    });
}

void Mesh::Private::checkForClone(Peer &peer, const Link &incoming)
{
    const QHostAddress source = incoming.peerAddress();
    // A master dials from a virtual IP if it has no other route, or runs an earlier release.
    if (config.source.isVirtualIp(source))
        return;
    const QHostAddress previous = std::exchange(peer.cameFrom[source.protocol()], source);
    for (Link *old : peer.links) {
        const QHostAddress other = old->peerAddress();
        // A machine may accept connections at another address than it dials from.
        const bool isSource = old->side() == wire::Side::Server || other == previous;
        if (!isSource || other == source || other.protocol() != source.protocol()
            || config.source.isVirtualIp(other))
            continue;
        auto *pendingPing = new QObject(old);
        connect(old, &Link::roundTripMeasured, pendingPing,
            [this, old, pendingPing, source, askedAt = clock.now()] {
                if (!old->meter().isAnsweredSince(askedAt))
                    return;
                pendingPing->deleteLater();
                alarms.occurred(u"cloned-machine"_s, nameOf(*old),
                    u"the same daemon of %1 connects from %2 and from %3: one may be a copy of a "
                    u"running machine"_s.arg(
                        nameOf(*old), old->peerAddress().toString(), source.toString()));
            });
        old->pingNow();
    }
}

void Mesh::Private::recordRoundTrip(Link &link, Duration roundTrip, Instant at)
{
    const auto peer = machines.find(NodeId{link.peer().name});
    if (peer == machines.end())
        return;
    link::RoundTripWindow &window = peer->second.roundTrips;
    window.add(roundTrip, at);
    if (window.isFull() || window.shortest(roundTrip) <= kNearbyRoundTripMax)
        return;
    // The status must soon know whether a new link is too slow.
    link.pingNow();
    Q_EMIT q.distanceMeasured();
}

bool Mesh::Private::decideDuplicates(Peer &peer)
{
    bool isOneClosed = false;
    // One side alone decides, so that never both links are closed; the other side reads both until
    // then.
    while (config.self.machine < peer.node.machine && peer.links.size() > 1) {
        const bool isOlderAlive = (clock.now() - peer.links[0]->lastOpened() <= 2 * config.heartbeat
                                      || peer.links[0]->hasUnreadData())
            && !peer.links[0]->isStalled();
        auto goes = peer.links.begin() + (isOlderAlive ? 1 : 0);
        const bool isOneOfOldSecret
            = isOfOldSecret(*peer.links[0]) != isOfOldSecret(*peer.links[1]);
        if (isOneOfOldSecret)
            goes = peer.links.begin() + (isOfOldSecret(*peer.links[0]) ? 0 : 1);
        Link *link = *goes;
        peer.links.erase(goes);
        link->close(CloseReason::DuplicateLink);
        isOneClosed = true;
    }
    return isOneClosed;
}

void Mesh::Private::onLost(Link *link, const link::Disconnection &ending)
{
    const auto entry = links.find(link);
    if (entry == links.end())
        return;
    const LinkNote note = entry->second;
    links.erase(entry);
    places.leave(note.place);
    const bool wasUp = link->upSince() != Instant{};

    if (note.target != nullptr && !wasUp) {
        scheduleDials();
        note.target->lastEnding = ending;
        if (ending.reason && !isClosing)
            noteRefusal({link->address(), link->isAuthenticated() ? nameOf(*link) : QString(),
                            link::endpointOf(note.target->uri), true},
                ending, true);
    }
    if (note.client != 0) {
        clientLinks.erase(note.client);
        noteOldToken(link->peer());
        qCDebug(lcLink, "%s/%s at %s: %s -> disconnected", crypto::toText(link->peer().role),
            link->peer().name.c_str(), qUtf8Printable(link->address()),
            qUtf8Printable(ending.text()));
        Q_EMIT q.clientDown(note.client);
    }
    const bool isOfMachine = link->isAuthenticated() && link->peer().role == PeerRole::Node;
    const auto known = isOfMachine ? machines.find(NodeId{link->peer().name}) : machines.end();
    if (known != machines.end()) {
        Peer &peer = known->second;
        std::erase_if(peer.waiting, [&](const Waiting &one) { return one.link == link; });
        const bool wasListed = std::erase(peer.links, link) > 0;
        if (wasUp && peer.links.empty())
            qCInfo(lcLink, "%s at %s: %s -> disconnected", link->peer().name.c_str(),
                qUtf8Printable(link->address()), qUtf8Printable(ending.text()));
        else if (wasUp)
            qCDebug(lcLink, "%s at %s: %s -> closed, %zu links left", link->peer().name.c_str(),
                qUtf8Printable(link->address()), qUtf8Printable(ending.text()), peer.links.size());
        noteOldSecret(known->first, peer);
        if (wasListed && peer.links.empty()) {
            const election::NodeIncarnation node = peer.node;
            const QString reason = ending.text();
            peer.lastEnding = reason;
            // If the peer had dialled this link, the error of an older attempt is still stored.
            for (std::size_t i = 0; i < targets.size(); ++i) {
                if (roster.roster().machines[i].id == node.machine)
                    targets[i]->lastEnding.reset();
            }
            if (clock.now() - link->upSince() >= link::kRedialSettled)
                settleDialers(node.machine);
            updateDialers();
            // The old incarnation has no link any more, so nobody needs to be asked.
            for (const Waiting &one : std::exchange(peer.waiting, {})) {
                links[one.link].replaces = one.linkedIncarnation;
                one.link->admit(machineLiveness());
            }
            Q_EMIT q.peerDown(node, reason);
        } else if (wasListed) {
            Q_EMIT q.peerRelinked(peer.node);
        }
    }
    if (isOfMachine)
        forgetStranger(NodeId{link->peer().name});
    finishIfEmpty();
}

namespace {

QString remedyOf(CloseReason reason, const std::vector<QByteArray> &secrets)
{
    if (reason == CloseReason::WrongCluster)
        return u"use one cluster.name on both machines, or fix the address in cluster.machines"_s;
    if (reason == CloseReason::Revoked)
        return u"remove the name from access.revoked on that machine, or use a token with another name"_s;
    if (reason == CloseReason::Version)
        return link::upgradeRemedy();
    if (const QString stray = secrets.empty() ? QString() : describeStrayCharacter(secrets.front());
        !stray.isEmpty())
        return u"the likely cause is that the secret of the machine that reports this %1; make the "
               u"secret the same on all machines, byte for byte, and reload"_s.arg(stray);
    return u"use one cluster.secret on both machines (old one in previous_secrets) and reload; if the secrets look alike, the likely cause is stray white space or a byte order mark on the other machine"_s;
}

} // namespace

void Mesh::Private::noteRefusal(
    const Refused &refused, const link::Disconnection &ending, bool isOfMachine)
{
    const QString &address = refused.address;
    const QString &node = refused.node;
    reports.note(address, node,
        ending.byPeer ? ending.label() + u", says the other side"_s : ending.label());
    if (!isOfMachine || !ending.reason)
        return;
    // Only what a configured machine's address did is worth an alarm: strangers must not be able to
    // raise one.
    const QString where = node.isEmpty() ? refused.place : node;
    switch (*ending.reason) {
    case CloseReason::Self:
        // Whoever dials us with our id is a duplicate, and said to be one.
        if (ending.byPeer || refused.isDialled)
            alarms.occurred(u"own-id"_s, refused.place,
                u"the machine at %1 has this machine's id, or is this machine"_s.arg(address));
        return;
    case CloseReason::DuplicateId:
        // The side that refuses tells of both; the one that is refused knows only of itself.
        if (ending.byPeer) {
            const QString self = QString::fromStdString(config.self.machine.value());
            alarms.occurred(ending.label(), self,
                u"%1 reports another running machine with our id %2: give each machine its own id"_s
                    .arg(where, self));
        }
        return;
    case CloseReason::UnknownKey:
    case CloseReason::WrongCluster:
    case CloseReason::NotAuthentic:
    case CloseReason::Revoked:
    case CloseReason::Version:
        alarms.occurred(ending.label(), where,
            u"%1: %2 -> %3"_s.arg(where, ending.text(), remedyOf(*ending.reason, config.secrets)));
        return;
    case CloseReason::Bye:
    case CloseReason::GoingAway:
    case CloseReason::TooBig:
    case CloseReason::Malformed:
    case CloseReason::WrongNode:
    case CloseReason::Expired:
    case CloseReason::Timeout:
    case CloseReason::DuplicateLink:
    case CloseReason::Counter:
    case CloseReason::Slow:
    case CloseReason::Unsealed:
    case CloseReason::Busy:
        return;
    }
}

/// A machine that is linked is refused no more, and does not refuse us. What came from its host
/// ends by itself: another machine may live there.
void Mesh::Private::clearRefusals(const NodeId &machine)
{
    constexpr std::array kReasons = {CloseReason::UnknownKey, CloseReason::WrongCluster,
        CloseReason::NotAuthentic, CloseReason::Revoked, CloseReason::Version};
    const std::vector<MachineAddress> &entries = roster.roster().machines;
    for (const CloseReason reason : kReasons) {
        const QString code = crypto::toText(reason);
        alarms.clear(code, QString::fromStdString(machine.value()));
        for (const MachineAddress &entry : entries) {
            if (entry.id == machine)
                alarms.clear(code, link::endpointOf(entry.uri));
        }
    }
}

} // namespace clustd::mesh
