#include "provisioning/departure.h"

#include "config/config_loader.h"
#include "election/last_machine.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/founder.h"
#include "provisioning/give_back.h"
#include "provisioning/keepalived_restart_policy.h"
#include "provisioning/membership.h"
#include "provisioning/new_config_file.h"
#include "provisioning/secret_removal.h"
#include "provisioning/start_gates.h"
#include "provisioning/system_unit.h"

#include <QFile>
#include <QJsonArray>

#include <algorithm>
#include <thread>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kLeaveAnnouncementTimeout = 10s;

// The key under which the progress file stores the last stage that `leave` has reached.
const QString kLeaveStageKey = u"stage"_s;
/// The daemon was asked to give up this machine's membership.
const QString kStageRemovalRequested = u"requested"_s;
const QString kStageRemovedFromCluster
    = u"removed"_s; ///< The other machines have removed this one, or it is the last machine.
const QString kStageClustdStopped = u"stopped"_s; ///< clustd is stopped and disabled
/// The key that is true if no master has approved the departure, as with --force or etcd.
const QString kUnapprovedKey = u"unapproved"_s;

/// Returns whether @p error means that the daemon rejected the request without changing anything.
bool isDefiniteRejection(const wire::ResponseError &error)
{
    return error.code != u"timeout" && error.code != u"failed"
        && error.code != QLatin1StringView(control::kUnreachable);
}

KeepalivedRestartPolicy::RestartDecision decideKeepalivedRestart(const config::Config &config)
{
    const KeepalivedRestartPolicy::RestartDecision decision
        = KeepalivedRestartPolicy::loadForThisHost(config.file).decideWhetherToRestart(config);
    return !decision.explanation.isEmpty() && hasSystemUnit({})
        ? decision
        : KeepalivedRestartPolicy::RestartDecision();
}

} // namespace

Departure::Departure(config::Config config, DaemonAccess &daemon, Options options)
    : m_config(std::move(config))
    , m_localMachineId(QString::fromStdString(m_config.cluster.id.value()))
    , m_daemon(daemon)
    , m_options(std::move(options))
    , m_progressFile(m_config.file, Unfinished::Kind::Leave)
{
    m_progressFile.setLine(m_options.retryCommandLine);
}

bool Departure::isCancellable(const Unfinished &record)
{
    const QString stage = record.value(kLeaveStageKey).toString();
    if (record.kind() != Unfinished::Kind::Leave || stage.isEmpty())
        return false;
    return stage == kStageRemovalRequested
        || (stage == kStageRemovedFromCluster && !record.value(u"last"_s).toBool()
            && !record.value(kUnapprovedKey).toBool());
}

void Departure::discardCancelledProgress(const QString &file)
{
    Unfinished record(file, Unfinished::Kind::Leave);
    if (!isCancellable(record))
        return;
    const std::optional<config::Config> config = config::loadConfig(file).config;
    if (config && config->cluster.election == config::ElectionMode::Quorum
        && !isDepartureStored(*config))
        record.remove();
}

std::optional<Departure::Outcome> Departure::resumeLeaveIfConfigRenamed(const QString &file)
{
    const Unfinished record(file, Unfinished::Kind::Leave);
    if (record.value(kLeaveStageKey) != kStageClustdStopped || QFile::exists(file))
        return std::nullopt;
    const QString kept = file + u".left"_s;
    Outcome outcome{.wasLastMachine = record.value(u"last"_s).toBool(),
        .renamedConfigPath = kept,
        .secretWarnings = removeKeptSecrets(file, config::loadConfig(kept).asFarAsRead.stateDir)};
    Unfinished::removeProgressFilesForConfig(file);
    return outcome;
}

