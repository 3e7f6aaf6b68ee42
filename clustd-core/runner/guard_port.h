#pragma once

#include "guard/fence_plan.h"
#include "guard/guard_client.h"
#include "guard/kill_timer.h"
#include "util/instant.h"
#include "util/strong_id.h"

#include <QObject>
#include <QSocketNotifier>
#include <QTimer>

namespace clustd::runner {

/// The runner's connection to its guard. It pings the guard regularly, because a stopped or hung
/// guard keeps its pipe open but would not fence in time.
/// Thread: the runner's main thread. Owner: the runner, as a plain member; outlives the services.
class GuardPort final : public QObject
{
    Q_OBJECT
public:
    /// @param fence the fencing time (D), which is sent to the guard together with @p incarnation
    GuardPort(guard::GuardClient client, Incarnation incarnation, Duration fence);

    /// Sends the fence plan that the guard must hold before a start (G1). The guard's answer is
    /// planHeld() or planRefused().
    void givePlan(Term token, Instant deadline, const guard::FencePlan &plan);
    /// Sends the lease's new deadline to the guard (G2). For one token it must never move earlier.
    void moveDeadline(Term token, Instant deadline);
    /// Sets whether the service can be suspended (G9). The value is sent with the next deadline.
    void setSuspendable(bool isSuspendable) { m_isSuspendable = isSuspendable; }
    /// Tells the guard that the service is frozen and must be killed by @p deadline (G9). The next
    /// givePlan() ends the suspension.
    void saySuspended(Term token, Instant deadline);
    /// Tells the guard that everything started for @p token has stopped (G2).
    void sayStopped(Term token);
    [[nodiscard]] bool isSilent() const { return m_isSilent; }
    [[nodiscard]] bool isLost() const { return m_isLossTold; }
    /// Tells the guard that the runner is about to exit normally.
    void sayLeaving();

Q_SIGNALS:
    void planHeld(clustd::Term token);
    void planRefused(const QString &why);
    /// Emitted when the guard stops answering pings, and so would not fence in time, and when it
    /// answers again.
    void silenceChanged(bool isSilent);
    /// Emitted when the guard has exited. The runner must stop everything at once and exit (G4).
    void lost();

private:
    void readEvents();
    void checkAlive();
    void ask();
    void setSilent(bool isSilent);
    void armKillTimer(Instant deadline);

    guard::GuardClient m_client;
    QSocketNotifier m_notifier;
    const Duration m_fence; ///< The fencing time (D).
    /// The interval between pings, which is also the time that the guard has to answer.
    const std::chrono::milliseconds m_askInterval;
    guard::KillTimer m_killTimer;
    QTimer m_askTimer;
    int m_unanswered = 0; ///< Timer intervals that have passed since the unanswered ping.
    bool m_isAsked = false;
    bool m_isActive = false; ///< The guard holds a fence plan.
    bool m_isSuspendable = false;
    bool m_isSilent = false;
    bool m_isLossTold = false;
};

} // namespace clustd::runner
