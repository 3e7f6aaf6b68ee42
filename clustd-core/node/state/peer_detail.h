#pragma once

#include "control/control_api.h"
#include "files/digest_row.h"
#include "mesh/mesh.h"
#include "node/state/address_health.h"
#include "node/state/clock_offset.h"
#include "node/state/missed_apply.h"
#include "node/state/port_row.h"
#include "notify/notifier.h"
#include "storage/settings.h"
#include "wire/messages.h"

#include <QCborMap>

#include <optional>
#include <vector>

/// Defines the `detail` map of the NodeStatus message. The map carries the cluster's pause state
/// and information for the status display. It never affects a vote.
namespace clustd::node {

/// Describes which machines the sender of a status message currently hears. A silent machine counts
/// as unreachable after the election's timeouts, long before its network link times out.
struct ConnectivityReport
{
    /// The voters from which the sender of this status has not heard recently.
    QStringList unreachableVoters;
    QString
        reachableMaster; ///< The master whose heartbeats the sender hears; empty if there is none.
    /// The milliseconds since the sender of this status received the master's last heartbeat.
    std::int64_t masterHeartbeatAgeMs = 0;

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        return fieldList(Field("unheard", &ConnectivityReport::unreachableVoters),
            Field("master", &ConnectivityReport::reachableMaster),
            Field("heartbeat_ms_ago", &ConnectivityReport::masterHeartbeatAgeMs));
    }

    friend bool operator==(const ConnectivityReport &, const ConnectivityReport &) = default;
};

/// The encoding of mastership::CheckReport. Times are sent as ages, because clocks differ.
struct CheckReportRow
{
    QString name;
    bool decidesMaster = false;
    bool isRedundancy = false;
    bool runsOnWitness = false;
    std::int64_t verdict = 0;
    std::int64_t failures = 0;
    std::int64_t sinceMsAgo = 0;
    std::int64_t ranMsAgo = 0;

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        return fieldList(Field("name", &CheckReportRow::name),
            Field("handover", &CheckReportRow::decidesMaster),
            Field("redundancy", &CheckReportRow::isRedundancy),
            Field("on_witness", &CheckReportRow::runsOnWitness),
            Field("verdict", &CheckReportRow::verdict),
            Field("failures", &CheckReportRow::failures),
            Field("since_ms_ago", &CheckReportRow::sinceMsAgo),
            Field("ran_ms_ago", &CheckReportRow::ranMsAgo));
    }

    friend bool operator==(const CheckReportRow &, const CheckReportRow &) = default;
};

