#pragma once

#include "control/control_api.h"
#include "mesh/mesh.h"
#include "node/clock_offset.h"
#include "node/missed_apply.h"
#include "notify/notifier.h"
#include "storage/settings.h"
#include "wire/messages.h"

#include <QCborMap>

#include <optional>
#include <vector>

/// The `detail` map of NodeStatus. It carries the pause and the information that machines exchange
/// for display. It never affects a vote.
namespace clustd::node {

/// Which machines the sender hears, by the election's timeouts. These are much shorter than the
/// timeout of a link.
struct Sight
{
    QStringList unheard; ///< The voters that the sender does not hear.
    QString master; ///< The master whose heartbeats the sender hears; empty if there is none.
    std::int64_t heartbeatMsAgo = 0; ///< The age of that master's last heartbeat.

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        return std::tuple(Field("unheard", &Sight::unheard), Field("master", &Sight::master),
            Field("heartbeat_ms_ago", &Sight::heartbeatMsAgo));
    }

    friend bool operator==(const Sight &, const Sight &) = default;
};

struct PeerDetail
{
    QString uri;
    QString role;
    bool isHealthy = true;
    bool isInMaintenance = false;
    /// Who requested maintenance, why and until when. Its `on` may still be set after it has
    /// expired.
    storage::Maintenance maintenance;
    QStringList fencing; ///< See control::NodeRow
    QString version;
    std::int64_t uptimeSeconds = 0;
    std::vector<control::DriverRow> drivers;
    std::vector<control::LinkRow> links; ///< The sender's own links; `from` is always the sender.
    std::vector<control::AlarmRow> alarms;
    /// True if the sender stops on purpose, so that its peers do not report it as missing.
    bool isLeaving = false;
    bool usesOldKey = false;
    /// True if the sender's configuration names new data with which no master has been elected yet
    /// (D9).
    bool hasNewData = false;
    bool areCommitsProtected = false; ///< See election::Situation.
    /// True if the service runs on the sender and can be suspended instead of fenced (U1).
    bool isSuspendable = false;
    bool keepsData = false; ///< See control::ClusterStatus.
    /// The sender's wall clock when it sent the message, in milliseconds since 1970; 0: not sent.
    std::int64_t clockMs = 0;
    QStringList admissions; ///< Signed records of machines that joined or left. See Joining.
    QByteArray accessHash; ///< First 8 bytes of SHA-256 over the sorted revoked list
    /// The revision of the sender's configuration. Empty if the sender runs an earlier release.
    std::optional<Revision> revision;
    storage::Pause pause;
    notify::Readiness notify = notify::Readiness::None;
    QDateTime masterSince; ///< Since when the sender has been master; invalid if it is not master.
    /// Empty if there is no quorum election or the sender runs an earlier release.
    std::optional<Sight> sight;
    /// Heartbeat delays. Empty in the same cases as `sight`.
    std::optional<control::DelayRow> delays;
    std::optional<control::OutageRow> outage;
    std::optional<control::ProbeRow> probe;

    /// Lists the members that are serialized without conversion.
    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        using control::Shown;
        return std::tuple(Field("uri", &PeerDetail::uri), Field("role", &PeerDetail::role),
            Field("healthy", &PeerDetail::isHealthy),
            Field("maintenance", &PeerDetail::isInMaintenance),
            Field("fencing", &PeerDetail::fencing, Shown::IfSet),
            Field("version", &PeerDetail::version), Field("uptime_s", &PeerDetail::uptimeSeconds),
            Field("drivers", &PeerDetail::drivers), Field("alarms", &PeerDetail::alarms),
            Field("leaving", &PeerDetail::isLeaving, Shown::IfSet),
            Field("old_key", &PeerDetail::usesOldKey),
            Field("new_data", &PeerDetail::hasNewData, Shown::IfSet),
            Field("synchronous", &PeerDetail::areCommitsProtected, Shown::IfSet),
            Field("suspendable", &PeerDetail::isSuspendable, Shown::IfSet),
            Field("keeps_data", &PeerDetail::keepsData, Shown::IfSet),
            Field("clock_ms", &PeerDetail::clockMs, Shown::IfSet),
            Field("admissions", &PeerDetail::admissions, Shown::IfSet),
            Field("revision", &PeerDetail::revision, Shown::IfSet),
            Field("sight", &PeerDetail::sight, Shown::IfSet),
            Field("delays", &PeerDetail::delays, Shown::IfSet),
            Field("outage", &PeerDetail::outage, Shown::IfSet),
            Field("probe", &PeerDetail::probe, Shown::IfSet));
    }
};

[[nodiscard]] QCborMap toCbor(const PeerDetail &detail, const QDateTime &now);
/// Parses a peer's detail map. A field of the wrong type keeps its default: the sender is
/// authenticated but may run another release, and no decision depends on the result.
/// @param sender becomes `from` in each link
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
    Instant heardAt{};
    Instant heartbeatAt{}; ///< When the peer's last heartbeat as master arrived.
    std::optional<Instant> detailAt; ///< When `detail` was received; empty if none has arrived yet.
    Incarnation incarnation;
    std::optional<Instant> expiredAt; ///< When the peer's entry in etcd expired, if it has.
    ClockOffset clock;
};

} // namespace clustd::node
