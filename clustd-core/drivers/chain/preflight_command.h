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
    /// Runs the command again at once. It is pending until then.
    void repeat();
    /// Postpones the runs while @p isHeld is true.
    void setHeld(bool isHeld) { m_isHeld = isHeld; }
    /// Returns true until the command passes or fails twice, if its failure could count against
    /// this machine. changed() announces the result.
    [[nodiscard]] bool isPending() const;
    /// Adds the alarm about a failing command to @p row.
    void describe(control::DriverRow &row) const;

Q_SIGNALS:
    void changed();

private:
    [[nodiscard]] bool isMeaningful() const;
    void restart();
    void run();
    void handleOutcome(const Outcome &outcome);

    const Driver &m_driver;
    const std::function<Phase()> m_phase;
    const Duration m_interval;
    Duty m_duty;
    QStringList m_command;
    int m_failureCount = 0; ///< Consecutive failures.
    int m_runsUntilResult; ///< A pass sets it to 0.
    bool m_isHeld = false;
    bool m_isRunOutdated = false; ///< The run in progress began before repeat().
    ServiceProbe *m_probe = nullptr; ///< Exists while the command runs.
    QTimer m_timer;
};

} // namespace clustd::drivers
