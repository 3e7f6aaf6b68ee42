#pragma once

#include "config/config.h"
#include "drivers/chain/machine_drivers.h"
#include "drivers/chain/machine_examination.h"
#include "drivers/check_only/check_thread.h"
#include "mastership/services.h"
#include "runner/guard_port.h"
#include "runner/replication_password.h"
#include "runner/start_gate.h"

#include <QThread>
#include <QTimer>

#include <atomic>
#include <deque>
#include <map>
#include <vector>

namespace clustd::runner {

/// Whether the guard can hold the fences of @p old and @p fresh at once, as it must while one
/// replaces the other. Thread: any; may read files. Errors: Config.
[[nodiscard]] Result<void> canReplace(const std::vector<drivers::DriverConfig> &old,
    const std::vector<drivers::DriverConfig> &fresh, const drivers::ProcessScope &scope);

/// The services of this process. The driver chain runs on a thread of its own: a hung script or
/// disk must neither cost a lease nor keep one.
class ServiceControl : public mastership::Services
{
    Q_OBJECT
public:
    /// @param guard outlives this object
    /// @param advise nothing is run; what would be is logged and counts as done.
    ServiceControl(const config::Config &config, GuardPort &guard, bool advise, const Clock &clock,
        QObject *parent = nullptr);
    ~ServiceControl() override;

    /// A witness that becomes a voter has its drivers from the next reconfigure() on.
    void noteRole(election::MachineRole role);
    /// The replication password of the next topology is derived from one of these secrets.
    void noteSecrets(const config::Cluster &cluster);
    /// See drivers::MachineDrivers::takeOver(). Before any order.
    void takeOver();

    void cleanUp() override;
    void carryOut(
        const election::ServiceCommand &command, const mastership::Masters &masters) override;
    void moveDeadline(const election::DeadlineMoved &deadline) override;
    void restart(const std::vector<std::string> &drivers) override;
    /// Never fails: the caller has checked canReplace(), which may block.
    [[nodiscard]] Result<void> reconfigure(
        const std::vector<drivers::DriverConfig> &drivers) override;
    void stopAgain() override;
    void tell(const drivers::DriverOrder &order) override;
    void examineFresh(const std::vector<drivers::DriverConfig> &drivers) override;

    [[nodiscard]] std::vector<control::DriverRow> drivers() const override { return m_rows; }
    [[nodiscard]] bool isActive() const override { return m_token.has_value(); }
    /// Returns when the service must begin to stop unless the lease is renewed. The time is in the
    /// past while the service is stopped, starting, suspended or stopping.
    [[nodiscard]] Instant servingUntil() const;

    [[nodiscard]] StartGate &startGate() { return m_gate; }
    [[nodiscard]] const drivers::ProcessScope &scope() const { return m_scope; }
    /// The drivers that were last handed to the chain; none on a witness.
    [[nodiscard]] const std::vector<drivers::DriverConfig> &configuredDrivers() const
    {
        return m_config.drivers;
    }

private:
    void givePlan(Term token, const guard::FencePlan &plan);
    void start(const drivers::Activation &activation);
    void onPlanMade(Term token, const Result<guard::FencePlan> &plan);
    void onPlanHeld(Term token);
    void startDrivers();
    void refuseStart(const QString &why);
    void notePlanHeld(quint64 number);
    void stop(const election::ServiceCommand &command);
    // G9: service_suspension.cpp
    void suspend(Term token);
    void onSuspended();
    void resume(const election::ServiceCommand &command);
    void thawIfGuarded();
    void endSuspension(drivers::Suspension::End how);
    void onNews(const drivers::News &news);
    void reportFinishedPreflight();
    void onStopped(Term token);
    void say(const mastership::ServiceReport &report) { Q_EMIT said(report); }
    [[nodiscard]] drivers::Activation activation(
        const election::ServiceCommand &command, const mastership::Masters &masters) const;

    config::Config m_config;
    bool m_isWitness; ///< Ever since its start, so it has no drivers
    /// Made once: the state folder may be deleted and made anew while services run.
    const drivers::ProcessScope m_scope;
    GuardPort &m_guard;
    bool m_advise;
    const Clock &m_clock;
    QThread m_thread;
    drivers::MachineDrivers *m_chain; ///< Lives in m_thread, deleted by it
    QByteArrayList m_secrets; ///< The current secret, and then the previous ones.
    ReplicationPassword m_password{m_config.cluster.name}; ///< Only the chain's thread uses it.
    drivers::MachineExamination m_examination;
    /// The chain's report, while it waits for the result of m_examination.
    std::optional<drivers::PreflightFinished> m_finishedPreflight;
    drivers::CheckThread m_checks;
    StartGate m_gate;
    std::optional<drivers::Activation> m_start; ///< As soon as the guard holds its plan
    QTimer m_startTimer; ///< M2: until it is given up
    std::vector<control::DriverRow> m_rows;
    std::optional<Term> m_token; ///< Of the plan that the guard holds
    bool m_hasStarted = false; ///< The drivers have started under m_token.
    bool m_isTenureEnding = false; ///< A stop was ordered, or a suspension has failed.
    bool m_isPlanGiven = false; ///< Of m_token
    Instant m_deadline{};
    std::shared_ptr<drivers::LeaseEnd> m_lease; ///< The same, for drivers
    std::deque<quint64> m_plans; ///< Numbers of those that the guard has not answered; 0: start()
    guard::FencePlan m_plan; ///< The last one that was given.
    struct Suspended
    {
        std::shared_ptr<drivers::Suspension> control; ///< Shared with the chain's thread.
        Instant deadline; ///< The guard kills the service by then, in case nobody else does.
        bool isFrozen = false;
        bool isResuming = false; ///< The guard has been given the plan again.
    };
    std::optional<Suspended> m_suspended;
    std::optional<election::ServiceCommand> m_stop; ///< The last stop that was ordered
    /// Touched by the chain's thread alone: a stop was ordered since the last start. A chain whose
    /// start failed stops itself and says so; for the election that is no stop, since the mandate
    /// goes on.
    std::atomic<bool> m_isStopOrdered{false};
};

} // namespace clustd::runner
