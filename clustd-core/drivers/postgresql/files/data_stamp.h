#pragma once

#include "drivers/postgresql/files/data_directory.h"

namespace clustd::drivers {

/// The content of the file clustd.stamp in a data directory. Every copy of the directory keeps the
/// stamp that it had when it was copied, so DataGeneration can recognize an outdated copy.
///
/// Thread: any for advance(), otherwise the driver chain's. Errors: Storage.
struct DataStamp
{
    quint64 id = 0; ///< A random number for one data directory; 0 if there is no valid stamp.
    quint64 counter = 0; ///< Rises while the database changes.

    [[nodiscard]] static DataStamp fromText(const QByteArray &text);
    /// The text has a fixed length, so that the file can be overwritten in place.
    [[nodiscard]] QByteArray toText() const;
    /// Whether this stamp is @p earlier, or has developed from it.
    [[nodiscard]] bool continues(const DataStamp &earlier) const
    {
        return id == earlier.id && counter >= earlier.counter;
    }

    /// Reads the stamp of @p data. A missing file is no error, and gives the id 0.
    static Result<DataStamp> read(const DataDirectory &data);
    /// Durably gives @p data a stamp with a new id.
    static Result<DataStamp> create(const DataDirectory &data);
    /// Durably increases the counter in @p data. Fails unless the stamp continues @p recorded,
    /// because replaced data must never come to look current.
    static Result<DataStamp> advance(const DataDirectory &data, const DataStamp &recorded);
};

} // namespace clustd::drivers