Result<Departure::Plan> Departure::createPlan()
{
    if (const std::optional<Plan> resumed = planFromInterruptedAttempt())
        return *resumed;
    if (isUnjoinedCluster())
        return Plan{.isLastMachine = true};
    const bool isRunning = m_daemon.isRunning();
    if (!isRunning && !storedState(m_config)
        && Unfinished(m_config.file, Unfinished::Kind::Join).exists())
        return Plan{.cannotNotifyPeersReason = u"'clustd join' did not finish"_s};
    const bool isForced = m_options.force == ForcedLeaveMode::EvenWithoutApproval;
    Result<Plan> planned = isRunning
        ? planByQueryingDaemon()
        : fail(ErrorCode::Unreachable, {},
            u"clustd is not running here, so the other machines cannot be told"_s,
            u"start it and try again"_s);
    if (planned)
        return planned;
    Error why = planned.error();
    const bool hasAnswered = why.code != ErrorCode::Unreachable && why.code != ErrorCode::Timeout;
    const bool isLastByState
        = (!isRunning || (isForced && !hasAnswered)) && storedStateShowsNoOtherMachine();
    if (isLastByState
        && (m_options.force != ForcedLeaveMode::None || m_config.cluster.machines.empty()))
        return Plan{.isLastMachine = true};
    if (isForced)
        return Plan{.cannotNotifyPeersReason = why.what};
    if (hasAnswered && wouldForcedLeaveDissolveCluster())
        return fail(ErrorCode::Refused, {},
            u"this machine is the only voter, but its configuration still lists machines that are "
            u"unreachable or witnesses"_s,
            u"remove them, or add --force to dissolve the cluster and keep the service here"_s);
    // `leave --all` never skips the master's approval, so --force is no remedy there.
    if (m_options.force == ForcedLeaveMode::None)
        why.remedy += (why.remedy.isEmpty() ? u"with"_s : u". With"_s)
            + (isLastByState ? u" --force the cluster is dissolved; the service runs here"_s
                             : u" --force this machine leaves anyway, which can stop the service "
                               u"or lose data that only this machine has"_s);
    if (m_isRemovalRequested)
        return fail(m_progressFile.failure(why));
    // Report a timeout as Unreachable. Callers take the code Timeout to mean that the departure is
    // half done, but nothing has changed yet.
    if (why.code == ErrorCode::Timeout)
        why.code = ErrorCode::Unreachable;
    return fail(why);
}

std::optional<Departure::Plan> Departure::planFromInterruptedAttempt()
{
    const QString stage = m_progressFile.value(kLeaveStageKey).toString();
    m_isRemovalRequested = stage == kStageRemovalRequested;
    if (stage != kStageRemovedFromCluster && stage != kStageClustdStopped)
        return std::nullopt;
    Plan resumed{.isLastMachine = m_progressFile.value(u"last"_s).toBool(),
        .isAlreadyRemoved = true,
        .isClustdAlreadyStopped = stage == kStageClustdStopped};
    if (resumed.isClustdAlreadyStopped && storedVoters(m_config).isEmpty())
        return resumed;
    // Check that the stored progress is still valid. clustd may have run since the interruption,
    // and the voter set may have changed.
    if (resumed.isLastMachine)
        return m_daemon.isRunning() || !isStillLastMachine() ? std::nullopt
                                                             : std::optional(resumed);
    // J7: the progress file replaces the master's approval only while the departure is stored.
    if (m_config.cluster.election == config::ElectionMode::Quorum
        && (!isDepartureStored(m_config) || m_progressFile.value(kUnapprovedKey).toBool()))
        return std::nullopt;
    if (!m_daemon.isRunning())
        return isOnlyVoter(m_config) ? std::nullopt : std::optional(resumed);
    const Result<control::ClusterStatus> status = m_daemon.status();
    const bool isNonMember = status && !status->set.voters.contains(m_localMachineId)
        && status->master != m_localMachineId;
    return isNonMember ? std::optional(resumed) : std::nullopt;
}

/// Whether the stored state still shows what `leave` determined earlier: that this machine is the
/// last member.
bool Departure::isStillLastMachine() const
{
    if (m_config.cluster.election == config::ElectionMode::Quorum)
        return storedStateShowsNoOtherMachine() || isUnjoinedCluster();
    return isOnlyVoter(m_config)
        || storedVoters(m_config) == m_progressFile.value(u"voters"_s).toVariant().toStringList();
}

/// Whether `init --machine` was run here, and none of the listed machines has ever connected.
bool Departure::isUnjoinedCluster() const
{
    return m_config.cluster.election == config::ElectionMode::Quorum
        && isFounderWithoutPeers(m_config);
}

