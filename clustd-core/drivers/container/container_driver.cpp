#include "drivers/container/container_driver.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/command_environment.h"
#include "drivers/systemd/shutdown_order.h"
#include "drivers/systemd/unit_names.h"
#include "util/clock.h"

#include <QMetaMethod>

#include <algorithm>
#include <csignal>
#include <utility>

// This file implements how ContainerDriver starts containers, and the code that all its actions
// share.

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// How long to wait for a Docker engine that is being restarted.
constexpr Duration kEngineRestartTimeout = 5s;
/// How long a start waits for the project's lock, which a preflight check holds while it creates
/// containers.
constexpr Duration kProjectLockTimeout = 20s;
constexpr std::chrono::milliseconds kStartPollInterval = 50ms;
constexpr std::chrono::milliseconds kProcessPollInterval = 1s;
/// How long the driver waits for a container to return after an operator has stopped it. `docker
/// compose up` stops a container in order to replace it.
constexpr Duration kContainerReplacementTimeout = 10s;

} // namespace

ContainerDriver::ContainerDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_docker(containerSettings(), this)
    , m_dockerEvents(this)
    , m_restartPolicies(this->scope(), this->config().name)
    , m_projectLock(containerSettings(), this->scope())
    , m_pendingStartOrStop(this)
    , m_pendingCallbacks(this)
    , m_pendingHealthCheck(this)
    , m_healthProbe(this)
    , m_systemdBus(false, this)
    , m_processPollTimer(this)
{
    connect(&m_processPollTimer, &QTimer::timeout, this, &ContainerDriver::pollContainerProcesses);
    connect(&m_healthProbe, &ServiceProbe::output, this, &Driver::checkOutput);
    connect(
        &m_docker, &Docker::containerListRetryRequested, this, &ContainerDriver::refreshContainers);
    connect(&m_dockerEvents, &DockerEvents::containerStateChanged, this,
        &ContainerDriver::refreshContainers);
    connect(&m_dockerEvents, &DockerEvents::containerCreatedOrStarted, this,
        [this] { m_sawNewContainerDuringStop = true; });
    connect(&m_dockerEvents, &DockerEvents::disconnected, this, [this] {
        // End the grace period in which an operator may stop and replace containers. Docker's event
        // stream has closed, so the containers are probably stopping because Docker is shutting
        // down. That must count as a failure.
        m_manualChangeGraceEnd = {};
        refreshContainers();
    });
    connect(&m_dockerEvents, &DockerEvents::containerSignalled, this,
        [this](const QString &id, int signal) {
            const bool isStopSignal = std::any_of(
                m_containers.begin(), m_containers.end(), [&id, signal](const Container &one) {
                    return one.id == id && (signal == SIGKILL || signal == one.stopSignal);
                });
            if (isStopSignal && isSupervisingContainers() && !m_restartingIds.contains(id))
                m_manualChangeGraceEnd = clusterNow() + kContainerReplacementTimeout;
        });
    connect(
        &m_systemdBus, &SystemdBus::ready, this, &ContainerDriver::ensureDockerStopsAfterClustd);
}

ContainerDriver::~ContainerDriver()
{
    if (!m_shouldLeaveContainersRunning)
        m_processes.kill();
}

void ContainerDriver::beginStartOrStop(Step step, Done done)
{
    dropPendingCallbacks();
    m_docker.cancelPendingCalls();
    m_step = step;
    m_isOnlyCheckLate = false;
    m_pendingStartOrStop.begin(std::move(done));
}

void ContainerDriver::dropPendingCallbacks()
{
    m_pendingCallbacks.forget();
    abortHealthCheck();
    m_isRefreshingContainers = m_needsAnotherRefresh = false;
    m_isDockerStartInFlight = isStartOrRestartInFlight();
    m_restartingIds.clear();
}

void ContainerDriver::finishStartOrStop(const Outcome &outcome)
{
    const bool wasStop = m_step == Step::Stopping;
    if (wasStop || !outcome.isOk)
        dropPendingCallbacks();
    m_processPollTimer.start(kProcessPollInterval);
    if (outcome.isOk)
        m_step = wasStop ? Step::Down : Step::Up;
    else
        m_step = std::exchange(m_isStoppingStrayContainers, false) ? Step::Down : Step::Unknown;
    m_isStoppingStrayContainers = false;
    m_pendingStartOrStop.answer(outcome);
}

