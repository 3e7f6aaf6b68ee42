#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/contract/pending_action.h"
#include "drivers/contract/process_scope.h"

#include <QObject>
#include <QThreadPool>
#include <QTimer>

#include <functional>
#include <optional>
#include <vector>

namespace clustd::drivers {

/// The prerequisites of the service that are missing on this machine.
struct Lacking
{
    QString what; ///< The faults and their remedies; empty if none was found.
    bool isSilence = false; ///< Every fault is only a query that got no answer.
};
/// Runs the preflight checks of @p drivers, which may take seconds. Ignores uncertain findings
/// about shell commands, files that an earlier driver may mount, and drivers with `on_failure:
/// ignore`.
/// @param mayOthersStop true if running drivers will stop and free their ports before these start
[[nodiscard]] Lacking lackingFor(const std::vector<DriverConfig> &drivers,
    const ProcessScope &scope, bool mayOthersStop = false);

/// The delay until the next preflight check, after one that lasted @p took. Slow checks run less
/// often, to limit their load. After a fault the delay is always the minimum.
[[nodiscard]] Duration pauseAfter(bool hasFault, Duration took);

/// Periodically checks, on a worker thread, whether this machine could run the service.
///
/// A new fault is reported only when it is found twice in a row, because a package upgrade removes
/// files briefly. An unanswered query counts as a fault only after several checks, because systemd,
/// for example, does not answer while it reloads its units.
/// Thread: any with an event loop. Owner: QObject parent. The destructor waits for a running check.
class MachineExamination : public QObject
{
    Q_OBJECT
public:
    /// @param additionalCheck returns faults that do not concern the drivers; must not block
    MachineExamination(std::vector<DriverConfig> drivers, ProcessScope scope,
        std::function<QString()> additionalCheck = {}, QObject *parent = nullptr);

    /// Replaces the drivers and checks them immediately, unless the service runs here.
    void setDrivers(const std::vector<DriverConfig> &drivers);
    /// Preflight checks are skipped while the service runs here, and resume shortly after it stops.
    void setServing(bool isServing);
    /// Checks those of @p drivers that a reload would start or give other addresses, and then emits
    /// freshExamined().
    void examineFresh(const std::vector<DriverConfig> &drivers);

Q_SIGNALS:
    /// Emitted with the faults (see lackingFor()) after the first check, and whenever they change.
    void examined(const QString &lacks);
    void freshExamined(const QString &lacks);

private:
    void startCheck();
    void handleResult(const Lacking &lacks, Duration took);
    void checkOnWorker(const std::vector<DriverConfig> &drivers, bool mayOthersStop,
        bool areInForce, std::function<void(const Lacking &)> then);

    std::vector<DriverConfig> m_drivers;
    const ProcessScope m_scope;
    const std::function<QString()> m_additionalCheck;
    PendingAction m_pendingCheck; ///< Discards the results of all but the latest check.
    bool m_isServing = false;
    bool m_isFaultUnconfirmed = false; ///< The last check found a new fault.
    int m_unansweredChecks = 0; ///< Consecutive checks that got no answer.
    std::optional<QString> m_reportedFaults;
    QTimer m_nextCheckTimer;
    /// Declared last, so that it is joined before other members are destroyed.
    QThreadPool m_thread;
};

} // namespace clustd::drivers
