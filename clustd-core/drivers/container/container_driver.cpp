#include "drivers/container/container_driver.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/command_environment.h"
#include "drivers/systemd/shutdown_order.h"
#include "drivers/systemd/unit_names.h"
#include "util/clock.h"

#include <QMetaMethod>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using container_rules::Action;
using container_rules::Goal;
using container_rules::StopKind;

namespace {

constexpr Duration kShutdownOrderTimeout = 5s;
constexpr Duration kForcedStopGracePeriodMax = 2s;

} // namespace

ContainerDriver::ContainerDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_docker(settings(), this)
    , m_dockerEvents(this)
    , m_restartPolicies(this->scope(), this->config().name)
    , m_serviceHashes(this->scope(), this->config().name)
    , m_projectLock(settings(), this->scope())
    , m_command(this)
    , m_check(this)
    , m_probe(this)
    , m_systemdBus(false, this)
    , m_advanceTimer(this)
{
    connect(&m_advanceTimer, &QTimer::timeout, this, &ContainerDriver::advance);
    connect(&m_probe, &ServiceProbe::output, this, &Driver::checkOutput);
    connect(&m_dockerEvents, &DockerEvents::changed, this, [this] {
        m_rules.requestList();
        m_advanceTimer.start(0);
    });
    connect(
        &m_systemdBus, &SystemdBus::ready, this, &ContainerDriver::ensureDockerStopsAfterClustd);
}

ContainerDriver::~ContainerDriver()
{
    if (!m_shouldLeaveContainersRunning)
        m_processes.kill();
}

void ContainerDriver::beginCommand(Done done)
{
    m_check.answerLater(Outcome::failed(u"check was interrupted"_s));
    m_docker.cancelPendingCalls();
    m_command.begin(std::move(done));
    m_advanceTimer.start(0);
}

void ContainerDriver::start(const Activation &activation, Done done)
{
    m_activation = activation;
    m_publishedPlan.clear();
    m_rules.start(clusterNow());
    beginCommand(std::move(done));
    m_dockerEvents.ensureListening();
    if (qEnvironmentVariableIsSet("INVOCATION_ID")) // clustd runs as a systemd service.
        m_systemdBus.open();
}

bool ContainerDriver::keepRunningAfterFailedStart()
{
    m_probe.cutShort();
    return m_rules.keepRunningAfterFailedStart();
}

void ContainerDriver::stop(const Activation & /*activation*/, Done done)
{
    m_rules.stop(StopKind::Graceful, stopTimeout(), kKillWithin, clusterNow());
    beginCommand(std::move(done));
}

void ContainerDriver::fence(
    const Activation & /*activation*/, Duration within, Duration killWithin, Done done)
{
    const Duration killAfter = std::min(within / 2, kForcedStopGracePeriodMax);
    m_rules.stop(StopKind::Fence, killAfter, within - killAfter + killWithin, clusterNow());
    beginCommand(std::move(done));
}

void ContainerDriver::sweep(Duration killWithin, Done done)
{
    const Duration killAfter = std::min(killWithin / 2, kForcedStopGracePeriodMax);
    m_rules.stop(StopKind::Sweep, killAfter, killWithin, clusterNow());
    beginCommand(std::move(done));
    m_dockerEvents.ensureListening();
}

void ContainerDriver::cutShort()
{
    m_check.answerLater(Outcome::failed(u"check was interrupted"_s));
    m_probe.cutShort();
    if (!m_command.isOn())
        return;
    const QString what = state().wanted.goal == Goal::Stop ? u"stop"_s : u"start"_s;
    m_rules.abort();
    m_docker.cancelPendingCalls();
    m_command.answerLater(Outcome::failed(what + u" was interrupted"_s));
}

void ContainerDriver::killNow()
{
    m_processes.kill(); // This must not wait for Docker's disk.
    m_processes.trackUnlisted(m_docker.records());
    m_rules.recordKill(facts());
    m_processes.kill();
}

void ContainerDriver::onPlanHeld()
{
    m_rules.recordReply(Action::PublishPlan, Outcome::ok(), clusterNow());
    m_advanceTimer.start(0);
}

/// Unless `timeouts.stop` is configured, a graceful stop may take the default plus each running
/// container's `stop_grace_period`. An unhealthy container may hang, so it gets no extra time.
Duration ContainerDriver::stopTimeout() const
{
    Duration within = config().timeouts.stop;
    for (const Container &one : runningContainersOf(state().containers)) {
        if (!settings().isStopTimeoutConfigured && one.healthStatus != u"unhealthy")
            within += one.stopGracePeriod.value_or(Duration::zero());
    }
    return within;
}

