// Does a crash recovery finish if it saves commits, and yield to a failover otherwise (R12)?

#include "sim/families.h"
#include "sim/grown_cluster.h"

namespace clustd::sim {

namespace {

enum class RecoveryCourse { Finishes, Stalls, NeverEnds, IsNeedless, HasNoSuccessor, Count };

/// Leaves commits on the first machine that no replica has, within max_lag.
void commitAheadOfReplicas(GrownCluster &grown)
{
    grown.blockReplicas(true);
    grown.wait(1);
    grown.cluster.data()->expectNoLoss();
    if (grown.cluster.random().chance(1, 3))
        grown.administrator.setSynchronous(true);
    grown.wait(2);
}

} // namespace

void runCrashStory(SimCluster &cluster, std::uint64_t number)
{
    using namespace std::chrono_literals;
    using Course = RecoveryCourse;
    Random &random = cluster.random();
    const auto course = Course(number % std::uint64_t(Course::Count));
    election::DataRules rules = kSynchronous;
    rules.isSynchronous
        = course == Course::IsNeedless || (course == Course::HasNoSuccessor && random.chance(1, 2));
    GrownCluster grown(cluster, 2, rules);
    if (course == Course::HasNoSuccessor || random.chance(1, 2))
        grown.administrator.join(2, election::MachineRole::Witness);
    else
        grown.administrator.join(2);
    grown.settle("the last join");
    if (course == Course::HasNoSuccessor)
        grown.powerOff({1});
    grown.wait(4);
    if (course == Course::Finishes)
        commitAheadOfReplicas(grown);

    const Duration failover = 4s + longestTry(cluster) + 2 * cluster.plan().timing.failoverWithin;
    const Duration timeout = 3 * failover;
    const Term token = grown[0].view().token;
    const auto expectFailover = [&](Duration within) {
        if (!cluster.runUntil([&] { return cluster.master().value_or(0) != 0; }, within))
            cluster.judge().report(5, cluster.now(), "a crash recovery blocks the failover");
    };
    if (course == Course::Finishes && random.chance(1, 2))
        grown[0].handOver({}, election::HandOverReason::Switchover);
    grown[0].crashDatabase(random.chance(1, 2), timeout);
    if (course == Course::IsNeedless)
        return expectFailover(failover);
    if (course == Course::NeverEnds)
        return expectFailover(timeout + failover);
    cluster.runFor(course == Course::HasNoSuccessor ? 2 * timeout : 1s + random.upTo(failover));
    if (course == Course::Stalls) {
        grown[0].reportRecovery(mastership::CrashRecovery::None);
        return expectFailover(failover);
    }
    grown[0].finishRecovery();
    grown.wait(2);
    if (!cluster.isBroken() && (!grown[0].isServing() || grown[0].view().token != token))
        cluster.judge().report(4, cluster.now(), "the recovered primary has lost its tenure");
}

} // namespace clustd::sim
