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
        AskMaster, ///< The master may disregard machines that are down, but it still decides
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
        bool isStopped = false; ///< It has also stopped clustd
        QStringList voters = {}; ///< The voters afterwards; empty if the election has none
        QStringList down = {}; ///< Machines that are unreachable
        bool endsSynchronous = false;
        QString announcementError = {}; ///< With Force::Always: why the others cannot be told
    };
    struct Outcome
    {
        bool wasLast = false;
        bool areServicesWorking = true; ///< False only with Force::Always
        QString keptFile = {}; ///< Where the configuration is now
    };

    /// @p daemon outlives this object.
    Departure(config::Config config, DaemonAccess &daemon, Options options);

    /// Changes nothing.
    [[nodiscard]] Result<Plan> plan();
    [[nodiscard]] Result<Outcome> run(Plan plan);

    /// One sentence for each consequence of @p plan, to be shown before run().
    [[nodiscard]] QStringList consequences(const Plan &plan) const;
    /// The consequences on the host where the cluster of @p config ends.
    [[nodiscard]] static QStringList consequencesOfEnd(const config::Config &config);

    /// Whether @p record is of a `leave` that has only asked the daemon so far. The daemon then has
    /// the alarm `leave-unfinished`, and `maintenance off` cancels the departure.
    [[nodiscard]] static bool isOnlyRequested(const Unfinished &record);
    /// Ends a departure that was interrupted after it had renamed the configuration @p file.
    /// Nothing if there is none.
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
