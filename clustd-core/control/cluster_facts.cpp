#include "control/cluster_facts.h"

#include "control/alarm_table.h"
#include "control/service_facts.h"
#include "control/stopped_replica.h"
#include "control/successors.h"
#include "control/verdict.h"
#include "election/set_change.h"
#include "util/find_by.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using election::Impairment;

namespace {

NodeId toNodeId(const QString &name)
{
    return NodeId{name.toStdString()};
}

election::VoterSet voterSetOf(const ClusterStatus &status)
{
    std::vector<election::Member> members;
    for (const auto &[id, role] : status.newSet.value_or(status.set).voters)
        members.push_back({toNodeId(id), role == u"witness"});
    const bool isSynchronous = status.synchronous || status.replication == u"synchronous";
    return {{}, std::move(members), {},
        {isSynchronous ? election::Replication::Synchronous : election::Replication::Unspecified}};
}

/// Collects the findings about one machine.
class Examiner
{
public:
    Examiner(const NodeRow &node, const ClusterStatus &status)
        : m_node(node)
        , m_status(status)
        , m_facts{toNodeId(node.name()), {}, status.keepsData && node.role == u"voter"}
    {
        addStanding();
        addDatabase();
        addService();
    }

    [[nodiscard]] election::MachineFacts facts() && { return std::move(m_facts); }

private:
    /// @param text has %1 for the machine
    void add(bool holds, Impairment impairment, QStringView text, const QString &detail = {})
    {
        if (holds)
            m_facts.findings.push_back({impairment,
                (detail.isEmpty() ? text.arg(m_node.name()) : text.arg(m_node.name(), detail))
                    .toStdString()});
    }

    void addStanding()
    {
        const bool isHeardByOthers = std::ranges::any_of(m_status.brokenLinks,
            [this](const LinkRow &link) { return link.from == m_node.id || link.to == m_node.id; });
        add(!m_node.isReachable() || m_status.unheardVoters.contains(m_node.id),
            isHeardByOthers ? Impairment::OutOfSight : Impairment::Absent, u"%1 is unreachable");
        add(holdsTurn(m_node), Impairment::Away,
            m_node.maintenance ? u"%1 is in maintenance with its whole host"_s
                               : u"%1 has its turn to go down"_s);
        add(m_node.maintenance && m_node.maintenanceKind == election::MaintenanceKind::Leaving,
            Impairment::Away, u"%1 is leaving the cluster");
        add(m_node.claimedKind == election::MaintenanceKind::Leaving, Impairment::Away,
            u"%1 is about to leave, or to rebuild its replica");
        add(isReportingReplica(m_node, m_status), Impairment::Reporting,
            u"%1 is a reporting replica, which needs no turn to go down");
        add(m_node.role == u"witness", Impairment::Role, u"%1 is a witness");
        add(m_node.role == u"standby" && !m_status.set.voters.contains(m_node.id)
                && voterSetOf(m_status).barsStandbys(),
            Impairment::Role, u"%1 is a standby, whose commits would wait for every voter");
        add(m_node.maintenance, Impairment::Maintenance, u"%1 is in maintenance");
        add(m_node.mayBlockFailover, Impairment::BlocksElection, u"%1 is in maintenance");
        add(m_node.state == u"starting", Impairment::JustStarted, u"%1 has just started");
        add(m_node.learner, Impairment::Learner, u"the data on %1 have not caught up yet");
    }

    void addDatabase()
    {
        const DriverRow *data = replicatedDriver(m_node);
        add(hasStoppedReplica(m_node), Impairment::ReplicaStopped,
            u"the replica on %1 has stopped");
        add(data != nullptr && !data->isUp() && !data->healthy, Impairment::ReplicaDown,
            u"the database on %1 has failed");
        add(m_node.lagging, Impairment::Lagging, u"the replica on %1 is too far behind");
        for (const AlarmRow &alarm : m_status.alarms) {
            if (const auto impairment
                = alarm.node == m_node.id ? alarmTraitsOf(alarm.code).impairment : std::nullopt)
                add(true, *impairment, u"%1 has the alarm %2", alarm.code);
        }
        // A running replica reports its lag even if it receives nothing. One that cannot get its
        // first base backup does not, although it is eligible until the master is lost (D8).
        add(m_facts.has(Impairment::NotStreaming) && !(data != nullptr && data->lagBytes),
            Impairment::ReplicaDown, u"%1 has no replica yet");
        add(m_status.keepsData && m_node.role != u"witness" && !(data != nullptr && data->isUp()),
            Impairment::NoCopy, u"the database does not run on %1");
    }

