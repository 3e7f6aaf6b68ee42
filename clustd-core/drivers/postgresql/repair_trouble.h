#pragma once

#include <QString>

namespace clustd::drivers {

/// A problem that keeps a replica's data from being consistent, and the remedy for it.
struct RepairTrouble
{
    /// A description of the problem; empty if there is no problem.
    QString what;
    QString remedy = {}; ///< What the operator must do; empty if clustd repairs the replica itself.

    /// The text of the alarm `replica-not-whole`.
    [[nodiscard]] QString alarmText() const
    {
        if (what.isEmpty())
            return {};
        if (remedy.isEmpty())
            return QStringLiteral("%1 -> the copy is being mended, and this machine does not "
                                  "become master until then")
                .arg(what);
        return QStringLiteral("%1. This machine cannot become master. To fix: %2")
            .arg(what, remedy);
    }
};

} // namespace clustd::drivers
