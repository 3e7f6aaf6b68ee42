#pragma once

#include "control/alarm_message.h"
#include "control/output.h"
#include "control/row_fields.h"
#include "election/maintenance_kind.h"
#include "election/update_stage.h"
#include "util/result.h"

#include <QCborMap>
#include <QJsonObject>
#include <QString>
#include <QStringList>

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

/// What a cluster looks like to people and scripts, as plain structs. Each names its members with
/// their keys in fields(); what is sent, shown and read goes by that. docs/COMMANDS.md explains
/// every key. Thread: any.
namespace clustd::control {

/// The `schema` of what `--json` prints; raised when a key changes its meaning or goes.
inline constexpr int kSchema = 1;

/// How much of a new copy of a database is fetched.
struct CopyRow
{
    qint64 doneBytes = 0;
    qint64 totalBytes = 0; ///< 0: not known yet
    std::optional<qint64> secondsLeft = {};

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("bytes", &CopyRow::doneBytes),
            Field("total_bytes", &CopyRow::totalBytes),
            Field("seconds_left", &CopyRow::secondsLeft));
    }
    friend bool operator==(const CopyRow &, const CopyRow &) = default;
};

/// The encoding of drivers::CheckResult.
struct CheckRow
{
    std::int64_t rejection = 0;
    std::uint64_t rejectedIn = 0;
    std::uint64_t passedIn = 0;
    bool isPassing = false;
    bool isTolerated = false;

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("rejection", &CheckRow::rejection),
            Field("rejected_in", &CheckRow::rejectedIn), Field("passed_in", &CheckRow::passedIn),
            Field("passing", &CheckRow::isPassing), Field("tolerated", &CheckRow::isTolerated));
    }
    friend bool operator==(const CheckRow &, const CheckRow &) = default;
};

/// What a driver reports for comparison with the other machines. It counts only while the driver is
/// healthy. A member at the end needs no new runner protocol; see runner/packets.h.
struct DriverReports
{
    /// The usable failover slots; absent if the driver does not support them.
    std::optional<QStringList> failoverSlots = {};
    QStringList images = {}; ///< See drivers::ImageReport, as for the next.
    QString imageRenewalCommand = {};

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("failover_slots", &DriverReports::failoverSlots, Shown::IfSet),
            Field("images", &DriverReports::images, Shown::IfSet),
            Field("image_renewal_command", &DriverReports::imageRenewalCommand, Shown::IfSet));
    }
    friend bool operator==(const DriverReports &, const DriverReports &) = default;
};

/// One driver of one machine.
struct DriverRow
{
    QString name;
    QString type; ///< "exec"
    QString state; ///< stopped, starting, started, promoted, suspended, stopping, failed
    bool healthy = true;
    QString detail; ///< Empty while all is as it should be
    Output output = QString(); ///< Of what `detail` tells
    /// The lag of a replica: how old what it shows is, in bytes that were written since, in whole
    /// MiB.
    std::optional<qint64> lagBytes = {};
    /// How far a master has written, in whole MiB. By this a replica knows how far it is
    /// behind where it receives nothing.
    std::optional<qint64> writtenBytes = {};
    std::optional<CopyRow> copy = {}; ///< Only while one is being fetched
    /// D6: its copy lacks more than may be lost. What it has received and not shown yet it does not
    /// lack. Known on its own machine alone, as the next.
    bool isLate = false;
    bool isDelayed = false; ///< Behind on purpose, and so the last to take over
    std::map<QString, control::AlarmMessage> alarms = {}; ///< What people are to put right, by code
    std::map<QString, QString> keys = {}; ///< See drivers::DriverConfig::written
    std::optional<CheckRow> check = {}; ///< Absent until an HTTP check has a result.
    /// The driver runs on all machines, and has not started or does not pass its check here.
    bool isPending = false;
    DriverReports reports = {};
    /// During a drain: the connections that this machine, the old master, still serves.
    std::optional<qint64> drainingConnections = {};
    int majorVersion = 0; ///< The major version of the local database; 0 if there is none.
    bool isMountBusy = false; ///< R6: programs other than the service use this driver's mount.
    bool hasNeverPassed = false; ///< It is a `type: check` that has never passed on its machine.
    bool isRedundancy = false; ///< It is a `type: check` with `redundancy: true`.
    bool hasLastRunFailed = false; ///< Of a `type: check`, even if `retries` tolerates that.

