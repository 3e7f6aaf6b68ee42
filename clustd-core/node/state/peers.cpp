#include "node/state/peers.h"

#include "node/node_text.h"
#include "util/find_by.h"
#include "util/words.h"

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// How long the status still shows a machine after its etcd entry has expired. After that time the
/// machine is forgotten, because clusters that use etcd often gain and lose machines.
constexpr auto kExpiredPeerRetention = 1h;
/// The time after this daemon's start within which all machines should have registered in etcd.
constexpr auto kEtcdDiscoveryPeriod = 1min;

} // namespace

Peers::Peers(const OwnMachine &self, const mesh::Mesh &mesh,
    const mastership::ElectionLoop &election, Alarms &alarms)
    : m_self(self)
    , m_mesh(mesh)
    , m_election(election)
    , m_alarms(alarms)
    , m_usesEtcd(self.config.cluster.election == config::ElectionMode::Etcd)
{
}

const HeardPeer *Peers::find(const NodeId &machine) const
{
    const auto known = m_statusByMachine.find(machine);
    return known == m_statusByMachine.end() ? nullptr : &known->second;
}

bool Peers::isUp(const NodeId &machine) const
{
    if (!m_usesEtcd)
        return m_mesh.isUp(machine);
    const HeardPeer *known = find(machine);
    return known != nullptr && !known->expiredAt && m_isEtcdReachable;
}

/// Returns true if @p machine is neither in the configuration nor a member according to the
/// election (rule S5).
bool Peers::isNonMember(const election::NodeIncarnation &machine) const
{
    if (counts(machine))
        return false;
    const std::vector<mesh::MachineAddress> machines = m_mesh.roster().machines;
    return !findBy(machines, &mesh::MachineAddress::id, machine.machine);
}

std::vector<mesh::PeerView> Peers::machinesWithLinkState() const
{
    if (m_usesEtcd)
        return machinesRegisteredInEtcd();
    std::vector<mesh::PeerView> peers = m_mesh.peers();
    std::erase_if(peers, [this](const mesh::PeerView &peer) {
        return peer.id != NodeId{} && isNonMember({peer.id, peer.incarnation});
    });
    return peers;
}

std::vector<mesh::PeerView> Peers::machinesRegisteredInEtcd() const
{
    std::vector<mesh::PeerView> machines;
    for (const auto &[id, peer] : m_statusByMachine) {
        if (peer.expiredAt && m_self.clock.now() - *peer.expiredAt > kExpiredPeerRetention)
            continue;
        mesh::PeerView view;
        view.id = id;
        view.uri = QUrl(peer.detail.uri);
        view.state = isUp(id) ? mesh::LinkState::Up : mesh::LinkState::Down;
        if (!m_isEtcdReachable)
            view.detail = u"its state is unknown, because etcd does not answer"_s;
        else if (peer.expiredAt)
            view.detail = u"the machine no longer writes to etcd"_s;
        view.incarnation = peer.incarnation;
        machines.push_back(std::move(view));
    }
    return machines;
}

/// Returns the master that the election knows. If there is none, returns a peer whose status says
/// "active", because a new master's status can arrive before its first heartbeat.
/// A machine that is recovering from a lost state file follows no master (rule V4), so it skips
/// this fallback. So does a machine with etcd: a master that cannot renew its lease cannot correct
/// its entry either.
std::optional<NodeId> Peers::displayedMaster(const election::View &view) const
{
    if (view.master)
        return view.master->machine;
    if (view.isRecovering || m_usesEtcd)
        return std::nullopt;
    for (auto it = m_statusByMachine.begin(); it != m_statusByMachine.end(); ++it) {
        const bool isMaster = it->second.status.state == "active" && isUp(it->first)
            && it->second.status.term >= view.term;
        if (isMaster && counts({it->first, it->second.incarnation}))
            return it->first;
    }
    return std::nullopt;
}

std::vector<files::MachineDigests> Peers::fileDigests() const
{
    std::vector<files::MachineDigests> machines{{m_self.id(), m_self.fileDigests}};
    for (const auto &[id, peer] : m_statusByMachine) {
        if (!peer.detail.fileDigests.empty() && isUp(id))
            machines.push_back({text(id), peer.detail.fileDigests});
    }
    return machines;
}

