// What a machine's daemon would pass to the rule for survival (H1) once the cluster is calm.

#include "sim/machine.h"
#include "sim/sim_cluster.h"

#include <algorithm>

namespace clustd::sim {

using namespace std::chrono_literals;
using election::Impairment;

election::ClusterFacts Machine::facts() const
{
    const election::View seen = view();
    const std::vector<election::Successor> successors = m_daemon->succession(localNow());
    election::ClusterFacts facts{.set = seen.set ? *seen.set : election::VoterSet()};
    facts.isSynchronous = facts.set.isSynchronous();
    if (seen.master)
        facts.master = seen.master->machine;
    for (const auto &[id, role] : m_configuration) {
        const std::size_t index = *m_cluster.indexOf(id);
        const Machine &other = m_cluster.machine(index);
        election::MachineFacts &one = facts.machines.emplace_back(id);
        one.keepsData = other.keepsData() && role == election::MachineRole::Voter;
        const auto add = [&one](bool holds, Impairment impairment, const char *text) {
            if (holds)
                one.findings.push_back({impairment, one.id.value() + text});
        };
        const bool isReplica = other.keepsData() && id != facts.master;
        const auto successor = std::ranges::find(successors, id, &election::Successor::id);
        add(!other.isWell(), Impairment::Absent, " is absent");
        add(other.isWell() && other.view().hasJustStarted, Impairment::JustStarted, " starts");
        add(std::ranges::contains(seen.learners, id), Impairment::Learner, " is a learner");
        add(std::ranges::contains(seen.blockingVoters, id), Impairment::BlocksElection, " blocks");
        add(other.m_isDiskFailing, Impairment::StateDisk, " has a failed disk");
        add(isReplica && m_cluster.data()->isBroken(index), Impairment::ReplicaStopped,
            " has a stopped replica");
        add(isReplica && m_cluster.data()->isBlocked(index), Impairment::NotStreaming,
            " does not stream");
        add(successor == successors.end() && id != facts.master, Impairment::Ineligible,
            " is not eligible");
        add(successor != successors.end() && successor->lastRun == election::LastRun::CannotStart,
            Impairment::CannotServe, " lacks a prerequisite");
        for (std::size_t peer = 0; peer < m_cluster.size(); ++peer) {
            if (other.isWell() && m_cluster.machine(peer).isWell()
                && m_cluster.network().isCut(index, peer))
                facts.brokenLinks.emplace(id, m_cluster.machine(peer).id());
        }
    }
    return facts;
}

void Machine::setDiskFailing(bool isFailing)
{
    if (m_daemon)
        callDaemon(m_cluster.random().upTo(6s), [this, isFailing] {
            m_isDiskFailing = isFailing;
            tellPolicy(mastership::StorageChanged{isFailing ? "read-only" : ""});
            judgeOtherVoters();
        });
}

/// R15: the daemon repeats this every second while its disk fails.
void Machine::judgeOtherVoters()
{
    if (!m_isDiskFailing)
        return;
    tellPolicy(mastership::OtherVotersJudged{
        survivalWithout(facts(), {id()}, election::kDiskFailure).obstacle().empty()});
    callDaemon(1s, [this] { judgeOtherVoters(); });
}

} // namespace clustd::sim
