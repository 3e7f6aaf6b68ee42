// Do the container driver's rules keep their promises against a model of Docker and Compose, with
// lost events, late replies, a hung engine, and updates that succeed, fail or are interrupted?
// Other programs act too: an updater, a healer, a pruner and a one-off job.

#include "drivers/container/rules/container_rules.h"
#include "drivers/container/rules/mutation.h"
#include "unit/drivers/container/docker_model.h"

#include <array>

using namespace clustd;
using namespace clustd::drivers;
using namespace clustd::drivers::container_rules;
using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// Stands in for ContainerDriver, and records what the rules report.
class ModelDriver
{
public:
    ModelDriver(ModelWorld &world, DockerModel &docker)
        : m_world(world)
        , m_docker(docker)
        , m_eventPercent(int(world.below(3)) * 50)
    {
        docker.onEvent = [this] {
            if (m_world.chance(m_eventPercent))
                m_world.after(m_world.delay(20ms, 3s), [this] {
                    m_rules.requestList();
                    advance();
                });
        };
    }

    [[nodiscard]] Goal goal() const { return m_rules.state().wanted.goal; }
    [[nodiscard]] bool hasEnded() const { return m_hasEnded; }
    [[nodiscard]] bool isOk() const
    {
        return goal() == Goal::KeepUp
            && alarmText(m_rules.state(), facts(), m_world.now()).isEmpty();
    }
    [[nodiscard]] QString endReason() const { return m_endReason; }
    /// Checks the health every ten seconds, as the driver chain does.
    void runChecks()
    {
        const bool isHealthy = unhealthyContainers(m_rules.state()).isEmpty();
        const Outcome outcome = isHealthy ? Outcome::ok() : Outcome::failed(u"unhealthy"_s);
        if (goal() == Goal::KeepUp && !m_rules.recordCheck(outcome, facts(), m_world.now()).isOk)
            m_hasEnded = true;
        m_world.after(10s, [this] { runChecks(); });
    }
    /// Blocks the driver, as a suspension does. Returns true if a container has ended it early.
    bool suspendFor(Duration span)
    {
        m_isSuspended = true;
        for (Duration waited{}; waited < span && m_isSuspended; waited += 250ms) {
            m_world.runFor(250ms);
            track(m_docker.containers());
            m_isSuspended = !hasUnlistedStart(m_rules.state(), facts());
        }
        return !std::exchange(m_isSuspended, false);
    }
    void beginStart()
    {
        m_rules.start(m_world.now());
        beginCommand();
    }
    bool start()
    {
        beginStart();
        return awaitReport();
    }
    bool stop(StopKind kind)
    {
        m_rules.stop(kind, kind == StopKind::Graceful ? 30s : 100ms, 5s, m_world.now());
        beginCommand();
        return awaitReport();
    }

private:
    void beginCommand()
    {
        m_report.reset();
        m_plannedIds.clear();
        m_docker.cancelDriverCommands();
        advance();
    }
    bool awaitReport()
    {
        for (int second = 0; second < 125 && !m_report; ++second)
            m_world.runFor(1s);
        m_world.require(m_report.has_value(), "every command is answered in time");
        return m_report == Action::ReportSuccess;
    }

    [[nodiscard]] Facts facts() const
    {
        Facts known;
        for (const Container &one : m_docker.containers()) {
            if (one.isRunning() && m_tracked.contains(one.pid))
                known.aliveIds += one.id;
        }
        known.findsUnlisted = true;
        known.startTimeout = 2min;
        known.stopTimeout = 30s;
        return known;
    }
    void track(const Containers &containers)
    {
        for (const Container &one : containers)
            m_tracked += one.pid;
    }

    void advance()
    {
        for (int step = 0; m_world.violation().empty() && !m_isSuspended; ++step) {
            m_world.require(step < 20, "the rules come to rest");
            if (needsUnlistedContainers(m_rules.state(), !facts().aliveIds.isEmpty()))
                track(m_docker.containers());
            const Decision decision = m_rules.next(facts(), m_world.now());
            if (decision.action == Action::Wait)
                break;
            m_world.trace("action", int(decision.action), decision.text.toStdString());
            execute(decision);
        }
        // A late timer is harmless, and keeps the test short.
        m_world.after(std::max<Duration>(decisionInterval(m_rules.state()), 200ms),
            [this, timer = ++m_timer] {
                if (timer == m_timer)
                    advance();
            });
    }

