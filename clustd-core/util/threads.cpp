#include "util/threads.h"

#include <QCoreApplication>
#include <QThread>
#include <QTimer>

#include <algorithm>
#include <deque>
#include <mutex>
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

struct ThreadPool::State : std::enable_shared_from_this<State>
{
    struct Thread : QThread
    {
        State *pool = nullptr;
        bool isBusy = false;

        void run() override
        {
            std::unique_lock lock(pool->mutex);
            while (!pool->jobs.empty()) {
                std::function<void()> job = std::move(pool->jobs.front());
                pool->jobs.pop_front();
                lock.unlock();
                std::exchange(job, {})();
                lock.lock();
            }
            isBusy = false;
        }
    };

    /// The caller holds the mutex.
    void dispatch()
    {
        const auto idle = std::ranges::find(threads, false, &Thread::isBusy);
        if (jobs.empty() || idle == threads.end())
            return;
        idle->wait();
        idle->pool = this;
        idle->start();
        idle->isBusy = idle->isRunning();
        if (idle->isBusy || std::exchange(isRetryPending, true))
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

    std::mutex mutex;
    std::deque<std::function<void()>> jobs;
    std::deque<Thread> threads;
    bool isRetryPending = false;
};

ThreadPool::ThreadPool(int threadsMax)
    : m_state(std::make_shared<State>())
{
    m_state->threads.resize(std::size_t(threadsMax));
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
    return std::ranges::all_of(m_state->threads, [&](QThread &one) { return one.wait(deadline); });
}

} // namespace clustd
