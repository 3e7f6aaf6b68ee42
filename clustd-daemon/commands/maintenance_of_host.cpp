#include "commands/host_instances.h"
#include "commands/ignore_redundancy.h"
#include "commands/loss_options.h"
#include "commands/maintenance.h"
#include "commands/measured_switchover.h"
#include "commands/successor_watch.h"
#include "control/host_readiness.h"
#include "control/successors.h"
#include "control/verdict.h"
#include "output.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/programs.h"
#include "selected_instance.h"
#include "util/escaped_text.h"

#include <QCborArray>
#include <QDeadlineTimer>

#include <algorithm>

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using provisioning::DeferredSignals;

/// How long a passing obstacle, such as a pending preflight check, is waited for.
constexpr auto kObstacleTimeout = 10s;
/// How long a cluster may take to recover from the command's own move.
constexpr auto kRecoveryTimeout = 30s;

/// One instance, as it was before the command changed anything.
struct Step
{
    HostInstance instance;
    control::ClusterStatus status;
    control::NodeRow self;
    std::unique_ptr<ControlSession> session = {}; ///< The claim lasts as long as this.
    bool isRequested = false;
    std::optional<BegunMaintenance> begun = {};

    /// A reporting replica and a departing machine keep their maintenance.
    [[nodiscard]] bool isSpared() const
    {
        return self.maintenance && !control::mayAdviseMaintenanceOff(self, status);
    }
    /// Such a machine needs no claim. A reporting replica does, although it takes no turn.
    [[nodiscard]] bool isLeaving() const
    {
        return isSpared() && !control::isReportingReplica(self, status);
    }
    [[nodiscard]] bool isMaster() const { return status.master == self.id; }
};

Error labelled(const Error &error, const HostInstance &instance)
{
    return {error.code, {}, instance.label(error.text()), {}};
}

Result<Step> readStep(const HostInstance &instance)
{
    const Result<control::ClusterStatus> status = instance.status();
    if (!status)
        return fail(labelled(status.error(), instance));
    const control::NodeRow *self = status->find(status->self);
    return Step{instance, *status, self != nullptr ? *self : control::NodeRow()};
}

Error neededError(const QStringList &obstacles)
{
    return {ErrorCode::NoMaster, {}, u"this host is needed: "_s + obstacles.join(u"; "_s), {}};
}

QCborValue undoReason()
{
    return u"the host's maintenance has failed"_s;
}

/// Ends the maintenance that this command has begun, and returns whether that has worked.
bool endMaintenance(const Step &before)
{
    const Result<Step> now = readStep(before.instance);
    const auto session = before.instance.connect();
    return now && session
        && (!now->self.maintenance
            || (*session)->request(
                u"maintenance"_s, {{u"on"_s, false}, {u"reason"_s, undoReason()}}));
}

/// Moves the service back, unless the user has interrupted the command. Returns the resulting
/// state, with %1 for the machine.
QString moveBack(const Step &before, const Arguments &arguments)
{
    if (!before.isMaster())
        return u"%1 is now out of maintenance"_s;
    Result<control::ClusterStatus> now = before.status;
    const auto hasMoved = [&] {
        now = before.instance.status();
        return !now || (now->active && !control::isStopping(*now))
            || control::isServiceStranded(*now);
    };
    static_cast<void>(provisioning::waitUnlessInterrupted(hasMoved, kRecoveryTimeout));
    if (now && now->master == before.self.id && !control::isStopping(*now))
        return u"%1 is now out of maintenance"_s;
    // The master learns only later that this machine could not store a term either.
    const bool hasFailedDisk = now && std::ranges::any_of(now->alarms, [&](const auto &alarm) {
        return alarm.node == before.self.id && alarm.code == u"settings-lost";
    });
    const auto session = before.instance.connect();
    if (session && !hasFailedDisk && !DeferredSignals::isInterrupted()
        && moveMeasured(**session,
            withAcceptedLosses({{u"to"_s, before.self.id}, {u"reason"_s, undoReason()}}, arguments),
            kWaitDefault))
        return u"%1 is now out of maintenance, and is master again"_s;
    return u"%1 is now out of maintenance, but it is no longer master"_s;
}

class HostMaintenance
{
public:
    HostMaintenance(const Arguments &arguments, const QCborMap &params)
        : m_arguments(arguments)
        , m_params(params)
    {
    }