bool Departure::wouldForcedLeaveDissolveCluster()
{
    if (!isOnlyVoter(m_config))
        return false;
    const Result<QCborMap> reply
        = m_daemon.request(u"leave"_s, {{u"dry_run"_s, true}, {u"force"_s, true}});
    return reply && reply->value(u"last"_s).toBool();
}

bool Departure::storedStateShowsNoOtherMachine() const
{
    const config::Cluster &cluster = m_config.cluster;
    // With `election: naive`, the stored voter set is not updated when machines join. A single
    // stored voter is therefore not enough: the configuration must also list no other machine.
    if (cluster.election == config::ElectionMode::Naive)
        return cluster.machines.empty() && storedVoters(m_config).size() == 1;
    const std::optional<election::DurableState> state = storedState(m_config);
    return cluster.election == config::ElectionMode::Quorum && state
        && election::isLastMachineByStoredState(*state, cluster.id);
}

Result<Departure::Plan> Departure::planByQueryingDaemon()
{
    Result<Plan> planned = Plan();
    bool isListedByMaster = true;
    if (m_config.cluster.election != config::ElectionMode::Quorum) {
        planned = planForEtcdOrNaiveElection();
    } else if (const DaemonAccess::Answer reply = m_daemon.sendRequest({}, u"leave"_s,
                   {{u"dry_run"_s, true}, {u"force"_s, m_options.force != ForcedLeaveMode::None}},
                   DaemonAccess::kStepDownRequestTimeout)) {
        isListedByMaster = !reply->value(u"non_member"_s).toBool();
        m_isRemovalRequested = reply->value(u"leaving"_s).toBool();
        planned = Plan{.isLastMachine = reply->value(u"last"_s).toBool(),
            .remainingVoters = toStringListFromCbor(reply->value(u"voters"_s)),
            .unreachableMachines = toStringListFromCbor(reply->value(u"down"_s)),
            .endsSynchronousReplication = reply->value(u"ends_synchronous"_s).toBool()};
        // Count machines with a suspect link as unreachable too. The link to a machine that has
        // just lost power is not yet reported as down.
        const control::ClusterStatus status = m_daemon.status().value_or(control::ClusterStatus());
        for (const control::NodeRow &row : status.nodes) {
            if (row.link == u"suspect" && !planned->unreachableMachines.contains(row.id))
                planned->unreachableMachines += row.id;
        }
    } else {
        return fail(control::toError(reply.error(), {}));
    }
    const bool needsKey = planned && !planned->isLastMachine && isListedByMaster
        && m_options.force != ForcedLeaveMode::EvenWithoutApproval
        && m_config.cluster.election != config::ElectionMode::Etcd;
    if (needsKey && !runner::JoinKey::readFrom(m_config.stateDir))
        return fail(ErrorCode::Refused, {},
            u"this machine has no join key, so the other machines would not trust it"_s,
            u"run 'clustd apply' to distribute the join key, then try again"_s);
    return planned;
}

/// Plans the departure with `election: etcd` or `election: naive`. These modes have no voter set
/// that could approve the departure.
Result<Departure::Plan> Departure::planForEtcdOrNaiveElection()
{
    const Result<control::ClusterStatus> status = m_daemon.status();
    if (!status)
        return fail(status.error());
    if (m_config.cluster.election == config::ElectionMode::Etcd)
        return Plan();
    // Assume that this machine is the last member if its configuration lists no other machine. The
    // daemon verifies this assumption later, in stopAsLastMachine().
    if (m_config.cluster.machines.empty())
        return Plan{.isLastMachine = true};
    if (!status->master)
        return fail(ErrorCode::Refused, {}, u"there is no master"_s, u"see 'clustd status'"_s);
    return Plan();
}

QStringList Departure::describeClusterDissolution(const config::Config &config)
{
    QStringList lines = describeServiceInterruptions(config);
    lines.prepend(lines.isEmpty()
            ? u"the cluster is dissolved; its services keep running here, without clustd"_s
            : u"the cluster is dissolved; its services are handed back to this machine, with these interruptions:"_s);
    if (const QString text = decideKeepalivedRestart(config).explanation; !text.isEmpty())
        lines += text;
    return lines;
}