    void whenAwake(Duration delay, const ModelWorld::Task &task)
    {
        m_world.after(delay, [=, this] { m_isSuspended ? whenAwake(250ms, task) : task(); });
    }

    void execute(const Decision &decision)
    {
        const Action action = decision.action;
        const QStringList ids = decision.ids;
        const auto deliver = [this, action, id = m_rules.state().requests[action].id](
                                 Duration delay, const ModelWorld::Task &record) {
            whenAwake(delay, [=, this] {
                if (!m_rules.isAwaited(action, id))
                    return;
                record();
                advance();
            });
        };
        const Duration latency = m_world.delay(100ms, 1s);
        const auto replyAfter = [=, this](Duration delay, bool isOk) {
            deliver(delay, [=, this] {
                m_rules.recordReply(
                    action, {isOk, isOk ? QString() : u"refused"_s, {}}, m_world.now());
            });
        };
        const auto reply = [=](bool isOk) { replyAfter(latency, isOk); };
        switch (action) {
        case Action::List:
            replyAfter(5s, false);
            return m_docker.serve([=, this] {
                deliver(latency, [this, found = m_docker.inspect()] {
                    track(found);
                    m_rules.recordList(found, facts(), m_world.now());
                });
            });
        case Action::ReadServices:
            return deliver(latency, [this, declared = m_docker.declarations()] {
                m_rules.recordServices(declared, m_world.now());
            });
        case Action::DisablePolicies:
            return m_docker.serve([=, this] { reply(m_docker.disablePolicies(ids)); });
        case Action::Create:
            return m_docker.serve([=, this] {
                m_docker.createMissing();
                reply(true);
            });
        case Action::PublishPlan:
            m_plannedIds = idsOf(m_rules.state().containers);
            return reply(true);
        case Action::StartProject:
        case Action::StartServices:
            m_world.require(idSet(m_plannedIds).contains(idSet(ids)), "the guard knows first");
            return m_docker.composeStartForDriver(reply);
        case Action::Restart:
            m_world.require(mayDockerStartContainer(m_rules.state()), "the guard knows first");
            return m_docker.serve([=, this] {
                m_world.require(!m_docker.isHeldBack(ids.first()), "Compose decides the order");
                reply(m_docker.start(ids.first()));
            });
        case Action::Stop:
            return m_docker.serve([=, this, kind = m_rules.state().wanted.stopKind] {
                m_docker.stop(ids, kind == StopKind::Fence ? 0s : m_docker.stopDuration,
                    [=] { reply(true); });
            });
        case Action::Kill:
            return m_docker.kill(facts().aliveIds);
        case Action::ReportSuccess:
            if (goal() == Goal::KeepDown)
                m_world.require(m_docker.isDown(), "nothing runs or comes back after a stop");
            [[fallthrough]];
        case Action::ReportFailure:
            m_report = m_report.value_or(action);
            return m_docker.cancelDriverCommands();
        case Action::ReportEnded:
            m_hasEnded = true;
            m_endReason = decision.text;
            return;
        case Action::Wait:
        case Action::RepairNetworkMode:
        case Action::RunCheck:
        case Action::Terminate:
        case Action::Supervise:
        case Action::StopStrays:
        case Action::ReportRevived:
            return;
        }
    }

    ModelWorld &m_world;
    DockerModel &m_docker;
    const int m_eventPercent;
    ContainerRules m_rules;
    QSet<pid_t> m_tracked;
    QStringList m_plannedIds;
    std::optional<Action> m_report;
    bool m_hasEnded = false;
    QString m_endReason;
    bool m_isSuspended = false;
    int m_timer = 0;
};

/// A master that serves, followed by one of several stories.
struct Story
{
    ModelWorld &world;
    DockerModel docker{world};
    ModelDriver driver{world, docker};
    Instant servedAt{};
    QString webId = {};

    void watchAsClient()
    {
        // The first run of a new container looks like a recovery, even if it then crashes.
        const Container web = containerWithId(docker.containers(), docker.idOf(u"web"_s));
        const bool isNew = web.startedAt.isValid() && std::exchange(webId, web.id) != web.id;
        if (docker.isServing() || isNew)
            servedAt = world.now();
        world.require(
            world.now() < servedAt + 30s || !driver.isOk(), "an outage of 30 s is not OK");
        world.after(1s, [this] { watchAsClient(); });
    }

