#include "node/reach.h"

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Tests whether a master can be elected after every possible combination of machine failures. The
/// search must not delay lease renewal, which runs on the same thread, so it tests a limited number
/// of combinations. If it reaches that limit, it assumes that no master could be elected.
struct FaultToleranceSearch
{
    const Reach &reachability;
    const QStringList &eligibleMasters;
    QStringList assumedDownMachines = {};
    int combinationsLeft = 2000;

    /// Whether a master can still be elected if @p more additional machines fail, no matter which.
    /// @param first Only the machines from this index of `liveMachines` onwards may fail. The
    /// recursion uses it to test each combination only once.
    bool survivesMoreFailures(int more, qsizetype first)
    {
        if (more == 0) {
            return combinationsLeft-- > 0
                && std::any_of(
                    eligibleMasters.begin(), eligibleMasters.end(), [this](const QString &one) {
                        return reachability.hasMajority(one, assumedDownMachines);
                    });
        }
        for (qsizetype i = first; i < reachability.liveMachines.size(); ++i) {
            // Skip a machine that neither votes nor can become master, because its failure changes
            // nothing.
            const QString &machine = reachability.liveMachines[i];
            if (!reachability.allVoterIds.contains(machine) && !eligibleMasters.contains(machine))
                continue;
            assumedDownMachines.append(machine);
            const bool isSurvived = survivesMoreFailures(more - 1, i + 1);
            assumedDownMachines.removeLast();
            if (!isSurvived)
                return false;
        }
        return true;
    }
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

bool Reach::hasMajority(const QString &machine, const QStringList &down) const
{
    return !down.contains(machine)
        && std::count_if(allVoterIds.begin(), allVoterIds.end(),
               [&](const QString &one) {
                   return liveMachines.contains(one) && !down.contains(one)
                       && !broken.contains(std::minmax(machine, one))
                       && !slow.contains({machine, one});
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
    FaultToleranceSearch search{*this, counted};
    int lost = 0;
    while (lost < limit && search.survivesMoreFailures(lost + 1, 0))
        ++lost;
    return lost;
}

} // namespace clustd::node
