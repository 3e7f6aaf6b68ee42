#pragma once

#include "node/alarms.h"
#include "node/peers.h"
#include "node/probe_schedule.h"

#include <QHostAddress>
#include <QTimer>

#include <deque>

class QTcpSocket;

namespace clustd::node {

/// Checks from this machine that the master's virtual IPs answer, as a client would reach them, and
/// raises the alarm `address-unreachable` if one does not. No decision depends on the result.
///
/// The probe opens a TCP connection to clustd's own port at the virtual IP, because firewalls
/// already allow that port between the machines. A refused connection is an answer too.
///
/// Thread: the cluster thread.
class AddressProbe : public QObject
{
    Q_OBJECT
public:
    /// All arguments outlive the probe.
    AddressProbe(const OwnMachine &self, const Peers &peers,
        const mastership::ElectionLoop &election, Alarms &alarms);

    /// Reads the addresses from the configuration and the interfaces. Call it every second or so.
    void updateTargets();
    /// Starts or stops probing. Call it whenever the master or its state may have changed.
    void updateMaster();

    /// Returns what the probe saw, or nothing if this machine does not probe.
    [[nodiscard]] std::optional<control::ProbeRow> result() const;

Q_SIGNALS:
    void resultChanged();

private:
    struct Target
    {
        QHostAddress address;
        QString driver;
        QString key; ///< The key of the driver's entry that names the address.
        QString checksum; ///< Identifies the value of that key, to compare it with the master's.

        friend bool operator==(const Target &, const Target &) = default;
    };

    [[nodiscard]] bool isAmongTheProbers() const;
    [[nodiscard]] bool isAddressAtFault(const Target &target, Instant silentSince) const;
    void startAttempt();
    void handleAnswer();
    void closeAttempts(std::size_t keepCount);
    void updateAlarm();
    void scheduleAttempt(Duration delay);

    const OwnMachine &m_self;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    Alarms &m_alarms;
    std::vector<Target> m_configuredTargets;
    std::vector<Target> m_targets; ///< The configured addresses that this machine should reach.
    Instant m_targetsUpdatedAt{};
    ProbeSchedule m_schedule;
    NodeId m_master;
    quint16 m_port = 0; ///< The port of the latest master's daemon.
    bool m_isProbing = false;
    std::deque<QTcpSocket *> m_attempts; ///< Children of this object, oldest first.
    QTimer m_timer;
};

} // namespace clustd::node
