#pragma once

#include "mastership/services.h"
#include "node/state/alarms.h"
#include "node/state/peers.h"

#include <optional>
#include <vector>

namespace clustd::node {

/// Decides when reloaded driver settings take effect. Machines reload one at a time, and most
/// changes affect only the local machine. Three kinds of change stay pending until the peers are
/// ready:
///
/// - A different database or data directory takes effect once all machines have that configuration
///   and the master has stepped down (rule D9).
/// - A different `run_on` takes effect once the driver has stopped on the machines where it must no
///   longer run.
/// - A change that restarts the database server waits for this machine's turn in the rolling
///   restart (rule J6), and then for a check that the server would still start.
///
/// Thread: the cluster thread.
class DriverRollout
{
public:
    using Drivers = std::vector<drivers::DriverConfig>;

    /// All references must outlive this object.
    DriverRollout(const OwnMachine &self, const Peers &peers,
        const mastership::ElectionLoop &election, Alarms &alarms);

    /// Stores reloaded driver settings as pending, until it is safe to apply them. They replace any
    /// settings that are still pending from an earlier reload.
    void want(const Drivers &reloaded);
    /// Returns the drivers of the last accepted configuration, even if they have not taken effect
    /// yet.
    [[nodiscard]] const Drivers &acceptedDrivers() const
    {
        return m_pendingDriverConfigs ? *m_pendingDriverConfigs : m_self.config.drivers;
    }
    /// Returns a message that explains why the pending driver settings have not taken effect yet.
    /// Returns an empty message if none are pending.
    [[nodiscard]] control::AlarmMessage waitMessage() const;
    /// Checks whether the pending driver settings may take effect now. If so, removes and returns
    /// them, and the caller must apply them. Call it when a peer's status arrives, and about once a
    /// second.
    [[nodiscard]] std::optional<Drivers> look();
    /// Removes and returns the pending driver settings, without checking whether they may take
    /// effect.
    [[nodiscard]] std::optional<Drivers> take();

    /// Returns true if the caller must now check whether the database server would start again, and
    /// call finishRestartCheck(). Its files may have broken while it waited for its turn.
    [[nodiscard]] bool beginRestartCheck();
    /// Returns the pending driver settings, like look(), if the restart may begin.
    /// @param hasFileChanged the check has tested other drivers than the pending ones, so it cannot
    /// end a postponement
    [[nodiscard]] std::optional<Drivers> finishRestartCheck(bool isFileValid, bool hasFileChanged);

    /// Whether all machines have reloaded a configuration with the new database or data directory,
    /// so that a new election is due (rule D9).
    [[nodiscard]] bool isDataDue() const;
    /// Whether applying the reloaded drivers would restart the database server.
    [[nodiscard]] bool isRestartDue() const;
    /// Whether a reload has changed the database or its data directory, and the election that must
    /// follow such a change has not taken place yet (rule D9).
    [[nodiscard]] bool hasNewData() const { return m_needsElectionForNewDatabase; }
    /// Returns whether a reload waits, or whether the running drivers, @p rows, predate it.
    [[nodiscard]] bool isUnfinished(const std::vector<control::DriverRow> &rows) const;

private:
    [[nodiscard]] bool changesDatabaseLocation() const;
    [[nodiscard]] bool peerHasNewDatabaseConfig(const PeerDetail &detail) const;
    [[nodiscard]] QStringList machinesLackingNewDatabaseConfig() const;
    [[nodiscard]] QString driverMoveWaitReason() const;
    void updateDriversMismatchAlarm();

    const OwnMachine &m_self;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    Alarms &m_alarms;
    std::optional<Drivers> m_pendingDriverConfigs;
    /// The time since which all machines have been configured with the new database or data
    /// directory; kNever until they are.
    Instant m_allHaveNewDatabaseSince = kNever;
    Instant m_waitingSince{};
    Instant m_nextRestartCheckAt{}; ///< kNever while a check is running.
    bool m_hasRestartCheckFailed = false;
    bool m_needsElectionForNewDatabase = false;
};

} // namespace clustd::node
