#include "node/status/takeover.h"

#include "control/stopped_replica.h"
#include "control/verdict.h"
#include "election/set_change.h"
#include "node/node_text.h"
#include "util/find_by.h"

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

bool hasAnyAlarm(const control::ClusterStatus &status, const QString &id, const QStringList &codes)
{
    return std::ranges::any_of(status.alarms, [&](const control::AlarmRow &alarm) {
        return alarm.node == id && codes.contains(alarm.code);
    });
}

/// Returns whether @p node is still starting a driver that a master cannot do without.
bool isVitalDriverPending(const control::NodeRow &node, const config::Config &config)
{
    return std::ranges::any_of(node.drivers, [&config](const control::DriverRow &row) {
        const auto *driver = findBy(config.drivers, &drivers::DriverConfig::name, row.name);
        return row.isPending && (!driver || driver->onFailure == drivers::OnFailure::Handover);
    });
}

/// A running replica reports its lag even if it receives nothing. One that cannot get its first
/// base backup does not, although the election lists it as eligible until the master is lost (rule
/// D8).
bool isReplicaDown(const control::ClusterStatus &status, const control::NodeRow &node)
{
    return hasAnyAlarm(status, node.id, {u"replica-not-streaming"_s})
        && std::ranges::none_of(
            node.drivers, [](const control::DriverRow &row) { return row.lagBytes.has_value(); });
}

bool hasDataDriverFailed(const control::NodeRow &node, const drivers::DriverConfig *data)
{
    const auto *row = data ? findBy(node.drivers, &control::DriverRow::name, data->name) : nullptr;
    return row ? !row->isUp() && !row->healthy : control::hasStoppedReplica(node);
}

/// The replica with the newest data is elected even if the service fails there (rule D1). It can
/// then hand over only to a replica that receives its writes (rule D7).
void addHandoverObstacles(std::vector<Takeover::Contender> &contenders,
    const control::ClusterStatus &status, bool isSynchronous)
{
    const auto failing
        = std::ranges::find_if_not(contenders, &QString::isEmpty, &Takeover::Contender::obstacle);
    if (failing == contenders.end())
        return;
    QStringList codes{u"replica-not-streaming"_s};
    if (!isSynchronous) // Only a synchronous replica unblocks its replay to follow a new master.
        codes << u"replay-held-up"_s;
    for (Takeover::Contender &one : contenders) {
        if (one.obstacle.isEmpty() && hasAnyAlarm(status, one.id, codes))
            one.obstacle = u"%1 may be unable to catch up with %2"_s.arg(one.id, failing->id);
    }
}

/// Returns why the service is not expected to work on an eligible machine, or an empty string.
/// `replay-held-up` is no obstacle, because a failover ends whatever blocks the replay.
QString obstacleToServing(const election::Successor &successor, const control::NodeRow &node,
    const control::ClusterStatus &status, const config::Config &config)
{
    if (!node.failedStarts.isEmpty())
        return u"the last start of %1 failed on %2"_s.arg(node.failedStarts.join(u", "_s), node.id);
    if (node.isUnchecked)
        return u"%1 has not finished its preflight checks"_s.arg(node.id);
    if (successor.isUnlisted)
        return u"%1 is missing from the configuration of %2"_s.arg(node.id, status.self);
    if (!successor.isSuitable())
        return u"a driver or a check has failed on %1"_s.arg(node.id);
    if (successor.isDoubted)
        return u"a preflight check has failed on %1"_s.arg(node.id);
    // With these alarms, a machine replicates nothing or cannot reach its files.
    for (const QString &code : {u"commits-missing"_s, u"unlisted-master"_s, u"mount-slow"_s}) {
        if (hasAnyAlarm(status, node.id, {code}))
            return u"%1 has the alarm %2"_s.arg(node.id, code);
    }
    return isVitalDriverPending(node, config) ? u"a driver does not work on %1 yet"_s.arg(node.id)
                                              : QString();
}

} // namespace

