#pragma once

#include "mastership/services.h"
#include "runner/messages.h"
#include "runner/remote/runner_line.h"

namespace clustd::runner {

/// The services as the daemon has them: they run in the runner, which outlives this process.
///
/// Thread: the cluster thread. Owner: Node. Errors: see RunnerLine.
class RemoteServices final : public mastership::Services
{
    Q_OBJECT
public:
    /// @param line outlives this object
    /// @param active token of what runs already; 0: nothing
    /// @param heartbeat H: the deadline moves with each
    RemoteServices(RunnerLine &line, Term active, Duration heartbeat);

    /// Sets what reconfigure() returns from now on, so that it need not wait for the runner.
    /// @param refusal ConfigRead::driversRefusal of the configuration that was accepted last
    void setDriversRefusal(const QString &refusal) { m_driversRefusal = refusal; }

    void cleanUp() override { send(CleanUp{}); }
    void carryOut(
        const election::ServiceCommand &command, const mastership::Masters &masters) override;
    void moveDeadline(const election::DeadlineMoved &deadline) override;
    void restart(const std::vector<std::string> &drivers) override { send(Restart{drivers}); }
    [[nodiscard]] Result<void> reconfigure(
        const std::vector<drivers::DriverConfig> &drivers) override;
    void stopAgain() override { send(StopAgain{}); }
    void tell(const drivers::DriverOrder &order) override { send(order); }
    void examineFresh(const std::vector<drivers::DriverConfig> & /*drivers*/) override
    {
        send(ExamineFresh{});
    }

    [[nodiscard]] std::vector<control::DriverRow> drivers() const override { return m_rows; }
    [[nodiscard]] bool isActive() const override { return m_active != Term{}; }

Q_SIGNALS:
    /// The runner lives and does nothing, so the guard will soon stop everything: the others must
    /// not hear of this master any longer than that.
    void hung();
    void leaveAsked();
    void reloadAsked();

private:
    void send(const FromDaemon &message) { m_line.say(message); }
    void take(const drivers::News &news);
    void take(const AreYouThere &) { send(Here{}); }
    void take(const Leave &) { Q_EMIT leaveAsked(); }
    void take(const Reload &) { Q_EMIT reloadAsked(); }

    void countUnread();

    RunnerLine &m_line;
    const Duration m_heartbeat;
    std::vector<control::DriverRow> m_rows;
    Term m_active;
    QString m_driversRefusal;
    Instant m_countedAt{};
    int m_unread = 0; ///< Heartbeats in a row whose deadline found the one before unread
};

} // namespace clustd::runner