struct PeerDetail
{
    QString uri;
    QString role;
    bool isHealthy = true;
    bool isInMaintenance = false;
    /// Who requested maintenance, why, and until when. Meaningful only if `isInMaintenance` is
    /// true. Do not test `maintenance.on`, which can stay true after the maintenance has expired.
    storage::Maintenance maintenance;
    /// The mechanisms that stop the sender's services if its daemon fails to do so, in the order in
    /// which they act.
    QStringList fencingMechanisms;
    QString version;
    QString commit;
    std::int64_t uptimeSeconds = 0;
    std::vector<control::DriverRow> drivers;
    /// The sender's connections to other machines. In each row, `from` is the sender.
    std::vector<control::LinkRow> links;
    std::vector<control::AlarmRow> alarms;
    /// True if the sender stops on purpose, so that its peers do not report it as missing.
    bool isShuttingDown = false;
    bool usesOldSecret = false;
    /// True if a reload on the sender has added a database or changed its data directory, and no
    /// master has been elected since. An election is needed because another machine may have the
    /// newest copy of that data (rule D9).
    bool needsElectionForNewDatabase = false;
    /// True if the sender is master and synchronous replication is confirmed to be in effect.
    bool isSyncReplicationActive = false;
    /// True if the service runs on the sender and can be suspended, instead of stopped, when the
    /// master's lease expires (rule U1).
    bool isServiceSuspendable = false;
    /// True if one of the sender's drivers replicates data, as a database does.
    bool hasReplicatedData = false;
    /// The sender's wall clock when it sent the message, in milliseconds since 1970. It is 0 if the
    /// message did not contain the time.
    std::int64_t sentAtWallClockMs = 0;
    QStringList admissions; ///< Signed records of machines that joined or left.
    /// The first 8 bytes of the SHA-256 hash of the sender's sorted `access.revoked` list. Peers
    /// compare it with their own.
    QByteArray accessHash;
    /// The fingerprint and age of the sender's configuration. Empty if the sender runs an earlier
    /// release.
    std::optional<Revision> configRevision;
    storage::Pause pause;
    notify::Readiness notify = notify::Readiness::None;
    QDateTime masterSince; ///< Since when the sender has been master; invalid if it is not master.
    /// The machines that the sender hears. Empty if `cluster.election` is not `quorum`, or if the
    /// sender runs an earlier release.
    std::optional<ConnectivityReport> connectivity;
    /// The sender's heartbeat delay statistics. Empty if `cluster.election` is not `quorum`, or if
    /// the sender runs an earlier release.
    std::optional<control::DelayRow> heartbeatDelayStatistics;
    std::optional<control::OutageRow> currentServiceOutage;
    std::optional<control::ProbeRow> virtualIpDowntimeReport;
    std::optional<AddressReport> addresses; ///< Empty if the sender runs an earlier release.
    /// The client outage that the master has found. Other machines repeat it.
    std::optional<control::OutageRow> clientOutage;
    bool supportsChecks = false; ///< Version 0.10.0 needs it to accept `type: check`.
    std::vector<CheckReportRow> checks;
    /// The sender asks for the result of every run of a check, not only for changes.
    bool awaitsCheckResults = false;
    QString redundancyGap; ///< The gap that the sender itself sees (rule R9).
    QString redundancyGapMachine; ///< See control::ClusterStatus::redundancyGapMachine.
    /// The sender's replica is beyond `max_lag`. Without a master, only the sender may know that.
    bool isLagging = false;
    QStringList waitsFor; ///< See control::NodeRow::waitsFor.
    QStringList failedStarts; ///< See control::NodeRow::failedStarts.
    QStringList ignoredFailedStarts;
    /// The sender's election::Timing::roundTripMax(); 0 if it runs an earlier release.
    std::int64_t roundTripMaxUs = 0;
    std::vector<control::LinkRow> slowLinks; ///< See SlowLinks::rows().
    std::optional<QStringList> failoverSlots; ///< See drivers::failoverSlotsOf().
    QStringList images; ///< The sender's container images; see drivers::ServiceImage::toLine().
    bool isUpgradePending = false; ///< See control::NodeRow::isUpgradePending.
    std::vector<PortRow> ports; ///< The service's ports; empty unless the sender is master.
    std::vector<files::DigestRow> fileDigests;
    election::UpdateStage updateStage = {};
    bool supportsUpdates = false; ///< See control::NodeRow::supportsUpdates.