    [[nodiscard]] bool isUp() const { return state == u"started" || state == u"promoted"; }

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("name", &DriverRow::name), Field("type", &DriverRow::type),
            Field("state", &DriverRow::state), Field("healthy", &DriverRow::healthy),
            Field("detail", &DriverRow::detail), Field("output", &DriverRow::output, Shown::IfSet),
            Field("lag_bytes", &DriverRow::lagBytes, Shown::IfSet),
            Field("written_bytes", &DriverRow::writtenBytes, Shown::ToMachines),
            Field("copy", &DriverRow::copy, Shown::IfSet),
            Field("late", &DriverRow::isLate, Shown::Here),
            Field("delayed", &DriverRow::isDelayed, Shown::Here),
            Field("alarms", &DriverRow::alarms, Shown::Here),
            Field("keys", &DriverRow::keys, Shown::ToMachines),
            Field("check", &DriverRow::check, Shown::ToMachines),
            Field("pending", &DriverRow::isPending, Shown::IfSet),
            Field("reports", &DriverRow::reports, Shown::Here),
            Field("draining_connections", &DriverRow::drainingConnections, Shown::IfSet),
            Field("major_version", &DriverRow::majorVersion, Shown::IfSet),
            Field("mount_busy", &DriverRow::isMountBusy, Shown::Here),
            Field("never_passed", &DriverRow::hasNeverPassed, Shown::IfSet),
            Field("redundancy", &DriverRow::isRedundancy, Shown::ToMachines),
            Field("last_run_failed", &DriverRow::hasLastRunFailed, Shown::ToMachines));
    }
    friend bool operator==(const DriverRow &, const DriverRow &) = default;
};

/// Something that a person should act on.
struct AlarmRow
{
    QString code; ///< "voter-set-mismatch"
    QString node; ///< Whom it is about
    QString text; ///< The fact and its remedy
    Output output = QString(); ///< Of the drivers that it is about
    /// The remedy with which `text` ends; empty if there is none. It is absent in the rows of
    /// earlier releases, and in those that come from an event or from a notice of the election.
    std::optional<QString> remedy = {};
    std::optional<QStringList> drivers = {}; ///< See AlarmMessage; absent where `remedy` is.

    [[nodiscard]] static AlarmRow of(const QString &code, const QString &node,
        const AlarmMessage &message, const Output &output = QString());
    [[nodiscard]] AlarmMessage message() const;

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("code", &AlarmRow::code), Field("node", &AlarmRow::node),
            Field("text", &AlarmRow::text), Field("output", &AlarmRow::output, Shown::IfSet),
            Field("remedy", &AlarmRow::remedy, Shown::ToMachines),
            Field("drivers", &AlarmRow::drivers, Shown::ToMachines));
    }
    friend bool operator==(const AlarmRow &, const AlarmRow &) = default;
};

/// One direction of one link, as `from` sees it.
struct LinkRow
{
    QString from;
    QString to;
    QString state; ///< up, suspect, down, refused
    std::int64_t rttUs = 0; ///< Microseconds; 0: not measured
    std::int64_t lossPpm = 0; ///< Lost pings in a million

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("from", &LinkRow::from), Field("to", &LinkRow::to),
            Field("state", &LinkRow::state), Field("rtt_us", &LinkRow::rttUs),
            Field("loss_ppm", &LinkRow::lossPpm));
    }
    friend bool operator==(const LinkRow &, const LinkRow &) = default;
};

/// What a person has ordered for a while: maintenance of a machine, or a pause of the cluster.
struct OrderRow
{
    QString by; ///< "admin/alice"; empty: not known
    QString reason; ///< May be empty
    QString until; ///< ISO time; empty: until somebody ends it

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("by", &OrderRow::by), Field("reason", &OrderRow::reason),
            Field("until", &OrderRow::until, Shown::NullIfEmpty));
    }
    friend bool operator==(const OrderRow &, const OrderRow &) = default;
};

