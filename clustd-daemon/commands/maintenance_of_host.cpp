#include "commands/host_instances.h"
#include "commands/ignore_redundancy.h"
#include "commands/loss_options.h"
#include "commands/maintenance.h"
#include "commands/measured_switchover.h"
#include "control/host_readiness.h"
#include "control/successors.h"
#include "output.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/programs.h"
#include "selected_instance.h"
#include "util/escaped_text.h"

#include <QCborArray>

#include <algorithm>

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using provisioning::DeferredSignals;

/// How long a passing obstacle, such as a pending preflight check, is waited for.
constexpr auto kObstacleTimeout = 10s;
/// After this time, this host has heard of a maintenance that another host began at the same time.
constexpr auto kAnnouncementTime = 2s;

/// One instance, as it was before the command changed anything.
struct Step
{
    HostInstance instance;
    control::ClusterStatus status;
    control::NodeRow self;
    bool isRequested = false;

    /// A reporting replica and a departing machine keep their maintenance.
    [[nodiscard]] bool isSpared() const
    {
        return self.maintenance && !control::mayAdviseMaintenanceOff(self, status);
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

/// Ends the maintenance that this command has begun, and moves the service back, unless the user
/// has interrupted the command. Returns the resulting state, with %1 for the machine.
QString restore(const Step &before, const Arguments &arguments)
{
    const QCborValue reason = u"the host's maintenance has failed"_s;
    const Result<Step> now = readStep(before.instance);
    const auto session = before.instance.connect();
    if (!now || !session
        || (now->self.maintenance
            && !(*session)->request(u"maintenance"_s, {{u"on"_s, false}, {u"reason"_s, reason}})))
        return u"%1 may still be in maintenance; run 'clustd maintenance off %1'"_s;
    if (!before.isMaster() || now->isMaster())
        return u"%1 is now out of maintenance"_s;
    if (!DeferredSignals::isInterrupted()
        && moveMeasured(**session,
            withAcceptedLosses({{u"to"_s, before.self.id}, {u"reason"_s, reason}}, arguments),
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
    ExitCode end(const std::vector<HostInstance> &instances);

private:
    [[nodiscard]] Result<void> prepare(const std::vector<HostInstance> &instances);
    [[nodiscard]] Result<void> askRule() const;
    [[nodiscard]] Result<void> tryMove(const Step &step) const;
    [[nodiscard]] ExitCode beginAll();
    [[nodiscard]] ExitCode request(Step &step);
    void undo() const;
    [[nodiscard]] ExitCode printResults() const;

    const Arguments &m_arguments;
    const QCborMap m_params;
    std::vector<Step> m_steps;
    QStringList m_lines;
    QCborArray m_results;
};

Result<void> HostMaintenance::prepare(const std::vector<HostInstance> &instances)
{
    const bool isOfScript = control::isRollingUpdateReason(m_params.value(u"reason"_s).toString());
    for (const HostInstance &instance : instances) {
        const Result<Step> step = readStep(instance);
        if (!step)
            return fail(step.error());
        if (isOfScript && step->self.maintenance && !control::isInRollingUpdate(step->self)
            && !control::isReportingReplica(step->self, step->status))
            return fail(ErrorCode::Refused, {},
                instance.label(u"%1 is in somebody else's maintenance"_s.arg(step->self.id)), {});
        m_steps.push_back(*step);
    }
    // Followers come first, because they are undone without downtime, and a database is the last
    // master. An existing maintenance only changes its reason and its end, which happens last and
    // so needs no undoing.
    std::ranges::stable_sort(m_steps, {}, [](const Step &step) {
        return std::tuple(step.self.maintenance, step.isMaster(), step.status.keepsData);
    });
    Result<void> result = askRule();
    for (const Step &step : m_steps) {
        if (result && step.isMaster())
            result = tryMove(step);
    }
    return result;
}

/// Maintenance itself causes no outage, so small clusters may use it too.
Result<void> HostMaintenance::askRule() const
{
    std::vector<HostInstance> entering;
    for (const Step &step : m_steps) {
        if (!step.self.maintenance)
            entering.push_back(step.instance);
    }
    const control::StopWaivers waivers{
        .ignoresRedundancy = m_arguments.isSet(kIgnoreRedundancy), .acceptsDowntime = true};
    const QStringList obstacles = awaitNoObstacle(
        entering,
        [&](const auto &status) {
            return control::obstaclesToStop(withoutAcceptedAlarms(status, m_arguments), waivers);
        },
        kObstacleTimeout);
    if (obstacles.isEmpty())
        return {};
    return fail(ErrorCode::NoMaster, {}, u"this host is needed: "_s + obstacles.join(u"; "_s), {});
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
    QCborMap result{{u"id"_s, step.self.id}, {u"on"_s, true}, {u"spared"_s, true}};
    QString line = u"%1 stays in maintenance, because it is %2"_s.arg(step.self.id,
        control::isReportingReplica(step.self, step.status) ? u"a reporting replica"_s
                                                            : u"leaving"_s);
    if (!isOn && !step.self.maintenance && !step.isMaster()) {
        // The request would only reset the back-off that delays a failback (R6).
        result = {{u"id"_s, step.self.id}, {u"on"_s, false}};
        line = u"%1 is not in maintenance"_s.arg(step.self.id);
    } else if (!step.isSpared()) {
        QCborMap params = m_params;
        if (isOn && step.self.maintenance)
            params[u"ignore_redundancy"_s] = true;
        if (isOn)
            params[u"reason"_s] = control::markAsWholeHost(m_params.value(u"reason"_s).toString());
        const auto session = step.instance.connect();
        if (!session)
            return report(labelled(session.error(), step.instance), m_arguments);
        selectInstanceOf(step.instance.config.file);
        step.isRequested = true;
        const auto reply = requestMaintenance(**session, m_arguments, params);
        if (!reply) {
            printNote(step.instance.label(u"the command has failed for this instance"_s));
            return reply.error();
        }
        result = *reply;
        line = (isOn ? u"%1 is in maintenance"_s : u"%1 may be master again"_s).arg(step.self.id);
        if (reply->contains(u"to"_s))
            line += u", and %1 has taken over"_s.arg(reply->value(u"to"_s).toString());
    }
    result[u"instance"_s] = step.instance.name;
    m_results += result;
    m_lines << step.instance.label(printable(line));
    return ExitCode::Done;
}

ExitCode HostMaintenance::beginAll()
{
    const auto isFollower
        = [](const Step &step) { return !step.self.maintenance && !step.isMaster(); };
    const auto followers = std::ranges::count_if(m_steps, isFollower);
    for (qsizetype done = 0; Step & step : m_steps) {
        if (DeferredSignals::isInterrupted())
            return report({ErrorCode::Timeout, {}, u"interrupted"_s, {}}, m_arguments);
        if (const ExitCode code = request(step); code != ExitCode::Done)
            return code;
        if (++done != followers)
            continue;
        // If two hosts have begun at once, at least one of them withdraws here.
        static_cast<void>(
            provisioning::waitUnlessInterrupted([] { return false; }, kAnnouncementTime));
        if (const Result<void> stillFree = askRule(); !stillFree)
            return report(stillFree.error(), m_arguments);
    }
    return ExitCode::Done;
}

void HostMaintenance::undo() const
{
    for (const Step &before : m_steps) {
        if (before.isRequested && !before.self.maintenance)
            printNote(before.instance.label(restore(before, m_arguments).arg(before.self.id)));
    }
}

ExitCode HostMaintenance::printResults() const
{
    if (m_arguments.isJson())
        printJson(doneJson({{u"instances"_s, m_results}}));
    else
        printOut(m_lines.join(u'\n') + u'\n');
    return ExitCode::Done;
}

ExitCode HostMaintenance::begin(const std::vector<HostInstance> &instances)
{
    if (Result<void> prepared = prepare(instances); !prepared) {
        prepared.error().what += u". Nothing was changed"_s;
        return report(prepared.error(), m_arguments);
    }
    const ExitCode code = beginAll();
    if (code == ExitCode::Done)
        return printResults();
    undo();
    return code;
}

/// One failure does not keep the other instances in maintenance.
ExitCode HostMaintenance::end(const std::vector<HostInstance> &instances)
{
    ExitCode failure = ExitCode::Done;
    for (const HostInstance &instance : instances) {
        Result<Step> step = readStep(instance);
        const ExitCode code = step ? request(*step) : report(step.error(), m_arguments);
        failure = failure == ExitCode::Done ? code : failure;
    }
    if (failure == ExitCode::Done)
        return printResults();
    for (const QString &line : std::as_const(m_lines))
        printNote(line);
    return failure;
}

} // namespace

ExitCode setMaintenanceOfHost(const Arguments &arguments, const QCborMap &params)
{
    if (!arguments.positional(1).isEmpty() || !arguments.config().isEmpty()
        || !arguments.connectUri().isEmpty() || !arguments.tokenFile().isEmpty())
        return report({ErrorCode::Usage, u"--all"_s, u"selects all instances of this machine"_s,
            u"remove ID, --instance, --config, --connect and --token-file"_s});
    const Result<std::vector<HostInstance>> instances = findHostInstances(arguments);
    if (!instances)
        return report(instances.error(), arguments);
    HostMaintenance maintenance(arguments, params);
    return params.value(u"on"_s).toBool() ? maintenance.begin(*instances)
                                          : maintenance.end(*instances);
}

} // namespace clustd::daemon
