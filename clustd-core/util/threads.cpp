#include "util/threads.h"

#include <QCoreApplication>
#include <QMutex>
#include <QThread>
#include <QTimer>
#include <QWaitCondition>

#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace clustd {

namespace {
constexpr std::chrono::milliseconds kThreadRetryDelay{1000};
constexpr int kSharedThreadsMax = 20; ///< As many as Qt allows for its name lookups.
} // namespace

void startThread(QThread &thread)
{
    thread.start();
    if (!thread.isRunning() && !thread.isFinished())
        QTimer::singleShot(kThreadRetryDelay, &thread, [&thread] { startThread(thread); });
}

/// A QThread needs a descriptor for its event dispatcher, and aborts the process without one.
struct ThreadPool::State : std::enable_shared_from_this<State>
{
    void work()
    {
        std::unique_lock lock(mutex);
        while (!jobs.empty()) {
            std::function<void()> job = std::move(jobs.front());
            jobs.pop_front();
            lock.unlock();
            std::exchange(job, {})();
            lock.lock();
        }
        --threadCount;
        threadEnded.wakeAll();
    }

    /// The caller holds the mutex.
    void dispatch()
    {
        if (jobs.empty() || threadCount == threadsMax)
            return;
        try {
            std::thread(&State::work, shared_from_this()).detach();
            ++threadCount;
        } catch (const std::system_error &) {
            retryLater();
        }
    }

    void retryLater()
    {
        if (std::exchange(isRetryPending, true))
            return;
        QTimer::singleShot(
            kThreadRetryDelay, QCoreApplication::instance(), [weak = weak_from_this()] {
                if (const std::shared_ptr<State> self = weak.lock()) {
                    const std::lock_guard lock(self->mutex);
                    self->isRetryPending = false;
                    self->dispatch();
                }
            });
    }

    QMutex mutex;
    std::deque<std::function<void()>> jobs;
    QWaitCondition threadEnded;
    int threadCount = 0;
    int threadsMax = 1;
    bool isRetryPending = false;
};

ThreadPool::ThreadPool(int threadsMax)
    : m_state(std::make_shared<State>())
{
    m_state->threadsMax = threadsMax;
}

ThreadPool::~ThreadPool()
{
    waitForDone();
    clear(); // A retry may be under way in the main thread.
    waitForDone();
}

ThreadPool &ThreadPool::shared()
{
    static ThreadPool *const pool = [] {
        qAddPostRoutine([] { shared().waitForDone(); });
        return new ThreadPool(kSharedThreadsMax);
    }();
    return *pool;
}

void ThreadPool::start(std::function<void()> job)
{
    const std::lock_guard lock(m_state->mutex);
    m_state->jobs.push_back(std::move(job));
    m_state->dispatch();
}

void ThreadPool::clear()
{
    const std::lock_guard lock(m_state->mutex);
    m_state->jobs.clear();
}

bool ThreadPool::waitForDone(QDeadlineTimer deadline)
{
    QMutexLocker lock(&m_state->mutex);
    while (m_state->threadCount > 0 && m_state->threadEnded.wait(&m_state->mutex, deadline)) { }
    return m_state->threadCount == 0;
}

} // namespace clustd