/// How punctual heartbeats and their answers have been on one machine in the last days.
struct DelayRow
{
    std::int64_t worstUs = 0; ///< The longest delay, a round trip included
    std::int64_t writeUs = 0; ///< What storing the last vote took
    std::int64_t observedS = 0; ///< For how long heartbeats were seen

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("worst_us", &DelayRow::worstUs),
            Field("write_us", &DelayRow::writeUs), Field("observed_s", &DelayRow::observedS));
    }

    friend bool operator==(const DelayRow &, const DelayRow &) = default;
};

/// What a machine that probes the virtual IPs saw of the latest move.
struct ProbeRow
{
    std::uint64_t term = 0; ///< Term of the latest master that answered; 0 if none has.
    /// The longest time without an answer during the move; absent if the probe missed its start.
    std::optional<qint64> downtimeMs = {};

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("term", &ProbeRow::term),
            Field("downtime_ms", &ProbeRow::downtimeMs, Shown::IfSet));
    }
    friend bool operator==(const ProbeRow &, const ProbeRow &) = default;
};

/// One machine as the asked one sees it.
struct NodeRow
{
    QString id; ///< Empty while it was never met
    QString uri;
    QString role; ///< voter, witness, standby
    QString state; ///< starting, follower, candidate, promoting, active, demoting, fencing,
                   ///< maintenance, unreachable
    std::int64_t priority = 0;
    QString link; ///< self, up, suspect, down, refused
    QString detail; ///< Why the link is down or refused
    std::int64_t rttUs = 0; ///< Microseconds; 0: not measured
    std::uint64_t term = 0;
    bool maintenance = false;
    std::optional<OrderRow> maintenanceOrder; ///< Nothing: none, or a machine of an earlier release
    /// Who stops the services here if the daemon does not, in this order: guard, fencer, watchdog,
    /// service-manager. Empty: not known.
    QStringList fencing;
    bool healthy = false; ///< No driver of it is unhealthy; false too while nothing was heard of it
    QString version;
    QString commit; ///< See buildCommit(); empty for version 0.1.0.
    std::int64_t uptimeS = 0; ///< Seconds
    std::vector<DriverRow> drivers;
    std::optional<DelayRow> delays
        = {}; ///< Nothing: unreachable, no quorum election, or an earlier release
    bool learner = false; ///< J3: it is new, and its data have not caught up yet.
    bool lagging = false; ///< D6, D12: its replica is too far behind to take over.
    /// It is in maintenance, and would refuse the other candidates if it had the newest data.
    bool mayBlockFailover = false;
    std::optional<ProbeRow> probe = {}; ///< Absent unless the machine probes a virtual IP.
    bool supportsChecks = false; ///< Version 0.10.0 needs it to accept `type: check`.
    QString dataRole = {}; ///< "primary" or "replica"; empty if no replicated service runs there.
    QString downSince = {}; ///< ISO time of its last message; empty if reachable or unknown.
    /// D13: it was stopped cleanly, and does not campaign because these may have newer data.
    QStringList waitsFor = {};
    QStringList failedStarts = {}; ///< The drivers whose last start on this machine failed.
    QStringList ignoredFailedStarts = {}; ///< The same for drivers with `on_failure: ignore`.
    bool isUpgradePending = false; ///< A live upgrade has not replaced the runner and guard yet.
    bool isUnchecked = false; ///< R13: the preflight checks of this follower have no result yet.
    bool hasNoData = false; ///< There is no master, and its database is empty or absent.
    bool hasOlderData = false; ///< There is no master, and a reachable machine has newer data.
    bool isDatabaseOutdated = false; ///< D18: its new data directory lacks committed writes.
    election::MaintenanceKind maintenanceKind = {}; ///< It is Plain outside a maintenance.
    /// H3: the kind of the turn that it has claimed, or Plain. It is Leaving while a `leave` or a
    /// `rebuild` begins there. Only a survey fills it in.
    election::MaintenanceKind claimedKind = {};
    bool isClaimPending = false; ///< That claim has not been granted yet.
    election::UpdateStage updateStage = {};
    bool supportsUpdates = false; ///< Its release has `clustd host update`.

