#include "election/survival.h"

#include "election/mutation.h"
#include "election/quorum.h"
#include "election/set_change.h"

#include <algorithm>
#include <limits>

namespace clustd::election {

namespace {

using Machines = std::set<NodeId>;
using Method = ClusterFacts::Method;
using Reasons = std::vector<std::string>;

constexpr int kUnlimited = std::numeric_limits<int>::max();

/// Returns the abilities that @p impairment costs.
unsigned costOf(Impairment impairment, const Assumptions &assume)
{
    using enum Impairment;
    constexpr unsigned kAll = ~0U;
    const auto unless = [](bool isIgnored, unsigned cost) { return isIgnored ? 0U : cost; };
    // clang-format off
    switch (impairment) {
    case Absent: return kAll;
    case OutOfSight: // It may have a turn, of which this machine would not know.
        return assume.isPlanned ? kAll : kCampaigns | kReplicates;
    case Away: case Reporting:
        return unless(!assume.isPlanned || mutated(Mutation::TurnHolderCounts), kAll);
    case JustStarted: return unless(assume.ignoresTransients, kVotes | kCampaigns);
    case Learner: case ReplicaStopped: return kVotes | kCampaigns | kReplicates;
    case StateDisk: return kVotes | kCampaigns;
    case Role: return unless(assume.ignoresRole, kCampaigns);
    case Maintenance: return unless(assume.ignoresMaintenance, kCampaigns);
    case BlocksElection:
        return unless(assume.ignoresMaintenance || mutated(Mutation::BlockingVoterCounts), kVotes);
    case Lagging: return kCampaigns;
    case ReplicaDown: return kCampaigns | kReplicates;
    case ReplicaRefuses: return kServes | kReplicates;
    case NoCopy: case NotStreaming: return kReplicates;
    case ReplayBlocked: return kReplays;
    case FailedStart: return unless(assume.ignoresFailedStarts, kServes);
    case CannotServe: case Unlisted: return kServes;
    case Unready: return unless(assume.ignoresTransients, kServes);
    case Ineligible: return unless(assume.ignoresTransients, kCampaigns);
    }
    // clang-format on
    return kAll;
}

std::string because(const std::string &consequence, const Reasons &reasons)
{
    std::string text = consequence;
    for (const std::string &reason : reasons)
        text += (text.size() == consequence.size() ? ", because " : " and ") + reason;
    return text;
}

/// Applies the election's rules to the machines that remain.
class Forecast
{
public:
    Forecast(const ClusterFacts &facts, Machines lost, const Assumptions &assumptions)
        : m_facts(facts)
        , m_lost(std::move(lost))
        , m_assume(assumptions)
    {
        for (const MachineFacts &machine : facts.machines) {
            if (m_lost.contains(machine.id))
                continue;
            if (whyUnable(machine, kAcknowledges, m_assume).empty())
                m_present.insert(machine.id);
            if (whyUnable(machine, kVotes, m_assume).empty())
                m_voting.insert(machine.id);
        }
    }

    [[nodiscard]] Survival survival() const
    {
        Survival result;
        result.whyNoQuorum = whyNoQuorum();
        result.keepsMaster = result.whyNoQuorum.empty() && isMasterPresent()
            && reachesMajority(*m_facts.master, m_assume.needsElection ? m_voting : m_present);
        const Machines voters = withoutBlockers(m_voting);
        for (Survival::Contender &one : contenders()) {
            if (result.whyNoQuorum.empty() && reachesMajority(one.id, voters))
                result.contenders.push_back(std::move(one));
        }
        if (!result.keepsMaster && !std::ranges::any_of(result.contenders, isSound))
            result.whyNoMaster = whyNoMaster();
        std::vector<NodeId> masters;
        masters.reserve(result.contenders.size());
        for (const Survival::Contender &one : result.contenders)
            masters.push_back(one.id);
        if (result.keepsMaster)
            masters = {*m_facts.master};
        if (Reasons reasons; spareCopies(masters, reasons) < 0)
            result.whyCommitsWait = because("commits would wait for a replica", reasons);
        return result;
    }

