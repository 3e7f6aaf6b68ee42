#pragma once

#include "util/error.h"

#include <QString>

namespace clustd::drivers {

/// A problem that keeps a replica's data from being consistent, and the remedy for it.
struct RepairProblem
{
    /// A description of the problem; empty if there is no problem.
    QString description;
    QString remedy = {}; ///< What the operator must do; empty if clustd repairs the replica itself.

    [[nodiscard]] static RepairProblem fromError(const Error &error)
    {
        return {Error{error.code, error.where, error.what, {}}.text(), error.remedy};
    }

    /// The text of the alarm `replica-not-whole`.
    [[nodiscard]] QString alarmText() const
    {
        if (description.isEmpty())
            return {};
        if (remedy.isEmpty())
            return QStringLiteral("%1 -> clustd is repairing the replica. Until it has finished, "
                                  "this machine cannot become master")
                .arg(description);
        return QStringLiteral("%1. This machine cannot become master. To fix: %2")
            .arg(description, remedy);
    }
};

} // namespace clustd::drivers
