#pragma once

#include "control/alarm_message.h"
#include "drivers/contract/driver_config.h"
#include "drivers/contract/pending_action.h"
#include "drivers/contract/process_scope.h"
#include "util/threads.h"

#include <QObject>
#include <QTimer>

#include <functional>
#include <optional>
#include <vector>

namespace clustd::drivers {

/// The prerequisites of the service that are missing on this machine.
struct MissingPrerequisites
{
    control::AlarmMessage what; ///< The faults and their remedies; empty if none was found.
    /// True if the only faults are unanswered queries, for example to a busy systemd.
    bool isCheckInconclusive = false;
};
/// Runs the drivers' preflight checks and returns the missing prerequisites. This may take seconds.
/// The result omits:
/// - faults that the check cannot confirm (Finding::isFaultUncertain);
/// - missing files that may appear at startup, for example when a driver mounts a file system;
/// - faults of drivers with `on_failure: ignore`.
/// @param mayOthersStop true if other drivers will be stopped before @p drivers start. Stopping
/// them may free a busy resource, such as a port, so busy resources do not count as faults.
/// @param fullList all drivers of the configuration, if @p drivers are only some of them
[[nodiscard]] MissingPrerequisites lackingFor(const std::vector<DriverConfig> &drivers,
    const ProcessScope &scope, bool mayOthersStop = false,
    const std::vector<DriverConfig> &fullList = {});

/// Returns the delay until the next preflight check. The delay grows with the duration of the last
/// check (@p took), so that costly checks run less often. After a fault, it is the minimum delay,
/// so that a repair is noticed soon.
[[nodiscard]] Duration nextPreflightDelay(bool hasFault, Duration took);

/// Periodically checks, on a worker thread, whether this machine could run the service.
///
/// A new fault is reported only when it is found twice in a row, because a package upgrade removes
/// files briefly. A check may also query another program, such as systemd, and get no answer. This
/// is reported only if it happens several times in a row, because the program may just be busy.
/// Thread: any with an event loop. Owner: QObject parent. The destructor waits for a running check.
class MachineExamination : public QObject
{
    Q_OBJECT
public:
    /// @param additionalCheck an extra check for faults that do not concern the drivers. It returns
    /// the fault's text or an empty string, and must not block.
    MachineExamination(std::vector<DriverConfig> drivers, ProcessScope scope,
        std::function<QString()> additionalCheck = {}, QObject *parent = nullptr);

    /// Replaces the list of drivers to check. Starts a preflight check at once, unless the service
    /// is running on this machine.
    void setDrivers(const std::vector<DriverConfig> &drivers);
    /// Discards the last result, and starts a preflight check as setDrivers() does.
    void repeat();
    /// Returns false until examined() has been emitted for the latest drivers and repeat().
    [[nodiscard]] bool hasResult() const { return m_lastReportedFault.has_value(); }
    /// Records whether the service is running on this machine. Preflight checks are skipped while
    /// it runs, and resume shortly after it stops.
    void setServing(bool isServing);
    /// Runs the preflight checks for the @p drivers of a reloaded configuration, and emits
    /// freshExamined() with the result. Only new and changed drivers are checked. A change to a
    /// driver that runs processes counts only if it requires a restart.
    void examineFresh(const std::vector<DriverConfig> &drivers);

Q_SIGNALS:
    /// Emitted after the first preflight check, and whenever the result changes. The argument
    /// describes what this machine is missing, and is empty if the check passed.
    void examined(const clustd::control::AlarmMessage &missing);
    void freshExamined(const QString &missing);

private:
    void startCheck();
    void handleResult(const MissingPrerequisites &missing, Duration took);
    void checkPrerequisitesOnWorker(const std::vector<DriverConfig> &drivers,
        const std::vector<DriverConfig> &fullList, bool mayOthersStop, bool areDriversInUse,
        std::function<void(const MissingPrerequisites &)> then);

    std::vector<DriverConfig> m_drivers;
    const ProcessScope m_processScope;
    const std::function<QString()> m_findNonDriverFault;
    /// Tracks the running preflight check, so that the results of older checks are discarded.
    PendingAction m_pendingCheck;
    bool m_isServiceRunning = false;
    /// True if the last preflight check found a new fault, which a second check must confirm.
    bool m_isAwaitingFaultRecheck = false;
    /// The number of consecutive preflight checks that failed only because a query got no answer.
    int m_consecutiveInconclusiveChecks = 0;
    std::optional<control::AlarmMessage> m_lastReportedFault;
    QTimer m_nextCheckTimer;
    /// Runs the checks. It is the last member, so that its destructor waits for a running check
    /// before the other members are destroyed.
    ThreadPool m_workerPool;
};

} // namespace clustd::drivers
