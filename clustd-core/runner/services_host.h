#pragma once

#include "mastership/services.h"
#include "runner/daemon_line.h"
#include "runner/known_machines.h"
#include "runner/messages.h"

#include <QDeadlineTimer>

#include <functional>
#include <map>
#include <optional>

namespace clustd::runner {

/// The runner's side of RemoteServices: carries out what the daemon orders, and tells it what comes
/// of that. Between two daemons it remembers what the next one must hear.
///
/// Thread: the runner's main thread. Owner: the runner.
class ServicesHost : public QObject
{
    Q_OBJECT
public:
    /// @param services and @p line outlive this object
    /// @param latestDrivers of the configuration that was accepted last; nothing: they are refused
    /// @param freshDrivers of the file that was read last; nothing: it has errors
    /// @param lease L: no deadline is accepted that is further away; nothing: there are no leases
    using FindDrivers = std::function<std::optional<std::vector<drivers::DriverConfig>>()>;
    ServicesHost(mastership::Services &services, DaemonLine &line, std::optional<Duration> lease,
        FindDrivers latestDrivers, FindDrivers freshDrivers);

    /// A new daemon: it is told @p begin, with what is known here added.
    void greet(Begin begin);

    /// What the daemon goes by, as root has read it; with each reload. Before, no machine is known.
    void follow(const config::Config &config);

    /// An alarm of this process itself; the next daemons hear it too. @param what empty: it is over
    void setAlarm(const QString &code, const control::AlarmMessage &what);

    /// Where a new process can go on from here: nothing is being started or stopped.
    [[nodiscard]] bool isSettled() const;
    /// Whether a driver takes part in a drain, or did a moment ago.
    [[nodiscard]] bool isDraining() const { return !m_drainExpiry.hasExpired(); }
    /// Token of what runs, or may still run.
    [[nodiscard]] std::optional<Term> active() const
    {
        return m_token == Term{} ? std::nullopt : std::optional(m_token);
    }
    /// The daemon has said what the next one is to know.
    [[nodiscard]] bool hasMemory() const { return !m_memory.isEmpty(); }
    /// C4: nothing happens without a person's word.
    [[nodiscard]] bool isPaused() const { return m_isPaused; }
    /// The next one could go on at this moment: nothing is begun and not ended.
    [[nodiscard]] bool isQuiet() const;
    [[nodiscard]] bool isSuspended() const { return m_isSuspended; }
    [[nodiscard]] bool wasUp() const { return m_wasUp; }
    /// The exit was announced, with this code.
    [[nodiscard]] std::optional<int> leaving() const { return m_leaving; }

Q_SIGNALS:
    /// Those of the latest configuration are in force.
    void driversTaken();

private:
    void listenToServices();
    void tellWhatIsKnown();
    // What the next daemon must hear of the reports
    void note(const mastership::DriverFailed &failure);
    void note(const mastership::DriverRecovered &report) { m_failures.erase(report.driver); }
    void note(const mastership::ServiceChecked &) { m_isChecked = true; }
    void note(const mastership::ServiceStarted &report) { m_isStarted = report.token == m_token; }
    void note(const mastership::ServiceEnded &report);
    void note(const mastership::ServiceNotStopped &) { }
    void note(const mastership::CleanUpEnded &report) { m_cleanUp = report; }
    void note(const mastership::PlanRefused &) { }
    void note(const mastership::GuardSilenceChanged &report) { m_isGuardSilent = report.isSilent; }
    void note(const mastership::GuardLost &) { }
    void note(const mastership::MachineExamined &report) { m_examined = report; }
    void note(const mastership::DataReported &) { }
    void note(const mastership::CopiesReported &report) { m_copies = report; }
    void note(const drivers::SuspendableChanged &report) { m_isSuspendable = report.isSuspendable; }
    void note(const drivers::SuspensionFailed &) { m_isStarted = m_isSuspended = false; }

    void take(const Remember &said) { m_memory = said.memory; }
    void take(const Order &order);
    void take(const MoveDeadline &order);
    [[nodiscard]] Instant bounded(Instant deadline) const;
    void take(const CleanUp &) { m_services.cleanUp(); }
    void take(const Restart &order);
    void take(const StopAgain &) { m_services.stopAgain(); }
    void take(const TakeDrivers &);
    void take(const drivers::DriverOrder &order);
    void take(const drivers::Topology &said);
    void take(const ExamineFresh &);
    void take(const Up &) { m_wasUp = true; }
    void take(const Leaving &said) { m_leaving = said.exitCode; }

    mastership::Services &m_services;
    DaemonLine &m_line;
    const std::optional<Duration> m_lease;
    FindDrivers m_latestDrivers;
    FindDrivers m_freshDrivers;

    KnownMachines m_machines;
    std::optional<drivers::Topology> m_said; ///< By the daemon; the file may know its master later
    QByteArray m_memory;
    bool m_wasUp = false; ///< Of the present daemon, as the next
    std::optional<int> m_leaving;

    /// Token of what was ordered to start; 0: nothing, or it has stopped.
    Term m_token;
    bool m_isStarted = false; ///< All of it, and no stop was ordered since
    bool m_isSuspended = false; ///< No daemon can go on from a suspension.
    bool m_isSuspendable = false;
    bool m_isChecked = false;
    std::map<std::string, mastership::DriverFailed> m_failures; ///< Not recovered since
    std::map<QString, control::AlarmMessage> m_alarms; ///< Raised, by code
    std::map<QString, drivers::CheckRan> m_checks; ///< The latest result of each check.
    std::optional<mastership::CleanUpEnded> m_cleanUp; ///< The last one
    std::optional<mastership::MachineExamined> m_examined; ///< The last one
    std::optional<mastership::CopiesReported> m_copies; ///< The last one
    QDeadlineTimer m_drainExpiry;
    bool m_isPaused = false;
    bool m_isGuardSilent = false;
    bool m_isExamining = false;
    bool m_isExamineAsked = false; ///< Once more, after that
};

} // namespace clustd::runner
