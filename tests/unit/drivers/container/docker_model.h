#pragma once

#include "drivers/container/container.h"
#include "support/driver_model.h"

#include <algorithm>

namespace clustd::test {

/// Docker and Compose 2 with one project: `web` waits for the job `migrate`, and both wait until
/// `db` is healthy. The container `tool` belongs to an inactive profile.
class DockerModel
{
    using Container = drivers::Container;
    using Task = ModelWorld::Task;
    using Reply = std::function<void(bool)>;
    using Milliseconds = std::chrono::milliseconds;

public:
    enum class Defect { None, MigrationFails, WebCannotStart, WebCrashes };

    explicit DockerModel(ModelWorld &world)
        : migrationDuration(world.upTo(Milliseconds(3000)))
        , healthDelay(world.upTo(Milliseconds(5000)))
        , stopDuration(world.upTo(Milliseconds(world.chance(30) ? 10000 : 300)))
        , m_world(world)
        , m_jobPolicy(world.chance(50) ? QStringLiteral("no") : QStringLiteral("on-failure"))
    {
        create(QStringLiteral("tool"));
    }

    /// The active services, in dependency order.
    QStringList services{QStringLiteral("db"), QStringLiteral("migrate"), QStringLiteral("web")};
    Defect defect = Defect::None;
    Duration migrationDuration;
    Duration healthDelay;
    Duration stopDuration;
    int migrations = 0;
    bool isWebSick = false; ///< `web` runs, but fails its health check.
    bool isDiskFull = false; ///< No container can start.
    bool isMigrationAwaited = true; ///< If false, only its exit shows that `migrate` is a job.
    /// If set, `web` has a health check, which fails for this time after each start.
    std::optional<Duration> webHealthDelay;
    Task onEvent = [] {};

    [[nodiscard]] const drivers::Containers &containers() const { return m_containers; }
    /// What `docker inspect` shows: neither a service's kind, nor a policy that has been replaced.
    [[nodiscard]] drivers::Containers inspect() const
    {
        drivers::Containers found = m_containers;
        for (Container &one : found) {
            one.originalRestartPolicy = m_firstPolicies[one.id];
            one.wasToldToStop |= m_vanishing.contains(one.id);
        }
        return found;
    }
    /// What `docker compose config` shows.
    [[nodiscard]] drivers::DeclaredServices declarations() const
    {
        drivers::DeclaredServices declared;
        for (const QString &service : services) {
            const QString policy = policyOf(service);
            declared[service] = {int(services.count(service)), policy == u"no" ? QString() : policy,
                service == u"migrate" && isMigrationAwaited};
        }
        return declared;
    }
    [[nodiscard]] QString idOf(const QString &service) const { return of(service).id; }
    [[nodiscard]] bool isServing() const
    {
        const QString web = QStringLiteral("web");
        return !services.contains(web)
            || (of(web).isRunning() && of(web).pid != m_crashingPid && !isWebSick);
    }
    [[nodiscard]] bool isDown() const
    {
        return m_restarting.isEmpty() && runningContainersOf(m_containers).isEmpty();
    }
    [[nodiscard]] bool isHeldBack(const QString &id) const
    {
        const QStringList needed = containerWithId(m_containers, id).source.dependsOn.keys();
        return std::ranges::any_of(needed,
            [this](const QString &service) { return !isReady(service) && !isPruned(service); });
    }

    void hang(Duration span) { m_busyUntil = std::max(m_busyUntil, m_world.now() + span); }
    /// The engine serves requests in order, even if their client has gone.
    void serve(const Task &request)
    {
        hang(m_world.delay(Milliseconds(50), Milliseconds(500)));
        m_world.at(m_busyUntil, request);
    }
    void cancelDriverCommands() { ++m_driverCommand; }

    void addWebReplica()
    {
        services += QStringLiteral("web");
        create(services.last());
        start(m_containers.last().id);
    }
    void createMissing()
    {
        for (const QString &service : std::as_const(services)) {
            if (idOf(service).isEmpty())
                create(service);
        }
    }
    void remove(const QString &id)
    {
        m_containers.removeIf([&](const Container &one) { return one.id == id; });
        m_restarting -= id;
        changed("remove", id);
    }
    bool disablePolicies(const QStringList &ids)
    {
        for (Container &one : m_containers) {
            if (ids.contains(one.id))
                one.restartPolicy = QStringLiteral("no");
        }
        return std::ranges::all_of(ids, [this](const QString &id) { return find(id) != nullptr; });
    }

