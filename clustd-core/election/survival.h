#pragma once

#include "election/voter_set.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

/// The one rule for what a cluster survives (H1). `can_lose`, `whatif`, the commands for a host,
/// the hand-over of R15, the remedies and the notifications all ask it.
namespace clustd::election {

// The abilities of a machine, which combine as bits.
/// It acknowledges heartbeats, which keeps the master's lease.
inline constexpr unsigned kAcknowledges = 1U << 0U;
inline constexpr unsigned kVotes = 1U << 1U;
inline constexpr unsigned kCampaigns = 1U << 2U;
inline constexpr unsigned kServes = 1U << 3U; ///< The service would work there.
/// The machine's database has the master's writes, and confirms new ones.
inline constexpr unsigned kReplicates = 1U << 4U;
/// That database applies the writes. A change of master restores that.
inline constexpr unsigned kReplays = 1U << 5U;

/// A condition that costs a machine some abilities. survival.cpp says which.
enum class Impairment {
    Absent,
    OutOfSight, ///< Only other machines hear it.
    Away, ///< H2: its host may go down at any moment.
    Reporting, ///< H2: so may the host of a reporting replica, which takes no turn.
    JustStarted, ///< V3
    Learner, ///< J3
    StateDisk, ///< It cannot store a vote.
    Role, ///< It is a witness, or a standby that D4 bars.
    Maintenance,
    BlocksElection, ///< D1: it is in maintenance, and refuses all candidates if it is ahead.
    Lagging, ///< D6, D12
    ReplicaStopped, ///< D15
    ReplicaDown, ///< The database has failed, or still lacks its first base backup.
    ReplicaRefuses, ///< D11, J1: its database does not follow the master.
    NoCopy, ///< The database is starting or under repair.
    NotStreaming,
    ReplayBlocked,
    FailedStart, ///< R3: the last run there has failed. Only the next start can prove a repair.
    CannotServe, ///< R3, R8, R13
    Unready, ///< R13: a check or a driver has no result yet.
    Unlisted, ///< J1: the local replica would not follow it.
    Ineligible ///< The election has another reason not to list it as a successor.
};

struct MachineFacts
{
    struct Finding
    {
        Impairment impairment = Impairment::Absent;
        std::string text; ///< A clause for people, such as "cm-2 is unreachable".
    };

    NodeId id;
    std::vector<Finding> findings = {}; ///< The first one that matters is reported.
    bool keepsData = false; ///< It is configured to have a database.

    [[nodiscard]] bool has(Impairment impairment) const;
};

struct EtcdMemberFacts
{
    std::string name;
    NodeId machine; ///< The machine on whose host it runs; empty if there is none.
    bool isDown = false;
    std::string holder = {}; ///< H4: the machine in whose turn it may go down, of any cluster.
};

struct ClusterFacts
{
    enum class Method { Quorum, Etcd, Naive };
    using Link = std::pair<NodeId, NodeId>;

    Method method = Method::Quorum;
    std::optional<NodeId> master = {};
    std::vector<MachineFacts> machines = {}; ///< Possible successors are in election order (C1).
    VoterSet set = {}; ///< It matters only for Method::Quorum.
    bool isSynchronous = false;
    std::set<Link> brokenLinks = {}; ///< Each pair is listed once, in either order.
    std::set<Link> slowLinks = {}; ///< The second machine answers the first too late.
    bool isEtcdReachable = false;
    std::vector<EtcdMemberFacts> etcdMembers = {};
    /// `etcdMembers` are one or two endpoints, which may be proxies for any number of members.
    bool mayBeProxies = false;
};

/// The ways in which the questions differ on purpose.
struct Assumptions
{
    /// The loss is announced. The master then hands over, which needs a successor that replicates
    /// (M7), and the machines whose hosts may go down count as lost.
    bool isPlanned = false;
    /// A master that stays must also be able to win an election, instead of only keeping its lease.
    bool needsElection = true;
    bool ignoresFailedStarts = false; ///< The work in question may be their cure.
    bool ignoresMaintenance = false;
    bool ignoresRole = false; ///< The question is whether a machine is well, not whether it leads.
    bool ignoresTransients = false; ///< Conditions that pass by themselves do not count.
};

/// For the question whether a host may go down.
inline constexpr Assumptions kPlannedStop{.isPlanned = true, .ignoresFailedStarts = true};
/// For the question whether a master with a failed disk hands over (R15).
inline constexpr Assumptions kDiskFailure{.ignoresFailedStarts = true};

struct Survival
{
    /// A machine other than the master that could win an election.
    struct Contender
    {
        NodeId id;
        std::string obstacle; ///< Why the service is not expected to work there; empty if it is.
    };

    std::string whyNoQuorum; ///< Not even a master could keep its lease; empty if it could.
    bool keepsMaster = false;
    std::vector<Contender> contenders; ///< In election order.
    std::string whyNoMaster; ///< Empty if the master stays, or a contender has no obstacle.
    std::string whyCommitsWait; ///< Empty if they do not.

    /// Returns why the cluster does not serve and commit, or an empty string.
    [[nodiscard]] const std::string &obstacle() const
    {
        return whyNoMaster.empty() ? whyCommitsWait : whyNoMaster;
    }
};

/// Predicts the cluster without the machines in @p lost.
[[nodiscard]] Survival survivalWithout(
    const ClusterFacts &facts, std::set<NodeId> lost, const Assumptions &assumptions);

/// Returns why the host of @p machine must not go down now, or an empty string.
/// @param acceptsDowntime with fewer than three machines, the service may stop with the host
[[nodiscard]] std::string obstacleToStop(
    const ClusterFacts &facts, const NodeId &machine, bool acceptsDowntime);

/// Returns why @p machine lacks one of @p abilities, or an empty string.
[[nodiscard]] std::string whyUnable(
    const MachineFacts &machine, unsigned abilities, const Assumptions &assumptions);
/// Returns why @p machine could not become master and serve, if a majority voted for it.
[[nodiscard]] std::string whyNoSuccessor(
    const MachineFacts &machine, const Assumptions &assumptions);

struct Tolerance
{
    int failures = 0; ///< The cluster survives the loss of any machines, up to this number.
    bool needsCopies = false; ///< One more loss would only make commits wait.
};

[[nodiscard]] Tolerance toleranceOf(const ClusterFacts &facts, const Assumptions &assumptions);

} // namespace clustd::election
