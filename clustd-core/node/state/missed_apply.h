#pragma once

#include "control/row_fields.h"
#include "util/instant.h"

#include <QString>

#include <cstdint>

/// Decides whether a machine has missed a `clustd apply`. Thread: any.
namespace clustd::node {

/// Describes the last change of a machine's configuration, ignoring changes of `cluster.machines`.
struct Revision
{
    /// A fingerprint that is equal for equal configurations. It reveals nothing about their
    /// content.
    QString configFingerprint;
    /// The time since the configuration changed. It is an age instead of a timestamp, because the
    /// wall clocks of two machines may differ.
    std::int64_t ageMs = 0;
    /// True if `clustd apply` made the configuration change.
    bool isFromApplyCommand = false;

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        return fieldList(Field("fingerprint", &Revision::configFingerprint),
            Field("age_ms", &Revision::ageMs), Field("applied", &Revision::isFromApplyCommand));
    }

    /// Returns this revision with its age increased by @p span.
    [[nodiscard]] Revision withAgeIncreasedBy(Duration span) const;

    friend bool operator==(const Revision &, const Revision &) = default;
};

/// The time that `clustd apply` is allowed for delivering a configuration to all machines.
inline constexpr std::chrono::milliseconds kConfigDistributionTimeMax{15'000};

/// Returns true if this machine has missed a `clustd apply`. That is the case if the other
/// machine's configuration is different, is newer, and came from `clustd apply`. Other differences
/// between the configurations may be intentional.
[[nodiscard]] bool hasMissedApply(const Revision &local, const Revision &other);

} // namespace clustd::node