QStringList Departure::describeConsequences(const Plan &plan) const
{
    if (plan.isAlreadyRemoved)
        return {};
    if (plan.isLastMachine) {
        QStringList lines = describeClusterDissolution(m_config);
        QStringList others;
        for (const config::Machine &machine : m_config.cluster.machines)
            others += machine.id ? QString::fromStdString(machine.id->value()) : machine.uri.host();
        if (!others.isEmpty() && !isUnjoinedCluster())
            lines += u"the configuration still lists %1; run 'clustd leave --force' there unless "
                     u"that was done"_s.arg(others.join(u", "_s));
        return lines;
    }
    if (!plan.cannotNotifyPeersReason.isEmpty())
        return {u"this machine leaves, and the service stays stopped here"_s,
            u"the other machines are not told (%1), so they may still count this one as a member: "
            u"remove it from cluster.machines there"_s.arg(plan.cannotNotifyPeersReason)};
    QStringList lines{
        u"this machine leaves; the service runs on the others, and stays stopped here"_s};
    if (plan.remainingVoters.size() == 1)
        lines += u"%1 remains as the only voter: no machine can take over if it fails, until a "
                 u"third machine or a witness joins"_s.arg(plan.remainingVoters.first());
    else if (!plan.remainingVoters.isEmpty())
        lines += u"%1 voters remain: %2"_s.arg(plan.remainingVoters.size())
                     .arg(plan.remainingVoters.join(u", "_s));
    if (!plan.unreachableMachines.isEmpty())
        lines += u"unreachable now: "_s + plan.unreachableMachines.join(u", "_s);
    if (plan.endsSynchronousReplication)
        lines += u"synchronous replication ends: commits no longer wait for a replica"_s;
    return lines;
}

Result<Departure::Outcome> Departure::run(Plan plan)
{
    const DeferredSignals deferred;
    if (plan.isClustdAlreadyStopped) {
        // Stop clustd again, in case it has been started since the interruption.
        if (const Result<void> stopped = stopClustd(); !stopped)
            return fail(m_progressFile.failure(stopped.error()));
        return cleanUp(plan.isLastMachine);
    }
    if (!plan.isAlreadyRemoved) {
        if (const Result<void> ended = endMembership(plan); !ended)
            return fail(ended.error());
    }
    if (plan.isLastMachine) {
        if (const Result<void> stopped = stopAsLastMachine(); !stopped)
            return fail(stopped.error());
        return cleanUp(true);
    }
    if (plan.cannotNotifyPeersReason.isEmpty()
        && m_config.cluster.election != config::ElectionMode::Etcd)
        announceDeparture();
    Result<void> stopped = stopClustd();
    if (stopped)
        stopped = waitOutLeasesAndSaveProgress(false);
    return stopped ? cleanUp(false) : fail(m_progressFile.failure(stopped.error()));
}

Result<void> Departure::endMembership(Plan &plan)
{
    using config::ElectionMode;
    // H4: etcd keeps a turn until the daemon removes it, which a new kind of maintenance does.
    if (m_config.cluster.election == ElectionMode::Etcd) {
        const control::ClusterStatus status = m_daemon.status().value_or(control::ClusterStatus());
        if (const control::NodeRow *self = status.find(status.self);
            self != nullptr && isTurn(self->maintenanceKind))
            beginLeavingMaintenance();
    }
    if (!plan.isLastMachine && plan.cannotNotifyPeersReason.isEmpty()
        && m_config.cluster.election != ElectionMode::Etcd) {
        if (Result<void> stored
            = m_progressFile.saveProgress({{kLeaveStageKey, kStageRemovalRequested}});
            !stored)
            return stored;
        Result<void> removed = m_config.cluster.election == ElectionMode::Naive
            ? handOverIfMaster()
            : awaitRemoval(plan);
        if (!removed && m_options.force == ForcedLeaveMode::EvenWithoutApproval
            && !DeferredSignals::isInterrupted()) {
            plan.cannotNotifyPeersReason = removed.error().what;
            m_options.reportProgress(describeConsequences(plan).constLast());
        } else if (!removed && m_isRemovalRequested) {
            return fail(m_progressFile.failure(removed.error()));
        } else if (!removed) {
            m_progressFile.remove();
            return removed;
        }
    }
    const Result<void> stored = m_progressFile.saveProgress(
        {{kLeaveStageKey, kStageRemovedFromCluster}, {u"last"_s, plan.isLastMachine},
            {kUnapprovedKey,
                !plan.cannotNotifyPeersReason.isEmpty()
                    || m_config.cluster.election != ElectionMode::Quorum},
            {u"voters"_s, QJsonArray::fromStringList(storedVoters(m_config))}});
    return stored || !m_progressFile.exists() ? stored
                                              : fail(m_progressFile.failure(stored.error()));
}

