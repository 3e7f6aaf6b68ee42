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
        m_state->pool.setMaxThreadCount(1);
        m_state->pool.setExpiryTimeout(kIdleTimeoutMs);
    }
    /// Drops the queued jobs and waits briefly for the running one. A job that hangs is abandoned,
    /// so that the process can still stop its services and exit.
    ~Worker()
    {
        m_state->pool.clear();
        if (!m_state->pool.waitForDone(kExitTimeoutMs))
            std::ignore = m_state.release();
    }
    Worker(const Worker &) = delete;
    Worker &operator=(const Worker &) = delete;

    /// Runs `job` on the worker thread. Its result is then passed to `then` in the event loop of
    /// the calling thread. Objects that the job captures by reference must outlive this worker.
    template <typename Job, typename Then> void run(Job job, Then then)
    {
        m_state->pool.start([receiver = &m_state->receiver, job, then] {
            QMetaObject::invokeMethod(
                receiver, [then, result = job()] { then(result); }, Qt::QueuedConnection);
        });
    }

private:
    static constexpr int kIdleTimeoutMs = 3000;
    static constexpr int kExitTimeoutMs = 2000;

    struct State
    {
        QObject receiver;
        QThreadPool pool;
    };
    std::unique_ptr<State> m_state = std::make_unique<State>();
};

} // namespace clustd::daemon
