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

/// The `detail` map of NodeStatus: what machines tell each other for people, and the pause. Never
/// heard in a vote.
namespace clustd::node {

/// Whom a machine hears, by the measure of the election: far sooner than a link is given up.
struct Sight
{
    QStringList unheard; ///< Voters
    QString master; ///< Whose heartbeats it hears; empty: nobody's
    std::int64_t heartbeatMsAgo = 0; ///< The last of them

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
    storage::Maintenance maintenance; ///< Who ordered it; `on` may differ once it is over
    QStringList fencing; ///< See control::NodeRow
    QString version;
    std::int64_t uptimeSeconds = 0;
    std::vector<control::DriverRow> drivers;
    std::vector<control::LinkRow> links; ///< From the sender's side; `from` is the sender
    std::vector<control::AlarmRow> alarms;
    bool isLeaving = false; ///< On purpose: nobody need miss it
    bool usesOldKey = false;
    bool hasNewData = false; ///< D9: its file names data that have not been elected with yet
    bool areCommitsProtected = false; ///< See election::Situation.
    bool isSuspendable = false; ///< U1: the service runs there and could be suspended.
    bool keepsData = false; ///< See control::ClusterStatus.
    /// The sender's wall clock when it sent the message, in milliseconds since 1970; 0: not sent.
    std::int64_t clockMs = 0;
    QStringList admissions; ///< See Joining
    QByteArray accessHash; ///< First 8 bytes of SHA-256 over the sorted revoked list
    std::optional<Revision> revision; ///< Nothing: an earlier release
    storage::Pause pause;
    notify::Readiness notify = notify::Readiness::None;
    QDateTime masterSince; ///< Since when the sender is master; invalid: it is not
    std::optional<Sight> sight; ///< Nothing: no quorum election, or an earlier release
    std::optional<control::DelayRow> delays; ///< The same
    std::optional<control::OutageRow> outage;
    std::optional<control::ProbeRow> probe;

    /// Those that travel as they are.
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
/// Takes what has the right type and leaves the rest at its default: it comes from an authenticated
/// machine, maybe of another release, and nothing that is decided hangs on it.
/// @param sender fills `from` of the links.
[[nodiscard]] PeerDetail detailFromCbor(
    const QCborMap &map, const QString &sender, const QDateTime &now);

/// First 8 bytes of SHA-256 over the sorted revoked list, a newline after each.
[[nodiscard]] QByteArray accessHash(const QStringList &revoked);

/// What one machine last said of itself.
struct HeardPeer
{
    election::NodeStatus status;
    PeerDetail detail;
    Instant heardAt{};
    Instant heartbeatAt{}; ///< Of a master: the last one
    std::optional<Instant> detailAt; ///< When `detail` was heard; nothing: not yet
    Incarnation incarnation;
    std::optional<Instant> expiredAt; ///< The peer's word has expired on etcd
    ClockOffset clock;
};

} // namespace clustd::node