void Peers::noteHeartbeat(const NodeId &machine)
{
    if (const auto known = m_statusByMachine.find(machine); known != m_statusByMachine.end())
        known->second.heartbeatAt = m_self.clock.now();
}

void Peers::take(const election::NodeIncarnation &machine, const wire::NodeStatusMessage &message,
    const QDateTime &writtenAt)
{
    if (!counts(machine)) {
        // Discard a non-member's status, so that it is never shown, used or forwarded (rule S5).
        m_statusByMachine.erase(machine.machine);
        return;
    }
    const QDateTime wall = QDateTime::currentDateTimeUtc();
    const bool wasUp = isUp(machine.machine);
    HeardPeer &peer = m_statusByMachine[machine.machine];
    const std::string stateBefore = peer.status.state;
    peer.status = message.status;
    peer.statusReceivedAt = m_self.clock.now();
    peer.incarnation = machine.incarnation;
    peer.lastSeenAt = wall;
    peer.expiredAt.reset();
    if (message.detail) {
        const QDateTime sentAt = writtenAt.isValid() && writtenAt < wall ? writtenAt : wall;
        peer.detailReceivedAt
            = peer.statusReceivedAt - std::chrono::milliseconds(sentAt.msecsTo(wall));
        peer.detail = detailFromCbor(*message.detail, text(machine.machine), sentAt);
        if (peer.detail.sentAtWallClockMs > 0)
            peer.clock.recordPeerTimestamp(peer.detail.sentAtWallClockMs, peer.statusReceivedAt);
        compareAccess(machine.machine, peer.detail);
        Q_EMIT detailHeard(machine.machine);
    }
    if (peer.status.state != stateBefore || (m_usesEtcd && !wasUp))
        Q_EMIT changed(machine.machine);
    Q_EMIT statusReceived(machine.machine);
}

void Peers::expire(const NodeId &machine)
{
    const auto known = m_statusByMachine.find(machine);
    if (known == m_statusByMachine.end())
        return;
    known->second.lastSeenAt = QDateTime::currentDateTimeUtc();
    // R9: a machine that holds data is missed while it reboots, but not after `clustd leave`.
    const PeerDetail &detail = known->second.detail;
    const bool isMissed = std::ranges::any_of(detail.checks, &CheckReportRow::isRedundancy)
        && detail.maintenance.kind != election::MaintenanceKind::Leaving;
    if (detail.isShuttingDown && !isMissed)
        m_statusByMachine.erase(known);
    else
        known->second.expiredAt = m_self.clock.now();
    Q_EMIT changed(machine);
}

bool Peers::forgetTurnOf(const NodeId &machine)
{
    const auto known = m_statusByMachine.find(machine);
    if (known == m_statusByMachine.end())
        return false;
    const bool wasBlocking = blocksUpdates(std::exchange(known->second.detail.updateStage, {}));
    if (!isTurn(known->second.detail.maintenance.kind))
        return wasBlocking;
    known->second.detail.maintenance.kind = election::MaintenanceKind::Plain;
    return true;
}

void Peers::look()
{
    updateNonMemberAlarms();
    checkPreferredMachinesExist();
    checkLocalConfigOutdated();
    // Clear the alarm `access-mismatch` for a machine that is down or was removed. Its access list
    // no longer matters, because it accepts no clients. It also sends no status that could clear
    // the alarm.
    m_alarms.clearWhere(u"access-mismatch"_s, [this](const QString &name) {
        const NodeId machine{name.toStdString()};
        return !(isUp(machine) && counts({machine, {}}));
    });
}

/// Raises the alarm `missed-apply` if a peer has received a newer configuration from `clustd
/// apply`. Peers that are down are included, because their last status still proves that this
/// machine's configuration is out of date.
void Peers::checkLocalConfigOutdated()
{
    const std::optional<Revision> local = m_self.currentConfigRevision();
    QString source;
    for (const auto &[id, peer] : m_statusByMachine) {
        const std::optional<Revision> &other = peer.detail.configRevision;
        if (local && other && counts({id, peer.incarnation})
            && hasMissedApply(
                *local, other->withAgeIncreasedBy(m_self.clock.now() - *peer.detailReceivedAt)))
            source = text(id);
    }
    m_alarms.set(!source.isEmpty(), u"missed-apply"_s, m_self.id(),
        {u"%1 has missed a 'clustd apply' and runs an older configuration than %2"_s.arg(
             m_self.id(), source),
            u"run 'clustd apply' on %1"_s.arg(source)});
}