void ContainerDriver::setActionTimeout(Duration within)
{
    m_pendingStartOrStop.limit(within, [this] { onActionTimeout(); });
}

void ContainerDriver::onActionTimeout()
{
    if (m_step != Step::Stopping) {
        m_isOnlyCheckLate = m_step == Step::AwaitingHealthCheck && !isStartOrRestartInFlight();
        const QString what = m_step == Step::AwaitingHealthCheck ? m_startupCheckFailure
            : m_step == Step::AwaitingGuard ? u"the guard has not confirmed the fence plan"_s
                                            : u"Docker has not finished"_s;
        finishStartOrStop(Outcome::failed(
            u"start took longer than %1: %2"_s.arg(spanText(config().timeouts.start), what),
            m_startupCheckOutput));
        return;
    }
    if (!std::exchange(m_wasSigkillSent, true)) {
        if (m_processes.isAnyAlive())
            Q_EMIT output(u"%1 not stopped yet -> SIGKILL"_s.arg(
                joinContainerNames(runningContainersOf(m_containers))));
        m_processes.kill();
        setActionTimeout(m_killTimeout);
        return;
    }
    finishStartOrStop(Outcome::failed(m_processes.isAnyAlive()
            ? u"processes of the containers survived SIGKILL"_s
            : u"Docker does not respond, and may still start a container"_s));
}

// ---- start

void ContainerDriver::start(const Activation &activation, Done done)
{
    m_mustFinishStopBeforeStart = std::exchange(m_isStoppingStrayContainers, false);
    beginStartOrStop(Step::Preparing, std::move(done));
    m_activation = activation;
    m_hasTriedCreatingContainers = m_areServiceNetworksChecked = false;
    m_restartCountByContainerId.clear();
    m_alreadyRunningIds.clear();
    m_manualChangeGraceEnd = {};
    m_startupCheckFailure.clear();
    m_startupCheckOutput.clear();
    m_startRequestedAt = QDateTime::currentDateTimeUtc();
    m_startDeadline = clusterNow() + config().timeouts.start;
    setActionTimeout(config().timeouts.start);
    m_dockerEvents.ensureListening();
    // Connect to systemd for ensureDockerStopsAfterClustd(). That is needed only if clustd runs as
    // a systemd service, in which case systemd sets INVOCATION_ID.
    if (qEnvironmentVariableIsSet("INVOCATION_ID"))
        m_systemdBus.open();
    // Read the Compose version unless a preflight check has already done so. An error is ignored
    // here, because the start itself reports a broken Compose.
    if (m_docker.needsComposeVersionQuery())
        m_docker.queryComposeVersion(
            m_pendingCallbacks.whileOn([this](const Result<void> &) { prepareStart(); }));
    else
        prepareStart();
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
            run->start(spec, u"start"_s, {kEngineRestartTimeout, Duration::zero(), kKillWithin},
                [run](const Outcome &) { run->deleteLater(); });
        });
}

void ContainerDriver::listContainers(const Docker::ListCallback &then)
{
    m_docker.setReplyTimeout(config().timeouts.check);
    m_docker.listContainers(m_restartPolicies.containerIds(), m_pendingCallbacks.whileOn(then));
}