    [[nodiscard]] Tolerance tolerance() const
    {
        std::vector<NodeId> masters;
        if (m_facts.master)
            masters.push_back(*m_facts.master);
        for (const Survival::Contender &one : contenders()) {
            if (isSound(one))
                masters.push_back(one.id);
        }
        const int spareVotes = m_facts.method == Method::Quorum ? spareVoters(m_voting)
            : m_facts.method == Method::Etcd && m_facts.isEtcdReachable
            ? spareEtcdMembers()
            : 0; // A naive election promises nothing.
        int failures = std::max(std::min(spareVotes, int(masters.size()) - 1), 0);
        if (!m_facts.brokenLinks.empty() || !m_facts.slowLinks.empty())
            failures = failuresDespiteLinks(masters, failures);
        Reasons reasons;
        const int copies = std::max(spareCopies(masters, reasons), 0);
        return {std::min(failures, copies), copies < failures || findUnlisted() != nullptr};
    }

private:
    [[nodiscard]] static bool isSound(const Survival::Contender &one)
    {
        return one.obstacle.empty();
    }

    [[nodiscard]] bool isMasterPresent() const
    {
        return m_facts.master && m_present.contains(*m_facts.master);
    }

    [[nodiscard]] bool isBroken(const NodeId &one, const NodeId &other) const
    {
        return !mutated(Mutation::BrokenLinkCounts)
            && (m_facts.brokenLinks.contains({one, other})
                || m_facts.brokenLinks.contains({other, one}));
    }

    [[nodiscard]] bool isLinkUsable(const NodeId &candidate, const NodeId &voter) const
    {
        return !isBroken(candidate, voter) && !m_facts.slowLinks.contains({candidate, voter});
    }

    [[nodiscard]] bool reachesMajority(const NodeId &candidate, const Machines &voters) const
    {
        return m_facts.method != Method::Quorum || isMajority(m_facts.set, [&](const NodeId &id) {
            return voters.contains(id) && isLinkUsable(candidate, id);
        });
    }

    /// A replica that cannot reach a majority may still have the newest data. It then refuses all
    /// other candidates (D1).
    [[nodiscard]] Machines withoutBlockers(Machines voters) const
    {
        for (const MachineFacts &machine : m_facts.machines) {
            if (machine.keepsData && voters.contains(machine.id)
                && !reachesMajority(machine.id, voters)) {
                voters.erase(machine.id);
                return withoutBlockers(std::move(voters));
            }
        }
        return voters;
    }

    [[nodiscard]] int spareVoters(const Machines &voters) const
    {
        return int(std::ranges::count_if(m_facts.set.members(), [&voters](const Member &member) {
            return voters.contains(member.id);
        })) - int(m_facts.set.majority());
    }

    /// A member is lost with its host. It may outlast a clustd that is merely absent.
    [[nodiscard]] bool isLost(const EtcdMemberFacts &member) const
    {
        return member.isDown || m_lost.contains(member.machine)
            || (m_assume.isPlanned && !member.holder.empty());
    }

    [[nodiscard]] int spareEtcdMembers() const
    {
        const int members = int(m_facts.etcdMembers.size());
        const int lost = int(std::ranges::count_if(
            m_facts.etcdMembers, [this](const EtcdMemberFacts &one) { return isLost(one); }));
        if (members == 0 || m_facts.mayBeProxies)
            return lost == 0 ? kUnlimited : members - 1 - lost;
        return (members - 1) / 2 - lost;
    }

    [[nodiscard]] std::string whyNoQuorum() const
    {
        const int needed = int(m_facts.set.majority());
        if (const int spare = spareVoters(m_present); m_facts.method == Method::Quorum && spare < 0)
            return std::to_string(needed + spare) + " of " + std::to_string(m_facts.set.size())
                + " voters would be left, " + std::to_string(needed)
                + (needed == 1 ? " is needed" : " are needed");
        if (m_facts.method != Method::Etcd)
            return {};
        if (!m_facts.isEtcdReachable)
            return "etcd does not answer";
        if (m_lost.empty() || spareEtcdMembers() >= 0)
            return {};
        Reasons reasons;
        for (const EtcdMemberFacts &member : m_facts.etcdMembers) {
            if (member.isDown)
                reasons.push_back("its member " + member.name + " is down");
            else if (isLost(member) && !m_lost.contains(member.machine))
                reasons.push_back(
                    "its member " + member.name + " may go down with " + member.holder);
        }
        return because("etcd would lose its quorum", m_assume.isPlanned ? reasons : Reasons());
    }