    void begin()
    {
        if (world.chance(50))
            docker.webHealthDelay = 0s;
        driver.runChecks();
        if (world.chance(50)) {
            docker.up({});
            world.runFor(30s);
        }
        world.require(driver.start(), "a sound project starts");
        world.require(docker.migrations == 1, "a finished job does not run again");
        world.runFor(5s + world.upTo(world.chance(30) ? 150s : 10s));
        watchAsClient();
    }

    void update()
    {
        if (world.chance(30))
            return docker.down([this] { world.after(world.upTo(20s), [this] { docker.up({}); }); });
        docker.up(world.chance(50) ? docker.services : QStringList{u"migrate"_s});
    }

    void goodUpdate()
    {
        docker.migrationDuration = world.upTo(world.chance(30) ? 5min : 20s);
        docker.healthDelay = world.upTo(world.chance(30) ? 90s : 5s);
        update();
        world.runFor(docker.migrationDuration + docker.healthDelay + 80s);
        world.require(!driver.hasEnded() && driver.isOk() && docker.isServing(),
            "a good update is no failure");
    }

    void expectFailure(Duration within)
    {
        for (Duration waited{}; waited < within && !driver.hasEnded(); waited += 1s)
            world.runFor(1s);
        world.require(driver.hasEnded(), "a lasting fault is reported");
        world.require(driver.stop(StopKind::Graceful), "a stop succeeds");
    }

    void failedUpdate()
    {
        docker.defect = DockerModel::Defect(1 + world.below(3));
        if (world.chance(10)) {
            docker.defect = DockerModel::Defect::MigrationFails;
            docker.migrationDuration = 24h;
        }
        update();
        expectFailure(docker.migrationDuration > 1h ? 32min : 6min);
        world.require(!driver.start(), "a broken project does not start");
    }

    void removal()
    {
        const bool isIntended = world.chance(30);
        if (isIntended)
            docker.services.removeAll(u"web"_s);
        docker.remove(docker.idOf(u"web"_s));
        if (isIntended) {
            docker.remove(docker.idOf(u"migrate"_s));
            docker.services += u"added"_s;
            world.runFor(70s);
            return world.require(driver.isOk(), "only the declared project must run");
        }
        expectFailure(70s);
        servedAt = world.now();
        world.require(driver.start(), "a start creates what is missing");
    }

    void lostReplica()
    {
        docker.addWebReplica();
        world.runFor(20s);
        docker.remove(docker.idOf(u"web"_s));
        expectFailure(70s);
    }

    void exit()
    {
        const QStringList ids = idsOf(runningContainersOf(docker.containers()));
        for (const QString &id : ids) {
            if (world.chance(50))
                docker.kill({id});
            else
                docker.stop({id}, 1ms, [] {});
        }
        world.runFor(70s);
        world.require(!driver.hasEnded() && docker.isServing(), "the restart policy is applied");
    }

    void interruption()
    {
        if (world.chance(70)) {
            update();
        } else {
            driver.stop(StopKind::Graceful);
            driver.beginStart();
        }
        world.runFor(world.upTo(3 * docker.stopDuration + 6s));
        const bool hangs = world.chance(30);
        if (hangs)
            docker.hang(world.upTo(50s));
        const bool hasStopped
            = driver.stop(world.chance(70) ? StopKind::Fence : StopKind::Graceful);
        world.require(hasStopped || hangs, "a stop succeeds");
        world.runFor(50s);
        world.require(hasStopped || driver.stop(StopKind::Sweep), "a stop succeeds");
        world.runFor(80s);
        world.require(docker.isDown(), "an interrupted update leaves nothing running");
    }

    void quickReplacement()
    {
        docker.remove(docker.idOf(u"web"_s));
        docker.createMissing();
        docker.start(docker.idOf(u"web"_s));
        world.runFor(world.upTo(500ms));
        world.require(driver.stop(StopKind::Fence), "a stop succeeds");
    }

    void strayAfterHang()
    {
        world.runFor(15s);
        docker.hang(60s);
        world.require(driver.stop(StopKind::Fence), "a fence needs no Docker");
        world.runFor(90s);
        docker.start(docker.idOf(u"db"_s));
        world.runFor(30s);
        world.require(docker.isDown(), "a stray container is stopped");
    }

    void strayOnFollower()
    {
        world.require(driver.stop(StopKind::Graceful), "a stop succeeds");
        world.runFor(world.upTo(100s));
        docker.runOneOff(1500ms,
            [this](bool hasFinished) { world.require(!hasFinished, "a stray is killed at once"); });
        world.runFor(5s);
    }

