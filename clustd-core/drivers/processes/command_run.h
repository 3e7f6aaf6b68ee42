#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/processes/child_process.h"
#include "drivers/processes/output_reader.h"

#include <QObject>
#include <QPointer>

#include <memory>

namespace clustd::drivers {

/// From SIGTERM to SIGKILL, where there is time for it.
inline constexpr Duration kTerminateGrace = std::chrono::seconds(2);

/// How long a command may take.
struct CommandLimits
{
    Duration within{}; ///< Then it is told to end, and it has failed
    Duration grace{}; ///< From SIGTERM to SIGKILL; 0: SIGKILL at once
    Duration killWithin{}; ///< From SIGKILL until it is given up as beyond reach
};

/// One command from start to end, with its time limit. What it leaves running is not its business.
///
/// Thread: the chain's. Owner: QObject parent.
/// Errors: every way to fail is in the Outcome; done comes exactly once, from the event loop.
class CommandRun : public QObject
{
    Q_OBJECT
public:
    explicit CommandRun(QObject *parent = nullptr);
    ~CommandRun() override;

    /// Once per object. @p what names it in the outcome: "start", "check".
    void start(
        const ChildSpec &spec, const QString &what, const CommandLimits &limits, Driver::Done done);

    /// SIGKILL to its group; done comes with @p why.
    void cutShort(const QString &why);

    /// What it prints, and what those print whom it leaves behind: outlives this object for as long
    /// as someone can write. Null if it could not be started.
    [[nodiscard]] OutputReader *output() const { return m_reader; }

    /// The id of the session that the command leads, 0 if it could not be started.
    [[nodiscard]] pid_t sessionId() const { return m_child->sessionId(); }
    /// The command has ended before its program was executed, so it has done nothing.
    [[nodiscard]] bool isStillborn() const { return m_isStillborn; }
    /// -1: it was not executed, was killed, or has not ended yet.
    [[nodiscard]] int exitCode() const { return m_exitCode; }

private:
    void onEnded(const ChildEnd &end);
    void onTimeout();
    void kill();
    void giveUp();

    ChildProcess *m_child;
    QPointer<OutputReader> m_reader; ///< Child of our parent: it outlives us while someone writes
    QString m_what;
    CommandLimits m_limits;
    QString m_failure; ///< Why it is being killed
    QString m_lastLine;
    int m_exitCode = -1;
    bool m_isStillborn = false;
    bool m_isKilling = false;
    PendingAction m_action;
};

} // namespace clustd::drivers
