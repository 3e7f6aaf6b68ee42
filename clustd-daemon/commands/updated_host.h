#pragma once

#include "commands/host_instances.h"

#include <QDeadlineTimer>

#include <map>

/// What `clustd host update` asks and tells the instances of this host. Thread: main; the functions
/// block.
namespace clustd::daemon {

inline constexpr std::chrono::milliseconds kUpdatePollInterval{500};

/// Waits, and returns false after a deferred signal.
bool pauseFor(std::chrono::milliseconds span);

/// Returns an empty row if @p status is an error, or does not list its own machine.
[[nodiscard]] control::NodeRow selfOf(const Result<control::ClusterStatus> &status);

/// Returns the parameters of a request for the maintenance of an update.
[[nodiscard]] QCborMap updateMaintenance(election::MaintenanceKind kind, const QString &reason);

class UpdatedHost
{
public:
    explicit UpdatedHost(std::vector<HostInstance> instances);

    [[nodiscard]] const std::vector<HostInstance> &instances() const { return m_instances; }

    /// Waits until @p rule finds no obstacle. Fails after @p limit, after a deferred signal, or as
    /// soon as the service needs this host.
    [[nodiscard]] Result<void> await(const HostRule &rule, std::chrono::milliseconds limit);
    /// Returns whether the last await() has met an obstacle.
    [[nodiscard]] bool hasWaited() const { return m_hasWaited; }

    /// One failure does not stop the other instances.
    [[nodiscard]] Result<void> setStage(election::UpdateStage stage) const;
    /// Returns whether an earlier update has left a blocking stage or its maintenance here.
    [[nodiscard]] bool hasUnfinishedUpdate() const;

    struct Condition
    {
        bool isBlocking = false; ///< Other hosts may still be waiting for this one.
        bool isBack = true;
    };
    /// Marks the update as stopped on each instance that has missed that, and ends the maintenance
    /// of one whose service is down (H5). Call it about once a second.
    Condition keepStopped(const QString &reason);

private:
    [[nodiscard]] bool isNeeded(const control::ClusterStatus &status);

    std::vector<HostInstance> m_instances;
    std::map<QString, QDeadlineTimer> m_outages; ///< By cluster; see isNeeded().
    bool m_hasWaited = false;
};

} // namespace clustd::daemon
