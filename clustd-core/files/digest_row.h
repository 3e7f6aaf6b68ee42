#pragma once

#include "control/row_fields.h"

#include <QString>

#include <cstdint>
#include <vector>

namespace clustd::files {

/// All that other machines learn about one listed path.
struct DigestRow
{
    QString path;
    /// Identifies the key, the path and its exceptions. Only digests with the same basis compare.
    QString basis;
    QString digest; ///< An HMAC of the tree; empty if the tree could not be read.
    std::int64_t changedAt = 0; ///< Seconds since 1970, by that machine's clock.

    [[nodiscard]] bool differsFrom(const DigestRow &other) const
    {
        return basis == other.basis && !digest.isEmpty() && !other.digest.isEmpty()
            && digest != other.digest;
    }

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        return fieldList(Field("path", &DigestRow::path), Field("basis", &DigestRow::basis),
            Field("digest", &DigestRow::digest), Field("changed_at", &DigestRow::changedAt));
    }
    friend bool operator==(const DigestRow &, const DigestRow &) = default;
};

struct MachineDigests
{
    QString machine;
    std::vector<DigestRow> rows;

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        return fieldList(
            Field("machine", &MachineDigests::machine), Field("files", &MachineDigests::rows));
    }
};

/// The runner sends its MachineDigests as a drivers::DriverEvent of this name, which the daemon
/// does not log. A new kind of message would prevent live upgrades.
inline constexpr QLatin1StringView kDigestsEvent("file-digests");

} // namespace clustd::files
