#pragma once

#include "config/config.h"
#include "provisioning/daemon_access.h"
#include "provisioning/programs.h"
#include "provisioning/unfinished.h"

namespace clustd::provisioning {

/// Removes this host from its cluster by running the steps of `clustd leave`. Every step can safely
/// be repeated, so running the command again completes an interrupted attempt. The caller must hold
/// the CommandLock.
///
/// Thread: main; blocks.
/// Errors: Timeout means that the departure is unfinished. After any other error nothing has
/// changed.
class Departure
{
public:
    enum class Force {
        None,
        /// The master must approve the departure, but it may ignore machines that are down.
        AskMaster,
        Always ///< This host leaves even if it cannot notify the other machines.
    };
    struct Options
    {
        Force force = Force::None;
        /// The command line that the user is told to run again if the departure is interrupted.
        QString line = {};
        ProgressReport report = [](const QString &) {};
        std::chrono::milliseconds removalTimeout = std::chrono::seconds(90);
    };
    /// What run() will do.
    struct Plan
    {
        /// Whether this host is the last member. The cluster then ends, and the services keep
        /// running here.
        bool isLast = false;
        /// Whether an earlier, interrupted `leave` has already removed this host from the cluster.
        bool isRemoved = false;
        /// Whether an earlier, interrupted `leave` has already stopped clustd.
        bool isStopped = false;
        /// The voters that remain after this host has left. Empty with `election: etcd` or
        /// `election: naive`.
        QStringList voters = {};
        QStringList down = {}; ///< Machines that are unreachable
        bool endsSynchronous = false;
        /// Why the other machines cannot be notified. Only set with Force::Always.
        QString announcementError = {};
    };
    struct Outcome
    {
        bool wasLast = false;
        /// Whether the services work without clustd. It can be false only if the user gave --force.
        bool areServicesWorking = true;
        QString keptConfigPath = {}; ///< The new path of the configuration file
    };

    /// @p daemon outlives this object.
    Departure(config::Config config, DaemonAccess &daemon, Options options);

    /// Determines what run() would do, without changing anything.
    [[nodiscard]] Result<Plan> plan();
    [[nodiscard]] Result<Outcome> run(Plan plan);

    /// Returns one sentence for each consequence of @p plan, for the user to confirm.
    [[nodiscard]] QStringList consequences(const Plan &plan) const;
    /// Returns the consequences for the last machine of the cluster of @p config.
    [[nodiscard]] static QStringList consequencesOfDissolvingCluster(const config::Config &config);

    /// Returns whether @p record describes an interrupted `leave` that got no further than asking
    /// the daemon to remove this machine. In that state, the daemon raises the alarm
    /// `leave-unfinished`, and the user can cancel the departure with `maintenance off`.
    [[nodiscard]] static bool isOnlyRequested(const Unfinished &record);
    /// Finishes a departure that was interrupted after it had renamed the configuration @p file.
    /// Returns nothing if there is no such departure.
    [[nodiscard]] static std::optional<Outcome> finishAfterConfigRenamed(const QString &file);

private:
    [[nodiscard]] std::optional<Plan> resumedPlan();
    [[nodiscard]] Result<Plan> planWithDaemon();
    [[nodiscard]] Result<Plan> planWithoutVoterSet();
    [[nodiscard]] bool wouldBeLastMachineIfForced();
    [[nodiscard]] bool isLastMachineByStoredState() const;
    [[nodiscard]] bool haveVotersChanged() const;
    [[nodiscard]] Result<void> endMembership(Plan &plan);
    [[nodiscard]] Result<void> awaitRemoval(Plan &plan);
    [[nodiscard]] Result<void> handOver();
    void announceDeparture();
    [[nodiscard]] Result<void> stopAsLastMachine();
    [[nodiscard]] Result<void> stopClustd();
    [[nodiscard]] Result<void> recordStop(bool mayOtherMachineHoldLease);
    [[nodiscard]] Result<Outcome> cleanUp(bool isLast);

    const config::Config m_config;
    const QString m_id;
    DaemonAccess &m_daemon;
    const Options m_options;
    Unfinished m_record;
    /// Whether the daemon may already have stored the request to remove this machine.
    bool m_isRemovalRequested = false;
};

} // namespace clustd::provisioning