void ContainerDriver::prepareStart()
{
    const Instant since = m_startDeadline - config().timeouts.start;
    if (!m_projectLock.tryLock()
        && clusterNow() < since + std::min(kProjectLockTimeout, config().timeouts.start / 2)) {
        QTimer::singleShot(
            kStartPollInterval, this, m_pendingCallbacks.whileOn([this] { prepareStart(); }));
        return;
    }
    listContainers([this, since](const Result<Containers> &found) {
        if (!found) {
            if (clusterNow() < since + kEngineRestartTimeout)
                QTimer::singleShot(kDockerRetryInterval, this,
                    m_pendingCallbacks.whileOn([this] { prepareStart(); }));
            else
                finishStartOrStop(Outcome::failed(
                    u"start: Docker does not respond; remedy: 'systemctl start docker'"_s,
                    found.error().text()));
            return;
        }
        m_containers = *found;
        if (std::exchange(m_mustFinishStopBeforeStart, false)
            && !runningContainersOf(*found).isEmpty()) {
            // start() interrupted the stop of stray containers, which someone had started outside
            // clustd. Finish stopping them, and then call prepareStart() again.
            m_docker.stop(runningContainersOf(*found), m_startDeadline - clusterNow(),
                m_pendingCallbacks.whileOn([this](const Result<void> &) { prepareStart(); }));
            return;
        }
        const bool isProject = containerSettings().isComposeProject();
        m_alreadyRunningIds += idsOf(runningContainersOf(*found));
        const bool needsCreate = isProject && m_alreadyRunningIds.isEmpty()
            && (found->isEmpty()
                || areComposeFilesNewerThan(containerSettings().projectDirectory, *found));
        if (needsCreate && !std::exchange(m_hasTriedCreatingContainers, true)) {
            createMissingContainers();
            return;
        }
        const Containers services = withoutOneOffContainers(m_containers);
        if (services.isEmpty() || (!isProject && services.first().isAutoRemoved)) {
            finishStartOrStop(Outcome::failed(isProject
                    ? u"start: the project in %1 has no service; remedy: if the services use "
                      u"profiles, list those in .env: COMPOSE_PROFILES=..."_s.arg(
                          containerSettings().projectDirectory)
                    : u"start: there is no container %1 that can be restarted; remedy: 'docker "
                      u"create --name %1 ...'"_s.arg(containerSettings().containerName)));
            return;
        }
        disableRestartPolicies(m_containers, [this] {
            m_step = Step::AwaitingGuard;
            m_projectLock.release();
            const bool isPlanned
                = std::exchange(m_containerIdsAlreadyInFencePlan, {}) == idsOf(m_containers);
            // The containers must be in the guard's fence plan before they start. runningChanged()
            // requests a plan update, and onPlanHeld() starts them once the guard confirms it. Skip
            // the update if the plan already lists them, or if there is no guard (`clustd driver
            // test`).
            if (!isPlanned && isSignalConnected(QMetaMethod::fromSignal(&Driver::runningChanged)))
                Q_EMIT runningChanged();
            else
                startContainers();
        });
    });
}

void ContainerDriver::createMissingContainers()
{
    const Duration within = config().timeouts.start;
    const auto reconnectNetworks
        = m_pendingCallbacks.whileOn([this, within](const Result<void> &created) {
              if (created)
                  m_docker.reconnectNetworks(withoutOneOffContainers(m_containers), within,
                      m_pendingCallbacks.whileOn([this] { prepareStart(); }));
              else
                  finishStartOrStop(Outcome::failed(
                      u"start: Compose failed in %1"_s.arg(containerSettings().projectDirectory),
                      created.error().text()));
          });
    if (containerSettings().isComposeProject())
        m_docker.createMissingContainers(
            Docker::ImagePolicy::PullOrBuild, within, reconnectNetworks);
    else
        reconnectNetworks(Result<void>());
}

void ContainerDriver::disableRestartPolicies(
    const Containers &containers, const std::function<void()> &then)
{
    const Result<void> stored = m_restartPolicies.record(containers);
    Containers affected = containers;
    affected.removeIf([](const Container &one) { return one.restartPolicy == u"no"; });
    if (affected.isEmpty()) {
        then();
        return;
    }
    // A start does not overwrite policies that could not be stored. At any other time they are
    // overwritten anyway, because Docker would otherwise start the containers on a follower.
    if (!stored && m_step == Step::Preparing)
        return finishStartOrStop(Outcome::failed(stored.error().text()));
    if (!stored)
        Q_EMIT output(stored.error().text());
    m_docker.disableRestartPolicy(
        affected, m_pendingCallbacks.whileOn([this, affected, then](const Result<void> &disabled) {
            if (disabled)
                Q_EMIT output(
                    u"Docker's restart policy for %1 disabled -> clustd handles restarts"_s.arg(
                        joinContainerNames(affected)));
            else if (m_step == Step::Preparing)
                return finishStartOrStop(Outcome::failed(
                    u"cannot disable the restart policy of %1"_s.arg(joinContainerNames(affected)),
                    disabled.error().text()));
            then();
        }));
}

void ContainerDriver::onPlanHeld()
{
    if (m_step == Step::AwaitingGuard)
        startContainers();
}

