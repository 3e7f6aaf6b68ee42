#pragma once

#include "drivers/contract/pending_action.h"

#include <QObject>
#include <QTimer>

namespace clustd::drivers {

/// Runs one driver's check every check_interval while it is started, and judges: unhealthy after
/// more failures in a row than `retries` tolerates, healthy again after one success.
///
/// The interval counts from the end of a check to the start of the next, so a slow check is never
/// run twice at a time.
///
/// Thread: the chain's. Owner: QObject parent.
class HealthCheck : public QObject
{
    Q_OBJECT
public:
    /// @param driver outlives this; has a check
    explicit HealthCheck(Driver &driver, QObject *parent = nullptr);

    /// A first look comes soon, to know that it works; its failure says nothing yet.
    void begin(const Activation &activation);
    /// Begins for a service whose start has timed out on this check. Until the first pass, the
    /// check runs at least every second, and its failures are not reported again.
    void beginAfterFailedStart(const Activation &activation);
    void setMaster(const QString &master) { m_activation.master = master; }
    /// No verdict comes after this. A running check is ended by the driver's cutShort().
    void end();
    /// Stops the clock for a suspension, and discards a running check. Earlier failures still count
    /// after resume().
    void suspend();
    void resume();
    [[nodiscard]] bool isOn() const { return m_isOn; }
    /// Now instead of when the interval is over; nothing while one runs or none is wanted.
    void checkNow();
    /// Now, and no failure is forgiven: there is reason to believe that it is gone.
    void decideNow();

Q_SIGNALS:
    /// @param took of the last check. @param output see Outcome
    void turnedUnhealthy(const QString &why, clustd::Duration took, const QString &output);
    void turnedHealthy();
    /// The first success since begin().
    void passed();
    /// A failure that is still forgiven.
    void faltered(const QString &why, const QString &output);

private:
    void run();
    void onChecked(const Outcome &outcome);

    Driver &m_driver;
    Activation m_activation;
    bool m_isOn = false;
    PendingAction m_check;
    bool m_isUnhealthy = false;
    bool m_hasPassed = false;
    bool m_hasStartFailed = false;
    bool m_isFirstLook = false;
    bool m_isDecisive = false; ///< The check under way
    int m_failures = 0; ///< In a row
    Instant m_since{}; ///< Of the check under way
    std::optional<Duration> m_remainingAtSuspension; ///< Until the next check.
    QTimer m_timer;
};

} // namespace clustd::drivers
