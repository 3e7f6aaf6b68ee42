#include "node/health/reach.h"

#include <algorithm>
#include <functional>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Tests whether a master can be elected after every possible combination of machine failures. The
/// search must not delay lease renewal, which runs on the same thread, so it takes a limited number
/// of steps. If it reaches that limit, it assumes that no master could be elected.
class FaultToleranceSearch
{
public:
    FaultToleranceSearch(const Reach &reach, const QStringList &candidates)
    {
        m_spareVotes.assign(std::size_t(candidates.size()), -reach.quorumSize);
        for (const QString &machine : reach.liveMachines) {
            const bool isVoter = reach.allVoterIds.contains(machine);
            if (!isVoter && !candidates.contains(machine))
                continue;
            std::vector<int> &losses = m_losses.emplace_back();
            for (const QString &candidate : candidates) {
                const int votes = isVoter && reach.canUseLink(candidate, machine) ? 1 : 0;
                m_spareVotes[losses.size()] += votes;
                losses.push_back(candidate == machine ? int(reach.liveMachines.size()) + 1 : votes);
            }
        }
    }

    /// Whether a master can still be elected if @p more additional machines fail, no matter which.
    /// @param first Only the machines from this index onwards may fail. The recursion uses it to
    /// test each combination only once.
    bool survivesMoreFailures(int more, std::size_t first)
    {
        // A candidate with enough spare votes is lost only if it fails itself.
        if (std::ranges::count_if(m_spareVotes, [more](int spare) { return spare >= more; }) > more)
            return true;
        if (more == 0 || m_stepsLeft <= 0)
            return false;
        for (std::size_t i = first; i < m_losses.size(); ++i) {
            --m_stepsLeft;
            std::ranges::transform(m_spareVotes, m_losses[i], m_spareVotes.begin(), std::minus());
            const bool isSurvived = survivesMoreFailures(more - 1, i + 1);
            std::ranges::transform(m_spareVotes, m_losses[i], m_spareVotes.begin(), std::plus());
            if (!isSurvived)
                return false;
        }
        return true;
    }

private:
    std::vector<int> m_spareVotes; ///< For each candidate, its votes beyond the quorum
    /// For each machine, the votes that its failure costs each candidate. Its own failure costs a
    /// candidate more than it has.
    std::vector<std::vector<int>> m_losses;
    int m_stepsLeft = 4000;
};

} // namespace

void Reach::markLinkBroken(const QString &one, const QString &other)
{
    if (one != other && liveMachines.contains(one) && liveMachines.contains(other))
        broken.insert(std::minmax(one, other));
}

std::vector<control::LinkRow> Reach::brokenLinks() const
{
    std::vector<control::LinkRow> rows;
    rows.reserve(broken.size());
    for (const auto &[one, other] : broken)
        rows.push_back({one, other, u"down"_s});
    return rows;
}

int Reach::votersLeft(const QStringList &down) const
{
    return int(std::count_if(liveMachines.begin(), liveMachines.end(),
        [&](const QString &one) { return allVoterIds.contains(one) && !down.contains(one); }));
}

bool Reach::canUseLink(const QString &candidate, const QString &voter) const
{
    return !broken.contains(std::minmax(candidate, voter)) && !slow.contains({candidate, voter});
}

bool Reach::hasMajority(const QString &machine, const QStringList &down) const
{
    return !down.contains(machine)
        && std::count_if(allVoterIds.begin(), allVoterIds.end(),
               [&](const QString &one) {
                   return liveMachines.contains(one) && !down.contains(one)
                       && canUseLink(machine, one);
               })
        >= quorumSize;
}

int Reach::toleratedFailureCount(const QStringList &eligible, int limit) const
{
    // To keep the search small, consider at most `limit` + 1 of the non-voters that could become
    // master. No more than `limit` machines fail, so one of these always survives. This is an
    // approximation, because it ignores that non-voters may differ in which voters they can reach.
    QStringList counted;
    int standbys = 0;
    for (const QString &machine : eligible) {
        if (allVoterIds.contains(machine) || standbys++ <= limit)
            counted.append(machine);
    }
    counted.removeDuplicates();
    FaultToleranceSearch search(*this, counted);
    int lost = 0;
    while (lost < limit && search.survivesMoreFailures(lost + 1, 0))
        ++lost;
    return lost;
}

} // namespace clustd::node
