#pragma once

#include "provisioning/departure.h"

#include <functional>

namespace clustd::provisioning {

/// Runs `clustd leave --all`: it makes all other machines leave, and then this machine. The caller
/// must hold the CommandLock. Thread: main; blocks. Errors: as Departure.
class ClusterDissolution
{
public:
    /// Sends a request to the RemoteDeparture on @p host. All requests to one host use the same
    /// connection.
    using Ask = std::function<Result<QJsonObject>(const QString &host, const QJsonObject &)>;

    /// @p daemon must outlive this object. If `options.force` is not None, unreachable machines are
    /// skipped instead of causing an error.
    ClusterDissolution(
        config::Config config, DaemonAccess &daemon, Ask ask, Departure::Options options);

    /// Checks that every machine is reachable, and that the service can move to this machine.
    /// Changes nothing.
    [[nodiscard]] Result<void> check();
    /// Makes the machines leave. Call this only after check() has succeeded.
    [[nodiscard]] Result<Departure::Outcome> run();

private:
    [[nodiscard]] Result<void> findOtherMachines(const control::ClusterStatus &status);
    [[nodiscard]] Result<void> moveServiceHere(bool isDryRun);
    [[nodiscard]] Result<Departure::Outcome> leaveAsLastMachine();

    const config::Config m_config;
    DaemonAccess &m_daemon;
    const Ask m_sendRequestToHost;
    const Departure::Options m_options;
    Unfinished m_record;
    QJsonObject m_idsByHost; ///< The ids of the machines that have yet to leave
    QStringList m_hosts; ///< The other hosts, in the order in which they leave.
};

/// Handles the requests that `clustd leave --all` sends to this machine over SSH.
/// The request `check` acquires the CommandLock. The request `leave` removes this machine from the
/// cluster, unless it is the last member. The reply contains `notes` for the user. Both requests
/// succeed if the machine has already left.
/// Thread: main; blocks. Errors: as Departure.
class RemoteDeparture
{
public:
    /// @p daemon outlives this object.
    RemoteDeparture(QString file, DaemonAccess &daemon);

    [[nodiscard]] Result<QJsonObject> ask(const QJsonObject &question);

private:
    const QString m_file;
    DaemonAccess &m_daemon;
    std::optional<CommandLock> m_lock;
};

} // namespace clustd::provisioning
