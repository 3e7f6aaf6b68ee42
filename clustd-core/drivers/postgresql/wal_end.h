#pragma once

#include <QString>

#include <optional>

namespace clustd::drivers {

/// Where the WAL ends that lies in a data directory: all that this copy has received, whether it
/// has been replayed or not, and whether the server runs or not.
///
/// The records are read by pg_waldump, from the beginning of the last file that has any: one file
/// is enough, as WAL has no gaps.
struct WalFile
{
    quint32 timeline = 0;
    quint64 begin = 0; ///< WAL position of its first byte
    quint64 size = 0;

    /// The newest that is in use; files that are only kept for later have the position of their
    /// former use in them.
    /// @param folder pg_wal
    [[nodiscard]] static std::optional<WalFile> last(const QString &folder, quint64 size);
    /// "000000020000000000000001"
    [[nodiscard]] QString name() const;
    /// Where the WAL file @p name begins, or nothing if it is none. @param size of each such file
    [[nodiscard]] static std::optional<quint64> beginOf(const QString &name, quint64 size);

    /// Where the record ends that pg_waldump has described in @p line; nothing: that is none.
    /// @param page the size of those of WAL; 0: the usual one
    [[nodiscard]] std::optional<quint64> endOfRecord(const QString &line, quint64 page = 0) const;
};

/// Where the newest timeline began that this copy knows of, by the files that PostgreSQL keeps of
/// them; 0: it knows of none but the first.
[[nodiscard]] quint64 beginOfNewestTimeline(const QString &folder);

} // namespace clustd::drivers
