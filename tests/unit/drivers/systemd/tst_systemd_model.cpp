// Do the systemd driver's rules report only what is true, and reach the wanted state, when replies
// are late, lost or reordered, and when other people start and stop the unit?

#include "drivers/systemd/rules/mutation.h"
#include "drivers/systemd/rules/unit_rules.h"
#include "unit/drivers/systemd/model_unit.h"

#include <algorithm>
#include <deque>

namespace clustd::drivers::unit_rules {
namespace {

using JobType = ModelUnit::JobType;
using Task = test::ModelWorld::Task;

constexpr StopLimits kOrdinaryStop{2s, 5s};
constexpr StopLimits kFence{50ms, 150ms};
constexpr Duration kSettlingTime = 30s;

/// What the driver's owner concludes from its commands and the driver's reports.
enum class Belief { Unknown, Starting, Started, Ended, Stopping, Stopped };

/// What has really happened since the latest start or stop began. The judgements use this record
/// and the model, but never the state of the rules.
struct History
{
    bool wasUp = false;
    bool wasNotUp = false;
    bool wasStopped = false;
    bool hasRun = false;
    bool wasStartedAgain = false; ///< Somebody else has started a unit after wasStopped.
    bool wasStartedByHand = false;
    bool hasCheckPassed = false;
    bool wasStopRequested = false;
};

/// One run. It plays the driver chain, the driver's shell, the guard and other people.
class Run
{
public:
    explicit Run(test::ModelWorld &world)
        : m_world(world)
        , m_bus(world, kReplyTimeout)
    {
        using Type = UnitFile::Type;
        const auto type = world.chance(40) ? Type::Service : Type(world.below(4));
        const auto onChange = [this] { handleChange(); };
        if (type != Type::Service)
            m_units.emplace_back(world, UnitFile{type}, onChange);
        if (type == Type::Service || type == Type::Timer)
            m_units.emplace_back(world,
                UnitFile{Type::Service, world.chance(40), world.chance(30), world.chance(50),
                    world.chance(40), world.chance(30)},
                onChange);
        m_facts.killsWrongStart = true;
        m_facts.hasCheck = world.chance(50);
        m_facts.hasEssentialCleanUp = world.chance(30);
        m_facts.isMount = type == Type::Mount;
        m_facts.endsBy = m_units.front().file().needsStopCommand() ? EndsBy::ItsStop : EndsBy::Kill;
        m_facts.startTimeout = m_facts.activationTimeout = 3s;
        m_facts.isStartTimeGiven = world.chance(50);
        m_facts.ordinaryStop = kOrdinaryStop;
        m_facts.restarts.count = int(world.below(3));
    }

    void play()
    {
        for (auto steps = 5 + m_world.below(50); steps > 0; --steps) {
            if (m_world.chance(40))
                giveCommand();
            else
                disturb();
            m_world.runFor(m_world.upTo(m_world.chance(50) ? 10ms : 2000ms));
        }
        settle();
        if (m_world.chance(50))
            expectStart();
        expectStop();
        expectWrongStartKilled();
    }

private:
    void giveCommand()
    {
        if (isBusy()) {
            if (m_world.chance(40)) {
                m_rules.cutShort(m_world.now());
                stop(kFence);
            }
        } else if (m_belief != Belief::Started && m_world.chance(60)) {
            start();
        } else if (m_world.chance(50)) {
            stop(kOrdinaryStop);
        } else {
            fence();
        }
    }

    void disturb()
    {
        ModelUnit &unit = m_world.chance(50) ? m_units.front() : m_units.back();
        const auto choice = m_world.below(10);
        m_world.trace("disturbance", choice);
        if (choice < 3)
            startByHand(unit, choice == 0 ? JobType::Restart : JobType::Start);
        else if (choice == 3)
            unit.enqueue(JobType::Stop);
        else if (choice < 6)
            unit.crash();
        else if (choice == 6)
            m_facts.isPaused = m_world.chance(40);
        else if (choice == 7)
            unit.busyUntil = m_world.now() + 1s;
        else
            setBusOpen(m_world.chance(70));
    }

