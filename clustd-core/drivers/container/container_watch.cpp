#include "drivers/container/container_driver.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/processes/command_environment.h"
#include "util/clock.h"

#include <QFile>

#include <algorithm>
#include <utility>

// What becomes of the containers.

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kFirstRestartPause = 100ms; ///< As Docker does it
constexpr int kDoublingsMost = 7;
constexpr qint64 kWellAfter = 10; ///< Seconds. After such a run, the pauses begin anew

} // namespace

void ContainerDriver::look()
{
    if (m_isLooking) {
        m_looksAgain = true;
        return;
    }
    if (!isServing() && m_step != Step::Down && m_step != Step::Ended)
        return;
    m_isLooking = true;
    list([this](const Result<Containers> &found) {
        m_isLooking = false;
        if (found)
            onLooked(*found);
        else if (isServing() && !m_processes.isAnyLeft())
            sayEnded(u"its containers have ended, and Docker does not respond"_s);
        if (std::exchange(m_looksAgain, false))
            look();
    });
}

void ContainerDriver::onLooked(const Containers &containers)
{
    m_containers = containers;
    const bool isNews = m_processes.take(containers);
    const Containers running = runningOf(containers);
    if (isServing()) {
        if (isNews)
            Q_EMIT runningChanged();
        takePoliciesOff(containers, [this] { mend(); }); // Of those that somebody has replaced.
    } else if (m_step == Step::Ended && !running.isEmpty() && !isAnyMissing()) {
        m_step = Step::Up;
        Q_EMIT runningChanged();
        Q_EMIT revived();
        takePoliciesOff(containers, [] {});
    } else if (m_step == Step::Down && !isPaused()) {
        takePoliciesOff(containers, [this, running] {
            if (!running.isEmpty())
                stopIntruder(running);
        });
    }
}

Containers ContainerDriver::endedOnes() const
{
    Containers ended = servicesOf(m_containers);
    ended.removeIf([this](const Container &one) {
        return one.isRunning() || !hasBeenStarted(one) || m_restarting.contains(one.id);
    });
    return ended;
}

/// Of those that have ended, one has not done its work.
bool ContainerDriver::isAnyMissing() const
{
    const Containers ended = endedOnes();
    return std::any_of(ended.begin(), ended.end(),
        [this](const Container &one) { return one.exitCode != 0 || m_policies.isRestarted(one); });
}

/// Does for each container that has ended what its `restart:` says, but in a pause nothing.
void ContainerDriver::mend()
{
    const Containers ended = endedOnes();
    const bool isAnyRunning = !runningOf(m_containers).isEmpty();
    const Duration byHand = m_byHandUntil - clusterNow();
    if (byHand > Duration::zero() && (!ended.isEmpty() || !isAnyRunning)) {
        QTimer::singleShot(timerSpan(byHand), this, m_asked.whileOn([this] { look(); }));
        return;
    }
    for (const Container &one : ended) {
        const QString what = u"%1 ended with exit code %2"_s.arg(one.name).arg(one.exitCode);
        if (m_policies.isRestarted(one) && !isPaused()) {
            if (!restart(one, what))
                return;
        } else if (one.exitCode != 0) {
            sayEnded(what);
            return;
        }
    }
    Containers stranded = strandedOf(m_containers);
    stranded.removeIf([this](const Container &one) { return m_restarting.contains(one.id); });
    if (!stranded.isEmpty() && !isPaused())
        restartStranded(stranded);
    if (!isAnyRunning && m_restarting.isEmpty())
        sayEnded(
            ended.isEmpty() ? u"its containers are gone"_s : u"%1 ended"_s.arg(namesOf(ended)));
}

