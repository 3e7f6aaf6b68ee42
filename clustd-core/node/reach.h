#pragma once

#include "control/control_api.h"

#include <QSet>
#include <QStringList>

#include <set>

namespace clustd::node {

/// The connectivity between the machines, which determines the machines that could win a majority.
/// Counting the voters is enough only while all of them hear each other. Thread: any.
struct Reach
{
    QStringList present; ///< The machines that at least one machine hears.
    QSet<QString> voters;
    int majority = 0;
    /// The pairs of present machines whose link is broken. The smaller id is first.
    std::set<std::pair<QString, QString>> broken;

    /// Records that one of the two machines does not hear the other. Ignored unless both are
    /// present.
    void cut(const QString &one, const QString &other);
    [[nodiscard]] std::vector<control::LinkRow> brokenLinks() const;

    /// Returns how many present voters remain without the machines in @p down.
    [[nodiscard]] int votersLeft(const QStringList &down) const;
    [[nodiscard]] bool hasMajority(const QString &machine, const QStringList &down) const;
    /// Returns how many arbitrary machines may fail while one of @p eligible still reaches a
    /// majority.
    /// @param limit the largest result that is tested
    [[nodiscard]] int tolerance(const QStringList &eligible, int limit) const;
};

} // namespace clustd::node
