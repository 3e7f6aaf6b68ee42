#pragma once

#include "node/health/probe_schedule.h"
#include "node/state/address_health.h"
#include "node/state/alarms.h"
#include "node/state/peers.h"

#include <QHostAddress>
#include <QTimer>

#include <deque>

class QNetworkInterface;
class QTcpSocket;

namespace clustd::node {

/// Returns whether this machine is placed so that it should reach the virtual IP @p address.
[[nodiscard]] bool canProbe(
    const QHostAddress &address, const QList<QNetworkInterface> &interfaces);

/// Checks that the master's virtual IPs can be reached from this machine, and raises the alarm
/// `address-unreachable` if one cannot. The result does not affect elections or failover.
///
/// The probe opens a TCP connection to clustd's own port at the virtual IP, because firewalls
/// already allow that port between the machines. A refused connection also proves that the address
/// is reachable. While that port is silent, the probe also tries the service's ports, to tell a
/// firewall on clustd's port from an outage.
///
/// Thread: the cluster thread.
class AddressProbe : public QObject
{
    Q_OBJECT
public:
    /// All arguments outlive the probe.
    AddressProbe(const OwnMachine &self, const Peers &peers,
        const mastership::ElectionLoop &election, Alarms &alarms);

    /// Reads the virtual IPs from the configuration, and selects those that this machine's network
    /// interfaces should reach. Call it about once a second.
    void updateTargets();
    /// Starts or stops probing the virtual IPs. Call it whenever the master or the master's state
    /// may have changed.
    void updateMaster();
    /// A machine does not probe during its drain, because it would answer itself.
    void setDraining(bool isDraining);

    /// Returns the latest probe result for the virtual IPs, or nothing if this machine does not
    /// probe them.
    [[nodiscard]] std::optional<control::ProbeRow> result() const;
    [[nodiscard]] const AddressReport &addressReport() const { return m_addressReport; }

Q_SIGNALS:
    void resultChanged();

private:
    struct Target
    {
        QHostAddress address;
        QString driverName;
        /// The name of the setting that holds `address` in the configuration of driver
        /// `driverName`.
        QString configKey;
        /// A checksum of the configured virtual IP. It is compared with the checksum that the
        /// master reports, to verify that both machines have the same address configured.
        QString virtualIpChecksum;
        QString tunnel = {}; ///< The local tunnel interface in whose subnet the address is, if any.

        friend bool operator==(const Target &, const Target &) = default;
    };

    [[nodiscard]] bool isDesignatedProber() const;
    [[nodiscard]] bool isNetworkPathAtFault(const Target &target, Instant silentSince) const;
    [[nodiscard]] bool isProviderMovingAddress() const;
    void updateHealth();
    void selectMeasuredAddresses();
    void sweepSilentAddresses();
    void startConnectionAttempt();
    void handleTargetReachable();
    void closeOldestAttempts(std::size_t keepCount);
    void updateAlarm();
    void scheduleAttempt(Duration delay);

    const OwnMachine &m_self;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    Alarms &m_alarms;
    std::vector<Target> m_configuredTargets;
    /// The configured virtual IPs that this machine should be able to reach.
    std::vector<Target> m_targetsToProbe;
    Instant m_nextTargetsUpdateAt{};
    ProbeSchedule m_schedule;
    AddressHealth m_health;
    AddressReport m_addressReport;
    /// The term of the active master while this machine probes it, and otherwise 0.
    std::uint64_t m_probedTerm = 0;
    NodeId m_master;
    Instant m_providerMoveEndsAt{}; ///< Until then, a silent address is no fault of the network.
    /// The TCP port on which the daemon of the most recent master listens.
    quint16 m_masterPort = 0;
    bool m_isDraining = false;
    bool m_isProbing = false;
    /// The open connection attempts, oldest first. The sockets are QObject children of the probe.
    std::deque<QTcpSocket *> m_attemptSockets;
    QTimer m_nextAttemptTimer;
};

} // namespace clustd::node