Takeover::Takeover(
    const ViewSources &sources, const election::View &view, const control::ClusterStatus &status)
    : m_sources(sources)
    , m_view(view)
    , m_status(status)
{
    for (const election::Successor &one : sources.election.succession()) {
        m_hasUnlistedVoter = m_hasUnlistedVoter || one.isUnlisted;
        const control::NodeRow *node = status.find(text(one.id));
        if (!node || !node->isReachable() || isReplicaDown(status, *node)
            || hasDataDriverFailed(*node, sources.self.dataDriver()))
            continue;
        m_contenders.push_back(
            {node->id, obstacleToServing(one, *node, status, sources.self.config)});
    }
    addHandoverObstacles(m_contenders, status, bool(sources.election.situation().commitRule));
    for (const Contender &one : m_contenders) {
        if (one.obstacle.isEmpty())
            m_candidates << one.id;
    }
    if (!sources.lookout.isOfQuorum())
        return;
    // Learners (rule J3) and machines that have just started (rule V3) do not vote. A replica in
    // maintenance may refuse every candidate (rule D1).
    m_electorate = sources.lookout.reach(view);
    for (const control::NodeRow &node : status.nodes) {
        if (node.state == u"starting" || node.learner || node.mayBlockFailover
            || control::hasStoppedReplica(node))
            m_electorate->allVoterIds.remove(node.id);
    }
}

std::vector<Takeover::Contender> Takeover::electable(const QStringList &down) const
{
    std::vector<Contender> contenders = m_contenders;
    std::erase_if(contenders, [&](const Contender &one) {
        return m_electorate ? !m_electorate->hasMajority(one.id, down) : down.contains(one.id);
    });
    return contenders;
}

int Takeover::toleratedFailures() const
{
    const int spareCandidates = std::max(int(m_candidates.size()) - (m_view.master ? 0 : 1), 0);
    if (m_sources.fleet && control::hasQuorum(m_status)) {
        const auto spareMembers = spareEtcdMembers(m_sources.self.config.cluster.etcd, m_status);
        return std::clamp(spareMembers.value_or(spareCandidates), 0, spareCandidates);
    }
    if (!m_electorate) // A naive election promises nothing.
        return 0;
    const int limit
        = std::clamp(m_electorate->votersLeft({}) - m_electorate->quorumSize, 0, spareCandidates);
    if (m_electorate->broken.empty() && m_electorate->slow.empty())
        return limit;
    QStringList masters = m_candidates;
    if (m_status.master)
        masters.prepend(*m_status.master);
    return m_electorate->toleratedFailureCount(masters, limit);
}

/// A commit needs a copy in every majority (rule D3). If only two voters are electable, the
/// survivor may commit alone (rule D4).
std::optional<int> Takeover::spareReplicas(const QStringList &down) const
{
    const drivers::DriverConfig *data = m_sources.self.dataDriver();
    if (!data || !m_sources.election.situation().commitRule || !m_status.master)
        return std::nullopt;
    // An unlisted voter wins a failover if it has the newest data, and commits then wait (J1).
    if (m_hasUnlistedVoter)
        return -int(down.size());
    QStringList obstacles{u"replica-not-whole"_s, u"replica-not-streaming"_s, u"commits-missing"_s,
        u"unlisted-master"_s};
    // Any session may use `remote_apply`, and then waits for the replay. A failover unblocks it.
    if (!down.contains(*m_status.master))
        obstacles << u"replay-held-up"_s;
    int machines = 0;
    int usable = 0;
    for (const control::NodeRow &node : m_status.nodes) {
        const election::Member *member = m_view.set->find(NodeId{node.id.toStdString()});
        // A voter that is still catching up is listed as a witness. It is no usable replica.
        machines += member && (!member->isWitness || node.role == u"voter") ? 1 : 0;
        const auto *driver = findBy(node.drivers, &control::DriverRow::name, data->name);
        if (member && !member->isWitness && driver && driver->isUp() && !node.learner
            && !down.contains(node.id) && !hasAnyAlarm(m_status, node.id, obstacles))
            ++usable;
    }
    const election::VoterSet &set = *m_view.set;
    const bool isMasterAVoter = set.contains(NodeId{m_status.master->toStdString()});
    if (election::countElectable(set.members()) <= 2
        && (isMasterAVoter || down.contains(*m_status.master)))
        return int(election::countElectable(set.members()));
    const bool hasWitness = machines < int(set.size());
    return usable - std::min(int(hasWitness ? set.copiesNeeded() : set.majority()), machines);
}

} // namespace clustd::node