    void startByHand(ModelUnit &unit, JobType job)
    {
        m_history.wasStartedAgain = m_history.wasStopped;
        m_history.wasStartedByHand = true;
        unit.enqueue(job);
    }

    void setBusOpen(bool isOpen)
    {
        m_world.trace("bus open:", isOpen);
        m_bus.setOpen(isOpen);
        m_rules.recordConnectionChange(m_world.now());
        advance();
    }

    void settle()
    {
        m_world.trace("the faults end");
        m_world.endFaults();
        m_facts.isPaused = false;
        if (!m_bus.isOpen())
            setBusOpen(true);
        m_world.runFor(kSettlingTime);
        m_units.front().repair();
        m_world.require(!isBusy(), "every command is answered");
        m_world.require(m_belief != Belief::Started || isUp(), "the end of a unit is reported");
        m_world.require(m_belief != Belief::Ended || !isUp(), "a revival is reported");
        m_world.require(m_belief != Belief::Stopped || areStopped(), "a wrong start is stopped");
    }

    void expectStart()
    {
        start();
        m_world.runFor(1s);
        m_world.require(m_belief == Belief::Started && isUp(), "a start succeeds without faults");
        if (m_units.front().file().ignoresSigterm)
            return;
        startByHand(m_units.front(), JobType::Restart);
        for (int i = 0; i < 40; ++i) {
            m_world.runFor(5ms);
            m_world.require(m_belief == Belief::Started, "a restart by hand is no failure");
        }
    }

    void expectStop()
    {
        if (m_world.chance(20))
            setBusOpen(false);
        else
            m_units.front().busyUntil = m_world.now() + m_world.upTo(3s);
        stop(kOrdinaryStop);
        m_world.runFor(4s);
        m_world.require(
            m_belief == Belief::Stopped && areStopped(), "a stop succeeds without faults");
    }

    void expectWrongStartKilled()
    {
        setBusOpen(true);
        startByHand(m_units.back(), JobType::Start);
        m_world.runFor(kFence.killAfter + kFence.killWithin);
        m_world.require(
            areStopped() && !hasProcesses(), "a wrong start ends within the fence's time");
    }

    void start()
    {
        m_isPlanHeld = m_facts.isPlanCurrent = m_world.chance(50);
        m_rules.start(m_world.now());
        beginCommand(Belief::Starting);
    }

    void stop(StopLimits limits)
    {
        m_rules.stop(limits, m_world.now());
        beginCommand(Belief::Stopping);
    }

    void fence()
    {
        if (!m_rules.beginFence(kFence, facts(), m_world.now())) {
            m_rules.fence(kFence, facts(), m_world.now());
            return beginCommand(Belief::Stopping);
        }
        beginCommand(Belief::Stopping);
        m_world.runFor(m_world.upTo(100ms));
        disturb();
        m_world.runFor(m_world.upTo(20ms));
        m_belief = Belief::Stopping;
        m_rules.fence(kFence, facts(), m_world.now());
        advance();
    }

    void beginCommand(Belief belief)
    {
        m_world.trace(belief == Belief::Starting ? "start" : "stop");
        m_belief = belief;
        ++m_command;
        m_units.back().isConditionMet = belief == Belief::Starting && !m_world.fault(20);
        m_history = {};
        updateHistory();
        advance();
    }

    void advance()
    {
        for (int actions = 0; actions < 20; ++actions) {
            const Decision decision = decide(m_rules.state(), facts(), m_world.now());
            if (decision.action == Action::Wait) {
                m_world.require(decision.wakeAt > m_world.now(), "the rules wait for a later time");
                return m_world.at(decision.wakeAt, [this, number = ++m_wake] {
                    if (number == m_wake)
                        advance();
                });
            }
            m_world.trace("action", int(decision.action), "with failure", int(decision.failure));
            execute(m_rules.recordAction(decision, facts(), m_world.now()), decision.failure);
        }
        m_world.require(false, "the rules do not loop");
    }

