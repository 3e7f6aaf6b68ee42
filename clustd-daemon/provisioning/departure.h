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
    enum class ForcedLeaveMode {
        None,
        /// The master must approve the departure, but may do so while other machines are down.
        EvenIfMachinesAreDown,
        /// This host leaves even if the master is unreachable or does not approve the departure.
        EvenWithoutApproval
    };
    struct Options
    {
        ForcedLeaveMode force = ForcedLeaveMode::None;
        /// The command line that the user is told to run again if the departure is interrupted.
        QString retryCommandLine = {};
        ProgressCallback reportProgress = [](const QString &) {};
        std::chrono::milliseconds removalTimeout = std::chrono::seconds(90);
    };
    /// What run() will do.
    struct Plan
    {
        /// Whether this host is the last member. The cluster then ends, and the services keep
        /// running here.
        bool isLastMachine = false;
        /// Whether an earlier, interrupted `leave` has already removed this host from the cluster.
        bool isAlreadyRemoved = false;
        /// Whether an earlier, interrupted `leave` has already stopped clustd.
        bool isClustdAlreadyStopped = false;
        /// The voters that remain after this host has left. Empty with `election: etcd` or
        /// `election: naive`.
        QStringList remainingVoters = {};
        QStringList unreachableMachines = {};
        bool endsSynchronousReplication = false;
        /// Why the other machines cannot be notified. Only set with
        /// ForcedLeaveMode::EvenWithoutApproval, or when an unfinished `join` is undone.
        QString cannotNotifyPeersReason = {};
    };
    struct Outcome
    {
        bool wasLastMachine = false;
        /// Whether the services still work without clustd after the last machine has left. A broken
        /// service normally makes run() fail, so this can be false only with --force.
        bool doServicesWorkWithoutClustd = true;
        QString renamedConfigPath = {}; ///< The new path of the configuration file
        QStringList secretWarnings = {}; ///< See removeKeptSecrets().
    };

    /// @p daemon outlives this object.
    Departure(config::Config config, DaemonAccess &daemon, Options options);

    /// Determines what run() would do, without changing anything.
    [[nodiscard]] Result<Plan> createPlan();
    [[nodiscard]] Result<Outcome> run(Plan plan);

    /// Returns one sentence for each consequence of @p plan, for the user to confirm.
    [[nodiscard]] QStringList describeConsequences(const Plan &plan) const;
    /// Returns the sentences that tell the user what happens when the last machine leaves, which
    /// dissolves the cluster.
    [[nodiscard]] static QStringList describeClusterDissolution(const config::Config &config);

    /// Whether @p record describes a `leave` that depends on the departure which the daemon stores.
    /// Such a record is void if the daemon runs and is not leaving (J7).
    [[nodiscard]] static bool isCancellable(const Unfinished &record);
    /// Deletes the progress file of a departure that was cancelled, for example from another
    /// machine. The caller must hold the CommandLock for the configuration @p file.
    static void discardCancelledProgress(const QString &file);
    /// Finishes a departure that was interrupted after it had renamed the configuration @p file.
    /// Returns nothing if there is no such departure.
    [[nodiscard]] static std::optional<Outcome> resumeLeaveIfConfigRenamed(const QString &file);

private:
    [[nodiscard]] std::optional<Plan> planFromInterruptedAttempt();
    [[nodiscard]] Result<Plan> planByQueryingDaemon();
    [[nodiscard]] Result<Plan> planForEtcdOrNaiveElection();
    [[nodiscard]] bool wouldForcedLeaveDissolveCluster();
    [[nodiscard]] bool storedStateShowsNoOtherMachine() const;
    [[nodiscard]] bool isStillLastMachine() const;
    [[nodiscard]] bool isUnjoinedCluster() const;
    [[nodiscard]] std::optional<Error> findCancellation();
    [[nodiscard]] Result<void> endMembership(Plan &plan);
    [[nodiscard]] Result<void> awaitRemoval(Plan &plan);
    [[nodiscard]] Result<void> handOverIfMaster();
    void beginLeavingMaintenance();
    void announceDeparture();
    [[nodiscard]] Result<void> stopAsLastMachine();
    [[nodiscard]] Result<void> stopClustd();
    [[nodiscard]] Result<void> waitOutLeasesAndSaveProgress(bool mayOtherMachineHoldLease);
    [[nodiscard]] Result<Outcome> cleanUp(bool isLast);

    const config::Config m_config;
    const QString m_localMachineId;
    DaemonAccess &m_daemon;
    const Options m_options;
    Unfinished m_progressFile;
    /// Whether the daemon may already have stored the request to remove this machine.
    bool m_isRemovalRequested = false;
};

} // namespace clustd::provisioning
