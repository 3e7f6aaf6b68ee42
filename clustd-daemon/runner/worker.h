#pragma once

#include "util/threads.h"

#include <QObject>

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
    Worker() = default;
    /// Drops the queued jobs and waits briefly for the running one. A job that hangs is abandoned,
    /// so that the process can still stop its services and exit.
    ~Worker()
    {
        m_poolAndReceiver->pool.clear();
        if (!m_poolAndReceiver->pool.waitForDone(QDeadlineTimer(kShutdownTimeoutMs)))
            std::ignore = m_poolAndReceiver.release();
    }
    Worker(const Worker &) = delete;
    Worker &operator=(const Worker &) = delete;

    /// Runs `job` on the worker thread. Its result is then passed to `then` in the event loop of
    /// the calling thread. Objects that the job captures by reference must outlive this worker.
    template <typename Job, typename Then> void run(const Job &job, const Then &then)
    {
        m_poolAndReceiver->pool.start([receiver = &m_poolAndReceiver->resultReceiver, job, then] {
            QMetaObject::invokeMethod(
                receiver, [then, result = job()] { then(result); }, Qt::QueuedConnection);
        });
    }

private:
    static constexpr int kShutdownTimeoutMs = 2000;

    struct PoolAndResultReceiver
    {
        QObject resultReceiver;
        ThreadPool pool;
    };
    std::unique_ptr<PoolAndResultReceiver> m_poolAndReceiver
        = std::make_unique<PoolAndResultReceiver>();
};

} // namespace clustd::daemon