void ContainerDriver::startContainers()
{
    m_step = Step::Starting;
    m_isDockerStartInFlight = true;
    const Duration left = m_startDeadline - clusterNow();
    if (containerSettings().isComposeProject() && !std::exchange(m_areServiceNetworksChecked, true)
        && mayNeedNetworkModeRepair(containerSettings().projectDirectory)) {
        m_docker.repairSharedNetworkNamespaces(withoutOneOffContainers(m_containers), left,
            m_pendingCallbacks.whileOn([this](const Result<bool> &changed) {
                if (!changed)
                    return finishStartOrStop(Outcome::failed(
                        u"start: Compose failed in %1"_s.arg(containerSettings().projectDirectory),
                        changed.error().text()));
                if (!*changed)
                    return startContainers();
                // Prepare the start again, so that the recreated containers are in the guard's
                // fence plan before they run.
                m_step = Step::Preparing;
                prepareStart();
            }));
        return;
    }
    m_docker.start(withoutOneOffContainers(m_containers), left,
        m_pendingCallbacks.whileOn([this](const Result<void> &started) {
            listContainers([this, started](const Result<Containers> &found) {
                startContainersComposeSkipped(started, found ? *found : m_containers);
            });
        }));
}

/// Starts containers that `docker compose start` skipped because they belong to another profile or
/// Compose file. Normally it starts only those with a restart policy, which the operator expects to
/// run permanently.
void ContainerDriver::startContainersComposeSkipped(
    const Result<void> &started, const Containers &found)
{
    Containers left = withoutOneOffContainers(found);
    left.removeIf([this](const Container &one) {
        return one.isRunning() || !one.isDeclaredInComposeFiles || hasRunSinceDriverStart(one);
    });
    Containers others = left;
    others.removeIf(
        [this](const Container &one) { return !m_restartPolicies.wouldRestartAfterExit(one); });
    // Start all the skipped containers if nothing would run otherwise. This happens when every
    // service belongs to an inactive Compose profile and no container has a restart policy.
    if (others.isEmpty() && std::none_of(found.begin(), found.end(), [this](const Container &one) {
            return hasRunSinceDriverStart(one);
        }))
        others = left;
    if (!containerSettings().isComposeProject() || others.isEmpty()) {
        onContainersStarted(started, found);
        return;
    }
    // Compose 1 reports an error when `docker compose start` has nothing to start. Ignore that
    // command's error if every container that it skipped is now started explicitly.
    const bool areAllSelected = others.size() == left.size();
    m_docker.startComposeServices(others, m_startDeadline - clusterNow(),
        m_pendingCallbacks.whileOn([this, started, areAllSelected](
                                       const Result<void> &explicitStart) {
            listContainers([this, all = explicitStart && !areAllSelected ? started : explicitStart](
                               const Result<Containers> &now) {
                onContainersStarted(all, now ? *now : m_containers);
            });
        }));
}

void ContainerDriver::onContainersStarted(const Result<void> &started, const Containers &found)
{
    if (started) {
        m_step = Step::AwaitingHealthCheck;
        m_isDockerStartInFlight = false;
        m_processes.setTrackedContainers(found);
        Q_EMIT runningChanged();
        handleContainerList(found);
        if (m_step == Step::AwaitingHealthCheck)
            probeUntilHealthy();
    } else if (!std::exchange(m_hasTriedCreatingContainers, true)) {
        m_step = Step::Preparing;
        // The start may have failed because the project's network was pruned. Create whatever is
        // missing, and try once more.
        createMissingContainers();
    } else {
        finishStartOrStop(Outcome::failed(
            u"start: Docker cannot start the containers"_s, started.error().text()));
    }
}

void ContainerDriver::probeUntilHealthy()
{
    if (containerSettings().healthCheck.isEmpty()) {
        finishStartOrStop(Outcome::ok());
        return;
    }
    const Duration within = config().timeouts.check;
    m_healthProbe.start(containerSettings().healthCheck, healthCheckChildSpec(), within,
        withToleratedStatus(m_pendingCallbacks.whileOn([this](const Outcome &outcome) {
            if (outcome.isOk) {
                finishStartOrStop(Outcome::ok());
                return;
            }
            m_startupCheckFailure = outcome.why;
            m_startupCheckOutput = outcome.output;
            QTimer::singleShot(kStartPollInterval, this,
                m_pendingCallbacks.whileOn([this] { probeUntilHealthy(); }));
        })));
}

