#pragma once

#include "drivers/systemd/rules/state.h"
#include "support/driver_model.h"

namespace clustd::drivers::unit_rules {

using namespace std::chrono_literals;

struct UnitFile
{
    enum class Type { Service, Timer, Oneshot, Mount };

    Type type = Type::Service;
    bool ignoresSigterm = false;
    bool leavesChild = false; ///< KillMode=process
    bool restartsAlways = false;
    bool hasCondition = false; ///< ExecCondition=
    bool hasLargeHeap = false;

    [[nodiscard]] bool needsStopCommand() const
    {
        return type == Type::Oneshot || type == Type::Mount;
    }
};

/// A model of one systemd unit, with its job and its processes.
class ModelUnit
{
public:
    enum class JobType { None, Start, Stop, Restart };

    ModelUnit(test::ModelWorld &world, UnitFile file, std::function<void()> onChange)
        : m_world(world)
        , m_file(file)
        , m_onChange(std::move(onChange))
    {
    }

    [[nodiscard]] const UnitFile &file() const { return m_file; }
    [[nodiscard]] Activity activity() const { return m_activity; }
    [[nodiscard]] std::uint64_t restarts() const { return m_restarts; }
    [[nodiscard]] UnitView view(bool hasJobType) const
    {
        const Job job = hasJobType && hasStartJob() ? Job::Start : Job::Other;
        return {m_activity, m_job == JobType::None ? Job::None : job,
            m_activity == Activity::Down && m_holdsResources};
    }
    [[nodiscard]] bool hasProcesses() const
    {
        return m_hasMain || m_hasChild || m_activity == Activity::TestingCondition
            || m_activity == Activity::RunningStopCommand;
    }
    /// The main process was killed, but systemd has not seen it exit.
    [[nodiscard]] bool isReleasingMemory() const
    {
        return m_file.hasLargeHeap && m_activity == Activity::Deactivating && !hasProcesses();
    }
    /// The unit holds nothing, and stays down until somebody starts it. A child may still run.
    [[nodiscard]] bool isStopped() const
    {
        return m_activity == Activity::Down && !hasStartJob() && !m_holdsResources;
    }

    /// Replaces the unit's job. The new job may have to wait for those of other units.
    void enqueue(JobType job)
    {
        m_job = job;
        notify();
    }

    void crash()
    {
        if (std::exchange(m_hasMain, false))
            later(m_world.delay(m_file.hasLargeHeap ? 60ms : 2ms, 300ms), [this] { handleExit(); });
    }
    void terminate()
    {
        if (!m_file.ignoresSigterm)
            kill();
    }
    void kill()
    {
        m_hasChild = false;
        crash();
        if (m_activity == Activity::RunningStopCommand)
            enter(m_file.type == UnitFile::Type::Mount ? Activity::Up : Activity::Down);
    }
    /// The operator removes what a failed ExecStop= has left.
    void repair()
    {
        if (m_activity == Activity::Down && std::exchange(m_holdsResources, false))
            notify();
    }

    bool isConditionMet = false;
    Instant busyUntil{}; ///< An unmount fails before this time.

private:
    [[nodiscard]] bool hasStartJob() const
    {
        return m_job == JobType::Start || m_job == JobType::Restart;
    }

    void runJob()
    {
        const bool isIdle = m_activity == Activity::Down || m_activity == Activity::AwaitingRestart;
        if (hasStartJob() && isIdle) {
            m_restarts = 0;
            beginStart();
        } else if (m_job == JobType::Start && m_activity == Activity::Up) {
            enqueue(JobType::None);
        } else if (m_job == JobType::Stop && isIdle) {
            finishJob(JobType::Stop, Activity::Down);
        } else if (m_job == JobType::Stop || m_job == JobType::Restart) {
            beginStop();
        }
    }

    void beginStart()
    {
        m_job = JobType::Start;
        m_holdsResources = false;
        if (!m_file.hasCondition)
            return activate();
        enter(Activity::TestingCondition);
        later(m_world.delay(10ms, 500ms), [this] {
            if (isConditionMet)
                return activate();
            finishJob(JobType::Start, Activity::Down);
        });
    }

    void activate()
    {
        m_hasMain = m_file.type != UnitFile::Type::Timer;
        m_hasChild = m_file.leavesChild;
        enter(Activity::Activating);
        later(m_world.delay(50ms, 6s), [this] {
            m_hasMain = m_file.type == UnitFile::Type::Service;
            m_holdsResources = m_file.needsStopCommand();
            finishJob(JobType::Start, Activity::Up);
        });
    }

    void beginStop()
    {
        if (m_activity == Activity::Deactivating || m_activity == Activity::RunningStopCommand)
            return;
        if (m_holdsResources) {
            enter(Activity::RunningStopCommand);
            return later(m_world.delay(30ms, 3s), [this] { finishStopCommand(); });
        }
        enter(Activity::Deactivating);
        later(m_hasMain && m_file.ignoresSigterm ? kStopTimeout : m_world.delay(20ms, 1s),
            [this] { handleExit(); });
    }

    void finishStopCommand()
    {
        if (m_file.type == UnitFile::Type::Mount && m_world.now() < busyUntil)
            return finishJob(m_job, Activity::Up);
        m_holdsResources = m_file.type == UnitFile::Type::Oneshot && m_world.fault(10);
        finishJob(JobType::Stop, Activity::Down);
    }

    void handleExit()
    {
        m_hasMain = false;
        if (m_activity == Activity::Deactivating || m_job == JobType::Stop)
            return finishJob(JobType::Stop, Activity::Down);
        if (!m_file.restartsAlways)
            return finishJob(JobType::Start, Activity::Down);
        finishJob(JobType::Start, Activity::AwaitingRestart);
        later(m_world.delay(1ms, 1s), [this] {
            if (m_job == JobType::Stop)
                return;
            ++m_restarts;
            beginStart();
        });
    }

    void finishJob(JobType finished, Activity activity)
    {
        if (m_job == finished)
            m_job = JobType::None;
        enter(activity);
    }
    void enter(Activity activity)
    {
        m_activity = activity;
        ++m_transition;
        notify();
    }
    void notify()
    {
        m_world.trace("unit of type", int(m_file.type), "has activity", int(m_activity), "and job",
            int(m_job));
        if (m_job != JobType::None)
            m_world.after(m_world.delay(1ms, 1s), [this] { runJob(); });
        m_onChange();
    }
    /// Schedules the unit's next transition, and cancels the previous one.
    void later(Duration delay, const std::function<void()> &transition)
    {
        m_world.after(delay, [this, transition, number = ++m_transition] {
            if (number == m_transition)
                transition();
        });
    }

    static constexpr Duration kStopTimeout = 15s;

    test::ModelWorld &m_world;
    UnitFile m_file;
    std::function<void()> m_onChange;
    Activity m_activity = Activity::Down;
    JobType m_job = JobType::None;
    bool m_hasMain = false;
    bool m_hasChild = false;
    bool m_holdsResources = false;
    std::uint64_t m_restarts = 0;
    int m_transition = 0;
};

} // namespace clustd::drivers::unit_rules