    bool start(const QString &id)
    {
        Container *one = find(id);
        if (!one || one->isRunning())
            return one != nullptr;
        one->wasToldToStop = false;
        if (isDiskFull)
            return false;
        if (one->composeService == u"web" && defect == Defect::WebCannotStart) {
            one->exitCode = 127;
            return false;
        }
        one->pid = ++m_serial;
        one->startedAt = QDateTime::fromSecsSinceEpoch(m_serial).toUTC();
        if (one->composeService == u"web" && webHealthDelay) {
            one->healthStatus = QStringLiteral("starting");
            probe(*one, m_world.now() + *webHealthDelay, 0);
        }
        if (one->composeService == u"db") {
            one->healthStatus = QStringLiteral("starting");
            whileRunning(*one, healthDelay,
                [](Container &db) { db.healthStatus = QStringLiteral("healthy"); });
        } else if (one->composeService == u"migrate") {
            ++migrations;
            exitAfter(*one, migrationDuration, defect == Defect::MigrationFails ? 1 : 0);
        } else if (defect == Defect::WebCrashes) {
            m_crashingPid = one->pid;
            exitAfter(*one, m_world.upTo(Milliseconds(1000)), 1);
        }
        changed("start", id);
        return true;
    }
    void stop(const QStringList &ids, Duration span, const Task &then)
    {
        m_restarting -= drivers::idSet(ids);
        Duration longest{};
        for (Container &one : m_containers) {
            if (!ids.contains(one.id) || !one.isRunning())
                continue;
            one.wasToldToStop = true;
            exitAfter(one, span, one.isPermanent() ? 0 : 143);
            longest = span;
            changed("stop", one.id);
        }
        m_world.after(longest, then);
    }
    void kill(const QStringList &ids)
    {
        for (const QString &id : ids)
            exit(*find(id), 137);
    }

    /// The application ends itself with exit code 0, so that its restart policy starts it again.
    void quit(const QString &id) { exit(*find(id), 0); }

    /// Replaces a container as Watchtower does, which copies the policy that it finds.
    void replaceByCopy(const QString &service)
    {
        stop({idOf(service)}, stopDuration, [=, this] {
            const Container old = of(service);
            remove(old.id);
            serve([=, this] {
                create(service);
                m_firstPolicies[idOf(service)] = m_containers.last().restartPolicy
                    = old.restartPolicy;
                start(idOf(service));
            });
        });
    }
    void restart(const QString &id)
    {
        stop({id}, std::min<Duration>(stopDuration, Milliseconds(2000)), [=, this] { start(id); });
    }
    /// Restarts unhealthy containers every five seconds, as autoheal does.
    void runHealer()
    {
        if (const Container web = of(QStringLiteral("web"));
            web.isRunning() && web.healthStatus == u"unhealthy")
            restart(web.id);
        m_world.after(Milliseconds(5000), [this] { runHealer(); });
    }
    /// Removes the stopped containers. A list that overlaps this finds no record for them.
    void prune()
    {
        for (const Container &one : std::as_const(m_containers)) {
            if (one.isRunning())
                continue;
            m_vanishing += one.id;
            m_world.after(m_world.upTo(Milliseconds(1000)), [this, id = one.id] { remove(id); });
        }
        onEvent();
    }
    /// `docker compose run --rm web`: the job inherits a health check that it cannot pass.
    /// @param then is told whether the job has run to its end
    void runOneOff(Duration span, const Reply &then)
    {
        create(QStringLiteral("web"));
        Container &job = m_containers.last();
        job.isOneOff = job.hasLastHealthCheckFailed = true;
        m_firstPolicies[job.id] = job.restartPolicy = job.originalRestartPolicy
            = QStringLiteral("no");
        job.pid = ++m_serial;
        job.startedAt = QDateTime::fromSecsSinceEpoch(m_serial).toUTC();
        job.healthStatus = QStringLiteral("unhealthy");
        changed("start", job.id);
        m_world.after(span, [this, then, id = job.id] {
            then(find(id)->isRunning());
            remove(id);
        });
    }

    void composeStartForDriver(const Reply &reply) { composeStart(0, m_driverCommand, reply); }
    /// Compose stops `web` even if it re-creates only one of its dependencies.
    void up(const QStringList &outdated)
    {
        serve([=, this] {
            createMissing();
            if (outdated.isEmpty())
                return composeStart(0, kOperator, [](bool) {});
            const QString old = idOf(outdated.first());
            create(outdated.first());
            stop({old, idOf(services.last())}, stopDuration, [=, this] {
                serve([=, this] {
                    remove(old);
                    up(outdated.mid(1));
                });
            });
        });
    }
    void down(const Task &then, qsizetype index = 2)
    {
        if (index < 0)
            return then();
        serve([=, this, id = idOf(services.at(index))] {
            stop({id}, stopDuration, [=, this] {
                remove(id);
                down(then, index - 1);
            });
        });
    }

private:
    static constexpr int kOperator = -1;

