#pragma once

#include "drivers/contract/drain_message.h"
#include "drivers/contract/replication.h"
#include "util/instant.h"
#include "util/strong_id.h"

#include <QByteArray>

#include <tuple>
#include <variant>

/// The commands that the daemon sends to the drivers, except for start and stop.
///
/// MachineDrivers itself executes Pause, ReadData, PrepareStop, AwaitElection, LetGo,
/// AwaitPreflight, TolerateRejection and ReleaseDriver. It forwards the other commands to every
/// driver's take() function, and also AwaitElection. A driver ignores the commands that do not
/// apply to it.
namespace clustd::drivers {

/// Tells the drivers whether an operator has paused the cluster (rule C4). While it is paused,
/// drivers do not undo manual changes to the service. Delivered through Driver::setPaused().
struct Pause
{
    bool isOn = false;
    [[nodiscard]] auto fields() { return std::tie(isOn); }
};

/// Asks the drivers for the replication position of the local data, which this machine needs before
/// it votes (rule D2). Delivered through Driver::readData(). The reply is DataReported; there is no
/// reply if the position is not known yet.
struct ReadData
{
    Instant askedAt;
    [[nodiscard]] auto fields() { return std::tie(askedAt); }
};

/// Asks the drivers to do the slow preparations for a stop while the service still runs. Delivered
/// through Driver::prepareStop(). The reply is ReadyToStop.
struct PrepareStop
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// Replaces this machine's replicated data with a new base backup, at a user's request.
struct RebuildCopy
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// Delays the start of the drivers that run only on non-masters (`run_on: others`) while `isOn` is
/// true. The daemon turns this on at startup, because this machine may be about to become master.
/// The delay ends once there is a master, or after twice `failover_within`. The daemon also turns
/// it on when it shuts down. While it is on, a former primary does not restart as a replica.
struct AwaitElection
{
    bool isOn = false;
    [[nodiscard]] auto fields() { return std::tie(isOn); }
};
/// Tells the drivers to leave their services running when clustd stops. Services that cannot run
/// without clustd are still stopped. The daemon sends this command when the last machine leaves the
/// cluster.
struct LetGo
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// Makes an HTTP status of a driver's check count as a pass (rule R7). The status 0 ends that.
struct TolerateRejection
{
    QString driver;
    std::int64_t status = 0;
    [[nodiscard]] auto fields() { return std::tie(driver, status); }
};

/// The row of a driver that is held back has this alarm (rule R16).
inline constexpr QStringView kStopBrokenAlarm = u"stop-broken";

/// Tells that another machine has started a driver that is held back here.
struct ReleaseDriver
{
    QString driver;
    [[nodiscard]] auto fields() { return std::tie(driver); }
};

/// Asks for one ConnectionsChanged, as soon as there is a change. The daemon repeats the command
/// after each reply, so that the replies cannot pile up in front of other reports.
struct ReadConnections
{
    bool isFirst = false; ///< The daemon is new, so every page counts as changed.
    [[nodiscard]] auto fields() { return std::tie(isFirst); }
};

/// Names connections of the previous master, whose clients the tenure `token` must wake.
struct WakeClients
{
    Term token;
    QByteArray piece; ///< See ConnectionTable.
    [[nodiscard]] auto fields() { return std::tie(token, piece); }
};

/// Precedes the stop of the tenure `token` if another machine is certain to be tried next. Without
/// it, the clients' connections may survive the stop, so they are not reset.
struct AnnounceMove
{
    Term token;
    Duration drainMax = {}; ///< Limits the drain of this move. Zero forbids it.
    /// A successor will serve as soon as it announces the addresses, so the resets wait for that.
    bool awaitsAnnouncement = false;
    [[nodiscard]] auto fields() { return std::tie(token, drainMax, awaitsAnnouncement); }
};

/// Asks for one PreflightFinished, as soon as all preflight checks have a result (rule R13).
struct AwaitPreflight
{
    Instant askedAt;
    bool isRepeat = false; ///< Earlier results do not count, and all checks run again at once.
    [[nodiscard]] auto fields() { return std::tie(askedAt, isRepeat); }
};

/// Asks the database what a change of master would lose (rule M10). The replies are LossesFound.
struct FindLosses
{
    Instant askedAt;
    Duration timeout = {};
    bool includesUnloggedData = false;
    [[nodiscard]] auto fields() { return std::tie(askedAt, timeout, includesUnloggedData); }
};

using DriverOrder = std::variant<Pause, Topology, ReadData, PrepareStop, RebuildCopy, AwaitElection,
    LetGo, CommitRule, TolerateRejection, ReadConnections, WakeClients, AnnounceMove,
    AwaitPreflight, DrainMessage, FindLosses, ReleaseDriver>;

} // namespace clustd::drivers