container_rules::Facts ContainerDriver::facts() const
{
    const bool isProject = settings().isComposeProject();
    const QString &directory = settings().projectDirectory;
    const bool isStarting = isProject && state().wanted.goal == Goal::Start;
    // G15: a fenced process that only returns its memory is neither a survivor nor a stray.
    const bool isFenced = state().wanted.goal == Goal::KeepDown
        || (state().requests[Action::Kill].isSent() && state().wanted.killWithin < kKillWithin);
    const QStringList alive = m_processes.aliveIds();
    const bool isDismissed = isFenced && !alive.isEmpty() && m_processes.dismissIfExiting();
    // A driver that is tried by hand has no guard.
    const bool hasGuard = isSignalConnected(QMetaMethod::fromSignal(&Driver::runningChanged));
    return {.aliveIds = isDismissed ? QStringList() : alive,
        .unlistedOneOffIds = m_processes.unlistedOneOffIds(),
        .findsUnlisted = m_docker.records().isUsable(),
        .isPaused = isPaused(),
        .isHandedBack = m_shouldLeaveContainersRunning,
        .isLeaseHeld = m_activation.isLeaseHeld(clusterNow()),
        .isPlanCurrent = !hasGuard || m_plannedIds == idsOf(state().containers),
        .hasCheck = !settings().healthCheck.isEmpty(),
        .isProject = isProject,
        .isComposeV1 = isProject && !hasComposeV2OrLater(),
        .areFilesNewer = isStarting && !state().containers.isEmpty()
            && areComposeFilesNewerThan(directory, state().containers),
        .mayNeedNetworkRepair = isStarting && mayNeedNetworkModeRepair(directory),
        .subject = isProject ? directory : settings().containerName,
        .startTimeout = config().timeouts.start,
        .stopTimeout = stopTimeout(),
        .restarts = config().restarts};
}

/// Executes one decision. The action comes last, because a report may delete this driver.
void ContainerDriver::advance()
{
    const container_rules::Wanted wanted = state().wanted;
    const Instant now = clusterNow();
    container_rules::Facts current = facts();
    if (needsUnlistedContainers(state(), !current.aliveIds.isEmpty())) {
        m_processes.trackUnlisted(m_docker.records());
        current = facts();
    }
    if (isPaused() || wanted.goal == Goal::Start)
        current.hasProjectLock = m_projectLock.tryLock();
    else
        m_projectLock.release();

    const container_rules::Decision decision = m_rules.next(current, now);
    m_advanceTimer.start(
        decision.action == Action::Wait ? timerSpan(decisionInterval(state())) : 0ms);
    updateAlarm(u"container-down"_s, alarmText(state(), current, now));
    updateAlarm(
        u"second-copy"_s, config().needsLease() ? secondCopyText(state(), current) : QString());
    if (state().allowsContainers()) {
        QStringList plan{QString::number(int(mayDockerStartContainer(state()))),
            QString::number(int(isSteady(state(), current, now)))};
        for (const Container &one : state().containers)
            plan += one.id + QString::number(one.pid);
        if (std::exchange(m_publishedPlan, plan) != plan)
            Q_EMIT runningChanged();
    }
    execute(decision, wanted.goal == Goal::Stop ? wanted.strays : QString());
}

void ContainerDriver::updateAlarm(const QString &code, const QString &text)
{
    if (std::exchange(m_alarms[code], text) != text)
        Q_EMIT alarmed(code, text);
}

/// Wraps the callback of the latest request of this kind, so that an outdated reply is dropped.
template <typename Then> auto ContainerDriver::whileAwaited(Action action, Then then)
{
    return [this, action, then = std::move(then), id = state().requests[action].id](
               const auto &reply) {
        m_advanceTimer.start(0);
        if (m_rules.isAwaited(action, id))
            then(reply);
    };
}

