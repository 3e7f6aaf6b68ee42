#pragma once

#include "drivers/contract/driver.h"
#include "drivers/postgresql/files/alarm_source.h"
#include "drivers/postgresql/files/disk_probe.h"
#include "drivers/postgresql/server/settings_validator.h"

#include <QTimer>

#include <functional>
#include <vector>

namespace clustd::drivers {

/// Raises the alarm `settings-invalid` for a setting or a file with which PostgreSQL would not
/// start. A running server ignores such a fault, which would otherwise stay hidden until a restart.
///
/// Thread: the driver chain's. Owner: LocalServer. Both references must outlive this object.
class SettingsMonitor : public AlarmSource
{
    Q_OBJECT
public:
    SettingsMonitor(const Driver &driver, const DiskProbe &disk, QObject *parent);

    /// Validates the driver's `parameters` unless that has been done, and then calls @p then. It is
    /// needed because a start of clustd, unlike a reload, accepts a file with an invalid value.
    void validateParameters(const std::function<void()> &then);
    /// Returns the driver's settings without the `parameters` that are known to be invalid.
    [[nodiscard]] PostgresqlSettings usableSettings() const;
    /// Checks shortly whether the running server would start again.
    void scheduleTrial() { m_trialDelay.start(); }
    [[nodiscard]] bool wouldStartFail() const { return !m_startFault.what.isEmpty(); }
    /// Tests the files as they are now, and tells @p then whether the server would start again.
    /// Call it before every restart that safety does not need. @p then may be called at once.
    void checkBeforeRestart(const std::function<void(bool wouldStart)> &then);

private:
    void runTrialIfDue();
    void recordTrial(const std::optional<StartFault> &fault, std::optional<size_t> hash);
    void updateAlarm();
    [[nodiscard]] const PostgresqlSettings &settings() const
    {
        return m_driver.config().own.as<PostgresqlSettings>();
    }
    [[nodiscard]] InvalidParameters invalidParameters() const;

    const Driver &m_driver;
    const DiskProbe &m_disk;
    SettingsValidator m_parameterValidator;
    std::function<void()> m_afterValidation; ///< The callback of the latest validateParameters().
    Environment m_validatedParameters;
    InvalidParameters m_invalidParameters; ///< The invalid ones among m_validatedParameters.
    SettingsValidator m_startValidator;
    QTimer m_trialDelay;
    StartFault m_startFault;
    /// The callbacks of checkBeforeRestart() whose trial has not begun yet.
    std::vector<std::function<void(bool)>> m_waitingRestarts;
    /// Identifies the files with which the last trial succeeded.
    std::optional<size_t> m_acceptedTextHash;
    Instant m_acceptedAt{};
};

} // namespace clustd::drivers
