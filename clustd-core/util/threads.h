#pragma once

#include <QDeadlineTimer>

#include <functional>
#include <memory>

class QThread;

/// Starts threads in a way that survives the limit of tasks (TasksMax=, or a container's).
namespace clustd {

/// Starts @p thread. If the system refuses, the event loop of its owner retries every second.
void startThread(QThread &thread);

/// Runs blocking jobs in order, on threads that end when idle. A job waits until a thread can be
/// started. QThreadPool instead counts a thread that failed to start as busy for ever. The
/// threads have no event loop, and need no file descriptor.
///
/// Thread: any.
class ThreadPool
{
public:
    explicit ThreadPool(int threadsMax = 1);
    /// Calls waitForDone().
    ~ThreadPool();
    Q_DISABLE_COPY_MOVE(ThreadPool)

    /// Returns the pool for jobs that may outlive their caller. The application's end waits for it.
    [[nodiscard]] static ThreadPool &shared();

    void start(std::function<void()> job);
    /// Drops the jobs that have not begun.
    void clear();
    /// Returns whether all threads have ended in time. It does not wait for a refused thread.
    bool waitForDone(QDeadlineTimer deadline = QDeadlineTimer::Forever);

private:
    struct State;
    std::shared_ptr<State> m_state;
};

} // namespace clustd