    /// Lists the members that are serialized automatically. toCbor() and detailFromCbor() handle
    /// the other members explicitly.
    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        using control::Shown;
        return fieldList(Field("uri", &PeerDetail::uri), Field("role", &PeerDetail::role),
            Field("healthy", &PeerDetail::isHealthy),
            Field("maintenance", &PeerDetail::isInMaintenance),
            Field("fencing", &PeerDetail::fencingMechanisms, Shown::IfSet),
            Field("commit", &PeerDetail::commit, Shown::IfSet),
            Field("version", &PeerDetail::version), Field("uptime_s", &PeerDetail::uptimeSeconds),
            Field("drivers", &PeerDetail::drivers), Field("alarms", &PeerDetail::alarms),
            Field("leaving", &PeerDetail::isShuttingDown, Shown::IfSet),
            Field("old_key", &PeerDetail::usesOldSecret),
            Field("new_data", &PeerDetail::needsElectionForNewDatabase, Shown::IfSet),
            Field("synchronous", &PeerDetail::isSyncReplicationActive, Shown::IfSet),
            Field("suspendable", &PeerDetail::isServiceSuspendable, Shown::IfSet),
            Field("keeps_data", &PeerDetail::hasReplicatedData, Shown::IfSet),
            Field("clock_ms", &PeerDetail::sentAtWallClockMs, Shown::IfSet),
            Field("admissions", &PeerDetail::admissions, Shown::IfSet),
            Field("revision", &PeerDetail::configRevision, Shown::IfSet),
            Field("sight", &PeerDetail::connectivity, Shown::IfSet),
            Field("delays", &PeerDetail::heartbeatDelayStatistics, Shown::IfSet),
            Field("outage", &PeerDetail::currentServiceOutage, Shown::IfSet),
            Field("probe", &PeerDetail::virtualIpDowntimeReport, Shown::IfSet),
            Field("addresses", &PeerDetail::addresses, Shown::IfSet),
            Field("client_outage", &PeerDetail::clientOutage, Shown::IfSet),
            Field("supports_checks", &PeerDetail::supportsChecks, Shown::IfSet),
            Field("checks", &PeerDetail::checks, Shown::IfSet),
            Field("awaits_checks", &PeerDetail::awaitsCheckResults, Shown::IfSet),
            Field("rtt_max_us", &PeerDetail::roundTripMaxUs, Shown::IfSet),
            Field("slow_links", &PeerDetail::slowLinks, Shown::IfSet),
            Field("failover_slots", &PeerDetail::failoverSlots, Shown::IfSet),
            Field("images", &PeerDetail::images, Shown::IfSet),
            Field("upgrade_pending", &PeerDetail::isUpgradePending, Shown::IfSet),
            Field("files", &PeerDetail::fileDigests, Shown::IfSet),
            Field("update", &PeerDetail::updateStage, Shown::IfSet),
            Field("supports_updates", &PeerDetail::supportsUpdates, Shown::IfSet),
            Field("ports", &PeerDetail::ports, Shown::IfSet),
            Field("lagging", &PeerDetail::isLagging, Shown::IfSet),
            Field("failed_starts", &PeerDetail::failedStarts, Shown::IfSet),
            Field("ignored_failed_starts", &PeerDetail::ignoredFailedStarts, Shown::IfSet),
            Field("waits_for", &PeerDetail::waitsFor, Shown::IfSet),
            Field("redundancy_gap", &PeerDetail::redundancyGap, Shown::IfSet),
            Field("redundancy_gap_machine", &PeerDetail::redundancyGapMachine, Shown::IfSet));
    }
};

[[nodiscard]] QCborMap toCbor(const PeerDetail &detail, const QDateTime &now);
/// Parses the `detail` map of a peer's status message. A field of the wrong type keeps its default
/// value, because the peer may run another release.
/// @param sender the peer's id, which is stored as `from` in each parsed link
[[nodiscard]] PeerDetail detailFromCbor(
    const QCborMap &map, const QString &sender, const QDateTime &now);

/// Returns the first 8 bytes of SHA-256 over the sorted @p revoked entries, each followed by a
/// newline.
[[nodiscard]] QByteArray accessHash(const QStringList &revoked);

/// The latest status that was received from one peer.
struct HeardPeer
{
    election::NodeStatus status;
    PeerDetail detail;
    Instant statusReceivedAt{};
    /// The time at which the last heartbeat from this peer arrived. Only a master sends heartbeats.
    Instant heartbeatAt{};
    std::optional<Instant>
        detailReceivedAt; ///< When `detail` was received; empty if none has arrived yet.
    Incarnation incarnation;
    std::optional<Instant> expiredAt; ///< When the peer's entry in etcd expired, if it has.
    PeerClockOffset clock;
    QDateTime lastSeenAt; ///< When its last status arrived, or when its entry in etcd expired.
};

} // namespace clustd::node