Result<void> Departure::awaitRemoval(Plan &plan)
{
    Result<void> result;
    QString waitsFor;
    QString reported;
    bool hasBegun = false;
    const auto isDecided = [&] {
        if (const std::optional<Error> cancelled = hasBegun ? findCancellation() : std::nullopt) {
            m_isRemovalRequested = false;
            result = fail(*cancelled);
            return true;
        }
        // Once the departure has begun, only ask for its progress. A repeated request would begin a
        // cancelled departure again.
        const DaemonAccess::Answer reply = m_daemon.sendRequest({}, u"leave"_s,
            {{u"force"_s, m_options.force != ForcedLeaveMode::None}, {u"dry_run"_s, hasBegun}},
            hasBegun ? DaemonAccess::kDefaultRequestTimeout
                     : DaemonAccess::kStepDownRequestTimeout);
        hasBegun = hasBegun || (reply && reply->value(u"leaving"_s).toBool());
        if (!reply && !m_isRemovalRequested && isDefiniteRejection(reply.error())) {
            result = fail(control::toError(reply.error(), {}));
            return true;
        }
        if (reply && reply->value(u"last"_s).toBool()) {
            plan.isLastMachine = m_options.force == ForcedLeaveMode::EvenWithoutApproval;
            if (!plan.isLastMachine)
                result = fail(ErrorCode::Refused, {},
                    u"the other machines have left meanwhile, so this one is the last"_s,
                    u"run 'clustd leave' again to dissolve the cluster"_s);
            return true;
        }
        // The daemon may have stored the removal request, even if no reply arrived. From now on,
        // retry after every error instead of giving up. An error may be temporary: for example,
        // there is no master during a switchover.
        m_isRemovalRequested = true;
        if (reply && reply->value(u"done"_s).toBool())
            return true;
        waitsFor = reply ? reply->value(u"waits_for"_s).toString() : reply.error().message;
        if (reply && !waitsFor.isEmpty() && std::exchange(reported, waitsFor) != waitsFor)
            m_options.reportProgress(u"waiting: "_s + waitsFor);
        return false;
    };
    if (waitUnlessInterrupted(isDecided, m_options.removalTimeout))
        return result;
    return fail(ErrorCode::Timeout, {},
        u"the master has not removed this machine yet (%1)"_s.arg(waitsFor),
        u"clustd keeps trying; run this command again to finish"_s);
}

/// Returns the error to report if the departure that had begun is no longer in effect. An operator
/// can cancel it, and so can a master whose successor does not catch up.
std::optional<Error> Departure::findCancellation()
{
    const Result<control::ClusterStatus> status = m_daemon.status();
    const control::NodeRow *self = status ? status->find(m_localMachineId) : nullptr;
    if (self == nullptr || self->maintenance)
        return std::nullopt;
    const QString reason
        = maintenanceEndReason(m_daemon.request(u"events"_s).value_or(QCborMap()), m_localMachineId)
              .value_or(u"see 'clustd events'"_s);
    return Error{ErrorCode::Refused, {}, u"the departure was cancelled: "_s + reason,
        u"this machine stays in the cluster until you run 'clustd leave' again"_s};
}