    ExitCode begin(const std::vector<HostInstance> &instances);
    /// Ends or renames the maintenance of each instance. One failure does not stop the others.
    ExitCode changeEach(const std::vector<HostInstance> &instances);

private:
    [[nodiscard]] election::MaintenanceKind kind() const { return kindOf(m_params); }
    [[nodiscard]] Result<void> prepare(const std::vector<HostInstance> &instances);
    [[nodiscard]] Result<void> obtainTurn();
    [[nodiscard]] Result<void> checkObstacles(std::chrono::milliseconds timeout) const;
    [[nodiscard]] Result<void> tryMove(const Step &step) const;
    [[nodiscard]] Result<void> claimAll();
    [[nodiscard]] ExitCode beginAll();
    [[nodiscard]] ExitCode requestAll(bool ofExisting);
    [[nodiscard]] ExitCode request(Step &step);
    [[nodiscard]] bool awaitRequests() const;
    [[nodiscard]] Result<void> confirmTurn() const;
    void undo() const;
    [[nodiscard]] QStringList describeResults() const;
    [[nodiscard]] ExitCode printResults() const;

    const Arguments &m_arguments;
    const QCborMap m_params;
    std::vector<Step> m_steps;
    std::chrono::milliseconds m_drain{};
    QDeadlineTimer m_requestsEnd; ///< It expires one drain after the last instance has left.
};

Result<void> HostMaintenance::prepare(const std::vector<HostInstance> &instances)
{
    for (const HostInstance &instance : instances) {
        Result<Step> step = readStep(instance);
        if (!step)
            return fail(step.error());
        if (isOfUpdate(kind()) && step->self.maintenance && !control::isInRollingUpdate(step->self)
            && !control::isReportingReplica(step->self, step->status))
            return fail(ErrorCode::Refused, {},
                instance.label(u"%1 is in somebody else's maintenance"_s.arg(step->self.id)), {});
        m_steps.push_back(std::move(*step));
    }
    // Followers come first, because they are undone without downtime, and a database is the last
    // master.
    std::ranges::stable_sort(m_steps, {},
        [](const Step &step) { return std::pair(step.isMaster(), step.status.keepsData); });
    return obtainTurn();
}

/// A host that has an obstacle claims nothing, so that it keeps no other host from its turn.
Result<void> HostMaintenance::obtainTurn()
{
    const QDeadlineTimer deadline(kObstacleTimeout);
    while (true) {
        Result<void> result = checkObstacles(
            std::chrono::ceil<std::chrono::milliseconds>(deadline.remainingTimeAsDuration()));
        for (const Step &step : m_steps) {
            if (result && step.isMaster())
                result = tryMove(step);
        }
        if (!result)
            return result;
        result = claimAll();
        if (result || deadline.hasExpired() || DeferredSignals::isInterrupted())
            return result;
        for (Step &step : m_steps)
            step.session.reset();
        processEventsFor(100ms);
    }
}

/// Maintenance itself causes no outage, so small clusters may use it too.
Result<void> HostMaintenance::checkObstacles(std::chrono::milliseconds timeout) const
{
    std::vector<HostInstance> claiming;
    for (const Step &step : m_steps) {
        if (!step.isLeaving() && !control::holdsTurn(step.self))
            claiming.push_back(step.instance);
    }
    const control::StopWaivers waivers{.ignoresRedundancy = m_arguments.isSet(kIgnoreRedundancy),
        .acceptsDowntime = true,
        .acceptsSlotLoss = m_arguments.isSet(kAcceptSlotLoss)};
    const QStringList obstacles = awaitNoObstacle(
        claiming, [&](const auto &status) { return control::obstaclesToStop(status, waivers); },
        timeout);
    return obstacles.isEmpty() ? Result<void>() : fail(neededError(obstacles));
}

/// H3: all hosts claim their instances in the same order, so one of them gets all that it needs.
Result<void> HostMaintenance::claimAll()
{
    std::vector<Step *> ordered;
    ordered.reserve(m_steps.size());
    for (Step &step : m_steps)
        ordered.push_back(&step);
    std::ranges::sort(ordered, {},
        [](const Step *step) { return std::pair(step->status.cluster, step->status.clusterId); });
    const QCborMap params{{u"kind"_s, m_params.value(u"kind"_s)},
        {u"ignore_redundancy"_s, m_arguments.isSet(kIgnoreRedundancy)},
        {u"accept_slot_loss"_s, m_arguments.isSet(kAcceptSlotLoss)}};
    for (Step *step : ordered) {
        auto session = step->instance.connect();
        if (!session)
            return fail(labelled(session.error(), step->instance));
        step->session = std::move(*session);
        if (step->isLeaving())
            continue;
        if (const auto reply = requestUnlessInterrupted(*step->session, u"turn"_s, params); !reply)
            return fail(neededError({step->instance.label(printable(reply.error().message))}));
        // Another command on this host may have begun or ended a maintenance meanwhile.
        const Result<Step> now = readStep(step->instance);
        if (!now)
            return fail(now.error());
        step->status = now->status;
        step->self = now->self;
    }
    return {};
}

