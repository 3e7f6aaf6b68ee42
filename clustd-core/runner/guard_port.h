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

/// The runner's connection to the guard. This class pings the guard regularly, because a stopped or
/// hung guard keeps its pipe open but would not fence in time.
/// Thread: the runner's main thread. Owner: the runner, as a plain member; outlives the services.
class GuardPort final : public QObject
{
    Q_OBJECT
public:
    /// Sends @p incarnation and @p fence to the guard.
    /// @param incarnation the id of this run of clustd
    /// @param fence the time allowed for fencing (`timing.fence`)
    GuardPort(guard::GuardClient client, Incarnation incarnation, Duration fence);

    /// Sends the fence plan to the guard. No driver may start before the guard has confirmed the
    /// plan (rule G1). The answer arrives as planHeld() or planRefused().
    void givePlan(Term token, Instant deadline, const guard::FencePlan &plan);
    /// Sends the new deadline of the lease to the guard (rule G2). For the same fencing token, the
    /// deadline must never move earlier.
    void moveDeadline(Term token, Instant deadline);
    /// Sets whether the service can be frozen, instead of killed, when the lease runs out (rule
    /// G9). The guard receives the value with the next moveDeadline().
    void setSuspendable(bool isSuspendable) { m_isSuspendable = isSuspendable; }
    /// Tells the guard that the service is frozen (rule G9). To resume the service, the runner must
    /// first send the fence plan again with givePlan().
    /// @param deadline the time at which the guard kills the service if it is still frozen
    void saySuspended(Term token, Instant deadline);
    /// Asks the guard not to take over a fence that only waits for stop commands (rule G18).
    void sayStopUnderWay(Term token);
    /// Tells the guard that all drivers that ran under this fencing token have stopped, so that
    /// there is nothing left to fence (rule G2).
    void sayStopped(Term token);
    [[nodiscard]] bool isLost() const { return m_isLossTold; }
    /// Tells the guard that the runner is about to exit normally.
    void sayLeaving();

Q_SIGNALS:
    void planHeld(clustd::Term token);
    void planRefused(const QString &why);
    /// Emitted when the guard stops answering pings, and again when it resumes. A guard that does
    /// not answer would not fence in time.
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
    /// The time allowed for fencing the service (`timing.fence`).
    const Duration m_fence;
    /// The interval between pings, which is also the time that the guard has to answer.
    const std::chrono::milliseconds m_askInterval;
    guard::KillTimer m_killTimer;
    Instant m_deadline{}; ///< The deadline for which the kill timer was last armed.
    /// The kill timer does not fire before this time, because a stop is under way.
    Instant m_stopsUntil{};
    QTimer m_askTimer;
    /// The number of ping intervals for which the guard has left the current ping unanswered.
    int m_unanswered = 0;
    /// True while a ping is waiting for the guard's answer.
    bool m_isAsked = false;
    /// True from sending a fence plan to the guard until the service has stopped.
    bool m_isActive = false;
    bool m_isSuspendable = false;
    bool m_isSilent = false;
    /// True once lost() has been emitted.
    bool m_isLossTold = false;
};

} // namespace clustd::runner
