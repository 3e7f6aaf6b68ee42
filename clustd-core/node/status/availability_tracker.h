#pragma once

#include "mastership/policy_loop.h"
#include "node/health/heartbeat_delay_statistics.h"
#include "node/health/slow_links.h"
#include "node/state/peers.h"
#include "node/status/master_change_tracker.h"

namespace clustd::node {

/// Observes the cluster for the status display. The results do not affect elections or failover.
///
/// It tracks which machines hear each other, and when the current service outage began. Machines
/// report outages to each other. This machine adopts the master's report. If it cannot hear the
/// master, it adopts the report of a peer that can.
///
/// Thread: the cluster thread.
class AvailabilityTracker
{
public:
    /// All references must outlive this object.
    AvailabilityTracker(const OwnMachine &self, const Peers &peers,
        const mastership::ElectionLoop &election, const mastership::PolicyLoop &policy,
        MasterChangeTracker &change);

    /// Updates the current outage and the list of machines that this machine hears. Returns true if
    /// the peers should be sent a new status. Call it after each step of the election and after
    /// noteReport().
    [[nodiscard]] bool look();
    /// Judges the links' round trips, and updates the alarm `link-slow`. Returns true if the peers
    /// should be sent a new status. Call it about once a second, and when a link is new.
    [[nodiscard]] bool updateSlowLinks(Alarms &alarms);
    /// On the active master, decides whether clients have been unable to work for long enough to
    /// call it an outage. Returns true if the peers should be sent a new status. Call it about once
    /// a second.
    /// @param provenAddresses the virtual IPs that have answered before
    [[nodiscard]] bool updateClientOutage(const Alarms &alarms, const QStringList &provenAddresses,
        const std::vector<control::DriverRow> &drivers);
    /// Returns the client outage that the active master has found, if any.
    [[nodiscard]] std::optional<control::OutageRow> clientOutage() const;
    /// Records a passed health check or a driver failure on this machine.
    void noteReport(const mastership::ServiceReport &report);
    /// Records the arrival of a heartbeat or an acknowledgement, for the delay statistics.
    void noteBeat(const NodeId &from, Term term, std::uint64_t seq);
    /// Records how long it took to store the election state.
    void noteWrite(Duration took) { m_delayStatistics.recordDiskWriteDuration(took); }

    /// Adds this machine's observations of connectivity, heartbeat delays and outages to the status
    /// that it sends to its peers.
    void fillAvailabilityFields(PeerDetail &detail, const election::View &view) const;
    [[nodiscard]] std::optional<control::OutageRow> currentOutage() const;
    /// Returns the master if this machine cannot hear it but a peer can. Otherwise returns nothing.
    [[nodiscard]] std::optional<control::HearsayRow> hearsay() const;
    /// Whether this machine is the active master, or receives a master's heartbeats.
    [[nodiscard]] bool hearsMaster() const
    {
        return m_tenurePhase == election::Phase::Active
            || !m_reportedConnectivity.reachableMaster.isEmpty();
    }
    /// Returns the peers that know of the master only from a steady flow of others' reports.
    [[nodiscard]] std::vector<NodeId> peersRelyingOnHearsay() const;
    /// Returns the pairs of running machines that cannot reach each other. A machine runs if any
    /// other hears it. Call it only if the election method is `quorum`.
    [[nodiscard]] std::vector<control::LinkRow> brokenLinks(const election::View &view) const;
    [[nodiscard]] std::vector<control::LinkRow> slowLinksOfCluster() const;
    /// Whether the machines elect the master by majority vote among themselves (the quorum election
    /// mode).
    [[nodiscard]] bool isOfQuorum() const;

private:
    struct Outage
    {
        Instant startedAt;
        QDateTime startedAtWallClock;
        QString failedMachine = {};
        QString failedDriver = {};

        friend bool operator==(const Outage &, const Outage &) = default;
    };

    void beginOutage(Instant since);
    void recordMasterChangeAsOutage();
    void updateOutageFromOwnTenure(election::Phase phase);
    void updateOutageFromPeerReport(const HeardPeer &peer, bool isActive);
    [[nodiscard]] bool updateConnectivityReport();
    [[nodiscard]] ConnectivityReport buildConnectivityReport(const election::View &view) const;
    [[nodiscard]] election::Pace heartbeatTimingOf(const HeardPeer &peer) const;
    /// If this machine cannot hear the master, returns a peer that can. Otherwise returns nothing.
    [[nodiscard]] std::optional<NodeId> peerThatHearsMaster() const;
    [[nodiscard]] bool missesOurMaster(const NodeId &id, const HeardPeer &peer) const;

    const OwnMachine &m_self;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    const mastership::PolicyLoop &m_policy;
    MasterChangeTracker &m_masterChangeTracker;
    HeartbeatDelayStatistics m_delayStatistics;
    SlowLinks m_slowLinks;
    std::optional<Outage> m_outage;
    std::optional<Outage> m_reportedOutage;
    /// The next three members are set only while this machine is master.
    std::optional<Instant> m_commitsBlockedSince;
    std::optional<control::OutageRow> m_ownClientOutage;
    Instant m_ownClientOutageStart{};
    QString m_reportedClientOutageCause;
    election::Phase m_tenurePhase = election::Phase::None;
    /// True once the service has passed its health checks since this machine last became master.
    bool m_hasPassedHealthChecks = false;
    /// The start time of the last downtime that was attributed to a failed master. It ensures that
    /// each downtime is attributed only once.
    Instant m_lastMasterFailureDowntimeStart{};
    ConnectivityReport m_reportedConnectivity;
    Instant m_connectivityUpdatedAt{};
    Instant m_masterHeardSince{};
};

} // namespace clustd::node
