#pragma once

#include "drivers/contract/driver.h"

#include <QObject>
#include <QThread>

#include <memory>
#include <vector>

namespace clustd::drivers {

/// Repeats one `type: check` driver until it is deleted. Thread: that of CheckThread.
class RepeatedCheck : public QObject
{
    Q_OBJECT
public:
    void begin(const DriverConfig &driver, const ProcessScope &scope);

Q_SIGNALS:
    void ran(const clustd::drivers::CheckRan &result);

private:
    void run(Driver *driver);

    CheckState m_state;
};

/// Runs this machine's `type: check` drivers. They have their own thread, so that they never delay
/// a fence, and continue while a driver starts slowly or the service is suspended.
///
/// Thread: the runner's main thread. Owner: ServiceControl.
class CheckThread : public QObject
{
    Q_OBJECT
public:
    ~CheckThread() override;

    /// Replaces the checks. One whose configuration is unchanged keeps its results.
    void setChecks(const std::vector<DriverConfig> &checks, const ProcessScope &scope);

Q_SIGNALS:
    void ran(const clustd::drivers::CheckRan &result);

private:
    struct Entry
    {
        DriverConfig config;
        /// Receives the results. Its destruction ends the check, and drops results that are in
        /// transit.
        std::unique_ptr<QObject> receiver;
    };

    std::unique_ptr<QThread> m_thread = std::make_unique<QThread>();
    std::vector<Entry> m_entries;
};

} // namespace clustd::drivers