    void execute(Ticket ticket, Failure failure)
    {
        switch (ticket.action) {
        case Action::Query:
            return query(ticket);
        case Action::Examine:
            return call(ticket, [] {});
        case Action::AnnouncePlan:
            m_facts.isPlanCurrent = true;
            return duringCommand(m_world.delay(2ms, 6s), [this] {
                m_isPlanHeld = true;
                m_rules.recordPlanHeld(m_world.now());
                advance();
            });
        case Action::StartUnit:
            m_world.require(m_isPlanHeld, "the guard has the plan before the start");
            m_world.require(m_belief == Belief::Starting, "only a start command starts the unit");
            return call(ticket, [this] { m_units.front().enqueue(JobType::Start); });
        case Action::RunCheck:
            return m_world.after(m_world.delay(10ms, 4s), [this, ticket] {
                const bool hasPassed = isUp() && !m_world.fault(50);
                m_history.hasCheckPassed |= hasPassed;
                reply(ticket, hasPassed ? RequestStatus::Succeeded : RequestStatus::Failed)();
            });
        case Action::StopUnits:
            m_history.wasStopRequested = true;
            return call(ticket, [this] { enqueueStops(); });
        case Action::StopByCommand:
            return duringCommand(m_world.delay(10ms, 1s), [this, ticket] {
                enqueueStops();
                awaitSystemctl(ticket);
            });
        case Action::TerminateLeftovers:
            std::ranges::for_each(m_units, &ModelUnit::terminate);
            return;
        case Action::Kill:
            call(ticket, [this] { enqueueStops(); });
            return kill();
        case Action::KillAgain:
            return kill();
        case Action::BeginWrongStartStop:
            m_world.require(!m_facts.isPaused, "a start during a pause is left alone");
            return m_world.require(m_history.hasRun, "a skipped start is no wrong start");
        case Action::ReportStarted:
            m_world.require(m_history.wasUp, "a unit that is reported as started has been up");
            m_world.require(
                m_history.hasCheckPassed || !m_facts.hasCheck, "a start awaits the check");
            return conclude(Belief::Starting, Belief::Started);
        case Action::ReportStartFailed:
            if (failure == Failure::StartLate && m_bus.isOpen())
                m_world.require(m_history.wasStopRequested, "a late start is cancelled");
            return conclude(Belief::Starting,
                m_rules.keepRunningAfterFailedStart() ? Belief::Started : Belief::Unknown);
        case Action::ReportEnded:
            m_world.require(m_history.wasNotUp || !hasProcesses(), "a running unit has not ended");
            return conclude(Belief::Started, Belief::Ended);
        case Action::ReportRevived:
            return conclude(Belief::Ended, Belief::Started);
        case Action::ReportStopped:
            m_world.require(!hasProcesses(), "no process runs when a stop is reported");
            // No driver can know of a start that follows systemd's last reply.
            m_world.require(areStopped() || isOnlyMemoryLeft() || m_history.wasStartedAgain,
                "the units are down when a stop is reported");
            return concludeStop(Belief::Stopped);
        case Action::ReportStopFailed:
            return concludeStop(Belief::Unknown);
        case Action::Wait:
        case Action::UnblockShutdown:
        case Action::ReportAutomaticRestart:
        case Action::ReportManualRestart:
            return;
        }
    }

    void conclude(Belief before, Belief after)
    {
        m_world.require(
            std::exchange(m_belief, after) == before, "each report fits the last command");
    }

    /// The stop of a wrong start answers no command.
    void concludeStop(Belief after)
    {
        if (m_belief != Belief::Stopped)
            conclude(Belief::Stopping, after);
    }

    Task reply(Ticket ticket, RequestStatus status)
    {
        return [this, ticket, status] {
            m_world.trace("reply to action", int(ticket.action), "with status", int(status));
            m_rules.recordReply(ticket, status, m_world.now());
            advance();
        };
    }

    void call(Ticket ticket, const Task &effect)
    {
        const auto serve = [this, ticket, effect] {
            if (m_world.fault(3))
                return reply(ticket, RequestStatus::Failed);
            effect();
            return reply(ticket, RequestStatus::Succeeded);
        };
        m_bus.call(serve, reply(ticket, RequestStatus::Lost));
    }

