// Do the container driver's rules keep their promises against a model of Docker and Compose, with
// lost events, late replies, a hung engine, and updates that succeed, fail or are interrupted?
// Other programs act too: an updater, a healer, a pruner and a one-off job.

#include "drivers/container/rules/mutation.h"
#include "unit/drivers/container/model_driver.h"

#include <array>

using namespace clustd;
using namespace clustd::drivers;
using namespace clustd::drivers::container_rules;
using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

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
        docker.hang(60s);
        world.require(driver.stop(StopKind::Fence), "the fence of a one-off job needs no Docker");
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
        if (!driver.endReason().contains(u"keeps restarting"))
            return; // The driver's own check came first.
        world.require(driver.stop(StopKind::Graceful), "a stop succeeds");
        docker.isWebSick = world.chance(50);
        servedAt = world.now();
        world.require(driver.start() != docker.isWebSick, "only health ends a healer's trouble");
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
