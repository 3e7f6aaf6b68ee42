#pragma once

#include "util/error.h"

#include <QList>
#include <QString>

#include <functional>

namespace clustd::yaml {

/// One thing to say about a configuration file.
struct Finding
{
    int line = 0; ///< From 1; 0: the file as a whole
    QString key; ///< "cluster.machines[1].uri"; may be empty
    QString what; ///< The fact, with the offending value unless that is a secret
    QString remedy;
    /// For an unknown key: the path of the one that was meant, where that is clear.
    QString meant = {};

    /// "config.yml:14: timing.fence: what; remedy", leaving out what is empty.
    [[nodiscard]] QString text(const QString &file) const;
    /// The finding as an Error of code Config.
    [[nodiscard]] Error toError(const QString &file) const;

    friend bool operator==(const Finding &, const Finding &) = default;
};

/// Faults refuse the file, warnings are told to the operator.
struct Findings
{
    QList<Finding> faults;
    QList<Finding> warnings;

    /// Notes a fault once: a key may be looked at several times.
    void fault(const Finding &finding)
    {
        if (!faults.contains(finding))
            faults += finding;
    }
    void warn(Finding finding) { warnings += std::move(finding); }

    /// Whether @p path may have another value than the file means: a fault stands there, above or
    /// below, or an unknown key was meant for it. What would follow from its value is no news then.
    [[nodiscard]] bool isInDoubt(const QString &path) const;
    /// Removes what only follows from an unknown key: that the one that was meant is missing.
    /// @param isThere whether a path is in the file
    void dropConsequences(const std::function<bool(const QString &path)> &isThere);
};

} // namespace clustd::yaml
