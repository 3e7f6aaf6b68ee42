#include "node/changes/membership_approvals.h"

#include "election/last_machine.h"
#include "node/node_text.h"

#include <QCborArray>
#include <QTimer>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using serving::ApprovalRequest;

namespace {

/// How long to keep asking the master for approval. It is short enough that the reply arrives
/// before the client, or the machine that forwarded the request, times out.
constexpr Duration kApprovalTimeout = 3500ms;
/// The timeout for the master's own `leave` or `maintenance on`, for which a successor must catch
/// up.
constexpr Duration kStepDownApprovalTimeout = 10s;
constexpr std::chrono::milliseconds kApprovalRetryInterval = 50ms;

} // namespace

MembershipApprovals::MembershipApprovals(
    const OwnMachine &self, mastership::ElectionLoop &election, serving::ControlServer &control)
    : m_self(self)
    , m_election(election)
    , m_controlServer(control)
{
    QObject::connect(&election, &mastership::ElectionLoop::approvalDecided, &m_callbackContext,
        [this](const election::Approval &approval) { replyWithDecision(approval); });
}

void MembershipApprovals::requestApprovalWithRetries(
    const ApprovalRequest &request, const serving::Reply &reply)
{
    const bool stepsDown = request.command != ApprovalRequest::Command::Join
        && m_election.situation().master == m_self.nodeId();
    requestUntilDeadline(request, reply,
        m_self.clock.now() + (stepsDown ? kStepDownApprovalTimeout : kApprovalTimeout));
}

void MembershipApprovals::requestUntilDeadline(
    const ApprovalRequest &request, const serving::Reply &reply, Instant deadline)
{
    requestApprovalWithoutRetry(request, [this, request, reply, deadline](const auto &answer) {
        const QString code = answer ? QString() : answer.error().code;
        const bool isWorthWaiting
            = code == u"busy" || (code == u"no-master" && isMasterExpectedSoon());
        if (!isWorthWaiting || m_self.clock.now() >= deadline)
            return reply(answer);
        QTimer::singleShot(kApprovalRetryInterval, &m_callbackContext,
            [this, request, reply, deadline] { requestUntilDeadline(request, reply, deadline); });
    });
}

/// Returns true in two cases in which it is worth waiting for a master:
/// - An election is likely, because this machine is eligible and the cluster is not paused.
/// - This daemon has just started, so it may not have heard from the current master yet.
bool MembershipApprovals::isMasterExpectedSoon() const
{
    const election::View view = m_election.view();
    return (view.isEligible && !view.isPaused)
        || m_self.clock.now() < m_self.startedAt + kApprovalTimeout;
}

void MembershipApprovals::requestApprovalWithoutRetry(
    const ApprovalRequest &request, const serving::Reply &reply)
{
    if (m_self.config.cluster.election != config::ElectionMode::Quorum)
        return refuse(reply, u"unsupported"_s, u"this cluster does not use election: quorum"_s);
    const std::optional<NodeId> master = m_election.situation().master;
    if (master == m_self.nodeId())
        return decideAsMaster(request, reply);
    const auto translate = [this, master, command = request.command, reply](
                               const std::expected<QCborMap, wire::ResponseError> &answer) {
        const QString code = answer ? QString() : answer.error().code;
        if (answer || code == u"refused" || code == u"busy")
            reply(answer);
        else if (code == u"forbidden" && command == ApprovalRequest::Command::Leave
            && election::isRemovalConfirmedBy(*master, m_election.view(), m_self.nodeId()))
            reply(QCborMap{{u"done"_s, true}, {u"non_member"_s, true}});
        else
            refuse(reply, u"no-master"_s, answer.error().message);
    };
    if (!master || !m_controlServer.askApproval(*master, request, translate))
        refuse(reply, u"no-master"_s, u"this machine cannot reach a master"_s);
}

void MembershipApprovals::decideAsMaster(
    const ApprovalRequest &request, const serving::Reply &reply)
{
    if (m_self.config.cluster.election != config::ElectionMode::Quorum
        || m_election.situation().master != m_self.nodeId())
        return refuse(reply, u"no-master"_s, u"%1 is not master"_s.arg(m_self.id()));
    if (request.command == ApprovalRequest::Command::Join)
        return decideJoin(request, reply);
    if (request.command == ApprovalRequest::Command::Leave && !request.isDryRun)
        m_joinNameReservations.release(request.id.toStdString());
    using Command = election::ApprovalAsked::Command;
    const Command command = request.command == ApprovalRequest::Command::Leave ? Command::Leave
        : request.command == ApprovalRequest::Command::Rebuild                 ? Command::Rebuild
                                                               : Command::Maintenance;
    m_pendingReplies.push_back(reply);
    m_election.feed(
        election::ApprovalAsked{command, NodeId{request.id.toStdString()}, request.isDryRun});
}

void MembershipApprovals::replyWithDecision(const election::Approval &approval)
{
    const serving::Reply reply = std::move(m_pendingReplies.front());
    m_pendingReplies.pop_front();
    using Verdict = election::Approval::Verdict;
    if (approval.verdict != Verdict::Approved)
        return refuse(reply, approval.verdict == Verdict::Refused ? u"refused"_s : u"busy"_s,
            text(approval.why));
    QCborArray voters;
    for (const NodeId &id : approval.voters)
        voters += text(id);
    reply(QCborMap{{u"voters"_s, voters}, {u"ends_synchronous"_s, approval.endsSynchronous},
        {u"done"_s, approval.isDone}, {u"waits_for"_s, text(approval.why)}});
}

// ---- names and roles of joining hosts

QString MembershipApprovals::configuredHostAddress(const QString &name) const
{
    if (name.compare(m_self.id(), Qt::CaseInsensitive) == 0)
        return m_self.config.server.remoteAddress.host();
    for (const config::Machine &machine : m_self.config.cluster.machines) {
        if (machine.id && name.compare(text(*machine.id), Qt::CaseInsensitive) == 0)
            return machine.uri.host();
    }
    return {};
}

QString MembershipApprovals::nameConflictError(
    const QString &name, const QStringList &addresses) const
{
    const QString host = configuredHostAddress(name);
    if (host.isEmpty() || addresses.contains(host))
        return {};
    return u"the name %1 belongs to the machine at %2, even while that is off. If this is "
           u"another host, give it its own name (hostnamectl set-hostname NAME). If it replaces "
           u"that machine, use a join command from 'clustd invite --new %1'"_s.arg(name, host);
}

quint64 MembershipApprovals::clusterNumber() const
{
    const election::SharedVoterSet set = m_election.view().set;
    return set && set->identity().isSettled ? set->identity().number : 0;
}

void MembershipApprovals::updateReservations()
{
    m_joinNameReservations.releaseRemoved(
        [this](const std::string &name) { return isMachineConfigured(text(name)); });
}

void MembershipApprovals::decideJoin(const ApprovalRequest &request, const serving::Reply &reply)
{
    updateReservations();
    if (const QString why = nameConflictError(request.id, request.addresses); !why.isEmpty())
        return refuse(reply, u"refused"_s, why);
    const std::optional<std::string> holder = m_joinNameReservations.reserveOrGetHolderAddress(
        request.id.toStdString(), request.addresses.value(0).toStdString(), m_self.clock.now());
    if (holder)
        return refuse(reply, u"refused"_s,
            u"the host at %1 is joining under the name %2. Give this host its own name "
            u"(hostnamectl set-hostname NAME), then join again"_s.arg(text(*holder), request.id));
    reply(QCborMap());
}

} // namespace clustd::node
