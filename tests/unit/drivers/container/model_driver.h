#pragma once

#include "drivers/container/rules/container_rules.h"
#include "unit/drivers/container/docker_model.h"

namespace clustd::drivers::container_rules {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using test::DockerModel;
using test::ModelWorld;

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
            if (one.isOneOff)
                known.unlistedOneOffIds += one.id;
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

} // namespace clustd::drivers::container_rules
