#pragma once

#include "commands/control_session.h"

#include <functional>

/// The instances of clustd on this host, for the commands that cover all of them. Thread: main.
namespace clustd::daemon {

struct HostInstance
{
    QString name; ///< As `-i` takes it; empty for the default instance.
    config::Config config; ///< As far as the file could be read.
    QString unit; ///< Empty if no systemd unit belongs to the file.

    /// Errors: Unreachable, Forbidden.
    [[nodiscard]] Result<std::unique_ptr<ControlSession>> connect() const;
    [[nodiscard]] Result<control::ClusterStatus> status() const;
    /// Returns the status after the daemon has asked the other machines, or etcd (H3, H4).
    [[nodiscard]] Result<control::ClusterStatus> survey() const;
    /// Prefixes @p text with the instance's name, and makes its commands act on the instance.
    [[nodiscard]] QString label(const QString &text) const;
    /// Returns whether systemd knows the unit, and would not start it at boot.
    [[nodiscard]] bool isDisabled() const;
    /// Sends one request over a connection of its own. The error has a label.
    [[nodiscard]] Result<void> send(const QString &method, const QCborMap &params = {}) const;
    /// Returns whether the program of a running PostgreSQL server has been replaced on disk.
    [[nodiscard]] bool runsReplacedDatabase() const;
};

/// Returns the instance that --instance or --config names, or else all. Those that neither run nor
/// start at boot are then left out, with a note. Errors: Config, Forbidden.
[[nodiscard]] Result<std::vector<HostInstance>> findHostInstances(const Arguments &arguments);

/// Returns how long the requests of this host may take to end once it is out of service.
[[nodiscard]] std::chrono::milliseconds longestDrainOf(const std::vector<HostInstance> &instances);

/// Returns why @p instances would not run again after a reboot.
[[nodiscard]] QStringList obstaclesToBoot(const std::vector<HostInstance> &instances);

using HostRule = std::function<QStringList(const control::ClusterStatus &)>;

/// Polls until @p rule finds no obstacle in the survey of any of @p instances, @p timeout expires
/// or a deferred signal arrives. Returns the last obstacles, with labels. A daemon that does not
/// answer is one.
[[nodiscard]] QStringList awaitNoObstacle(const std::vector<HostInstance> &instances,
    const HostRule &rule, std::chrono::milliseconds timeout);

} // namespace clustd::daemon
