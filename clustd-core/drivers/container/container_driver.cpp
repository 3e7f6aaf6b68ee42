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
    , m_docker(own(), this)
    , m_events(this)
    , m_policies(this->scope(), this->config().name)
    , m_lock(own(), this->scope())
    , m_action(this)
    , m_pendingReplies(this)
    , m_check(this)
    , m_probe(this)
    , m_bus(false, this)
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &ContainerDriver::pollProcesses);
    connect(&m_probe, &ServiceProbe::output, this, &Driver::checkOutput);
    connect(&m_docker, &Docker::listRetryDue, this, &ContainerDriver::refreshContainers);
    connect(&m_events, &DockerEvents::changed, this, &ContainerDriver::refreshContainers);
    connect(&m_events, &DockerEvents::createdOrStarted, this, [this] { m_hasNewContainer = true; });
    connect(&m_events, &DockerEvents::disconnected, this, [this] {
        m_manualChangeDeadline = {}; // Treat the exits as an engine failure, not a manual change.
        refreshContainers();
    });
    connect(&m_events, &DockerEvents::signalled, this, [this](const QString &id, int signal) {
        const bool isStopSignal = std::any_of(
            m_containers.begin(), m_containers.end(), [&id, signal](const Container &one) {
                return one.id == id && (signal == SIGKILL || signal == one.stopSignal);
            });
        if (isStopSignal && isServing() && !m_restartingIds.contains(id))
            m_manualChangeDeadline = clusterNow() + kContainerReplacementTimeout;
    });
    connect(&m_bus, &SystemdBus::ready, this, &ContainerDriver::makeDockerStopAfterClustd);
}

ContainerDriver::~ContainerDriver()
{
    if (!m_shouldLeaveContainersRunning)
        m_processes.kill();
}

void ContainerDriver::begin(Step step, Done done)
{
    dropPendingReplies();
    m_docker.cancel();
    m_step = step;
    m_action.begin(std::move(done));
}

void ContainerDriver::dropPendingReplies()
{
    m_pendingReplies.forget();
    abortCheck();
    m_isRefreshing = m_needsAnotherRefresh = false;
    m_isStartUnderWay = isStartUnderWay();
    m_restartingIds.clear();
}

void ContainerDriver::finish(const Outcome &outcome)
{
    const bool wasStop = m_step == Step::Stopping;
    if (wasStop || !outcome.isOk)
        dropPendingReplies();
    m_pollTimer.start(kProcessPollInterval);
    if (outcome.isOk)
        m_step = wasStop ? Step::Down : Step::Up;
    else
        m_step = std::exchange(m_isStoppingUnauthorized, false) ? Step::Down : Step::Unknown;
    m_isStoppingUnauthorized = false;
    m_action.answer(outcome);
}

void ContainerDriver::setActionTimeout(Duration within)
{
    m_action.limit(within, [this] { onTimeout(); });
}

void ContainerDriver::onTimeout()
{
    if (m_step != Step::Stopping) {
        const QString what = m_step == Step::Probing ? m_checkFailure
            : m_step == Step::AwaitingGuard ? u"the guard does not take the plan for stopping it"_s
                                            : u"Docker is still at work"_s;
        finish(Outcome::failed(
            u"start took longer than %1: %2"_s.arg(spanText(config().timeouts.start), what),
            m_checkOutput));
        return;
    }
    if (!std::exchange(m_isKilling, true)) {
        if (m_processes.isAnyAlive())
            Q_EMIT output(u"%1 not stopped yet -> SIGKILL"_s.arg(
                joinContainerNames(runningContainersOf(m_containers))));
        m_processes.kill();
        setActionTimeout(m_killTimeout);
        return;
    }
    finish(Outcome::failed(m_processes.isAnyAlive()
            ? u"processes of its containers survived SIGKILL"_s
            : u"Docker does not respond, and may still start a container"_s));
}

// ---- start