Result<void> HostMaintenance::tryMove(const Step &step) const
{
    const auto session = step.instance.connect();
    if (!session)
        return fail(labelled(session.error(), step.instance));
    if (!findPreferredSuccessor(**session, step.status, m_arguments).isEmpty())
        return {};
    const auto trial = trySwitchover(**session, withAcceptedLosses({}, m_arguments));
    if (!trial)
        return fail(labelled(control::toError(trial.error(), (*session)->where()), step.instance));
    return {};
}

ExitCode HostMaintenance::request(Step &step)
{
    const bool isOn = m_params.value(u"on"_s).toBool();
    // For a follower that is not in maintenance, the request `off` would only reset the back-off
    // that delays a failback (R6).
    if (step.isSpared() || (!isOn && !step.self.maintenance && !step.isMaster())) {
        const bool endsUpdate = !isOn && hasFailed(step.self.updateStage);
        const Result<void> ended
            = endsUpdate ? step.instance.send(u"update_none"_s) : Result<void>();
        return ended ? ExitCode::Done : report(ended.error(), m_arguments);
    }
    QCborMap params = m_params;
    if (isOn && step.self.maintenance)
        params[u"ignore_redundancy"_s] = true;
    selectInstanceOf(step.instance.config.file);
    step.isRequested = true;
    auto begun = beginMaintenance(*step.session, m_arguments, params);
    if (!begun) {
        printNote(step.instance.label(u"the command has failed for this instance"_s));
        return begun.error();
    }
    step.begun = std::move(*begun);
    m_requestsEnd.setRemainingTime(m_drain);
    return ExitCode::Done;
}

/// Begins all moves, and then watches them together.
ExitCode HostMaintenance::requestAll(bool ofExisting)
{
    std::vector<BegunMaintenance *> begun;
    std::vector<const HostInstance *> instances;
    for (Step &step : m_steps) {
        if (step.self.maintenance != ofExisting)
            continue;
        if (DeferredSignals::isInterrupted())
            return report({ErrorCode::Timeout, {}, u"interrupted"_s, {}}, m_arguments);
        if (const ExitCode code = request(step); code != ExitCode::Done)
            return code;
        if (step.begun) {
            begun.push_back(&*step.begun);
            instances.push_back(&step.instance);
        }
    }
    return awaitMaintenances(begun, [&](std::size_t index, const Error &error) {
        selectInstanceOf(instances[index]->config.file);
        const ExitCode code = report(error, m_arguments);
        printNote(instances[index]->label(u"the command has failed for this instance"_s));
        return code;
    });
}

/// A load balancer has only now learnt that the host is leaving. Returns false after a signal.
bool HostMaintenance::awaitRequests() const
{
    if (m_requestsEnd.remainingTimeAsDuration() > 1s)
        printNote(u"waiting until the requests on this host have ended"_s);
    return provisioning::waitUnlessInterrupted(
        [this] { return m_requestsEnd.hasExpired(); }, 2 * m_drain);
}

/// The moves may have taken long, and a machine may have failed meanwhile.
Result<void> HostMaintenance::confirmTurn() const
{
    std::vector<HostInstance> instances;
    for (const Step &step : m_steps) {
        if (!step.isSpared())
            instances.push_back(step.instance);
    }
    QString failure; // Waiting does not cure it.
    const auto rule = [&failure](const control::ClusterStatus &status) {
        if (const control::NodeRow *self = status.find(status.self); !self || !self->maintenance)
            failure = u"the maintenance of %1 has ended during the command"_s.arg(status.self);
        else if (status.nodes.size() > 2 && isLastCandidate(status.self, status))
            failure = u"no machine other than %1 can be master any longer"_s.arg(status.self);
        const QString why = failure.isEmpty() ? control::whyIndispensable(status, true) : QString();
        return why.isEmpty() ? QStringList() : QStringList{why};
    };
    const QStringList obstacles = awaitNoObstacle(instances, rule, kRecoveryTimeout);
    if (!failure.isEmpty())
        return fail(ErrorCode::Refused, {}, failure, {});
    return obstacles.isEmpty() ? Result<void>() : fail(neededError(obstacles));
}

/// An existing maintenance only changes its kind, its reason and its end. That happens last, and so
/// needs no undoing.
ExitCode HostMaintenance::beginAll()
{
    if (const ExitCode code = requestAll(false); code != ExitCode::Done)
        return code;
    if (!awaitRequests())
        return report({ErrorCode::Timeout, {}, u"interrupted"_s, {}}, m_arguments);
    if (const Result<void> confirmed = confirmTurn(); !confirmed)
        return report(confirmed.error(), m_arguments);
    return requestAll(true);
}