void Peers::compareAccess()
{
    for (const auto &[machine, peer] : m_statusByMachine)
        compareAccess(machine, peer.detail);
}

void Peers::compareAccess(const NodeId &machine, const PeerDetail &detail)
{
    const QString code = u"access-mismatch"_s;
    const bool differs
        = !detail.accessHash.isEmpty() && detail.accessHash != accessHash(m_self.config.revoked);
    if (differs || m_alarms.find(code, text(machine))) {
        m_alarms.set(differs, code, text(machine),
            u"access.revoked differs between %1 and %2: a revoked token still works on one of "
            u"them; make the lists equal and run 'clustd reload'"_s.arg(
                text(machine), m_self.id()));
    }
}

/// Raises `unknown-preference` on the master if a name in `cluster.prefer` matches no machine. This
/// cannot be checked when the file is read, because the file need not list the machines' ids. The
/// alarm waits until all machines are known or have had enough time to appear.
void Peers::checkPreferredMachinesExist()
{
    const QString code = u"unknown-preference"_s;
    const QStringList &unseen = m_self.config.cluster.preferredUnseen;
    if (unseen.isEmpty() && !m_alarms.find(code, m_self.id()))
        return;
    QStringList ids{m_self.id()};
    for (const mesh::PeerView &peer : machinesWithLinkState())
        ids += text(peer.id);
    const bool areAllKnown = m_usesEtcd
        ? m_self.clock.now() - m_self.startedAt > kEtcdDiscoveryPeriod
        : m_mesh.roster().complete;
    QStringList unknownNames;
    for (const QString &name : unseen) {
        if (!ids.contains(name, Qt::CaseInsensitive))
            unknownNames += quoted(name);
    }
    ids.removeAll(QString());
    ids.sort();
    const bool isMaster = m_election.situation().role == election::Role::Master;
    m_alarms.set(!unknownNames.isEmpty() && areAllKnown && isMaster, code, m_self.id(),
        u"cluster.prefer names %1, but the machines are called %2: correct it in every file, then "
        u"run 'clustd reload' on each"_s.arg(unknownNames.join(u" and "_s), ids.join(u", "_s)));
}

/// Raises an alarm for each connected machine that has the cluster secret but is not a member (rule
/// S5). Such a machine is either missing from the configuration or does not belong to this cluster.
void Peers::updateNonMemberAlarms()
{
    std::map<NodeId, QString> linked;
    for (const mesh::PeerView &peer : m_mesh.peers()) {
        const bool isLinked
            = peer.state == mesh::LinkState::Up || peer.state == mesh::LinkState::Suspect;
        if (isLinked && isNonMember({peer.id, peer.incarnation}))
            linked[peer.id] = peer.uri.toString();
    }
    const QString code = u"unknown-machine"_s;
    m_nonMemberTracker.look(
        linked,
        [this](const NodeId &id) {
            return isNonMember({id, {}});
        },
        m_self.clock.now());
    const std::vector<NodeId> troubles = m_nonMemberTracker.troubles();
    m_alarms.clearWhere(code, [&troubles](const QString &name) {
        return std::find(troubles.begin(), troubles.end(), NodeId{name.toStdString()})
            == troubles.end();
    });
    for (const NodeId &id : troubles) {
        if (linked.contains(id))
            m_alarms.set(true, code, text(id),
                u"%1 (%2) has the secret of this cluster, but neither the configuration of %3 nor "
                u"the voter set includes it, so it is ignored: add it to cluster.machines in every "
                u"file and reload; if it was removed from the cluster, stop clustd on it; if it is "
                u"not yours, change cluster.secret on all machines"_s.arg(
                    text(id), linked[id], m_self.id()));
    }
}

} // namespace clustd::node
