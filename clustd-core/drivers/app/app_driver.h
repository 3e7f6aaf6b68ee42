#pragma once

#include "drivers/app/app_settings.h"
#include "drivers/app/program_absence.h"
#include "drivers/contract/pending_action.h"
#include "util/clock.h"

#include <QByteArray>
#include <QPointer>
#include <QTimer>

#include <optional>
#include <utility>

#include <sys/types.h>

class QLocalServer;
class QLocalSocket;

namespace clustd::drivers {

/// Tells one program of this machine whether it is master, over a socket and in lines of JSON; it
/// is started by others and may outlive the daemon. docs/drivers/app.md has the lines.
///
/// Two things keep it from being master beside another one. It asks for each renewal and counts the
/// lease from its question, so that it stops by its own clock, whoever is dead or hangs. And its
/// process is in the guard's plan while it is active.
///
/// A stop is over when the program has said so, when its process is gone, or, where it is not
/// connected any more, when the last lease that it was granted has ended. One that is connected and
/// does not answer within timeouts.stop is killed.
class AppDriver : public Driver
{
    Q_OBJECT
public:
    /// @param config its `own` holds AppSettings
    AppDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);
    ~AppDriver() override;

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool isCheckedByStart() const override { return true; }
    /// Succeeds while the program is started and keeps renewing its lease.
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void killNow() override;
    [[nodiscard]] bool canOutliveUs() const override { return false; }
    void addRunning(guard::FencePlan &plan) const override;

    /// The socket as configured, else app/NAME.sock in the service manager's runtime folder, or
    /// beside the state.
    [[nodiscard]] QString socketPath() const;

private:
    /// What was connected last, until it is known to have stopped.
    struct Program
    {
        pid_t pid = 0;
        quint64 startTicks = 0;
        Term token; ///< Under which it says to be active; 0: it is not
        Instant until{}; ///< No lease that it was granted ends later
        Instant askedAt{}; ///< When its latest request arrived.
    };

    [[nodiscard]] Result<void> listen();
    void onConnection();
    [[nodiscard]] QString refusal(uid_t uid) const;
    void onLines();
    void answer(const QByteArray &line);
    void onDisconnected();
    void onStopped(const QString &why);
    void hint();
    void begin(Done done, Duration within, Duration killWithin);
    void look();
    void finish(const Outcome &outcome);
    void failLater(const QString &why);
    [[nodiscard]] bool isAlive() const;
    [[nodiscard]] bool hasStopped() const;

    QLocalServer *m_server = nullptr; ///< Made by the first action, in the thread of the chain
    std::pair<dev_t, ino_t> m_file; ///< To which the path of m_server led when it was made
    QPointer<QLocalSocket> m_socket;
    std::optional<Program> m_program;
    std::optional<ProgramAbsence> m_absence;
    QString m_refused; ///< Why the last one was that was not let in
    std::optional<Activation> m_wanted; ///< The program is to be active
    bool m_isStarted = false; ///< The start has succeeded, and its end is news

    PendingAction m_action;
    Instant m_killAt{}; ///< Of a stop
    Instant m_giveUpAt{};
    QTimer m_look; ///< While something is awaited that no line tells of
};

} // namespace clustd::drivers
