#pragma once

#include "provisioning/departure.h"

#include <functional>

namespace clustd::provisioning {

/// Lets all other machines leave, and then this one as the last: the steps of `clustd leave --all`.
/// The caller holds the CommandLock. Thread: main; blocks. Errors: as Departure.
class ClusterEnd
{
public:
    /// Passes a question to the RemoteDeparture on @p host, always through the same connection.
    using Ask = std::function<Result<QJsonObject>(const QString &host, const QJsonObject &)>;

    /// @p daemon outlives this object. With any force, machines that are down are skipped.
    ClusterEnd(config::Config config, DaemonAccess &daemon, Ask ask, Departure::Options options);

    /// Checks that every machine can be reached, and that this one can keep the service. Changes
    /// nothing.
    [[nodiscard]] Result<void> check();
    /// Only after check().
    [[nodiscard]] Result<Departure::Outcome> run();

private:
    [[nodiscard]] Result<void> findOtherMachines(const control::ClusterStatus &status);
    [[nodiscard]] Result<void> moveServiceHere(bool isDryRun);
    [[nodiscard]] Result<Departure::Outcome> leaveAsLastMachine();

    const config::Config m_config;
    DaemonAccess &m_daemon;
    const Ask m_askHost;
    const Departure::Options m_options;
    Unfinished m_record;
    QJsonObject m_idsByHost; ///< Host -> id, of the machines that have yet to leave
    QStringList m_hosts; ///< The other hosts, in the order in which they leave.
};

/// Another machine's part in `leave --all`. The step `check` takes the CommandLock. The step
/// `leave` leaves, never as the last machine, and answers with the `notes` for the user. Both
/// succeed on a machine that has left already. Thread: main; blocks. Errors: as Departure.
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