void ContainerDriver::start(const Activation &activation, Done done)
{
    m_mustStopBeforeStart = std::exchange(m_isStoppingUnauthorized, false);
    begin(Step::Preparing, std::move(done));
    m_activation = activation;
    m_hasTriedCreatingContainers = m_areNetworksChecked = false;
    m_restartCounts.clear();
    m_alreadyRunningIds.clear();
    m_manualChangeDeadline = {};
    m_checkFailure.clear();
    m_checkOutput.clear();
    m_startedAt = QDateTime::currentDateTimeUtc();
    m_startDeadline = clusterNow() + config().timeouts.start;
    setActionTimeout(config().timeouts.start);
    m_events.open();
    // INVOCATION_ID is set if clustd runs as a systemd service.
    if (qEnvironmentVariableIsSet("INVOCATION_ID"))
        m_bus.open();
    // Read the Compose version unless a preflight check has already done so. An error is ignored
    // here, because the start itself reports a broken Compose.
    if (m_docker.needsComposeVersion())
        m_docker.askComposeVersion(
            m_pendingReplies.whileOn([this](const Result<void> &) { prepareStart(); }));
    else
        prepareStart();
}

/// Makes systemd stop Docker only after clustd at shutdown. After=docker.service in clustd's unit
/// would do the same, but a Docker engine that hangs at boot would then keep clustd from starting.
void ContainerDriver::makeDockerStopAfterClustd()
{
    findShutdownOrder(m_bus, orderingSlice(u"%1-%2"_s.arg(scope().cluster, config().name)),
        {u"docker.service"_s}, [this](const QStringList &command) {
            auto *run = new CommandRun(this);
            ChildSpec spec;
            spec.argv = command;
            spec.environment = inheritedEnvironment();
            run->start(spec, u"start"_s, {kEngineRestartTimeout, Duration::zero(), kKillWithin},
                [run](const Outcome &) { run->deleteLater(); });
        });
}

void ContainerDriver::list(const Docker::ListCallback &then)
{
    m_docker.setTimeout(config().timeouts.check);
    m_docker.list(m_policies.containerIds(), m_pendingReplies.whileOn(then));
}

void ContainerDriver::prepareStart()
{
    const Instant since = m_startDeadline - config().timeouts.start;
    if (!m_lock.tryLock()
        && clusterNow() < since + std::min(kProjectLockTimeout, config().timeouts.start / 2)) {
        QTimer::singleShot(
            kStartPollInterval, this, m_pendingReplies.whileOn([this] { prepareStart(); }));
        return;
    }
    list([this, since](const Result<Containers> &found) {
        if (!found) {
            if (clusterNow() < since + kEngineRestartTimeout)
                QTimer::singleShot(kDockerRetryInterval, this,
                    m_pendingReplies.whileOn([this] { prepareStart(); }));
            else
                finish(Outcome::failed(
                    u"start: Docker does not respond; remedy: 'systemctl start docker'"_s,
                    found.error().text()));
            return;
        }
        m_containers = *found;
        if (std::exchange(m_mustStopBeforeStart, false) && !runningContainersOf(*found).isEmpty()) {
            // The driver was still stopping containers that someone had started without clustd.
            // Complete that stop first, and then prepare the start again.
            m_docker.stop(runningContainersOf(*found), m_startDeadline - clusterNow(),
                m_pendingReplies.whileOn([this](const Result<void> &) { prepareStart(); }));
            return;
        }
        const bool isProject = own().isComposeProject();
        m_alreadyRunningIds += idsOf(runningContainersOf(*found));
        const bool needsCreate = isProject && m_alreadyRunningIds.isEmpty()
            && (found->isEmpty() || areProjectFilesNewer(own().projectDirectory, *found));
        if (needsCreate && !std::exchange(m_hasTriedCreatingContainers, true)) {
            create();
            return;
        }
        const Containers services = withoutOneOffContainers(m_containers);
        if (services.isEmpty() || (!isProject && services.first().isAutoRemoved)) {
            finish(Outcome::failed(isProject
                    ? u"start: the project in %1 has no service; remedy: if they belong to "
                      u"profiles, name those in its .env: COMPOSE_PROFILES=..."_s.arg(
                          own().projectDirectory)
                    : u"start: there is no container %1 that can be started again; remedy: "
                      u"'docker create --name %1 ...'"_s.arg(own().containerName)));
            return;
        }
        disableRestartPolicies(m_containers, [this] {
            m_step = Step::AwaitingGuard;
            m_lock.release();
            const bool isPlanned = std::exchange(m_idsInFirstFencePlan, {}) == idsOf(m_containers);
            // Add the containers to the guard's fence plan before they start. Start them at once if
            // the plan already lists them, or if there is no guard: `clustd driver test` leaves the
            // signal unconnected.
            if (!isPlanned && isSignalConnected(QMetaMethod::fromSignal(&Driver::runningChanged)))
                Q_EMIT runningChanged();
            else
                startAll();
        });
    });
}