    void strayDuringSuspension()
    {
        world.runFor(30s);
        world.require(!driver.suspendFor(world.upTo(10s)), "an untouched project stays suspended");
        docker.runOneOff(1h, [](bool) {});
        world.require(driver.suspendFor(250ms), "a stray ends the suspension at once");
        world.require(driver.stop(StopKind::Fence), "a stop succeeds");
    }

    void expectNoFailure(Duration span, std::string_view promise)
    {
        world.runFor(span);
        world.require(!driver.hasEnded() && driver.isOk() && docker.isServing(), promise);
    }

    void updater()
    {
        docker.replaceByCopy(u"web"_s);
        world.runFor(25s + world.upTo(150s));
        docker.quit(docker.idOf(u"web"_s));
        expectNoFailure(30s, "the policy of the file outlasts an updater");
    }

    /// The healer restarts `web` once while it works, so that it comes before the driver's check.
    void healer()
    {
        docker.webHealthDelay = 0s;
        docker.restart(docker.idOf(u"web"_s));
        world.runFor(world.upTo(20s));
        docker.runHealer();
        if (world.chance(30))
            return expectNoFailure(150s, "the restart of a healthy container is no failure");
        docker.isWebSick = true;
        servedAt = world.now() + 30s; // Docker's health check needs this time to notice.
        for (int second = 0; second < 80 && !driver.hasEnded(); ++second)
            world.runFor(1s);
        world.require(driver.hasEnded(), "a healer does not prevent the failover");
    }

    /// Compose restarts `web`, which is slow to pass its health check, after a long migration.
    void updateOfDependency()
    {
        docker.migrationDuration = 2min + world.upTo(1min);
        docker.webHealthDelay = 100s;
        docker.restart(docker.idOf(u"web"_s));
        world.runFor(15s);
        docker.up({u"migrate"_s});
        expectNoFailure(6min, "a restart by Compose is no healing");
    }

    void pruner()
    {
        docker.isMigrationAwaited = world.chance(50);
        docker.migrationDuration = 15s;
        docker.up({u"migrate"_s});
        // Unless the files call it a job, the driver must have seen that it has finished.
        while ((docker.migrations < 2 || !docker.isServing()) && world.violation().empty())
            world.runFor(100ms);
        world.runFor(docker.isMigrationAwaited ? world.upTo(1s) : 15s);
        docker.prune();
        expectNoFailure(90s, "a finished job may be pruned");
        world.require(docker.migrations == 2, "a finished job does not run again");
    }

    void oneOffJob()
    {
        docker.runOneOff(world.upTo(3min),
            [this](bool hasFinished) { world.require(hasFinished, "a one-off job may finish"); });
        expectNoFailure(200s, "a one-off job is no failure");
    }

    void workersQuitTogether()
    {
        for (int replica = 0; replica < 3; ++replica)
            docker.addWebReplica();
        world.runFor(150s);
        for (const QString &id : idsOf(containersOf(docker.containers(), u"web"_s)))
            docker.quit(id);
        expectNoFailure(40s, "each container has its own restart limit");
    }

    void fullDisk()
    {
        docker.isDiskFull = true;
        docker.kill({docker.idOf(u"web"_s)});
        expectFailure(70s);
        world.require(driver.endReason().endsWith(u"refused"), "a failed start is quoted");
    }
};

void play(ModelWorld &world)
{
    const std::array stories{&Story::goodUpdate, &Story::failedUpdate, &Story::removal,
        &Story::lostReplica, &Story::exit, &Story::interruption, &Story::quickReplacement,
        &Story::strayAfterHang, &Story::strayOnFollower, &Story::strayDuringSuspension,
        &Story::updater, &Story::healer, &Story::updateOfDependency, &Story::pruner,
        &Story::oneOffJob, &Story::workersQuitTogether, &Story::fullDisk};
    Story story{world};
    story.begin();
    const auto choice = std::size_t(world.below(std::ssize(stories)));
    world.trace("story", choice);
    (story.*stories[choice])();
}

} // namespace

int main(int argc, char **argv)
{
    QHashSeed::setDeterministicGlobalSeed();
    const auto mutate = [](int mutation) { g_mutation = Mutation(mutation); };
    return runModelTest({play, mutate, int(Mutation::kCount) - 1, 400}, {argv, std::size_t(argc)});
}
