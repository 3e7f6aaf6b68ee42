#include "link/address.h"
#include "mesh/mesh_private.h"
#include "util/log_categories.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace clustd::mesh {

using crypto::CloseReason;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {
/// shutdown() promises finished() within a second.
constexpr auto kShutdownTime = 800ms;
} // namespace

Mesh::Mesh(MeshConfig config, const Clock &clock, QObject *parent)
    : QObject(parent)
    , d(std::make_unique<Private>(*this, std::move(config), clock))
{
}

Mesh::~Mesh() = default;

Mesh::Private::Private(Mesh &mesh, MeshConfig meshConfig, const Clock &systemClock)
    : q(mesh)
    , config(std::move(meshConfig))
    , clock(systemClock)
    , secretKeys(config.clusterName)
    , alarms(systemClock)
    , listener(*this, systemClock)
{
    connect(&alarms, &MeshAlarms::changed, &q, &Mesh::alarm);
    connect(&reports, &link::RefusalReports::report, this,
        [this](const QString &address, const QString &node, const QString &reason, int count) {
            qCInfo(lcLink, "refused: %s%s%s: %s (attempts since the last report: %d)",
                qUtf8Printable(address), node.isEmpty() ? "" : " as ", qUtf8Printable(node),
                qUtf8Printable(reason), count);
            Q_EMIT q.refused(address, node, reason, count);
        });
    connect(&listener, &link::Listener::linkMade, this,
        [this](link::Link *made) { watch(made, nullptr); });
    connect(&listener, &link::Listener::refused, this,
        [this](const QHostAddress &from, const QString &address, const QString &node,
            const link::Disconnection &ending) {
            if (!isClosing)
                // A connection that was accepted has a new port each time; the alarm is of the
                // host.
                // And what a client does is its own fault: its token is wrong, not this cluster.
                noteRefusal({address, node, link::plainAddress(from).toString()}, ending,
                    listener.isMachineAddress(from) && !ending.isOfClient);
        });
    connect(&secretKeys, &SecretKeys::ready, this, [this] {
        // The last reload counts, once its own keys are made.
        if (--preparing == 0 && nextConfig && !isClosing)
            reconfigure(*std::exchange(nextConfig, std::nullopt));
    });
    renewAgain.setSingleShot(true);
    dialTimer.setSingleShot(true);
    dialTimer.setTimerType(Qt::PreciseTimer);
    connect(&dialTimer, &QTimer::timeout, this, &Private::startDueDials);
    connect(&renewAgain, &QTimer::timeout, this, &Private::renewLinks);
    deriveKeys();
    configureTargets();
}

Mesh::Private::~Private() = default;

void Mesh::Private::deriveKeys()
{
    auto derived = secretKeys.of(config.secrets);
    if (derived && derived->own.empty())
        derived = fail(ErrorCode::Config, u"cluster.secret"_s, u"is not set"_s);
    if (derived) {
        std::vector<crypto::ClusterKeys> accepted = std::move(derived->own);
        keysToDial = accepted.size();
        std::move(derived->plain.begin(), derived->plain.end(), std::back_inserter(accepted));
        keys = std::make_shared<const std::vector<crypto::ClusterKeys>>(std::move(accepted));
    } else if (keys->empty()) {
        keysError = derived.error();
    } else {
        // Better the keys of before than none.
        qCWarning(
            lcLink, "%s -> the secrets are unchanged", qUtf8Printable(derived.error().text()));
    }
    listener.setSelf({config.self.machine.value(), config.self.incarnation, {}, keys, ownReady()});
}

wire::Ready Mesh::Private::ownReady() const
{
    wire::Ready ready;
    ready.software = config.software;
    ready.uri = config.remoteAddress.toString();
    ready.role = roleText(config.role);
    ready.priority = config.priority;
    return ready;
}

Result<void> Mesh::listen()
{
    if (d->keysError)
        return fail(*d->keysError);
    return d->listener.listen(d->config.bindAddress, d->config.bindPort);
}

quint16 Mesh::port() const
{
    return d->listener.port();
}

void Mesh::start()
{
    d->isStarted = true;
    d->updateDialers();
}

void Mesh::reconfigure(MeshConfig config)
{
    if (d->isClosing)
        return;
    if (d->secretKeys.isReadyFor(config.secrets)) {
        d->nextConfig.reset();
        d->reconfigure(std::move(config));
    } else {
        // Stretching a secret would hold this thread up.
        ++d->preparing;
        d->secretKeys.prepare(config.secrets);
        d->nextConfig = std::move(config);
    }
}

void Mesh::Private::reconfigure(MeshConfig newConfig)
{
    config = std::move(newConfig);
    deriveKeys();
    configureTargets();
    closeWhatIsNoLongerAccepted();
    updateDialers();
    for (const auto &[id, peer] : machines)
        noteOldSecret(id, peer);
    for (const auto &[id, link] : clientLinks)
        noteOldToken(link->peer());
    renewLinks();
}

bool Mesh::Private::isKeyAccepted(const crypto::PeerIdentity &identity) const
{
    return std::any_of(keys->begin(), keys->end(),
        [&](const crypto::ClusterKeys &one) { return one.keyId() == identity.keyId; });
}

void Mesh::Private::closeWhatIsNoLongerAccepted()
{
    std::vector<link::Link *> unwanted;
    for (const auto &[link, note] : links) {
        if (!link->isAuthenticated())
            continue;
        // A joiner gets the current secret, so a previous one is not enough for it.
        const bool isOutdatedJoiner = link->peer().role == crypto::PeerRole::Joiner
            && link->peer().keyId != keys->front().keyId();
        if (!isKeyAccepted(link->peer()) || isRevoked(link->peer()) || isOutdatedJoiner)
            unwanted.push_back(link);
    }
    for (link::Link *link : unwanted)
        link->close(CloseReason::Revoked, u"no longer accepted after a reload"_s);
}

