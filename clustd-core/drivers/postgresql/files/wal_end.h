#pragma once

#include "drivers/postgresql/files/control_data.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/files/write_history.h"

#include <QString>

#include <optional>
#include <vector>

namespace clustd::drivers {

/// A WAL segment file. clustd uses it to find the end of the WAL in a data directory, including WAL
/// that has not been replayed. This works while the server is down.
///
/// To find the end, pg_waldump reads the newest file in use from its start. Older files need not be
/// read, because WAL has no gaps.
struct WalFile
{
    quint32 timeline = 0;
    quint64 startLsn = 0; ///< The WAL position of the file's first byte.
    quint64 segmentBytes = 0;

    /// The newest WAL file in use. Files that were recycled for future use are skipped.
    [[nodiscard]] static std::optional<WalFile> findNewestInUse(
        const DataDirectory &data, quint64 size, std::optional<quint32> timelineMax = {});
    /// The file name, such as "000000020000000000000001".
    [[nodiscard]] QString name() const;

    /// The end position of the record that pg_waldump describes in @p line; nothing if the line
    /// describes no record.
    /// @param page the WAL page size in bytes; 0 means the default
    [[nodiscard]] std::optional<quint64> parseWaldumpRecordEndLsn(
        const QString &line, quint64 page = 0) const;
};

/// Returns the first byte of each timeline that has a history file in pg_wal, in ascending order.
[[nodiscard]] std::vector<WalPoint> readTimelineStarts(const DataDirectory &data);

/// Returns the WAL position at which the newest timeline began; 0 if there are no timeline history
/// files.
[[nodiscard]] quint64 readNewestTimelineStartLsn(const DataDirectory &data);

/// Returns the first byte that the backup in @p data replays. It is zero without a backup_label.
[[nodiscard]] WalPoint readBackupStart(const DataDirectory &data);

/// Returns the newest timeline in pg_wal that continues the data. A failed start may have fetched
/// files of another one from the archive. Returns std::nullopt if there is no WAL.
[[nodiscard]] std::optional<quint32> findOwnTimeline(
    const DataDirectory &data, const ControlData &control);

} // namespace clustd::drivers