    void query(Ticket ticket)
    {
        const auto serve = [this, ticket, hasJobType = m_rules.needsJobType()]() -> Task {
            Snapshot snapshot{{}, m_units.front().restarts(), hasProcesses()};
            for (const ModelUnit &unit : m_units)
                snapshot.units.push_back(unit.view(hasJobType));
            return [this, ticket, snapshot] {
                m_world.trace("snapshot with activity", int(snapshot.units.front().activity));
                m_rules.recordSnapshot(ticket, snapshot, m_world.now());
                advance();
            };
        };
        m_bus.call(serve, reply(ticket, RequestStatus::Lost));
    }

    void awaitSystemctl(Ticket ticket)
    {
        const auto hasStopJob
            = [](const ModelUnit &unit) { return unit.view(true).job == Job::Other; };
        if (std::ranges::any_of(m_units, hasStopJob))
            return duringCommand(20ms, [this, ticket] { awaitSystemctl(ticket); });
        m_world.after(m_world.delay(2ms, 500ms),
            reply(ticket, areStopped() ? RequestStatus::Succeeded : RequestStatus::Failed));
    }

    /// Runs @p task unless the driver gets another command first.
    void duringCommand(Duration delay, const Task &task)
    {
        m_world.after(delay, [this, task, command = m_command] {
            if (command == m_command)
                task();
        });
    }

    void enqueueStops()
    {
        for (ModelUnit &unit : m_units)
            unit.enqueue(JobType::Stop);
    }

    void kill()
    {
        if (killScope(m_rules.state(), m_facts.endsBy) == KillScope::Nothing)
            return;
        m_world.require(
            m_units.front().activity() != Activity::RunningStopCommand || m_history.wasStartedAgain,
            "a stop command that alone can end the unit is not killed");
        std::ranges::for_each(m_units, &ModelUnit::kill);
    }

    void handleChange()
    {
        updateHistory();
        m_bus.signal([this] {
            m_rules.recordChange();
            advance();
        });
    }

    void updateHistory()
    {
        (isUp() ? m_history.wasUp : m_history.wasNotUp) = true;
        m_history.wasStopped |= areStopped();
        m_history.hasRun |= std::ranges::any_of(m_units, [](const ModelUnit &unit) {
            return unit.activity() != Activity::Down
                && unit.activity() != Activity::TestingCondition;
        });
    }

    [[nodiscard]] Facts facts() const
    {
        Facts present = m_facts;
        present.isBusReady = m_bus.isOpen();
        present.isOnlyReleasingMemory = m_units.back().isReleasingMemory();
        present.hasProcesses = hasProcesses() || present.isOnlyReleasingMemory;
        return present;
    }
    [[nodiscard]] bool isBusy() const
    {
        return m_belief == Belief::Starting || m_belief == Belief::Stopping;
    }
    [[nodiscard]] bool isUp() const { return m_units.front().activity() == Activity::Up; }
    /// G15: the triggering unit, if any, is down, and no clean-up has yet to run.
    [[nodiscard]] bool isOnlyMemoryLeft() const
    {
        return m_units.back().isReleasingMemory() && !m_facts.hasEssentialCleanUp
            && (m_units.size() == 1 || m_units.front().isStopped() || m_history.wasStartedByHand);
    }
    [[nodiscard]] bool areStopped() const
    {
        return std::ranges::all_of(m_units, &ModelUnit::isStopped);
    }
    [[nodiscard]] bool hasProcesses() const
    {
        return std::ranges::any_of(m_units, &ModelUnit::hasProcesses);
    }

    test::ModelWorld &m_world;
    test::ModelConnection m_bus;
    std::deque<ModelUnit> m_units;
    UnitRules m_rules;
    Facts m_facts;
    Belief m_belief = Belief::Unknown;
    History m_history;
    bool m_isPlanHeld = false;
    int m_command = 0;
    int m_wake = 0;
};

} // namespace
} // namespace clustd::drivers::unit_rules

int main(int argc, char **argv)
{
    using namespace clustd::drivers::unit_rules;
    return clustd::test::runModelTest(
        {.play = [](auto &world) { Run(world).play(); },
            .mutate = [](int number) { g_mutation = Mutation(number); },
            .mutations = int(Mutation::kCount) - 1,
            .seeds = 2000},
        {argv, std::size_t(argc)});
}