Result<void> Departure::handOverIfMaster()
{
    const Result<control::ClusterStatus> status = m_daemon.status();
    if (!status)
        return fail(status.error());
    if (status->master == m_localMachineId) {
        const Result<QCborMap> moved = m_daemon.request(u"switchover"_s,
            {{u"wait_ms"_s, qint64(m_options.removalTimeout.count())}},
            m_options.removalTimeout + 5s);
        m_isRemovalRequested = !moved && moved.error().code == ErrorCode::Timeout;
        if (!moved)
            return fail(moved.error());
    }
    beginLeavingMaintenance(); // The service must not move back here before clustd stops.
    return {};
}

/// The command has already decided about the redundancy.
void Departure::beginLeavingMaintenance()
{
    const QCborMap params{{u"on"_s, true}, {u"kind"_s, u"leaving"_s}, {u"reason"_s, u"leaving"_s},
        {u"ignore_redundancy"_s, true}};
    static_cast<void>(m_daemon.request(u"maintenance"_s, params));
}

/// Asks the other machines to remove this one from their configuration files. A lost announcement
/// is harmless, because this machine no longer votes. The others would merely show it as
/// unreachable.
void Departure::announceDeparture()
{
    const Result<control::ClusterStatus> before = m_daemon.status();
    Result<void> sent = before ? storeSignedDeparture(m_config) : fail(before.error());
    if (const Result<QCborMap> reloaded = sent ? m_daemon.request(u"reload"_s) : QCborMap();
        !reloaded)
        sent = fail(reloaded.error());
    if (!sent) {
        m_options.reportProgress(u"the other machines may still list this one (%1): remove it from "
                                 u"cluster.machines there"_s.arg(sent.error().what));
        return;
    }
    QStringList stillListing;
    for (const control::NodeRow &row : before->nodes) {
        if (row.link != u"up")
            continue;
        bool isListed = true;
        const auto hasReceivedAnnouncement = [&] {
            const Result<control::ClusterStatus> remote = m_daemon.status(QUrl(row.uri));
            // Treat a peer that does not answer as having removed this machine, because the removal
            // may be why it is silent. A wrong guess is harmless: the daemon still delivers the
            // announcement to that peer.
            isListed = remote && remote->find(m_localMachineId) != nullptr;
            // Also stop waiting if the other machine raises the alarm that it cannot update its
            // configuration file. Ignore that alarm if it was raised before the announcement.
            return !isListed
                || (findPendingAdmissionAlarm(*remote, row.id)
                    && !findPendingAdmissionAlarm(*before, row.id));
        };
        static_cast<void>(waitUntil(hasReceivedAnnouncement, kLeaveAnnouncementTimeout));
        if (isListed)
            stillListing += row.id;
    }
    if (!stillListing.isEmpty())
        m_options.reportProgress(
            u"the configuration of %1 still lists this machine: remove it from "
            u"cluster.machines there"_s.arg(stillListing.join(u", "_s)));
}

Result<void> Departure::stopAsLastMachine()
{
    const bool returnsToKeepalived = decideKeepalivedRestart(m_config).shouldStartKeepalived;
    const auto refuse = [&](const Error &why) {
        if (returnsToKeepalived)
            static_cast<void>(disableAndKillKeepalived());
        m_progressFile.remove();
        return fail(why);
    };
    if (returnsToKeepalived) {
        m_options.reportProgress(u"starting keepalived, and waiting until it is master"_s);
        if (const Result<void> restored = enableAndStartKeepalived(); !restored)
            m_options.reportProgress(restored.error().text());
    }
    bool wasMaster = false;
    if (m_daemon.isRunning()) {
        const DaemonAccess::Answer released
            = m_daemon.sendRequest({}, u"let_go"_s, {}, DaemonAccess::kDefaultRequestTimeout);
        if (!released && released.error().code == u"refused" && !isUnjoinedCluster()
            && !(m_options.force == ForcedLeaveMode::EvenWithoutApproval
                && storedStateShowsNoOtherMachine()))
            return refuse(control::toError(released.error(), {}));
        wasMaster = released && released->value(u"master"_s).toBool();
    }
    if (const Result<void> stopped = stopClustd(); !stopped)
        return fail(m_progressFile.failure(stopped.error()));
    // Check again that this machine is the last member: another machine may have joined as a voter
    // before clustd stopped. That machine could become master and start the service, while the
    // service is still running here without clustd.
    if (!isStillLastMachine()) {
        const std::optional<config::Instance> instance = config::Instance::ofFile(m_config.file);
        const bool isRestarted
            = instance && hasSystemUnit(*instance) && enableAndStartClustdUnit(*instance);
        return refuse({ErrorCode::Refused, {},
            u"another machine has become a voter or master meanwhile, so this one is not the last"_s,
            isRestarted ? u"see 'clustd status'"_s : u"start clustd again"_s});
    }
    const Result<void> stored = waitOutLeasesAndSaveProgress(!wasMaster);
    return stored ? stored : fail(m_progressFile.failure(stored.error()));
}

