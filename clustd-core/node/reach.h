#pragma once

#include "control/control_api.h"

#include <QSet>
#include <QStringList>

#include <set>

namespace clustd::node {

/// Who hears whom, and so who could hold a majority. Counting voters tells that only as long as all
/// of them hear each other. Thread: any.
struct Reach
{
    QStringList present; ///< Machines that somebody hears
    QSet<QString> voters;
    int majority = 0;
    std::set<std::pair<QString, QString>> broken; ///< Of present machines, the lesser id first

    /// One of the two does not hear the other. Of no account unless both are present.
    void cut(const QString &one, const QString &other);
    [[nodiscard]] std::vector<control::LinkRow> brokenLinks() const;

    [[nodiscard]] int votersLeft(const QStringList &down) const;
    [[nodiscard]] bool hasMajority(const QString &machine, const QStringList &down) const;
    /// How many machines may fail, whichever they are, so that one of @p able still has a majority.
    /// @param most no more is looked for
    [[nodiscard]] int tolerance(const QStringList &eligible, int limit) const;
};

} // namespace clustd::node