/// While a project starts, its containers may wait for each other by failing: then they are not
/// counted.
/// @return false: it has failed too often
bool ContainerDriver::restart(const Container &container, const QString &what)
{
    const RestartLimit &limit = config().restarts;
    const Instant now = clusterNow();
    QString count;
    if (now >= m_startUntil) {
        m_restartedAt.removeIf([&](Instant at) { return now - at >= limit.within; });
        if (m_restartedAt.size() >= limit.count) {
            sayEnded(u"%1, more than %2 times within %3"_s.arg(what)
                         .arg(limit.count)
                         .arg(spanText(limit.within)));
            return false;
        }
        m_restartedAt += now;
        count = u" (%1 of %2 within %3)"_s.arg(m_restartedAt.size())
                    .arg(limit.count)
                    .arg(spanText(limit.within));
    }
    Q_EMIT output(u"%1 -> started again%2"_s.arg(what, count));
    if (container.startedAt.secsTo(QDateTime::currentDateTimeUtc()) >= kWellAfter)
        m_tries.remove(container.id);
    int &tries = m_tries[container.id];
    const std::chrono::milliseconds pause
        = kFirstRestartPause * (1 << std::min(tries++, kDoublingsMost));
    m_restarting += container.id;
    Q_EMIT runningChanged(); // Before the pause is over, the guard knows of the start.
    QTimer::singleShot(pause, this, m_asked.whileOn([this, container] {
        // After a suspension the container is killed without a lease, and before its stop begins.
        if (!m_activation.isLeaseHeld(clusterNow()))
            return onRestarted({container.id});
        m_docker.startAgain(container, config().timeouts.start,
            m_asked.whileOn(
                [this, id = container.id](const Result<void> &) { onRestarted({id}); }));
    }));
    return true;
}

/// They share the network of another one, and still have that of its former run, which leads
/// nowhere.
void ContainerDriver::restartStranded(const Containers &stranded)
{
    Q_EMIT output(
        u"%1 shares the network of another container, which was started again -> restarted, too"_s
            .arg(namesOf(stranded)));
    const QStringList ids = idsOf(stranded);
    m_restarting += QSet<QString>(ids.begin(), ids.end());
    Q_EMIT runningChanged();
    m_docker.restart(stranded, stopWithin() + config().timeouts.start,
        m_asked.whileOn([this, ids](const Result<void> &) { onRestarted(ids); }));
}

void ContainerDriver::onRestarted(const QStringList &ids)
{
    list([this, ids](const Result<Containers> &found) {
        if (found)
            m_processes.take(*found);
        m_restarting -= QSet<QString>(ids.begin(), ids.end());
        Q_EMIT runningChanged();
        if (found)
            onLooked(*found);
        else
            look();
    });
}

void ContainerDriver::sayEnded(const QString &why)
{
    if (m_action.isOn()) {
        finish(Outcome::failed(u"start: "_s + why));
        return;
    }
    m_step = Step::Ended;
    Q_EMIT ended(why);
}

void ContainerDriver::stopIntruder(const Containers &running)
{
    const QString what
        = u"%1 was started here by somebody else, although it must not run"_s.arg(namesOf(running));
    beginStop(stopWithin(), kKillWithin, [this, what](const Outcome &outcome) {
        Q_EMIT intruderStopped(outcome.isOk ? what + u" -> stopped"_s
                                            : what + u"; it does not stop: "_s + outcome.why);
    });
    m_isIntruder = true;
    stopThose(running);
}

// ---- check

void ContainerDriver::check(const Activation &activation, Done done)
{
    m_activation = activation;
    m_check.begin(std::move(done));
    list([this](const Result<Containers> &found) {
        // Whether they live the kernel tells.
        const Containers known = found ? *found : m_containers;
        const auto unhealthy = std::find_if(known.begin(), known.end(),
            [](const Container &one) { return one.isRunning() && one.health == u"unhealthy"; });
        if (unhealthy != known.end())
            m_check.answer(
                Outcome::failed(unhealthy->name + u" is unhealthy"_s, unhealthy->healthOutput));
        else if (own().check.isEmpty())
            m_check.answer(Outcome::ok());
        else
            m_probe.start(own().check, checkSpec(), config().timeouts.check, m_check.answerer());
    });
}

ChildSpec ContainerDriver::checkSpec() const
{
    ChildSpec spec;
    spec.environment = withEnvironment(inheritedEnvironment(),
        commandEnvironment(
            scope(), config().name, {}, "check", m_activation, config().timeouts.check));
    spec.folder = QFile::encodeName(scope().folder);
    return spec;
}

} // namespace clustd::drivers
