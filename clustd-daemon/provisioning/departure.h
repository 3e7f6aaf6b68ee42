#pragma once

#include "config/config.h"
#include "provisioning/daemon_access.h"
#include "provisioning/programs.h"
#include "provisioning/unfinished.h"

namespace clustd::provisioning {

/// Takes this host out of its cluster: the steps of `clustd leave`. Each step can be repeated, so
/// a new Departure finishes one that was interrupted. The caller holds the CommandLock.
///
/// Thread: main; blocks.
/// Errors: Timeout means that the departure is unfinished. After any other error nothing has
/// changed.
class Departure
{
public:
    enum class Force {
        None,
        AskMaster, ///< The master decides, but may disregard machines that are down
        Always ///< This host leaves even if the other machines cannot be told
    };
    struct Options
    {
        Force force = Force::None;
        QString line = {}; ///< The command line that finishes an interrupted departure
        ProgressReport report = [](const QString &) {};
        std::chrono::milliseconds removalTimeout = std::chrono::seconds(90);
    };
    /// What run() will do.
    struct Plan
    {
        bool isLast = false; ///< The cluster ends, and its services stay on this host
        bool isRemoved = false; ///< An interrupted departure has already ended the membership
        bool isStopped = false; ///< That departure has also stopped clustd
        QStringList voters = {}; ///< The remaining voters; empty without a voter set
        QStringList down = {}; ///< Machines that are unreachable
        bool endsSynchronous = false;
        /// Why the other machines cannot be notified. Only set with Force::Always.
        QString announcementError = {};
    };
    struct Outcome
    {
        bool wasLast = false;
        bool areServicesWorking = true; ///< Can be false only with Force::Always
        QString keptFile = {}; ///< The new path of the configuration file
    };

    /// @p daemon outlives this object.
    Departure(config::Config config, DaemonAccess &daemon, Options options);

    /// Determines what run() would do, without changing anything.
    [[nodiscard]] Result<Plan> plan();
    [[nodiscard]] Result<Outcome> run(Plan plan);

    /// Returns one sentence for each consequence of @p plan, for the user to confirm.
    [[nodiscard]] QStringList consequences(const Plan &plan) const;
    /// Returns the consequences for the last machine of the cluster of @p config.
    [[nodiscard]] static QStringList consequencesOfEnd(const config::Config &config);

    /// Whether @p record belongs to a `leave` that has only sent its request to the daemon so far.
    /// The daemon then has the alarm `leave-unfinished`, and `maintenance off` cancels the
    /// departure.
    [[nodiscard]] static bool isOnlyRequested(const Unfinished &record);
    /// Finishes a departure that was interrupted after it had renamed the configuration @p file.
    /// Returns nothing if there is no such departure.
    [[nodiscard]] static std::optional<Outcome> finishRenamed(const QString &file);

private:
    [[nodiscard]] std::optional<Plan> resumedPlan();
    [[nodiscard]] Result<Plan> planWithDaemon();
    [[nodiscard]] Result<Plan> planWithoutVoterSet();
    [[nodiscard]] bool isLastIfForced();
    [[nodiscard]] bool isLastByStoredState() const;
    [[nodiscard]] bool haveVotersChanged() const;
    [[nodiscard]] Result<void> endMembership(Plan &plan);
    [[nodiscard]] Result<void> awaitRemoval(Plan &plan);
    [[nodiscard]] Result<void> handOver();
    void announceDeparture();
    [[nodiscard]] Result<void> stopAsLast();
    [[nodiscard]] Result<void> stopClustd();
    [[nodiscard]] Result<void> recordStop(bool mayHaveHadMaster);
    [[nodiscard]] Result<Outcome> cleanUp(bool isLast);

    const config::Config m_config;
    const QString m_id;
    DaemonAccess &m_daemon;
    const Options m_options;
    Unfinished m_record;
    bool m_isRemovalRequested = false; ///< The daemon may have recorded the departure
};

} // namespace clustd::provisioning
