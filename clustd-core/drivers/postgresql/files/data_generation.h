#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/postgresql/files/data_stamp.h"
#include "util/instant.h"

#include <future>
#include <optional>

namespace clustd::drivers {

/// Counts how often somebody other than clustd has replaced, emptied or restored the database. Each
/// change of the number makes this machine a learner (rule J3).
///
/// The data directory holds a DataStamp, which advances while the database changes. The state
/// directory records each stamp only after it is durable in the data directory. No crash can
/// therefore leave the data with an older stamp than the recorded one. WAL positions lack this
/// property: crash recovery discards an incomplete record even if it was flushed.
///
/// This class cannot detect a change that keeps the stamp, such as pg_resetwal, or a state
/// directory that was restored together with the data.
///
/// Thread: the driver chain's. Stamps advance on a detached thread, because either disk may hang.
/// Errors: Storage.
class DataGeneration
{
public:
    DataGeneration(const ProcessScope &scope, const QString &driver);
    /// Waits briefly for a stamp that is being written.
    ~DataGeneration();
    Q_DISABLE_COPY_MOVE(DataGeneration)

    [[nodiscard]] quint64 number() const { return m_number; }

    [[nodiscard]] bool isTracking() const { return m_stampId != 0; }
    /// Returns whether @p data are the tracked data, with their latest stamp.
    [[nodiscard]] Result<bool> recognizes(const DataDirectory &data) const;
    /// Returns whether @p data have the stamp of another directory than the tracked one.
    [[nodiscard]] bool hasForeignStamp(const DataDirectory &data) const;
    /// Durably increases number(), and stops tracking.
    Result<void> raise() { return store(m_number + 1, 0); }
    /// Stamps @p data unless they are tracked already. Call it before the server starts.
    Result<void> startTracking(const DataDirectory &data);
    /// Call it before clustd itself rewinds or replaces the data.
    Result<void> stopTracking();

    /// Advances the stamp if the running server's WAL position has changed. The rate is limited, so
    /// the caller must repeat the call periodically.
    void recordProgress(const DataDirectory &data, qint64 walPosition, Instant now);
    /// Advances the stamp in the background. Does nothing while isAdvancing().
    void advanceStamp(const DataDirectory &data);
    [[nodiscard]] bool isAdvancing() const;

private:
    Result<void> store(quint64 number, quint64 stampId);
    void collectAdvanceResult();

    const DriverStateFile m_generationFile; ///< Holds m_number and m_stampId.
    const DriverStateFile m_lastStampFile; ///< Only the background thread writes it.
    quint64 m_number = 0;
    quint64 m_stampId = 0; ///< The id of the tracked data; 0 if no data are tracked.
    std::optional<qint64> m_stampedWalPosition;
    Instant m_nextAdvanceAt = Instant::min();
    std::future<Result<void>> m_advanceResult;
    bool m_hasAdvanceFailed = false;
};

} // namespace clustd::drivers
