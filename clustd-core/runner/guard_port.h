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

/// The runner's way to its guard. Asks it regularly whether it is at work: a guard that was stopped
/// or hangs keeps its pipe open, but would not stop anything in time.
/// Thread: the runner's main one. Owner: the runner, as plain member; outlives the services.
class GuardPort final : public QObject
{
    Q_OBJECT
public:
    /// @param fence D, told to the guard with this incarnation's number.
    GuardPort(guard::GuardClient client, Incarnation incarnation, Duration fence);

    /// G1: answered by planHeld() or planRefused().
    void givePlan(Term token, Instant deadline, const guard::FencePlan &plan);
    /// G2. Never earlier than before for one token.
    void moveDeadline(Term token, Instant deadline);
    /// G9: the guard learns it with the next deadline.
    void setSuspendable(bool isSuspendable) { m_isSuspendable = isSuspendable; }
    /// G9: the service is frozen, and is to be killed by @p deadline. givePlan() ends that.
    void saySuspended(Term token, Instant deadline);
    /// G2: everything of @p token has stopped.
    void sayStopped(Term token);
    [[nodiscard]] bool isSilent() const { return m_isSilent; }
    [[nodiscard]] bool isLost() const { return m_isLossTold; }
    /// Just before an orderly end.
    void sayLeaving();

Q_SIGNALS:
    void planHeld(clustd::Term token);
    void planRefused(const QString &why);
    /// The guard lives but does not answer, so it would not act in time either; or it does again.
    void silenceChanged(bool isSilent);
    /// The guard is gone: stop everything at once and end (G4).
    void lost();

private:
    void readEvents();
    void checkAlive();
    void ask();
    void setSilent(bool isSilent);
    void armKillTimer(Instant deadline);

    guard::GuardClient m_client;
    QSocketNotifier m_notifier;
    const Duration m_fence; ///< D
    const std::chrono::milliseconds m_askInterval; ///< As long as the guard has for an answer
    guard::KillTimer m_killTimer;
    QTimer m_askTimer;
    int m_unanswered = 0; ///< Turns of the timer since a question that has no answer yet
    bool m_isAsked = false;
    bool m_isActive = false; ///< The guard holds a plan
    bool m_isSuspendable = false;
    bool m_isSilent = false;
    bool m_isLossTold = false;
};

} // namespace clustd::runner