Result<void> Departure::stopClustd()
{
    const std::optional<config::Instance> instance = config::Instance::ofFile(m_config.file);
    if (instance && hasSystemUnit(*instance)) {
        if (Result<void> stopped = disableAndStopClustdUnit(*instance); !stopped)
            return stopped;
    }
    return m_daemon.stopDaemon();
}

/// Waits until any lease of another machine has expired (rule V1). Then records in the progress
/// file that clustd has stopped.
/// @param mayOtherMachineHoldLease false skips the wait
Result<void> Departure::waitOutLeasesAndSaveProgress(bool mayOtherMachineHoldLease)
{
    if (mayOtherMachineHoldLease) {
        m_options.reportProgress(u"waiting until no other machine can hold a lease"_s);
        std::this_thread::sleep_for(
            std::max(readCommitmentFile(m_config).promise, m_config.timing.promise));
    }
    return m_progressFile.saveProgress({{kLeaveStageKey, kStageClustdStopped}});
}

Result<Departure::Outcome> Departure::cleanUp(bool isLast)
{
    // First mark the machine as having left, so that clustd runs no service if it is started by
    // mistake during the clean-up.
    if (const Result<void> left = markAsLeftAndRemoveState(m_config); !left)
        return fail(m_progressFile.failure(left.error()));
    if (const std::optional<config::Instance> instance = config::Instance::ofFile(m_config.file)) {
        const Result<void> removed = removeStartGates(*instance,
            isLast ? GateRemoval::HandBack : GateRemoval::Disable, m_options.reportProgress);
        if (!removed && m_options.force != ForcedLeaveMode::EvenWithoutApproval)
            return fail(m_progressFile.failure(removed.error()));
        if (!removed)
            m_options.reportProgress(
                u"cannot remove a start gate safely: "_s + removed.error().text());
    }
    closeDatabaseToCluster(m_config, m_options.reportProgress);
    Outcome outcome{.wasLastMachine = isLast, .renamedConfigPath = m_config.file + u".left"_s};
    const Unfinished init(m_config.file, Unfinished::Kind::Init);
    if (isLast && !init.value(u"failure"_s).toString().isEmpty())
        outcome.doServicesWorkWithoutClustd
            = restoreServiceStates(m_config, init.value(u"states"_s).toObject(),
                init.value(u"units"_s).toVariant().toStringList(), m_options.reportProgress);
    else if (isLast)
        outcome.doServicesWorkWithoutClustd
            = returnServicesToOs(m_config, m_options.reportProgress);
    else
        keepServicesStopped(m_config, m_options.reportProgress);
    if (!outcome.doServicesWorkWithoutClustd
        && m_options.force != ForcedLeaveMode::EvenWithoutApproval)
        return fail(m_progressFile.failure({ErrorCode::System, {}, u"a service does not work"_s,
            u"fix the service, or add --force to leave the cluster anyway"_s}));
    releaseReplacedUnits(m_config);
    QFile::remove(NewConfigFile::joinNoteOf(m_config.file));
    if (QFile::exists(m_config.file)) {
        QFile::remove(outcome.renamedConfigPath);
        if (!QFile::rename(m_config.file, outcome.renamedConfigPath))
            outcome.renamedConfigPath = m_config.file;
    }
    outcome.secretWarnings = removeKeptSecrets(m_config.file, m_config.stateDir);
    Unfinished::removeProgressFilesForConfig(m_config.file);
    return outcome;
}

} // namespace clustd::provisioning
