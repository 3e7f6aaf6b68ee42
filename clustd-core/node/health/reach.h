#pragma once

#include "control/control_api.h"

#include <QSet>
#include <QStringList>

#include <set>

namespace clustd::node {

/// Describes which machines can reach each other, and therefore which machines could win a
/// majority. Simply counting the voters would be wrong when some links are broken. Thread: any.
struct Reach
{
    /// The machines that are up, which means that at least one machine hears them.
    QStringList liveMachines;
    QSet<QString> allVoterIds;
    int quorumSize = 0;
    /// The pairs of machines that are both up but cannot reach each other. In each pair, the
    /// smaller id is first.
    std::set<std::pair<QString, QString>> broken;
    /// The pairs of a candidate and a voter whose answers would reach that candidate too late.
    std::set<std::pair<QString, QString>> slow = {};

    /// Records that the link between two machines is broken. Does nothing unless both machines are
    /// listed in `liveMachines`.
    void markLinkBroken(const QString &one, const QString &other);
    [[nodiscard]] std::vector<control::LinkRow> brokenLinks() const;

    /// Returns how many voters would still be up if the given machines were down.
    [[nodiscard]] int votersLeft(const QStringList &down) const;
    [[nodiscard]] bool canUseLink(const QString &candidate, const QString &voter) const;
    [[nodiscard]] bool hasMajority(const QString &machine, const QStringList &down) const;
    /// Returns the largest N for which a master can still be elected after any N machines fail.
    /// @param eligible the machines that are allowed to become master
    /// @param limit the maximum value to return
    [[nodiscard]] int toleratedFailureCount(const QStringList &eligible, int limit) const;
};

} // namespace clustd::node