    void addService()
    {
        add(!m_node.failedStarts.isEmpty(), Impairment::FailedStart,
            u"the last start of %2 failed on %1", m_node.failedStarts.join(u", "_s));
        add(m_status.outage && m_status.outage->failedOn == m_node.id, Impairment::FailedStart,
            u"the service has failed on %1");
        add(m_node.isUnchecked, Impairment::Unready, u"%1 has not finished its preflight checks");
        if (const SuccessorRow *successor = m_status.successors
                ? findBy(*m_status.successors, &SuccessorRow::id, m_node.id)
                : nullptr) {
            add(successor->isUnlisted, Impairment::Unlisted,
                u"%1 is missing from the configuration of %2", m_status.self);
            add(successor->hasFailed, Impairment::FailedStart, u"a driver has failed on %1");
            add(successor->lacksPrerequisite, Impairment::CannotServe,
                u"a driver or a check has failed on %1");
            add(successor->isDoubted, Impairment::CannotServe,
                u"a preflight check has failed on %1");
            add(successor->isDriverPending, Impairment::Unready,
                u"a driver does not work on %1 yet");
        } else if (m_status.successors) {
            add(m_node.id != m_status.master && !m_node.maintenance
                    && !m_facts.has(Impairment::Role),
                Impairment::Ineligible, u"%1 is not eligible; 'clustd explain' there says why");
        }
        add(!m_node.healthy, Impairment::CannotServe, u"%1 is unhealthy");
    }

    const NodeRow &m_node;
    const ClusterStatus &m_status;
    election::MachineFacts m_facts;
};

} // namespace

election::MachineFacts factsOf(const NodeRow &node, const ClusterStatus &status)
{
    return Examiner(node, status).facts();
}

election::ClusterFacts factsOf(const ClusterStatus &status)
{
    using Method = election::ClusterFacts::Method;
    election::ClusterFacts facts{.method = status.election == u"etcd" ? Method::Etcd
            : status.election == u"naive"                             ? Method::Naive
                                                                      : Method::Quorum,
        .master = status.master.transform(toNodeId),
        .set = voterSetOf(status),
        .isEtcdReachable = hasQuorum(status),
        .mayBeProxies = status.areEtcdMembersGuessed && status.etcdMembers.size() < 3};
    facts.isSynchronous = facts.set.isSynchronous();
    QStringList order;
    for (const SuccessorRow &successor : status.successors.value_or(std::vector<SuccessorRow>()))
        order << successor.id;
    facts.machines.resize(std::size_t(order.size()));
    for (const NodeRow &node : status.nodes) {
        const qsizetype rank = order.indexOf(node.id);
        (rank < 0 ? facts.machines.emplace_back() : facts.machines[std::size_t(rank)])
            = factsOf(node, status);
    }
    std::erase_if(facts.machines, [](const auto &machine) { return machine.id == NodeId{}; });
    for (const LinkRow &link : status.brokenLinks)
        facts.brokenLinks.emplace(toNodeId(link.from), toNodeId(link.to));
    for (const LinkRow &link : status.slowLinks)
        facts.slowLinks.emplace(toNodeId(link.from), toNodeId(link.to));
    for (const EtcdMemberRow &member : status.etcdMembers) {
        const NodeRow *host = member.machine.isEmpty() ? nullptr : status.find(member.machine);
        const bool mayGoDown
            = host != nullptr && (holdsTurn(*host) || isReportingReplica(*host, status));
        facts.etcdMembers.push_back({member.name.toStdString(), toNodeId(member.machine),
            member.isDown, (mayGoDown ? member.machine : member.holder).toStdString()});
    }
    return facts;
}

bool hasTooManyWitnesses(const ClusterStatus &status)
{
    std::vector<election::Member> members;
    for (const NodeRow &node : status.nodes) {
        if (node.role != u"standby")
            members.push_back({toNodeId(node.name()), node.role == u"witness"});
    }
    const std::size_t withData = election::countElectable(members);
    return voterSetOf(status).isSynchronous() && withData > 2
        && election::VoterSet({}, std::move(members)).copiesPerCommit(withData) == withData;
}

bool canTakeOver(
    const NodeRow &node, const ClusterStatus &status, const election::Assumptions &assumptions)
{
    return election::whyNoSuccessor(factsOf(node, status), assumptions).empty();
}

} // namespace clustd::control
