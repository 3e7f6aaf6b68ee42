#pragma once

#include "provisioning/departure.h"

#include <functional>

namespace clustd::provisioning {

/// Runs `clustd leave --all`: it makes all other machines leave, and then this machine. The caller
/// must hold the CommandLock. Thread: main; blocks. Errors: as Departure.
class ClusterDissolution
{
public:
    /// Sends a request to the RemoteLeaveHandler on @p host. All requests to one host use the same
    /// connection.
    using HostRequestFunction
        = std::function<Result<QJsonObject>(const QString &host, const QJsonObject &)>;

    /// @p daemon must outlive this object. If `options.force` is not None, unreachable machines are
    /// skipped instead of causing an error.
    ClusterDissolution(config::Config config, DaemonAccess &daemon, HostRequestFunction ask,
        Departure::Options options);

    /// Checks that every machine is reachable, and that the service can move to this machine.
    /// Changes nothing.
    [[nodiscard]] Result<void> checkPreconditions();
    /// Makes the machines leave. Call this only after checkPreconditions() has succeeded.
    [[nodiscard]] Result<Departure::Outcome> run();

private:
    [[nodiscard]] Result<void> findOtherMachines(const control::ClusterStatus &status);
    [[nodiscard]] Result<void> switchOverToThisMachine(bool isDryRun);
    [[nodiscard]] Result<Departure::Outcome> leaveAsLastMachine();

    const config::Config m_config;
    DaemonAccess &m_daemon;
    const HostRequestFunction m_sendRequestToHost;
    const Departure::Options m_options;
    Unfinished m_progressFile;
    QJsonObject m_machineIdsYetToLeaveByHost; ///< The ids of the machines that have yet to leave
    QStringList m_hostsInLeaveOrder; ///< The other hosts, in the order in which they leave.
};

/// Handles the two requests that `clustd leave --all` sends to this machine over SSH:
/// - `check` verifies that the configuration is valid and that the CommandLock can be acquired.
///   This object then holds the lock.
/// - `leave` removes this machine from the cluster, and returns progress messages in the field
///   `notes`. It fails if this machine is the last member.
///
/// Both requests succeed if the machine has already left.
///
/// Thread: main; blocks. Errors: the same as those of the class Departure.
class RemoteLeaveHandler
{
public:
    /// @p daemon outlives this object.
    RemoteLeaveHandler(QString file, DaemonAccess &daemon);

    [[nodiscard]] Result<QJsonObject> handleRequest(const QJsonObject &question);

private:
    const QString m_configPath;
    DaemonAccess &m_daemon;
    std::optional<CommandLock> m_lock;
};

} // namespace clustd::provisioning
