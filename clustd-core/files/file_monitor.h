#pragma once

#include "config/config.h"
#include "files/digest_row.h"

#include <QSocketNotifier>
#include <QThread>
#include <QTimer>

#include <functional>
#include <memory>

namespace clustd::files {

/// Scans the listed paths repeatedly on a worker thread, and keeps their history up to date.
/// Thread: any with an event loop. Only the end of the process waits for a scan that hangs.
class FileMonitor
{
public:
    /// @param onChanged is called when digests() has changed
    explicit FileMonitor(std::function<void()> onChanged);
    ~FileMonitor();

    /// Scans at once, and from then on, what @p config lists.
    void follow(const config::Config &config);
    [[nodiscard]] const MachineDigests &digests() const { return m_digests; }

private:
    struct Work;

    void startScan();
    void finishScan();

    const std::function<void()> m_onChanged;
    MachineDigests m_digests;
    std::unique_ptr<config::Config> m_nextConfig;
    std::shared_ptr<Work> m_work; ///< Only the worker uses it while that exists.
    std::unique_ptr<QThread> m_worker;
    QTimer m_timer;
    QSocketNotifier m_syncWatch{QSocketNotifier::Read}; ///< Signals that the history was saved.
};

} // namespace clustd::files