void HostMaintenance::undo() const
{
    std::vector<const Step *> ended;
    for (const Step &before : m_steps) {
        if (!before.isRequested || before.self.maintenance)
            continue;
        if (endMaintenance(before))
            ended.push_back(&before);
        else
            printNote(before.instance.label(
                u"%1 may still be in maintenance; run 'clustd maintenance off %1'"_s.arg(
                    before.self.id)));
    }
    for (const Step *before : ended)
        printNote(before->instance.label(moveBack(*before, m_arguments).arg(before->self.id)));
}

QStringList HostMaintenance::describeResults() const
{
    QStringList lines;
    for (const Step &step : m_steps) {
        const QCborMap reply = step.begun ? step.begun->reply : QCborMap();
        QString line = control::isReportingReplica(step.self, step.status)
            ? u"%1 stays in maintenance, because it is a reporting replica"_s
            : step.isSpared()               ? u"%1 stays in maintenance, because it is leaving"_s
            : !step.begun                   ? u"%1 is not in maintenance"_s
            : reply.value(u"on"_s).toBool() ? u"%1 is in maintenance"_s
                                            : u"%1 may be master again"_s;
        line = line.arg(step.self.id);
        if (reply.contains(u"to"_s))
            line += u", and %1 has taken over"_s.arg(reply.value(u"to"_s).toString());
        lines << step.instance.label(printable(line));
    }
    return lines;
}

ExitCode HostMaintenance::printResults() const
{
    QCborArray results;
    for (const Step &step : m_steps) {
        QCborMap result = step.begun
            ? step.begun->reply
            : QCborMap{{u"id"_s, step.self.id}, {u"on"_s, step.isSpared()}};
        if (step.isSpared())
            result[u"spared"_s] = true;
        result[u"instance"_s] = step.instance.name;
        results += result;
    }
    if (m_arguments.isJson())
        printJson(doneJson({{u"instances"_s, results}}));
    else
        printOut(describeResults().join(u'\n') + u'\n');
    return ExitCode::Done;
}

ExitCode HostMaintenance::begin(const std::vector<HostInstance> &instances)
{
    // The failure of an update is recorded whatever it has broken.
    const auto lacksTurn = [](const HostInstance &instance) {
        const Result<Step> step = readStep(instance);
        return step && !step->isSpared() && !control::holdsTurn(step->self);
    };
    if (kind() == election::MaintenanceKind::StoppedUpdate
        && std::ranges::none_of(instances, lacksTurn))
        return changeEach(instances);
    if (Result<void> prepared = prepare(instances); !prepared) {
        prepared.error().what += u". Nothing was changed"_s;
        return report(prepared.error(), m_arguments);
    }
    m_drain = longestDrainOf(instances);
    m_requestsEnd.setRemainingTime(m_drain);
    const ExitCode code = beginAll();
    if (code == ExitCode::Done)
        return printResults();
    undo();
    return code;
}

ExitCode HostMaintenance::changeEach(const std::vector<HostInstance> &instances)
{
    ExitCode failure = ExitCode::Done;
    for (const HostInstance &instance : instances) {
        Result<Step> step = readStep(instance);
        auto session = instance.connect();
        ExitCode code = ExitCode::Done;
        if (step && session) {
            step->session = std::move(*session);
            code = request(*step);
        } else {
            code = report(step ? labelled(session.error(), instance) : step.error(), m_arguments);
        }
        if (code == ExitCode::Done)
            m_steps.push_back(std::move(*step));
        failure = failure == ExitCode::Done ? code : failure;
    }
    if (failure == ExitCode::Done)
        return printResults();
    for (const QString &line : describeResults())
        printNote(line);
    return failure;
}

} // namespace

ExitCode takeTurn(
    const std::vector<HostInstance> &instances, const Arguments &arguments, const QCborMap &params)
{
    return HostMaintenance(arguments, params).begin(instances);
}

ExitCode setMaintenanceOfHost(const Arguments &arguments, const QCborMap &params)
{
    const bool isElsewhere = !arguments.positional(1).isEmpty() || !arguments.connectUri().isEmpty()
        || !arguments.tokenFile().isEmpty();
    if (arguments.isSet(u"all"_s) && (isElsewhere || !arguments.config().isEmpty()))
        return report({ErrorCode::Usage, u"--all"_s, u"selects all instances of this machine"_s,
            u"remove ID, --instance, --config, --connect and --token-file"_s});
    if (!arguments.isSet(u"all"_s) && (isElsewhere || arguments.config().isEmpty()))
        return report({ErrorCode::Usage, u"--kind"_s, u"update takes the turn of this host"_s,
            u"run it on that host, with --all or --instance"_s});
    const Result<std::vector<HostInstance>> instances = findHostInstances(arguments);
    if (!instances)
        return report(instances.error(), arguments);
    HostMaintenance maintenance(arguments, params);
    return params.value(u"on"_s).toBool() ? maintenance.begin(*instances)
                                          : maintenance.changeEach(*instances);
}

} // namespace clustd::daemon
