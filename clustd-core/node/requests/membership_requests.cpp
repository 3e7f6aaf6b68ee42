#include "node/requests/membership_requests.h"

#include "drivers/contract/driver_type.h"
#include "election/last_machine.h"
#include "node/node_text.h"

#include <QCborArray>

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using serving::ApprovalRequest;

namespace {

constexpr Duration kKeepServicesRequestLifetime = 2min;
/// How long the configured replication mode may differ from the mode in effect before an alarm is
/// raised. A short difference is normal, because `clustd apply` updates one machine at a time and
/// the database servers restart in turn.
constexpr Duration kReplicationModeAlarmDelay = 30s;

} // namespace

void MembershipRequests::handleMaintenanceRequest(
    const serving::MaintenanceRequest &request, const serving::Reply &reply)
{
    if (!request.on && isLeavingCluster())
        return cancelDeparture(request, reply);
    if (!request.on || m_collaborators.viewSources.settings.isInMaintenance())
        return m_collaborators.roleRequests.handleMaintenance(request, reply);
    // Ask the master to approve the maintenance, so that it does not overlap a conflicting command.
    // Only the answer `busy` fails the request here. Other errors are ignored, because maintenance
    // must also work without a master.
    m_collaborators.approvals.requestApprovalWithRetries(
        {ApprovalRequest::Command::Maintenance, m_collaborators.viewSources.self.id()},
        [this, request = m_collaborators.roleRequests.cancellable(request), reply](
            const auto &answer) {
            if (!answer && answer.error().code == u"busy")
                reply(answer);
            else
                m_collaborators.roleRequests.handleMaintenance(request, reply);
        });
}

/// Ends the maintenance and the departure, unless the master reports that it is too late (J7).
/// Without a master the departure is cancelled, because the cluster may need this machine to elect
/// one.
void MembershipRequests::cancelDeparture(
    const serving::MaintenanceRequest &request, const serving::Reply &reply)
{
    const QString self = m_collaborators.viewSources.self.id();
    m_collaborators.approvals.requestApprovalWithoutRetry(
        {ApprovalRequest::Command::Leave, self, true},
        [this, self, request, reply](const auto &answer) {
            if (answer && answer->value(u"non_member"_s).toBool())
                return refuse(reply, u"refused"_s,
                    u"it is too late to cancel 'clustd leave': the master no longer lists %1. Run "
                    u"'clustd leave' on %1 to finish it. To keep the machine, add it to "
                    u"cluster.machines again, run 'clustd apply', and repeat this command"_s.arg(
                        self));
            m_collaborators.roleRequests.handleMaintenance(request, reply);
            updateAlarms();
        });
}

bool MembershipRequests::isLeavingCluster() const
{
    return m_collaborators.viewSources.settings.isInMaintenance()
        && m_collaborators.viewSources.settings.current().maintenance.isDeparture;
}

/// Returns true if this machine is the only member of the committed voter set (rule J1) and the
/// configuration lists no other machine. With @p isForced, other machines may be listed, provided
/// that each is unreachable or a witness.
bool MembershipRequests::canLeaveAsLastMachine(bool isForced) const
{
    const OwnMachine &self = m_collaborators.viewSources.self;
    const config::Cluster &cluster = self.config.cluster;
    if (cluster.election != config::ElectionMode::Quorum)
        return cluster.election == config::ElectionMode::Naive && cluster.machines.empty();
    if (!election::isLastMachineInCluster(
            m_collaborators.viewSources.election.view(), self.nodeId(), cluster.machines.empty()))
        return false;
    const auto couldServe = [this](const mesh::PeerView &peer) {
        const HeardPeer *peerState = m_collaborators.viewSources.peers.find(peer.id);
        return peerState != nullptr && m_collaborators.viewSources.peers.isUp(peer.id)
            && peerState->detail.role != u"witness";
    };
    return cluster.machines.empty()
        || (isForced
            && std::ranges::none_of(
                m_collaborators.viewSources.peers.machinesWithLinkState(), couldServe));
}

QCborMap MembershipRequests::buildLeaveReply(QCborMap approval, bool isLastMachine) const
{
    QCborArray down;
    for (const mesh::PeerView &peer : m_collaborators.viewSources.peers.machinesWithLinkState()) {
        if (!m_collaborators.viewSources.peers.isUp(peer.id))
            down += peer.id == NodeId{} ? peer.uri.toString() : text(peer.id);
    }
    approval[u"down"_s] = down;
    approval[u"last"_s] = isLastMachine;
    approval[u"leaving"_s] = isLeavingCluster();
    approval[u"done"_s] = approval.value(u"done"_s).toBool();
    return approval;
}