    /// The replica with the newest data is elected even if the service fails there (D1). It can
    /// then hand over only to a replica that receives its writes (D7).
    [[nodiscard]] std::vector<Survival::Contender> contenders() const
    {
        std::vector<Survival::Contender> result;
        std::vector<std::size_t> behind;
        for (const MachineFacts &machine : m_facts.machines) {
            if (machine.id == m_facts.master || m_lost.contains(machine.id)
                || !whyUnable(machine, kCampaigns, m_assume).empty())
                continue;
            // Only a synchronous replica unblocks its replay to follow a new master.
            if (machine.has(Impairment::NotStreaming)
                || (!m_facts.isSynchronous && machine.has(Impairment::ReplayBlocked)))
                behind.push_back(result.size());
            result.push_back({machine.id, whyNoSuccessor(machine, m_assume)});
        }
        const auto failing = std::ranges::find_if_not(result, isSound);
        for (const std::size_t index : behind) {
            if (Survival::Contender &one = result[index]; failing != result.end() && isSound(one))
                one.obstacle
                    = one.id.value() + " may be unable to catch up with " + failing->id.value();
        }
        return result;
    }

    [[nodiscard]] std::string whyNoMaster() const
    {
        if (std::string why = whyNoQuorum(); m_facts.method == Method::Etcd && !why.empty())
            return why;
        const bool lacksVoters = m_facts.method == Method::Quorum && spareVoters(m_voting) < 0;
        const std::vector<Survival::Contender> able = contenders();
        const bool lacksLinks
            = !lacksVoters && (isMasterPresent() || std::ranges::any_of(able, isSound));
        Reasons reasons;
        for (const MachineFacts &machine : m_facts.machines) {
            const auto contender = std::ranges::find(able, machine.id, &Survival::Contender::id);
            if (m_lost.contains(machine.id) || (lacksVoters && !m_facts.set.contains(machine.id)))
                continue;
            reasons.push_back(lacksVoters || lacksLinks ? whyUnable(machine, kVotes, m_assume)
                    : contender != able.end()           ? contender->obstacle
                                                        : whyNoSuccessor(machine, m_assume));
        }
        std::erase(reasons, std::string());
        if (!lacksLinks)
            return because(
                lacksVoters ? "too few voters would remain" : "no other machine can take over",
                reasons);
        const auto addLinks = [&](const std::set<ClusterFacts::Link> &links, const char *fault) {
            for (const auto &[one, other] : links) {
                if (m_present.contains(one) && m_present.contains(other))
                    reasons.push_back(one.value() + " and " + other.value() + fault);
            }
        };
        addLinks(m_facts.brokenLinks, " cannot reach each other");
        addLinks(m_facts.slowLinks, " have too slow a link");
        return because("no machine would reach a majority", reasons);
    }

    /// During an outage, only a planned loss is judged by its commits.
    [[nodiscard]] bool doCommitsWait() const
    {
        return m_facts.isSynchronous && (m_facts.master || m_assume.isPlanned);
    }

    /// An unlisted voter wins a failover if it has the newest data, and commits then wait (J1).
    [[nodiscard]] const MachineFacts *findUnlisted() const
    {
        const auto found = std::ranges::find_if(m_facts.machines, [this](const MachineFacts &one) {
            return one.has(Impairment::Unlisted) && !m_lost.contains(one.id);
        });
        return doCommitsWait() && found != m_facts.machines.end() ? &*found : nullptr;
    }

    /// Returns how many more replicas may fail before commits wait (D3). If only two voters are
    /// electable, the survivor may commit alone (D4).
    /// @param masters the machines that may be master then; the worst of them counts
    /// @param reasons receives what each useless replica lacks
    [[nodiscard]] int spareCopies(const std::vector<NodeId> &masters, Reasons &reasons) const
    {
        if (const MachineFacts *unlisted = findUnlisted()) {
            reasons.push_back(whyUnable(*unlisted, kServes, m_assume));
            return -int(m_lost.size());
        }
        const VoterSet &set = m_facts.set;
        if (!doCommitsWait() || mutated(Mutation::CopiesOverlooked)
            || (countElectable(set.members()) <= 2
                && (!isMasterPresent() || set.contains(*m_facts.master))))
            return kUnlimited;
        // Any session may use `remote_apply`, and then waits for the replay.
        const unsigned needed = kReplicates | (isMasterPresent() ? kReplays : 0U);
        std::size_t dataMembers = 0;
        std::vector<NodeId> usable;
        for (const MachineFacts &machine : m_facts.machines) {
            const Member *member = set.find(machine.id);
            // A voter that is still catching up is listed as a witness.
            dataMembers += member && (!member->isWitness || machine.keepsData) ? 1U : 0U;
            if (!member || member->isWitness || m_lost.contains(machine.id))
                continue;
            if (std::string why = whyUnable(machine, needed, m_assume); why.empty())
                usable.push_back(machine.id);
            else
                reasons.push_back(std::move(why));
        }
        Reasons cutOff;
        for (const NodeId &master : masters) {
            Reasons found;
            for (const NodeId &replica : usable) {
                if (isBroken(master, replica))
                    found.push_back(replica.value() + " cannot reach " + master.value());
            }
            if (found.size() > cutOff.size())
                cutOff = std::move(found);
        }
        reasons.insert(reasons.end(), cutOff.begin(), cutOff.end());
        return int(usable.size() - cutOff.size()) - int(set.copiesPerCommit(dataMembers));
    }