    [[nodiscard]] const QString &name() const { return id.isEmpty() ? uri : id; }
    [[nodiscard]] bool isReachable() const
    {
        return (link == u"self" || link == u"up") && state != u"unreachable";
    }

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("id", &NodeRow::id), Field("uri", &NodeRow::uri),
            Field("role", &NodeRow::role), Field("state", &NodeRow::state),
            Field("priority", &NodeRow::priority), Field("link", &NodeRow::link),
            Field("detail", &NodeRow::detail), Field("rtt_us", &NodeRow::rttUs),
            Field("term", &NodeRow::term), Field("maintenance", &NodeRow::maintenance),
            Field("maintenance_order", &NodeRow::maintenanceOrder),
            Field("fencing", &NodeRow::fencing), Field("healthy", &NodeRow::healthy),
            Field("commit", &NodeRow::commit, Shown::IfSet), Field("version", &NodeRow::version),
            Field("uptime_s", &NodeRow::uptimeS), Field("drivers", &NodeRow::drivers),
            Field("delays", &NodeRow::delays, Shown::IfSet),
            Field("learner", &NodeRow::learner, Shown::IfSet),
            Field("lagging", &NodeRow::lagging, Shown::IfSet),
            Field("may_block_failover", &NodeRow::mayBlockFailover, Shown::IfSet),
            Field("probe", &NodeRow::probe, Shown::IfSet),
            Field("supports_checks", &NodeRow::supportsChecks, Shown::ToMachines),
            Field("data_role", &NodeRow::dataRole, Shown::IfSet),
            Field("down_since", &NodeRow::downSince, Shown::IfSet),
            Field("failed_starts", &NodeRow::failedStarts, Shown::IfSet),
            Field("ignored_failed_starts", &NodeRow::ignoredFailedStarts, Shown::IfSet),
            Field("waits_for", &NodeRow::waitsFor, Shown::IfSet),
            Field("upgrade_pending", &NodeRow::isUpgradePending, Shown::IfSet),
            Field("preflight_pending", &NodeRow::isUnchecked, Shown::IfSet),
            Field("no_data", &NodeRow::hasNoData, Shown::IfSet),
            Field("older_data", &NodeRow::hasOlderData, Shown::IfSet),
            Field("database_outdated", &NodeRow::isDatabaseOutdated, Shown::IfSet),
            Field("maintenance_kind", &NodeRow::maintenanceKind, Shown::IfSet),
            Field("claimed_kind", &NodeRow::claimedKind, Shown::ToMachines),
            Field("claim_pending", &NodeRow::isClaimPending, Shown::ToMachines),
            Field("update", &NodeRow::updateStage, Shown::IfSet),
            Field("supports_updates", &NodeRow::supportsUpdates, Shown::ToMachines));
    }
    friend bool operator==(const NodeRow &, const NodeRow &) = default;
};

struct Quorum
{
    int voters = 0;
    int needed = 0;
    int reachable = 0; ///< Voters heard, the asked machine included when it votes

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("voters", &Quorum::voters), Field("needed", &Quorum::needed),
            Field("reachable", &Quorum::reachable));
    }
    friend bool operator==(const Quorum &, const Quorum &) = default;
};

/// S1: a voter set with the epoch in which it was made.
struct SetRow
{
    std::uint64_t term = 0;
    std::uint64_t n = 0;
    std::map<QString, QString> voters; ///< Id -> "voter" or "witness"; empty: no set yet (V4)

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(
            Field("term", &SetRow::term), Field("n", &SetRow::n), Field("voters", &SetRow::voters));
    }
    friend bool operator==(const SetRow &, const SetRow &) = default;
};