void ContainerDriver::create()
{
    const Duration within = config().timeouts.start;
    const auto reconnectNetworks
        = m_pendingReplies.whileOn([this, within](const Result<void> &created) {
              if (created)
                  m_docker.reconnectNetworks(withoutOneOffContainers(m_containers), within,
                      m_pendingReplies.whileOn([this] { prepareStart(); }));
              else
                  finish(Outcome::failed(u"start: Compose refuses %1"_s.arg(own().projectDirectory),
                      created.error().text()));
          });
    if (own().isComposeProject())
        m_docker.create(Docker::ImagePolicy::PullOrBuild, within, reconnectNetworks);
    else
        reconnectNetworks(Result<void>());
}

void ContainerDriver::disableRestartPolicies(
    const Containers &containers, const std::function<void()> &then)
{
    m_policies.record(containers);
    Containers affected = containers;
    affected.removeIf([](const Container &one) { return one.restartPolicy == u"no"; });
    if (affected.isEmpty()) {
        then();
        return;
    }
    m_docker.disableRestartPolicy(
        affected, m_pendingReplies.whileOn([this, affected, then](const Result<void> &disabled) {
            if (disabled)
                Q_EMIT output(u"restart policy of %1 taken off -> clustd restarts them"_s.arg(
                    joinContainerNames(affected)));
            else if (m_step == Step::Preparing)
                return finish(Outcome::failed(u"the restart policy of %1 cannot be taken off"_s.arg(
                                                  joinContainerNames(affected)),
                    disabled.error().text()));
            then();
        }));
}

void ContainerDriver::onPlanHeld()
{
    if (m_step == Step::AwaitingGuard)
        startAll();
}

void ContainerDriver::startAll()
{
    m_step = Step::Starting;
    m_isStartUnderWay = true;
    const Duration left = m_startDeadline - clusterNow();
    if (own().isComposeProject() && !std::exchange(m_areNetworksChecked, true)
        && mayHaveServiceNetworks(own().projectDirectory)) {
        m_docker.joinServiceNetworks(withoutOneOffContainers(m_containers), left,
            m_pendingReplies.whileOn([this](const Result<bool> &changed) {
                if (!changed)
                    return finish(
                        Outcome::failed(u"start: Compose refuses %1"_s.arg(own().projectDirectory),
                            changed.error().text()));
                if (!*changed)
                    return startAll();
                // Prepare the start again, so that the recreated containers are in the guard's
                // fence plan before they run.
                m_step = Step::Preparing;
                prepareStart();
            }));
        return;
    }
    m_docker.start(withoutOneOffContainers(m_containers), left,
        m_pendingReplies.whileOn([this](const Result<void> &started) {
            list([this, started](const Result<Containers> &found) {
                startRemainingContainers(started, found ? *found : m_containers);
            });
        }));
}

/// Starts the containers that `docker compose start` skipped, because an operator created them with
/// another profile or Compose file. It normally selects only containers with a restart policy:
/// without clustd, Docker would have started those itself.
void ContainerDriver::startRemainingContainers(const Result<void> &started, const Containers &found)
{
    Containers left = withoutOneOffContainers(found);
    left.removeIf([this](const Container &one) {
        return one.isRunning() || !one.isDeclaredInComposeFiles || hasBeenStarted(one);
    });
    Containers others = left;
    others.removeIf([this](const Container &one) { return !m_policies.wouldRestart(one); });
    // If Compose started nothing because every service belongs to a profile, start all existing
    // containers.
    if (others.isEmpty() && std::none_of(found.begin(), found.end(), [this](const Container &one) {
            return hasBeenStarted(one);
        }))
        others = left;
    if (!own().isComposeProject() || others.isEmpty()) {
        onStarted(started, found);
        return;
    }
    // If all remaining containers are started explicitly here, ignore the result of the earlier
    // `docker compose start`. Compose 1 reports a failure when it has nothing to start.
    const bool areAllSelected = others.size() == left.size();
    m_docker.startExplicitly(others, m_startDeadline - clusterNow(),
        m_pendingReplies.whileOn([this, started, areAllSelected](
                                     const Result<void> &explicitStart) {
            list([this, all = explicitStart && !areAllSelected ? started : explicitStart](
                     const Result<Containers> &now) { onStarted(all, now ? *now : m_containers); });
        }));
}