    /// Returns the largest number, up to @p limit, of arbitrary failures that one of @p masters
    /// survives with a majority. The search shares its thread with the lease, so it gives up after
    /// a fixed number of steps, and then assumes the worst.
    [[nodiscard]] int failuresDespiteLinks(const std::vector<NodeId> &masters, int limit) const
    {
        // For each machine, the votes that its failure costs each of the masters.
        std::vector<std::vector<int>> costs;
        std::vector<int> spare(masters.size(), -int(m_facts.set.majority()));
        for (const MachineFacts &machine : m_facts.machines) {
            const bool votes = m_facts.set.contains(machine.id) && m_voting.contains(machine.id);
            if (!votes && !std::ranges::contains(masters, machine.id))
                continue;
            std::vector<int> &cost = costs.emplace_back();
            for (const NodeId &master : masters) {
                const int vote = votes && isLinkUsable(master, machine.id) ? 1 : 0;
                spare[cost.size()] += vote;
                cost.push_back(master == machine.id ? int(m_facts.machines.size()) + 1 : vote);
            }
        }
        // Any replica may have the newest data, so each must keep its majority.
        if (!spare.empty() && std::ranges::any_of(m_facts.machines, &MachineFacts::keepsData))
            limit = std::min(limit, std::ranges::min(spare));
        int stepsLeft = 4000;
        const auto survives = [&](this const auto &self, int more, std::size_t first) -> bool {
            // A master with enough spare votes is lost only if it fails itself.
            if (std::ranges::count_if(spare, [more](int votes) { return votes >= more; }) > more)
                return true;
            bool isSurvived = more > 0 && stepsLeft > 0;
            for (std::size_t i = first; isSurvived && i < costs.size(); ++i) {
                --stepsLeft;
                std::ranges::transform(spare, costs[i], spare.begin(), std::minus());
                isSurvived = self(more - 1, i + 1);
                std::ranges::transform(spare, costs[i], spare.begin(), std::plus());
            }
            return isSurvived;
        };
        int failures = 0;
        while (failures < limit && survives(failures + 1, 0))
            ++failures;
        return failures;
    }

    const ClusterFacts &m_facts;
    const Machines m_lost;
    const Assumptions m_assume;
    Machines m_present; ///< The remaining machines that acknowledge heartbeats.
    Machines m_voting; ///< Those of them that would also vote.
};

} // namespace

bool MachineFacts::has(Impairment impairment) const
{
    return std::ranges::contains(findings, impairment, &Finding::impairment);
}

std::string whyUnable(
    const MachineFacts &machine, unsigned abilities, const Assumptions &assumptions)
{
    for (const MachineFacts::Finding &finding : machine.findings) {
        if ((costOf(finding.impairment, assumptions) & abilities) != 0)
            return finding.text;
    }
    return {};
}

std::string whyNoSuccessor(const MachineFacts &machine, const Assumptions &assumptions)
{
    return whyUnable(
        machine, kCampaigns | kServes | (assumptions.isPlanned ? kReplicates : 0U), assumptions);
}

Survival survivalWithout(
    const ClusterFacts &facts, std::set<NodeId> lost, const Assumptions &assumptions)
{
    return Forecast(facts, std::move(lost), assumptions).survival();
}

std::string obstacleToStop(const ClusterFacts &facts, const NodeId &machine, bool acceptsDowntime)
{
    const Survival survival = survivalWithout(facts, {machine}, kPlannedStop);
    if (!acceptsDowntime || facts.machines.size() > 2)
        return survival.obstacle();
    for (const MachineFacts &other : facts.machines) {
        std::string why = whyUnable(
            other, kVotes, {.isPlanned = other.has(Impairment::Away), .ignoresMaintenance = true});
        if (other.id != machine && !why.empty())
            return why;
    }
    // With etcd, a machine that was stopped is not listed, but its member still counts.
    return facts.etcdMembers.size() > 2 ? survival.whyNoQuorum : std::string();
}

Tolerance toleranceOf(const ClusterFacts &facts, const Assumptions &assumptions)
{
    return Forecast(facts, {}, assumptions).tolerance();
}

} // namespace clustd::election