/// A time in which nobody is served. It goes on while the role moves in vain.
struct OutageRow
{
    QString since; ///< ISO time
    std::int64_t forMs = 0; ///< Until this was said
    QString failedOn; ///< Where the service failed last; empty: it has not failed
    QString driver; ///< That failed there; may be empty
    /// Set if the service runs but clients cannot use it. See control/client_outage.h.
    QString code = {};
    QString address = {}; ///< The virtual IP that does not answer, if that is the cause.

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("since", &OutageRow::since), Field("for_ms", &OutageRow::forMs),
            Field("failed_on", &OutageRow::failedOn, Shown::NullIfEmpty),
            Field("driver", &OutageRow::driver, Shown::NullIfEmpty),
            Field("code", &OutageRow::code, Shown::IfSet),
            Field("address", &OutageRow::address, Shown::IfSet));
    }

    friend bool operator==(const OutageRow &, const OutageRow &) = default;
};

/// A master that the asked machine does not hear, while another machine does.
struct HearsayRow
{
    QString master;
    QString saidBy;

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(
            Field("master", &HearsayRow::master), Field("said_by", &HearsayRow::saidBy));
    }

    friend bool operator==(const HearsayRow &, const HearsayRow &) = default;
};

/// A machine that the election considers eligible; see election::Successor.
struct SuccessorRow
{
    QString id;
    bool hasFailed = false; ///< R3: the service has failed there since it last worked anywhere.
    bool lacksPrerequisite = false;
    bool isDoubted = false;
    bool isUnlisted = false;
    bool isDriverPending = false; ///< A driver that a master needs is still starting there.

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("id", &SuccessorRow::id),
            Field("failed", &SuccessorRow::hasFailed, Shown::IfSet),
            Field("lacks_prerequisite", &SuccessorRow::lacksPrerequisite, Shown::IfSet),
            Field("doubted", &SuccessorRow::isDoubted, Shown::IfSet),
            Field("unlisted", &SuccessorRow::isUnlisted, Shown::IfSet),
            Field("driver_pending", &SuccessorRow::isDriverPending, Shown::IfSet));
    }
    friend bool operator==(const SuccessorRow &, const SuccessorRow &) = default;
};

struct EtcdMemberRow
{
    QString name;
    QString machine; ///< The machine on whose host it runs; empty if there is none.
    bool isDown = false;
    QString holder = {}; ///< The machine in whose turn it may go down; empty if there is none.

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("name", &EtcdMemberRow::name),
            Field("machine", &EtcdMemberRow::machine), Field("down", &EtcdMemberRow::isDown),
            Field("holder", &EtcdMemberRow::holder));
    }
    friend bool operator==(const EtcdMemberRow &, const EtcdMemberRow &) = default;
};

