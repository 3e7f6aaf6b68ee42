#pragma once

#include <QObject>
#include <QThreadPool>

#include <memory>
#include <tuple>

namespace clustd::daemon {

/// Runs blocking jobs on a separate thread, one at a time and in order. This keeps the calling
/// thread free to renew the lease.
///
/// Thread: the one that created it, with an event loop. The worker thread ends when it is idle.
class Worker
{
public:
    Worker()
    {
        m_threadResources->pool.setMaxThreadCount(1);
        m_threadResources->pool.setExpiryTimeout(kThreadIdleTimeoutMs);
    }
    /// Drops the queued jobs and waits briefly for the running one. A job that hangs is abandoned,
    /// so that the process can still stop its services and exit.
    ~Worker()
    {
        m_threadResources->pool.clear();
        if (!m_threadResources->pool.waitForDone(kShutdownTimeoutMs))
            std::ignore = m_threadResources.release();
    }
    Worker(const Worker &) = delete;
    Worker &operator=(const Worker &) = delete;

    /// Runs `job` on the worker thread. Its result is then passed to `then` in the event loop of
    /// the calling thread. Objects that the job captures by reference must outlive this worker.
    template <typename Job, typename Then> void run(Job job, Then then)
    {
        m_threadResources->pool.start([receiver = &m_threadResources->resultReceiver, job, then] {
            QMetaObject::invokeMethod(
                receiver, [then, result = job()] { then(result); }, Qt::QueuedConnection);
        });
    }

private:
    static constexpr int kThreadIdleTimeoutMs = 3000;
    static constexpr int kShutdownTimeoutMs = 2000;

    struct ThreadResources
    {
        QObject resultReceiver;
        QThreadPool pool;
    };
    std::unique_ptr<ThreadResources> m_threadResources = std::make_unique<ThreadResources>();
};

} // namespace clustd::daemon
