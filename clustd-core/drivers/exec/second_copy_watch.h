#pragma once

#include "drivers/checks/service_probe.h"
#include "drivers/exec/activation_sockets.h"
#include "drivers/processes/tool_run.h"

#include <QTimer>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// A check that finds out whether a stopped service runs on this machine nevertheless.
struct SecondCopyProbe
{
    ServiceCheck check;
    ChildSpec spec; ///< How a check command is run.
    /// Set if the exit code is defined to tell whether the service runs on this machine. Such a
    /// check needs no baseline. The function returns nothing for a code that leaves this open.
    std::optional<bool> (*isRunningCode)(int exitCode) = nullptr;
    /// If set, this command runs before each check, which is skipped if it reaches a listed socket.
    QStringList socketListCommand = {};
    CheckReach reach = {};
};

/// Runs the check of a stopped driver periodically, and raises the alarm `second-copy` while it
/// passes. It never stops anything.
///
/// A user's check may pass without the service, for example if it tests a disk or asks a local
/// proxy. The first run after a stop is therefore the baseline. If the check gets any answer then,
/// it cannot tell, and is not run again until it changes.
///
/// Thread: the driver's. Owner: the driver, as QObject parent.
class SecondCopyWatch : public QObject
{
public:
    /// Returns nothing if the driver's current check is unsuitable.
    using ProbeSource = std::function<std::optional<SecondCopyProbe>()>;
    struct Timing
    {
        Duration baselineDelay = std::chrono::seconds(2);
        Duration intervalMin = std::chrono::seconds(10); ///< A longer check_interval overrides it.
    };

    SecondCopyWatch(Driver &driver, ProbeSource source, Timing timing);

    /// Call this when the service has been stopped. Does nothing unless it is master-only.
    void begin();
    /// Kills a running check, and clears the alarm.
    void end();
    /// Another driver may answer the check once it has started, as a maintenance page on the same
    /// port does. The watch waits for that start, and then takes a new baseline.
    void setOtherDriverStarting(bool isStarting);

private:
    void scheduleBaseline();
    void scheduleNextRun();
    void cancelRun();
    void run();
    void startCheckUnlessItActivates(const SecondCopyProbe &probe);
    void startCheck(const SecondCopyProbe &probe);
    void handleResult(const SecondCopyProbe &probe, const Outcome &outcome);
    void setAlarm(bool isRaised);

    Driver &m_driver;
    const ProbeSource m_source;
    const Timing m_timing;
    ServiceProbe m_probe;
    ToolRun m_socketQuery;
    PendingAction m_run;
    QTimer m_timer;
    guard::CheckTag m_checkTag = 0; ///< The tag of the most recent check command.
    std::optional<ServiceCheck> m_baselineCheck; ///< The check that has failed at the baseline.
    std::optional<ServiceCheck> m_uselessCheck; ///< The check that has passed at a baseline.
    bool m_isWatching = false;
    bool m_isOtherDriverStarting = false;
    bool m_isAlarmRaised = false;
};

} // namespace clustd::drivers
