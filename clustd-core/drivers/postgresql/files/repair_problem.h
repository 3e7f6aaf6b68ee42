#pragma once

#include "control/alarm_message.h"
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

    /// The message of the alarm `replica-not-whole`.
    [[nodiscard]] control::AlarmMessage alarm() const
    {
        if (description.isEmpty())
            return {};
        if (remedy.isEmpty())
            return QStringLiteral("%1 -> clustd is repairing the replica. Until it has finished, "
                                  "this machine cannot become master")
                .arg(description);
        return {description + QStringLiteral(". This machine cannot become master"), remedy};
    }
};

} // namespace clustd::drivers
