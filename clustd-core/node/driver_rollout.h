#pragma once

#include "mastership/services.h"
#include "node/alarms.h"
#include "node/peers.h"

#include <optional>
#include <vector>

namespace clustd::node {

/// When the drivers of a file that was reloaded come into force. Files are reloaded one machine
/// after the other, and most changes are this machine's own business. Three kinds wait for the
/// others:
///
/// - other data than before (D9), until all machines have such a file and nobody is master;
/// - another `run_on`, until the service has stopped where it must not run beside this machine's;
/// - a restart of the database server, until it is this machine's turn (J6).
///
/// Thread: the cluster thread.
class DriverRollout
{
public:
    using Drivers = std::vector<drivers::DriverConfig>;

    /// All outlive this.
    DriverRollout(const OwnMachine &self, const Peers &peers,
        const mastership::ElectionLoop &election, Alarms &alarms);

    /// The file has @p fresh from now on; those that waited are forgotten.
    void want(const Drivers &fresh);
    /// The drivers of the configuration that was accepted last, whether they wait or not.
    [[nodiscard]] const Drivers &wanted() const
    {
        return m_waitingDrivers ? *m_waitingDrivers : m_self.config.drivers;
    }
    /// What they wait for, for people; empty: nothing waits.
    [[nodiscard]] QString waitText() const;
    /// The drivers that need not wait any more, once. To be called when a machine was heard, and
    /// every second or so.
    [[nodiscard]] std::optional<Drivers> look();
    /// The same, whatever they wait for.
    [[nodiscard]] std::optional<Drivers> take();

    /// See mastership::RoleSettings::isDataDue.
    [[nodiscard]] bool isDataDue() const;
    /// Whether the waiting drivers would restart the server that keeps the data.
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
    Instant m_newDataAgreedAt
        = kNever; ///< Since when all machines have the new data in their files
    Instant m_waitingSince{};
    bool m_hasNewData = false;
};

} // namespace clustd::node