bool ContainerDriver::keepRunningAfterFailedStart()
{
    if (!m_isOnlyCheckLate)
        return false;
    m_healthProbe.cutShort();
    m_step = Step::Up;
    refreshContainers();
    return true;
}

// ---- polling, aborting and fencing

void ContainerDriver::pollContainerProcesses()
{
    if (m_step == Step::Stopping) {
        const bool isKilledByFence = m_wasSigkillSent && m_killTimeout < kKillWithin;
        if (m_isDockerStartInFlight || m_isWaitingForDockerDuringStop || m_isRefreshingContainers
            || (m_processes.isAnyAlive() && !(isKilledByFence && m_processes.dismissIfExiting())))
            return;
        if (std::exchange(m_sawNewContainerDuringStop, false))
            stopNewlyStartedContainers();
        else
            finishStartOrStop(Outcome::ok());
        return;
    }
    if (deferIfPaused())
        m_projectLock.tryLock();
    else if (m_step != Step::Preparing)
        m_projectLock.release();
    const bool hasPauseEnded = !isPaused() && std::exchange(m_needsRefreshAfterPause, false);
    if ((isSupervisingContainers() && hasUnreportedExit()) || hasPauseEnded)
        refreshContainers();
}

/// Returns true if a container has ended since Docker listed it. Docker's events may be late, so
/// the container may already have been restarted or replaced.
bool ContainerDriver::hasUnreportedExit() const
{
    return std::ranges::any_of(m_containers, [this](const Container &one) {
        return one.isRunning() && !m_processes.isContainerAlive(one.id);
    });
}

void ContainerDriver::abortHealthCheck()
{
    m_pendingHealthCheck.answerLater(Outcome::failed(u"check was interrupted"_s));
}

void ContainerDriver::cutShort()
{
    abortHealthCheck();
    m_healthProbe.cutShort();
    if (!m_pendingStartOrStop.isOn() || m_isStoppingStrayContainers)
        return;
    m_docker.cancelPendingCalls();
    const QString what = m_step == Step::Stopping ? u"stop"_s : u"start"_s;
    m_pendingCallbacks.later(
        [this, what] { finishStartOrStop(Outcome::failed(what + u" was interrupted"_s)); });
}

Result<QList<QByteArray>> ContainerDriver::cgroupsToFreeze() const
{
    if (m_step != Step::Up || isStartOrRestartInFlight() || clusterNow() < m_manualChangeGraceEnd)
        return fail(ErrorCode::System, {}, u"a container is starting or stopping"_s);
    QList<QByteArray> groups = m_processes.cgroups();
    if (groups.contains(QByteArray()))
        return fail(ErrorCode::System, {}, u"a container has no cgroup (v2)"_s);
    return groups;
}

bool ContainerDriver::addFence(guard::FencePlan &plan, const Activation & /*activation*/) const
{
    if (!m_processes.addToFencePlan(plan))
        return false;
    // If this plan is built before the machine begins to start its drivers, remember which
    // containers it lists. prepareStart() can then skip updating the plan if the containers are
    // still the same.
    m_containerIdsAlreadyInFencePlan
        = m_step == Step::Down && !isAwaited() ? idsOf(m_containers) : QStringList();
    // The code below adds `docker stop` to the fence plan, which is needed only while a start is
    // imminent or in progress. Docker completes a start even if clustd dies, so a container could
    // appear after the guard has killed the known processes.
    if (m_containerIdsAlreadyInFencePlan.isEmpty() && m_step != Step::AwaitingGuard
        && !isStartOrRestartInFlight())
        return true;
    std::vector<std::string> argv{"docker", "stop", "-t", "0"};
    for (const Container &one : m_containers)
        argv.push_back(one.id.left(12).toStdString());
    std::vector<std::string> env;
    for (const QByteArray &one : dockerCommand({}).environment) {
        if (one.startsWith("DOCKER_HOST="))
            env.push_back(one.toStdString());
    }
    return plan.run({.name = config().name.toStdString(),
        .argv = argv,
        .env = env,
        .timeout = config().timeouts.stop,
        .isRequired = true});
}

} // namespace clustd::drivers
