#pragma once

#include "drivers/contract/driver.h"
#include "drivers/postgresql/alarm_source.h"
#include "drivers/postgresql/disk_probe.h"
#include "drivers/postgresql/settings_validator.h"

#include <QTimer>

#include <functional>

namespace clustd::drivers {

/// Raises the alarm `settings-invalid` for a setting with which PostgreSQL would not start. A
/// running server ignores such a setting, so the fault would otherwise stay hidden until a restart.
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
    [[nodiscard]] bool wouldStartFail() const { return !m_startRejection.isEmpty(); }

private:
    void runTrialIfDue();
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
    QString m_startRejection;
    size_t m_acceptedTextHash = 0; ///< Identifies the files with which the last trial succeeded.
    Instant m_acceptedAt{};
};

} // namespace clustd::drivers
