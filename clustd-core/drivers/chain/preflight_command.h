#pragma once

#include "drivers/contract/driver.h"

#include <QObject>
#include <QTimer>

#include <chrono>
#include <functional>

namespace clustd::drivers {

class ServiceProbe;

/// Repeats the `preflight` command of one driver (rule R13). No start or stop waits for it.
///
/// Thread: the driver chain's thread. Owner: a ManagedDriver, as QObject parent.
class PreflightCommand : public QObject
{
    Q_OBJECT
public:
    static constexpr std::chrono::seconds kInterval{45};

    /// @param phase returns what the driver is doing
    PreflightCommand(const Driver &driver, std::function<Phase()> phase, QObject *parent,
        Duration interval = kInterval);

    /// Follows a change of the duty or of the driver's configuration. Other calls have no effect.
    void update(const Duty &duty);
    /// Adds the alarm about a failing command to @p row.
    void describe(control::DriverRow &row) const;

Q_SIGNALS:
    void changed();

private:
    [[nodiscard]] bool isMeaningful() const;
    void run();
    void handleOutcome(const Outcome &outcome);
    void setFailureCount(int count);

    const Driver &m_driver;
    const std::function<Phase()> m_phase;
    const Duration m_interval;
    Duty m_duty;
    QStringList m_command;
    int m_failureCount = 0; ///< Consecutive failures.
    ServiceProbe *m_probe = nullptr; ///< Exists while the command runs.
    QTimer m_timer;
};

} // namespace clustd::drivers