void ContainerDriver::execute(const container_rules::Decision &decision, const QString &strays)
{
    const Action action = decision.action;
    const Duration timeout = config().timeouts.start;
    const Containers targets = containersWhere(
        state().containers, [&](const Container &one) { return decision.ids.contains(one.id); });
    const auto record = whileAwaited(action, [this, action](const Outcome &outcome) {
        m_rules.recordReply(action, outcome, clusterNow());
    });
    const auto reply = [record](const Result<void> &result) {
        record(result ? Outcome::ok() : Outcome::failed(result.error().text()));
    };
    switch (action) {
    case Action::Wait:
    case Action::Supervise:
    case Action::StopStrays:
        return;
    case Action::List:
        // The start itself reports a broken Compose, so an error is ignored here.
        if (state().wanted.goal == Goal::Start && !state().wasFoundRunning.has_value()
            && m_docker.needsComposeVersionQuery())
            return m_docker.queryComposeVersion([this](const Result<void> &) { listContainers(); });
        return listContainers();
    case Action::ReadServices:
        return m_docker.queryDeclaredServices(whileAwaited(action, [this](const auto &declared) {
            m_rules.recordServices(declared, clusterNow());
            std::ignore = m_restartPolicies.record(state().containers);
        }));
    case Action::DisablePolicies:
        return disablePolicies(targets, reply);
    case Action::Create:
        return m_docker.restoreMissing(
            withoutOneOffContainers(state().containers), m_serviceHashes, timeout, reply);
    case Action::PublishPlan:
        Q_EMIT runningChanged();
        return;
    case Action::RepairNetworkMode:
        return m_docker.repairSharedNetworkNamespaces(targets, m_serviceHashes, timeout, reply);
    case Action::StartProject:
        return m_docker.start(targets, timeout, reply);
    case Action::StartServices:
        return m_docker.startComposeServices(targets, timeout, reply);
    case Action::Restart:
        Q_EMIT output(decision.text);
        return m_docker.restart(
            targets, stopTimeout() + timeout, [this, reply](const Result<void> &started) {
                if (!started)
                    Q_EMIT output(u"the restart has failed: "_s + started.error().text());
                reply(started);
            });
    case Action::RunCheck:
        return runProbe(record);
    case Action::Stop:
        return m_docker.stop(decision.ids, state().wanted.stopKind == StopKind::Fence,
            stopTimeout() + kKillWithin, reply);
    case Action::Terminate:
        return m_processes.sendStopSignal();
    case Action::Kill:
        m_processes.kill();
        if (!decision.text.isEmpty())
            Q_EMIT output(decision.text);
        return;
    case Action::ReportFailure:
        m_docker.cancelPendingCalls();
        [[fallthrough]];
    case Action::ReportSuccess:
        if (strays.isEmpty())
            return m_command.answer(
                {action == Action::ReportSuccess, decision.text, decision.output});
        Q_EMIT intruderStopped(strays
            + u" was started outside clustd, but must not run on this machine"_s
            + (action == Action::ReportSuccess ? u" -> killed"_s : u"; stopping it failed: "_s)
            + decision.text);
        return;
    case Action::ReportEnded:
        Q_EMIT ended(decision.text);
        return;
    case Action::ReportRevived:
        Q_EMIT revived();
        return;
    }
}

void ContainerDriver::listContainers()
{
    const auto onList = [this, endsCheck = m_probeOutcome.has_value()](Result<Containers> found) {
        if (found) {
            for (Container &one : *found) {
                one.originalRestartPolicy = m_restartPolicies.policyOf(one);
                one.wasToldToStop = m_docker.records().wasToldToStop(one);
            }
            m_processes.track(*found);
            m_rules.recordList(*found, facts(), clusterNow());
            // disablePolicies() tries again, and reports a failure.
            std::ignore = m_restartPolicies.record(state().containers);
            m_serviceHashes.record(*found);
            if (!found->isEmpty() && state().wanted.goal == Goal::KeepDown)
                m_docker.locateRecords(found->first().id);
        } else {
            if (state().wanted.goal == Goal::Stop)
                m_processes.trackByScanningProc(m_restartPolicies.containerIds());
            m_rules.recordReply(Action::List, Outcome::failed(found.error().text()), clusterNow());
        }
        if (endsCheck && m_probeOutcome)
            finishCheck(*std::exchange(m_probeOutcome, {}));
    };
    m_docker.setReplyTimeout(config().timeouts.check);
    m_docker.listContainers(m_restartPolicies.containerIds(), whileAwaited(Action::List, onList));
}

void ContainerDriver::disablePolicies(
    const Containers &containers, const Docker::ResultCallback &then)
{
    // A start does not overwrite policies that could not be stored. At any other time they are
    // overwritten anyway, because Docker would otherwise start the containers on a follower.
    if (const Result<void> stored = m_restartPolicies.record(state().containers); !stored) {
        if (state().wanted.goal == Goal::Start)
            return then(stored);
        Q_EMIT output(stored.error().text());
    }
    m_docker.disableRestartPolicy(containers, [this, containers, then](const Result<void> &done) {
        if (done)
            Q_EMIT output(
                u"Docker's restart policy for %1 disabled -> clustd handles restarts"_s.arg(
                    joinContainerNames(containers)));
        then(done);
    });
}