void MembershipRequests::handleLeaveRequest(
    const serving::LeaveRequest &request, const serving::Reply &reply)
{
    const OwnMachine &self = m_collaborators.viewSources.self;
    if (self.config.cluster.election != config::ElectionMode::Quorum)
        return refuse(reply, u"unsupported"_s, u"this cluster does not use election: quorum"_s);
    if (canLeaveAsLastMachine(request.isForced))
        return reply(buildLeaveReply({}, true));
    if (isLeavingCluster()) {
        // This machine is already leaving, so only report the progress. Ask the master again to
        // approve the departure, as a dry run (the `true` below). Its answer says what the
        // departure is still waiting for.
        m_collaborators.approvals.requestApprovalWithoutRetry(
            {ApprovalRequest::Command::Leave, self.id(), true}, [this, reply](const auto &answer) {
                reply(buildLeaveReply(
                    answer ? *answer : QCborMap{{u"waits_for"_s, answer.error().message}}, false));
            });
        return;
    }
    // The guard may take long, so it precedes the approval, which expires (J4).
    m_collaborators.roleRequests.guardDeparture(
        request, reply, [this, request, reply](const serving::SwitchoverRequest &move) {
            beginDeparture(request, move, reply);
        });
}

/// @param move how this machine hands over, if it is master
void MembershipRequests::beginDeparture(const serving::LeaveRequest &request,
    const serving::SwitchoverRequest &move, const serving::Reply &reply)
{
    m_collaborators.approvals.requestApprovalWithRetries(
        {ApprovalRequest::Command::Leave, m_collaborators.viewSources.self.id(), request.isDryRun},
        [this, request, move, reply](const auto &answer) {
            if (!answer && answer.error().code == u"unsupported")
                return refuse(
                    reply, u"refused"_s, answer.error().message + u"; upgrade it first"_s);
            if (!answer)
                return reply(answer);
            if (request.isDryRun)
                return reply(buildLeaveReply(*answer, false));
            m_collaborators.roleRequests.handleMaintenance(
                {true, {}, std::nullopt, u"leaving"_s, request.asker, true, move.to,
                    move.acceptedLosses},
                [this, approval = *answer, reply](const auto &begun) {
                    updateAlarms();
                    if (begun)
                        reply(buildLeaveReply(approval, false));
                    else
                        reply(begun);
                });
        });
}

void MembershipRequests::handleKeepServicesOnExitRequest(
    const serving::Asker &asker, const serving::Reply &reply)
{
    if (!canLeaveAsLastMachine(true))
        return refuse(reply, u"refused"_s,
            u"other machines would start the service a second time; they must leave first"_s);
    const OwnMachine &self = m_collaborators.viewSources.self;
    m_keepServicesRunningUntil = self.clock.now() + kKeepServicesRequestLifetime;
    reply(QCborMap{{u"id"_s, self.id()}, {u"by"_s, asker},
        {u"master"_s, m_collaborators.viewSources.election.situation().master == self.nodeId()}});
}

bool MembershipRequests::releasesServices() const
{
    return m_collaborators.viewSources.self.clock.now() < m_keepServicesRunningUntil
        && canLeaveAsLastMachine(true);
}

void MembershipRequests::updateAlarms()
{
    const OwnMachine &self = m_collaborators.viewSources.self;
    m_collaborators.alarms.set(isLeavingCluster(), u"leave-unfinished"_s, self.id(),
        {u"'clustd leave' has begun on %1 and has not finished"_s.arg(self.id()),
            u"run it again there"_s});

    const drivers::DriverConfig *driver = self.isWitness() ? nullptr : self.dataDriver();
    const election::SharedVoterSet set
        = driver ? m_collaborators.viewSources.election.view().set : nullptr;
    const drivers::DataKept kept = set ? *driver->type->data(driver->own) : drivers::DataKept{};
    const bool wantsSynchronous = kept.isSynchronous;
    // The mode changes only if the files agree, so they are compared too.
    const Peers &peers = m_collaborators.viewSources.peers;
    QStringList disagreeing;
    for (const auto &[id, peer] : peers.all()) {
        if (peers.isUp(id) && peer.status.membership
            && peer.status.membership->wantsSynchronous == !wantsSynchronous)
            disagreeing << text(id);
    }
    const bool contradictsSet = set && set->size() >= 3
        && set->policy().replication != election::Replication::Unspecified
        && set->isSynchronous() != wantsSynchronous;
    // A default waits for the other machines' upgrade. A machine that says `false` raises the
    // alarm.
    const bool differs = set && set->isSynchronous() ? contradictsSet
                                                     : set && set->size() >= 3
            && !kept.isModeImplied && (contradictsSet || !disagreeing.isEmpty());
    const Instant now = self.clock.now();
    m_syncSettingMismatchSince = differs ? std::min(m_syncSettingMismatchSince, now) : kNever;
    const bool isRaised = differs && now >= m_syncSettingMismatchSince + kReplicationModeAlarmDelay;
    m_collaborators.alarms.set(isRaised, u"synchronous-differs"_s, self.id(),
        !contradictsSet
            ? control::AlarmMessage{u"'synchronous' is %1 on %2, but not on %3, "
                                    u"so a failover can lose commits"_s.arg(
                                        wantsSynchronous ? u"true"_s : u"false"_s, self.id(),
                                        disagreeing.join(u", "_s)),
                u"run 'clustd apply' with the configuration that you want"_s}
            : u"replication is %1, but the configuration of %2 says otherwise. It changes only "
              u"when all "
              u"reachable machines agree: run 'clustd apply' with the configuration that you want"_s
                  .arg(set && set->isSynchronous() ? u"synchronous"_s : u"asynchronous"_s,
                      self.id()));
}

} // namespace clustd::node
