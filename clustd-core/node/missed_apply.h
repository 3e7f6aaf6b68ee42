#pragma once

#include "control/row_fields.h"
#include "util/instant.h"

#include <QString>

#include <cstdint>

/// Decides whether a machine has missed a `clustd apply`. Thread: any.
namespace clustd::node {

/// The last change of a machine's configuration, apart from `cluster.machines`.
struct Revision
{
    QString fingerprint; ///< Equal for equal configurations; reveals nothing about their content
    std::int64_t ageMs = 0; ///< An age, because the wall clocks of two machines need not agree
    bool isApplied = false; ///< The change was made by `clustd apply`

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        return std::tuple(Field("fingerprint", &Revision::fingerprint),
            Field("age_ms", &Revision::ageMs), Field("applied", &Revision::isApplied));
    }

    /// Returns this revision with its age increased by @p span.
    [[nodiscard]] Revision after(Duration span) const;

    friend bool operator==(const Revision &, const Revision &) = default;
};

/// The time that an apply may take to get from one machine to the last.
inline constexpr std::chrono::milliseconds kApplyGrace{15'000};

/// Returns true if another machine has a different configuration that it received from `clustd
/// apply` after this machine's last change. Other differences may be intentional.
[[nodiscard]] bool hasMissedApply(const Revision &own, const Revision &other);

} // namespace clustd::node