/// `clustd status`: the cluster as one machine sees it.
struct ClusterStatus
{
    QString cluster;
    QString self; ///< Who says so
    std::optional<QString> master; ///< Nothing: there is none
    bool active = false; ///< The master's drivers have started
    std::uint64_t term = 0;
    std::uint64_t token = 0; ///< Fencing token of the mandate won last on this machine; 0: none
    QString since; ///< ISO time from which `master` (or its absence) holds; empty: not known
    QString why; ///< One line: why this master, or why none
    int canLose = 0; ///< How many more machines may fail before nobody serves
    bool needsCopies = false; ///< After that commits wait for a copy of the data (D3)
    Quorum quorum;
    QString election; ///< quorum, naive
    bool paused = false;
    std::optional<OrderRow> pause; ///< As NodeRow::maintenanceOrder
    std::vector<AlarmRow> alarms;
    std::optional<std::int64_t> leaseMsLeft; ///< Of the master, on itself only; milliseconds
    std::int64_t leaseMs = 0; ///< A whole lease of the asked machine; milliseconds; 0: not known
    std::int64_t fenceMs
        = 0; ///< Its last part, kept for stopping by force; milliseconds; 0: not known
    std::int64_t failoverWithinMs = 0; ///< What it promises; milliseconds; 0: not known
    QString
        lastResort; ///< alarm, reset: when SIGKILL did not stop the service here; empty: not known
    QString watchdog; ///< Device that resets the asked machine if it hangs; empty: none
    SetRow set; ///< In force
    std::optional<SetRow> newSet; ///< S3: the one that it is being changed to
    QStringList waitingFor; ///< V4: machines whose answer is missing
    std::vector<NodeRow> nodes; ///< The asked machine included
    /// Other clustd of the asked machine, for other services: name -> address, as in `uri`.
    std::map<QString, QString> instances;
    std::optional<OutageRow> outage = {}; ///< Nothing: it is served, or nobody here can tell
    std::optional<HearsayRow> hearsay = {}; ///< Only without `master`
    std::vector<LinkRow> brokenLinks = {}; ///< Between machines that are both running
    bool synchronous = false; ///< J1: commits wait for replicas, and a majority has stored that.
    bool suspends = false; ///< U1: the master suspends the service if its lease runs out.
    std::int64_t typicalFailoverMs = 0; ///< 0: not known, as is the next.
    std::int64_t toleratedStallMs = 0;
    bool keepsData = false; ///< A driver replicates data, so elections compare data positions.
    bool reloading = false; ///< The drivers of `self` have not yet taken the latest reload.
    /// R9: why the data may not survive the loss of a machine. If this is set, `canLose` is 0.
    QString redundancyGap = {};
    /// Tells clusters with the same name apart. It is equal on all members, and is not secret.
    QString clusterId = {};
    QStringList virtualIps = {};
    QString instance = {}; ///< The name that `-i` takes; empty for the default instance.
    QString replication = {}; ///< "synchronous" or "asynchronous"; empty if none or unknown.
    /// What `canLose` would be without NodeRow::failedStarts; absent if they make no difference.
    /// Commands that require redundancy use it, because only a new start can prove a repair.
    std::optional<qint64> canLoseIfRepaired = {};
    /// The machine that `redundancyGap` names; empty if an earlier release has reported the gap.
    QString redundancyGapMachine = {};
    QString masterChangeCause = {}; ///< Why the active master was elected; empty if unknown.
    /// The eligible machines in election order; absent in the status of an earlier release.
    std::optional<std::vector<SuccessorRow>> successors = {};
    /// The voters that the election does not hear, although their links may be up.
    QStringList unheardVoters = {};
    std::vector<LinkRow> slowLinks = {}; ///< `to` answers `from` too late for an election.
    std::vector<EtcdMemberRow> etcdMembers = {};
    bool areEtcdMembersGuessed = false; ///< They are the endpoints, because etcd was not asked.