void ContainerDriver::runProbe(const Done &done)
{
    const Duration timeout = config().timeouts.check;
    if (settings().healthCheck.isEmpty())
        return done(Outcome::ok());
    m_probe.start(settings().healthCheck, commandSpec(*this, "check", m_activation, timeout),
        timeout, withToleratedStatus(done));
}

/// The list follows the probe, so that it shows an update that has made the probe fail.
void ContainerDriver::check(const Activation &activation, Done done)
{
    m_activation = activation;
    m_probeOutcome.reset();
    m_check.begin(std::move(done));
    runProbe(m_check.whileOn([this](const Outcome &outcome) {
        m_probeOutcome = outcome;
        m_rules.requestList();
        m_advanceTimer.start(0);
    }));
}

void ContainerDriver::finishCheck(Outcome outcome)
{
    const Containers unhealthy
        = containersWhere(unhealthyContainers(state()), [this](const Container &one) {
              const bool isDueToSuspension = !m_wasUnhealthy && m_thawedBy.isValid()
                  && one.healthCheckStartedAt < m_thawedBy;
              return !isDueToSuspension;
          });
    m_wasUnhealthy = !unhealthy.isEmpty();
    if (m_wasUnhealthy)
        outcome = Outcome::failed(
            unhealthy.first().name + u" is unhealthy"_s, unhealthy.first().healthCheckOutput);
    m_check.answer(m_rules.recordCheck(outcome, facts(), clusterNow()));
}

/// The event loop does not run during a suspension, so only Docker's records show a new container.
Outcome ContainerDriver::suspend()
{
    m_processes.trackUnlisted(m_docker.records());
    return hasUnlistedStart(state(), facts())
        ? Outcome::failed(u"a container was started while the project was suspended"_s)
        : Outcome::ok();
}

void ContainerDriver::resume()
{
    // The thaw follows when the other drivers have resumed too.
    m_thawedBy = QDateTime::currentDateTimeUtc().addSecs(1);
}

Result<QList<QByteArray>> ContainerDriver::cgroupsToFreeze() const
{
    if (!isSteady(state(), facts(), clusterNow()))
        return fail(ErrorCode::System, {}, u"a container is starting or stopping"_s);
    if (!m_docker.records().isUsable())
        return fail(ErrorCode::System, {}, u"clustd cannot read Docker's data directory"_s);
    QList<QByteArray> groups = m_processes.cgroups();
    if (groups.contains(QByteArray()))
        return fail(ErrorCode::System, {}, u"a container has no cgroup (v2)"_s);
    return groups;
}

bool ContainerDriver::addFence(guard::FencePlan &plan, const Activation & /*activation*/) const
{
    const QStringList ids = idsOf(state().containers);
    m_plannedIds = state().wanted.goal == Goal::KeepDown && !isAwaited() ? ids : QStringList();
    // Docker completes a start even if clustd dies, so the guard must then also tell it to stop.
    const bool needsDocker = !m_plannedIds.isEmpty() || mayDockerStartContainer(state());
    std::vector<std::string> argv;
    for (const QString &word : m_docker.records().fenceCommand(ids, needsDocker))
        argv.push_back(word.toStdString());
    const std::vector env{"DOCKER_HOST=" + localDockerHost().toStdString()};
    return m_processes.addToFencePlan(plan)
        && plan.run({config().name.toStdString(), argv, env, config().timeouts.stop});
}

/// Makes systemd stop clustd before Docker when the machine shuts down. The order is set at run
/// time, not with After=docker.service in clustd's unit. That setting also applies at boot, where a
/// hanging Docker engine would keep clustd from starting.
void ContainerDriver::ensureDockerStopsAfterClustd()
{
    findShutdownOrder(m_systemdBus, orderingSlice(u"%1-%2"_s.arg(scope().cluster, config().name)),
        {u"docker.service"_s}, [this](const QStringList &command) {
            auto *run = new CommandRun(this);
            ChildSpec spec;
            spec.argv = command;
            spec.environment = inheritedEnvironment();
            run->start(spec, u"start"_s, {kShutdownOrderTimeout, Duration::zero(), kKillWithin},
                [run](const Outcome &) { run->deleteLater(); });
        });
}

} // namespace clustd::drivers
