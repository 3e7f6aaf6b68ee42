#pragma once

#include "demo/demo.h"

#include <QJsonArray>

#include <functional>

namespace clustd::daemon {

/// What --auto does: faults and orders one after the other, each followed by who must serve then.
/// Thread: main. Owner: the command, on its stack.
class DemoStory
{
public:
    /// @param tell gets each line when it happens. @param pause how long the reader is given after
    ///        each step.
    DemoStory(
        Demo &demo, std::function<void(const QString &)> tell, std::chrono::milliseconds pause);

    /// Whether every step happened.
    [[nodiscard]] bool run();

    /// For --json: {step, master, term, gap_ms, clients_ms}; the last three only where the role has
    /// moved.
    [[nodiscard]] const QJsonArray &steps() const { return m_steps; }

private:
    /// Whether the machines and the client agree on the master that started the service last.
    [[nodiscard]] bool isServing() const;
    void rememberMaster();
    /// Waits for a settled cluster before the step @p what. On a busy host, the master can have
    /// changed since the previous step.
    bool findMaster(const QString &what);
    /// Returns the machine that was broken, or nothing if the service did not recover.
    std::optional<int> step(const QString &what, const std::function<void()> &breakMaster);
    bool awaitNewRun(const QString &what);
    /// The daemon dies alone, and the service does not notice.
    bool goesOn();
    bool everyoneBack(const QString &what);
    bool failed(const QString &what, const QString &why);

    Demo &m_demo;
    std::function<void(const QString &)> m_tell;
    std::chrono::milliseconds m_pause;
    int m_master = -1;
    std::size_t m_runCount = 0; ///< The number of service runs when m_master was determined
    QJsonArray m_steps;
};

} // namespace clustd::daemon