    [[nodiscard]] const NodeRow *find(const QString &id) const;

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(Field("cluster", &ClusterStatus::cluster),
            Field("self", &ClusterStatus::self), Field("master", &ClusterStatus::master),
            Field("active", &ClusterStatus::active), Field("term", &ClusterStatus::term),
            Field("token", &ClusterStatus::token), Field("since", &ClusterStatus::since),
            Field("why", &ClusterStatus::why), Field("can_lose", &ClusterStatus::canLose),
            Field("needs_copies", &ClusterStatus::needsCopies),
            Field("quorum", &ClusterStatus::quorum), Field("election", &ClusterStatus::election),
            Field("paused", &ClusterStatus::paused), Field("pause", &ClusterStatus::pause),
            Field("alarms", &ClusterStatus::alarms),
            Field("lease_ms_left", &ClusterStatus::leaseMsLeft),
            Field("lease_ms", &ClusterStatus::leaseMs), Field("fence_ms", &ClusterStatus::fenceMs),
            Field("failover_within_ms", &ClusterStatus::failoverWithinMs),
            Field("last_resort", &ClusterStatus::lastResort),
            Field("watchdog", &ClusterStatus::watchdog, Shown::NullIfEmpty),
            Field("set", &ClusterStatus::set), Field("new_set", &ClusterStatus::newSet),
            Field("waiting_for", &ClusterStatus::waitingFor), Field("nodes", &ClusterStatus::nodes),
            Field("instances", &ClusterStatus::instances),
            Field("outage", &ClusterStatus::outage, Shown::IfSet),
            Field("hearsay", &ClusterStatus::hearsay, Shown::IfSet),
            Field("broken_links", &ClusterStatus::brokenLinks, Shown::IfSet),
            Field("synchronous", &ClusterStatus::synchronous, Shown::IfSet),
            Field("suspends", &ClusterStatus::suspends, Shown::IfSet),
            Field("typical_failover_ms", &ClusterStatus::typicalFailoverMs, Shown::IfSet),
            Field("tolerated_stall_ms", &ClusterStatus::toleratedStallMs, Shown::IfSet),
            Field("keeps_data", &ClusterStatus::keepsData, Shown::IfSet),
            Field("reloading", &ClusterStatus::reloading, Shown::IfSet),
            Field("redundancy_gap", &ClusterStatus::redundancyGap, Shown::IfSet),
            Field("cluster_id", &ClusterStatus::clusterId, Shown::IfSet),
            Field("virtual_ips", &ClusterStatus::virtualIps, Shown::IfSet),
            Field("instance", &ClusterStatus::instance, Shown::IfSet),
            Field("replication", &ClusterStatus::replication, Shown::IfSet),
            Field("can_lose_if_repaired", &ClusterStatus::canLoseIfRepaired, Shown::IfSet),
            Field(
                "redundancy_gap_machine", &ClusterStatus::redundancyGapMachine, Shown::ToMachines),
            Field("master_change_cause", &ClusterStatus::masterChangeCause, Shown::Here),
            Field("successors", &ClusterStatus::successors, Shown::ToMachines),
            Field("unheard_voters", &ClusterStatus::unheardVoters, Shown::ToMachines),
            Field("slow_links", &ClusterStatus::slowLinks, Shown::ToMachines),
            Field("etcd_members", &ClusterStatus::etcdMembers, Shown::ToMachines),
            Field(
                "etcd_members_guessed", &ClusterStatus::areEtcdMembersGuessed, Shown::ToMachines));
    }
    friend bool operator==(const ClusterStatus &, const ClusterStatus &) = default;
};

/// One line of the cluster's timeline.
struct EventEntry
{
    std::uint64_t seq = 0; ///< Rises in the order of arrival at the machine that is asked; from 1
    QString time; ///< Wall clock of `node` plus clockOffsetMs, ISO 8601 in UTC with milliseconds
    std::int64_t bootUs = 0; ///< CLOCK_BOOTTIME of `node` in microseconds
    QString node; ///< Where it happened
    std::uint64_t term = 0;
    QString event; ///< "master-elected", ...
    QCborMap detail;
    /// What the asked machine added to `time` because the clock of `node` differs from its own.
    std::int64_t clockOffsetMs = 0;

    friend bool operator==(const EventEntry &, const EventEntry &) = default;
};

// On the wire.
[[nodiscard]] QCborMap toCbor(const LinkRow &row);
[[nodiscard]] QCborMap toCbor(const ClusterStatus &status);
[[nodiscard]] QCborMap toCbor(const EventEntry &entry);

// Back. Unknown keys are ignored and keys that a machine of another release does not send keep
// their defaults; a value of a wrong type is an error. Errors: Malformed, naming the key.
[[nodiscard]] Result<ClusterStatus> statusFromCbor(const QCborMap &map);
[[nodiscard]] Result<LinkRow> linkFromCbor(const QCborMap &map);
[[nodiscard]] Result<EventEntry> eventFromCbor(const QCborMap &map);

/// What `clustd status --json` prints, with `schema` and the diagnosis.
[[nodiscard]] QJsonObject toJson(const ClusterStatus &status);
[[nodiscard]] QJsonObject toJson(const LinkRow &row);
/// One line of `clustd events --json` and of the journal file, without `schema`.
[[nodiscard]] QJsonObject toJson(const EventEntry &entry);
/// Errors: Malformed.
[[nodiscard]] Result<EventEntry> eventFromJson(const QJsonObject &object);

/// Into the order in which things happened: by wall clock, on one machine by its boot clock.
void sortByTime(std::vector<EventEntry> &entries);

} // namespace clustd::control