void Mesh::shutdown(const QString &reason)
{
    if (std::exchange(d->isClosing, true))
        return;
    for (const auto &target : d->targets)
        target->dialer->pause();
    d->listener.stop();
    std::vector<link::Link *> standing;
    for (const auto &[link, note] : d->links)
        standing.push_back(link);
    for (link::Link *link : standing)
        link->close(link->isUp() ? CloseReason::Bye : CloseReason::GoingAway, reason);
    QTimer::singleShot(kShutdownTime, d.get(), [this] {
        d->links.clear();
        d->finishIfEmpty();
    });
    QMetaObject::invokeMethod(
        d.get(), [this] { d->finishIfEmpty(); }, Qt::QueuedConnection);
}

void Mesh::Private::finishIfEmpty()
{
    if (!isClosing || !links.empty() || std::exchange(isFinished, true))
        return;
    Q_EMIT q.finished();
}

link::Link *Mesh::Private::writtenLink(const election::NodeIncarnation &to) const
{
    const auto found = machines.find(to.machine);
    if (found == machines.end() || found->second.links.empty())
        return nullptr;
    const bool isAnyIncarnation = to.incarnation == Incarnation{};
    if (!isAnyIncarnation && found->second.node.incarnation != to.incarnation)
        return nullptr;
    return found->second.links.back();
}

bool Mesh::send(const election::NodeIncarnation &to, const wire::Content &content)
{
    link::Link *link = d->writtenLink(to);
    return link != nullptr && link->send(content);
}

bool Mesh::sendToClient(ClientId client, const wire::Content &content)
{
    const auto found = d->clientLinks.find(client);
    if (found == d->clientLinks.end())
        return false;
    d->noteUse(found->second);
    return found->second->send(content);
}

qint64 Mesh::queued(const election::NodeIncarnation &to) const
{
    const link::Link *link = d->writtenLink(to);
    return link != nullptr ? link->queuedBytes() : 0;
}

qint64 Mesh::queuedToClient(ClientId client) const
{
    const auto found = d->clientLinks.find(client);
    return found != d->clientLinks.end() ? found->second->queuedBytes() : 0;
}

PeerView Mesh::Private::viewOf(
    const QUrl &uri, const std::optional<NodeId> &id, const Target *target) const
{
    PeerView view;
    view.uri = uri;
    view.id = id.value_or(NodeId{});
    const auto known = id ? machines.find(*id) : machines.end();
    if (known == machines.end() || known->second.links.empty()) {
        if (known != machines.end()) {
            view.incarnation = known->second.node.incarnation;
            view.detail = known->second.lastEnding;
            view.ready = known->second.ready;
        }
        if (target != nullptr && target->lastEnding) {
            view.detail = target->lastEnding->text();
            if (target->lastEnding->isRefusal())
                view.state = LinkState::Refused;
        }
        return view;
    }
    const Peer &peer = known->second;
    view.incarnation = peer.node.incarnation;
    view.ready = peer.ready;
    Instant heard{};
    for (const link::Link *link : peer.links) {
        heard = std::max(heard, link->lastOpened());
        view.usesPreviousSecret = view.usesPreviousSecret || isOfOldSecret(*link);
        if (link->meter().rtt() > Duration::zero())
            view.rtt = link->meter().rtt();
    }
    view.shortestRtt = peer.roundTrips.shortest(peer.links.front()->initialRoundTrip());
    view.lossPpm = peer.loss->lossPpm(clock.now());
    const Duration silent = clock.now() - heard;
    // V7: a follower may speak every fourth heartbeat only.
    view.state = silent > 6 * config.heartbeat ? LinkState::Suspect : LinkState::Up;
    if (view.state == LinkState::Suspect)
        view.detail = u"nothing received for %1 ms"_s.arg(
            std::chrono::duration_cast<std::chrono::milliseconds>(silent).count());
    return view;
}

std::vector<PeerView> Mesh::peers() const
{
    std::vector<PeerView> views;
    const Roster &known = d->roster.roster();
    views.reserve(known.machines.size());
    for (std::size_t i = 0; i < known.machines.size(); ++i)
        views.push_back(
            d->viewOf(known.machines[i].uri, known.machines[i].id, d->targets[i].get()));
    // Machines that hold the secret but stand in no file of ours: seen, though they count for
    // nothing here.
    for (const auto &[id, peer] : d->machines) {
        if (!peer.links.empty() && !d->roster.contains(id))
            views.push_back(d->viewOf(
                QUrl(peer.ready ? peer.ready->uri.value_or(QString()) : QString()), id, nullptr));
    }
    return views;
}

std::vector<ClientInfo> Mesh::clients() const
{
    std::vector<ClientInfo> infos;
    for (const auto &[id, link] : d->clientLinks)
        infos.push_back(
            {id, link->peer().role, QString::fromStdString(link->peer().name), link->address()});
    return infos;
}

bool Mesh::isUp(const NodeId &machine) const
{
    return d->writtenLink({machine, {}}) != nullptr;
}

void Mesh::setMembership(std::function<bool(const NodeId &)> isMember)
{
    d->isMember = std::move(isMember);
}

void Mesh::setInvitations(std::function<bool(const std::string &)> isInvited)
{
    d->isInvited = std::move(isInvited);
}

void Mesh::noteRole(const NodeId &machine, const QString &role)
{
    if (d->roster.noteRole(machine, role))
        d->updateRoster();
}

Mesh::Roster Mesh::roster() const
{
    return d->roster.roster();
}

} // namespace clustd::mesh
