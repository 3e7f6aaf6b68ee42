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

/// What a machine lacks for the service to run there.
struct Lacking
{
    QString what; ///< With the remedy; empty: nothing that can be seen
    bool isSilence = false; ///< All that is known is that somebody gave no answer
};
/// What only a shell knows, what an earlier driver may mount, and what the service does without
/// (`on_failure: ignore`) is left out. May take seconds.
/// @param mayOthersStop drivers run that stop before these start, and give back their ports
[[nodiscard]] Lacking lackingFor(const std::vector<DriverConfig> &drivers,
    const ProcessScope &scope, bool mayOthersStop = false);

/// Until the next look, after one that took so long: agents are scripts, and have better things to
/// do. Never long where there is a fault.
[[nodiscard]] Duration pauseAfter(bool hasFault, Duration took);

/// Looks now and then whether this machine could run the service, on a thread of its own.
///
/// A fault that comes up later is said when it is found a second time: a package that is being
/// upgraded is gone for a moment. Silence is a fault only after several looks: systemd, for one,
/// answers nobody while it reads its units again.
/// Thread: one with an event loop. Owner: QObject parent. The destructor waits for the look that is
/// under way.
class MachineExamination : public QObject
{
    Q_OBJECT
public:
    /// @param others what the machine lacks beside what drivers need; must not wait
    MachineExamination(std::vector<DriverConfig> drivers, ProcessScope scope,
        std::function<QString()> additionalCheck = {}, QObject *parent = nullptr);

    /// Looks at once.
    void setDrivers(const std::vector<DriverConfig> &drivers);
    /// While the service runs here, that shows whether it can. Looks soon after it has ended.
    void setServing(bool isServing);
    /// Answer: freshExamined(). Only those are looked at that would be started anew or get
    /// other addresses, while the others run.
    void examineFresh(const std::vector<DriverConfig> &drivers);

Q_SIGNALS:
    /// What this machine lacks (lackingFor()): the first time, and when it changes.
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
    PendingAction m_pendingCheck; ///< Only the latest is answered
    bool m_isServing = false;
    bool m_isFaultUnconfirmed = false; ///< The last look found a new fault
    int m_unansweredChecks = 0; ///< In a row
    std::optional<QString> m_reportedFaults;
    QTimer m_nextCheckTimer;
    QThreadPool m_thread; ///< Last: nothing else goes before its end
};

} // namespace clustd::drivers