void ContainerDriver::onStarted(const Result<void> &started, const Containers &found)
{
    if (started) {
        m_step = Step::Probing;
        m_isStartUnderWay = false;
        m_processes.setTrackedContainers(found);
        Q_EMIT runningChanged();
        handleContainerList(found);
        if (m_step == Step::Probing)
            probe();
    } else if (!std::exchange(m_hasTriedCreatingContainers, true)) {
        m_step = Step::Preparing;
        // The start may have failed because the project's network was pruned. Create whatever is
        // missing, and try once more.
        create();
    } else {
        finish(Outcome::failed(u"start: Docker cannot start it"_s, started.error().text()));
    }
}

void ContainerDriver::probe()
{
    if (own().check.isEmpty()) {
        finish(Outcome::ok());
        return;
    }
    const Duration within = config().timeouts.check;
    m_probe.start(
        own().check, checkSpec(), within, m_pendingReplies.whileOn([this](const Outcome &outcome) {
            if (outcome.isOk) {
                finish(Outcome::ok());
                return;
            }
            m_checkFailure = outcome.why;
            m_checkOutput = outcome.output;
            QTimer::singleShot(
                kStartPollInterval, this, m_pendingReplies.whileOn([this] { probe(); }));
        }));
}

// ---- polling, aborting and fencing

void ContainerDriver::pollProcesses()
{
    if (m_step == Step::Stopping) {
        if (m_isStartUnderWay || m_isStopListPending || m_isRefreshing || m_processes.isAnyAlive())
            return;
        if (std::exchange(m_hasNewContainer, false))
            stopNewlyStartedContainers();
        else
            finish(Outcome::ok());
        return;
    }
    if (isPaused())
        m_lock.tryLock();
    else if (m_step != Step::Preparing)
        m_lock.release();
    const bool wasPaused = std::exchange(m_wasPaused, isPaused());
    const bool hasEnded
        = std::any_of(m_containers.begin(), m_containers.end(), [this](const Container &one) {
              return one.isRunning() && !m_processes.isContainerAlive(one.id);
          });
    if ((isServing() && hasEnded) || (wasPaused && !isPaused()))
        refreshContainers();
}

void ContainerDriver::abortCheck()
{
    m_check.answerLater(Outcome::failed(u"check was interrupted"_s));
}

void ContainerDriver::cutShort()
{
    abortCheck();
    m_probe.cutShort();
    if (!m_action.isOn() || m_isStoppingUnauthorized)
        return;
    m_docker.cancel();
    const QString what = m_step == Step::Stopping ? u"stop"_s : u"start"_s;
    m_pendingReplies.later([this, what] { finish(Outcome::failed(what + u" was interrupted"_s)); });
}

Result<QList<QByteArray>> ContainerDriver::cgroupsToFreeze() const
{
    if (m_step != Step::Up || isStartUnderWay() || clusterNow() < m_manualChangeDeadline)
        return fail(ErrorCode::System, {}, u"a container is starting or stopping"_s);
    const QList<QByteArray> groups = m_processes.cgroups();
    if (groups.contains(QByteArray()))
        return fail(ErrorCode::System, {}, u"a container has no cgroup (v2)"_s);
    return groups;
}

bool ContainerDriver::addFence(guard::FencePlan &plan, const Activation & /*activation*/) const
{
    if (!m_processes.addToFencePlan(plan))
        return false;
    // Record the containers in the tenure's first fence plan, so that the start can skip a second
    // update of the plan. That first plan is built while the driver is stopped and not yet queued
    // to start.
    m_idsInFirstFencePlan
        = m_step == Step::Down && !isAwaited() ? idsOf(m_containers) : QStringList();
    // Add `docker stop` to the fence plan only while a start is imminent or in progress. Docker
    // completes an accepted start even if clustd dies, so killing the known processes would not be
    // enough.
    if (m_idsInFirstFencePlan.isEmpty() && m_step != Step::AwaitingGuard && !isStartUnderWay())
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
