#pragma once

#include "mastership/services.h"
#include "node/alarms.h"
#include "node/peers.h"

#include <optional>
#include <vector>

namespace clustd::node {

/// Decides when the drivers of a reloaded configuration take effect. Machines reload one at a time,
/// and most changes affect only the local machine. Three kinds of change wait for the peers:
///
/// - A different database or data directory (D9) waits until all machines have that configuration
///   and there is no master.
/// - A different `run_on` waits until the service has stopped on the conflicting machines.
/// - A restart of the database server waits for this machine's turn (J6: one server at a time).
///
/// Thread: the cluster thread.
class DriverRollout
{
public:
    using Drivers = std::vector<drivers::DriverConfig>;

    /// All references must outlive this object.
    DriverRollout(const OwnMachine &self, const Peers &peers,
        const mastership::ElectionLoop &election, Alarms &alarms);

    /// Records @p fresh as the configured drivers. They replace any drivers that were waiting.
    void want(const Drivers &fresh);
    /// Returns the drivers of the last accepted configuration, even if they are still waiting.
    [[nodiscard]] const Drivers &wanted() const
    {
        return m_waitingDrivers ? *m_waitingDrivers : m_self.config.drivers;
    }
    /// Returns a message that explains what the new drivers wait for; empty if none are waiting.
    [[nodiscard]] QString waitText() const;
    /// Returns the waiting drivers, once, as soon as they may take effect. Call it when a peer's
    /// status arrives, and about once a second.
    [[nodiscard]] std::optional<Drivers> look();
    /// Returns the waiting drivers and ends their wait unconditionally.
    [[nodiscard]] std::optional<Drivers> take();

    /// See mastership::RoleSettings::isDataDue.
    [[nodiscard]] bool isDataDue() const;
    /// Whether the waiting drivers would restart the database server.
    [[nodiscard]] bool isRestartDue() const;
    /// See PeerDetail::hasNewData.
    [[nodiscard]] bool hasNewData() const { return m_hasNewData; }

private:
    [[nodiscard]] bool introducesNewData() const;
    [[nodiscard]] bool runsNewData(const PeerDetail &detail) const;
    [[nodiscard]] QStringList machinesWithoutNewData() const;
    [[nodiscard]] QString runOnConflict() const;
    void checkRunOnMismatch();

    const OwnMachine &m_self;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    Alarms &m_alarms;
    std::optional<Drivers> m_waitingDrivers;
    /// Since when all machines have had the new data in their configurations.
    Instant m_newDataAgreedAt = kNever;
    Instant m_waitingSince{};
    bool m_hasNewData = false;
};

} // namespace clustd::node