    [[nodiscard]] Container of(const QString &service) const
    {
        return containersOf(m_containers, service).value(0);
    }
    [[nodiscard]] bool isReady(const QString &service) const
    {
        const Container one = of(service);
        return one.hasFinished() || (one.isRunning() && one.healthStatus == u"healthy");
    }
    [[nodiscard]] bool isPruned(const QString &service) const
    {
        return idOf(service).isEmpty() && !m_vanishing.isEmpty();
    }
    [[nodiscard]] QString policyOf(const QString &service) const
    {
        return service == u"db" || service == u"web" ? QStringLiteral("always") : m_jobPolicy;
    }
    Container *find(const QString &id)
    {
        const auto found = std::find_if(m_containers.begin(), m_containers.end(),
            [&](const Container &one) { return one.id == id; });
        return found == m_containers.end() ? nullptr : &*found;
    }
    void changed(const char *what, const QString &id)
    {
        m_world.trace("docker:", what, id.toStdString());
        onEvent();
    }

    void create(const QString &service)
    {
        Container one;
        one.id = one.name = service + QString::number(++m_serial);
        one.composeService = service;
        m_firstPolicies[one.id] = one.restartPolicy = one.originalRestartPolicy = policyOf(service);
        if (service != u"db")
            one.source.dependsOn[services.at(0)] = QStringLiteral("service_healthy");
        if (service == u"web")
            one.source.dependsOn[services.at(1)] = QStringLiteral("service_completed_successfully");
        m_containers += one;
        changed("create", one.id);
    }

    void whileRunning(
        const Container &one, Duration delay, const std::function<void(Container &)> &then)
    {
        m_world.after(delay, [this, then, id = one.id, pid = one.pid] {
            if (Container *same = find(id); same && same->pid == pid)
                then(*same);
        });
    }
    /// Checks `web` every four seconds. Three failures after its start period make it unhealthy.
    void probe(const Container &one, Instant readyAt, int failures)
    {
        whileRunning(one, Milliseconds(4000), [=, this](Container &web) {
            const bool isReady = m_world.now() >= readyAt;
            const int count = isWebSick && isReady ? failures + 1 : 0;
            web.hasLastHealthCheckFailed = isWebSick || !isReady;
            if (!web.hasLastHealthCheckFailed)
                web.healthStatus = QStringLiteral("healthy");
            else if (count >= 3)
                web.healthStatus = QStringLiteral("unhealthy");
            probe(web, readyAt, count);
        });
    }
    void exitAfter(const Container &one, Duration delay, int code)
    {
        whileRunning(one, delay, [this, code](Container &same) { exit(same, code); });
    }
    void exit(Container &one, int code)
    {
        one.pid = 0;
        one.exitCode = code;
        changed("exit", one.id);
        if (!one.isRestartedByDocker() || one.wasToldToStop || one.hasFinished())
            return;
        m_restarting += one.id;
        serve([this, id = one.id] {
            if (m_restarting.remove(id))
                start(id);
        });
    }

    /// Starts the services from this index on, each when the previous one is ready.
    void composeStart(qsizetype index, int client, const Reply &reply)
    {
        if (client != kOperator && client != m_driverCommand)
            return;
        if (index == services.size())
            return reply(true);
        if (index == 0 || isReady(services.at(index - 1)))
            return serve([=, this] {
                if (!start(idOf(services.at(index))))
                    return reply(false);
                composeStart(index + 1, client, reply);
            });
        if (!of(services.at(index - 1)).isRunning())
            return reply(false);
        m_world.after(Milliseconds(500), [=, this] { composeStart(index, client, reply); });
    }

    ModelWorld &m_world;
    const QString m_jobPolicy;
    drivers::Containers m_containers;
    QSet<QString> m_restarting; ///< Docker is about to apply the restart policy of these.
    QSet<QString> m_vanishing; ///< A prune has deleted the records of these.
    QHash<QString, QString> m_firstPolicies; ///< The policy with which each container was created.
    Instant m_busyUntil{};
    int m_serial = 0;
    int m_driverCommand = 0;
    pid_t m_crashingPid = 0;
};

} // namespace clustd::test
