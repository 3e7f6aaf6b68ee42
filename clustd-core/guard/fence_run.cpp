#include "guard/fence_run.h"

#include "guard/addresses.h"
#include "guard/cgroup_kill.h"
#include "guard/guard_log.h"
#include "guard/plan_file.h"
#include "guard/process_scan.h"
#include "util/priority.h"
#include "util/process_start.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <utility>

#include <errno.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

using namespace std::chrono_literals;

constexpr Duration kPauseMin = 1ms;
constexpr Duration kPauseMax = 16ms;
constexpr Duration kUnitPollInterval = 2ms;
/// SIGKILL works at once unless a process is stuck in the kernel; then the commands must not wait
/// for it.
constexpr Duration kKillMost = 1s;
constexpr Duration kKillWaitMin = 20ms;
constexpr Duration kHurriedReportTimeout = 500ms;
constexpr Duration kRemovalTimeout = 5s;

/// Carries out a RemoveAddress step, whose words are an interface and one or more addresses.
bool removeAddressesOf(const FencePlan &plan, const FencePlan::Step &step)
{
    std::array<const char *, 1> words{};
    plan.words(step, words);
    const char *const interface = words[0];
    const char *const end = interface + step.textSize;
    const auto next = [](const char *word) { return word + std::strlen(word) + 1; };
    bool areGone = true;
    for (const char *word = next(interface); word < end;) {
        const char *const first = word;
        std::array<IpPrefix, FencePlan::kMaxWords> batch;
        std::size_t count = 0;
        for (; word < end && count < batch.size(); word = next(word))
            batch[count++] = parseIpPrefix(word).value_or(IpPrefix());
        if (removeAddresses(interface, std::span(batch).first(count)) == 0)
            continue;
        // One by one, to name those that stay.
        for (const char *address = first; address < word; address = next(address)) {
            const int error = removeAddress(interface, address);
            if (error != 0)
                logLine(LogLevel::Warning, "address %s on %s: %s -> not removed", address,
                    interface, std::strerror(error));
            areGone = areGone && error == 0;
        }
    }
    return areGone;
}

bool removePlannedAddresses(const FencePlan &plan)
{
    bool areGone = true;
    for (const FencePlan::Step &step : plan.steps()) {
        if (step.kind == FencePlan::StepKind::RemoveAddress)
            areGone = removeAddressesOf(plan, step) && areGone;
    }
    return areGone;
}

/// The kernel may let a removal wait for a lock without end, so it gets a process of its own. If
/// fork() fails, this process does the work, because blocking is better than keeping an address.
/// @return the new process; otherwise 0 if the addresses are gone, or -1
pid_t beginRemoval(const FencePlan &plan)
{
    const pid_t pid = fork();
    if (pid < 0)
        return removePlannedAddresses(plan) ? 0 : -1;
    setpgid(pid, pid);
    if (pid == 0) {
        closeInheritedDescriptors();
        _exit(removePlannedAddresses(plan) ? 0 : 1);
    }
    raisePriorityOf(pid);
    return pid;
}

bool hasStepOfKind(const FencePlan &plan, FencePlan::StepKind kind)
{
    return std::ranges::count(plan.steps(), kind, &FencePlan::Step::kind) > 0;
}

} // namespace

void FenceRun::setPlanFile(const PlanFile &plans)
{
    setStartPermit(plans.startPermit());
    m_commands.setPlanFile(plans);
}

void FenceRun::begin(
    const FencePlan &plan, const Orphans &orphans, Instant deadline, Instant now, Attempt attempt)
{
    if (attempt == Attempt::First || m_plan != &plan) {
        m_commands.reset(plan);
        m_marked.begin(orphans.mark, orphans.start);
    } else {
        m_marked.repeat();
    }
    m_plan = &plan;
    closeStartGate();
    m_orphans = orphans;
    m_deadline = deadline;
    m_units[0].begin(plan, FencePlan::StepKind::StopUnits, deadline, now);
    m_units[1].begin(plan, FencePlan::StepKind::StopUserUnits, deadline, now);
    m_release = {};
    m_state = State::Running;
    m_removal = 0;
    m_hasFailed = false;
    m_culprit = {};
    enterKilling(Phase::KillFirst, now);
    // Addresses wait neither for systemd nor for a slow command, but the killed processes may still
    // reset their connections.
    m_earlyRemovalAt = areUnitsStopping() ? now + kKillWaitMin : m_killUntil;
}

/// The attempt repeats this, because the runner can create the permit until it has died.
void FenceRun::closeStartGate() const
{
    // A failed start has no plan, and must leave the non-empty permit of `clustd gate open`.
    struct stat file = {};
    const bool isKept = m_plan->isEmpty() && stat(m_startPermit, &file) == 0 && file.st_size > 0;
    if (*m_startPermit != '\0' && !isKept)
        unlink(m_startPermit);
}

void FenceRun::hurryFrom(Instant time)
{
    m_killUntil = std::min(m_killUntil, time);
    m_earlyRemovalAt = std::min(m_earlyRemovalAt, time);
    for (UnitBatch &batch : m_units)
        batch.awaitReportUntil(time + kHurriedReportTimeout);
}

void FenceRun::abandon()
{
    m_commands.abandon();
    m_marked.abandon();
    for (const pid_t removal : {std::exchange(m_removal, 0), std::exchange(m_earlyRemoval, 0)}) {
        if (removal != 0)
            kill(removal, SIGKILL);
    }
    for (UnitBatch &batch : m_units)
        batch.abandon();
    m_state = State::Idle;
}

void FenceRun::enterKilling(Phase phase, Instant now)
{
    m_phase = phase;
    m_areProcessesGone = false;
    // A removal that is still running must not outlive the fence.
    m_earlyRemoval = 0;
    m_pause = kPauseMin;
    m_nextStep = now;
    // What is left of the lease is for the commands too, if there are any.
    const Duration left
        = m_deadline == kNever ? kKillMost : std::max(m_deadline - now, Duration::zero());
    m_killUntil = now + std::clamp(left / 2, kKillWaitMin, Duration(kKillMost));
}

void FenceRun::fail(std::string_view culprit, const char *how)
{
    if (!m_hasFailed) {
        m_culprit = culprit;
        std::snprintf(m_how.data(), m_how.size(), "%s", how);
    }
    m_hasFailed = true;
}

bool FenceRun::areUnitsStopping() const
{
    return std::ranges::any_of(m_units, &UnitBatch::isRunning);
}

bool FenceRun::isNothingRunning() const
{
    return m_state == State::Running && m_phase == Phase::KillLast && !mayProcessesWork()
        && !m_hasFailed && !m_wasStuck && std::ranges::all_of(m_units, &UnitBatch::isQuiet);
}

bool FenceRun::isServiceDownForGood() const
{
    return isNothingRunning() && std::ranges::all_of(m_units, &UnitBatch::hasStopJobs);
}

bool FenceRun::mayProcessesWork() const
{
    return !m_areProcessesGone && !m_release.isReleasing();
}

std::string_view FenceRun::obstacle() const
{
    for (const UnitBatch &batch : m_units) {
        if (const char *driver = batch.pendingDriver(); driver && !batch.isQuiet())
            return driver;
    }
    if (m_hasFailed)
        return m_culprit;
    if (const char *driver = m_commands.runningDriver())
        return driver;
    return m_removal != 0 ? "a virtual IP" : "a process";
}

bool FenceRun::killOnce(bool isChildless, Awaited awaited) const
{
    // G15: the cgroups come first, because one with a killed process can no longer be frozen.
    bool areCgroupsDone = true;
    for (const FencePlan::Step &step : m_plan->steps()) {
        if (step.kind != FencePlan::StepKind::KillCgroup)
            continue;
        std::array<const char *, 1> directory{};
        m_plan->words(step, directory);
        areCgroupsDone = (awaited == Awaited::Exit ? killCgroupOnce(directory[0])
                                                   : isCgroupOnlyReleasingMemory(directory[0]))
            && areCgroupsDone;
    }
    if (!areCgroupsDone && awaited == Awaited::EndOfWork)
        return false;
    const std::array own{
        m_units[0].command(), m_units[1].command(), m_earlyRemoval, m_marked.child()};
    bool isDone = isChildless
        || (killDescendantsOnce(0, own, awaited) == 0 && areAllChildrenHungChecks(own, awaited));
    if (m_orphans.guard != 0) {
        const std::optional<ProcessStat> guard = readProcessStat(m_orphans.guard);
        if (guard && guard->start == m_orphans.guardStart && !guard->isDead())
            isDone = killDescendantsOnce(m_orphans.guard, {}, awaited) == 0 && isDone;
    }
    isDone = m_marked.killOnce(awaited) && isDone;
    for (const FencePlan::Step &step : m_plan->steps()) {
        if (step.kind == FencePlan::StepKind::KillGroup) {
            isDone = killGroupOnce(step.pid, step.number, awaited) && isDone;
        } else if (step.kind == FencePlan::StepKind::KillProcess) {
            isDone = killProcessOnce(step.pid, step.number, awaited) && isDone;
        }
    }
    return isDone && areCgroupsDone;
}

void FenceRun::startRemoval(Instant now)
{
    m_isQuiet = false;
    m_removalUntil
        = now + (m_deadline > now ? std::min(kRemovalTimeout, m_deadline - now) : kRemovalTimeout);
    m_removal = beginRemoval(*m_plan);
    if (m_removal < 0)
        failRemoval("failed");
}

void FenceRun::failRemoval(const char *how)
{
    m_removal = 0;
    logLine(LogLevel::Warning, "removing the virtual IPs %s -> fencing failed and will be retried",
        how);
    fail("a virtual IP that cannot be removed");
}

void FenceRun::childReaped(pid_t pid, int status)
{
    for (UnitBatch &batch : m_units)
        batch.childReaped(pid, status);
    m_marked.childReaped(pid, status);
    m_commands.childReaped(pid, status);
    if (pid == m_earlyRemoval)
        m_earlyRemoval = 0;
    if (pid == m_removal && status != 0)
        failRemoval(describeFailedExit(status).data());
    else if (pid == m_removal)
        m_removal = 0;
}

bool FenceRun::reapChildren()
{
    int status = 0;
    pid_t pid = 0;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
        childReaped(pid, status);
    return pid < 0 && errno == ECHILD;
}

FenceRun::State FenceRun::advance(bool isChildless, Instant now)
{
    if (m_state != State::Running)
        return m_state;

    const bool isKilling = m_phase == Phase::KillFirst || m_phase == Phase::KillLast;
    // The runner is killed first, so that it cannot start a unit after the stop job.
    const bool isRunnerGone
        = m_orphans.runner == 0 || killProcessOnce(m_orphans.runner, m_orphans.start);
    closeStartGate();
    for (UnitBatch &batch : m_units)
        batch.advance(now);
    if (isKilling && !m_areProcessesGone) {
        m_areProcessesGone = killOnce(isChildless, Awaited::Exit) && isRunnerGone;
        m_marked.advance(m_killUntil, now);
    }
    if (isKilling && !m_areProcessesGone && m_release.isSampleDue(now))
        m_release.recordSample(isRunnerGone && killOnce(isChildless, Awaited::EndOfWork), now);
    if (now >= m_earlyRemovalAt && m_phase <= Phase::Commands)
        removeAddressesEarly();

    if (isKilling)
        advanceKilling(now);
    else
        goOn(now);
    if (m_phase <= Phase::Commands)
        m_nextStep = std::min(m_nextStep, m_earlyRemovalAt);
    if (areUnitsStopping() || m_marked.isRunning())
        m_nextStep = std::min(m_nextStep, now + kUnitPollInterval);
    return m_state;
}

/// The removal after the commands still decides whether the addresses are gone.
void FenceRun::removeAddressesEarly()
{
    m_earlyRemovalAt = kNever;
    if (hasStepOfKind(*m_plan, FencePlan::StepKind::RemoveAddress))
        m_earlyRemoval = std::max(beginRemoval(*m_plan), 0);
}

void FenceRun::advanceKilling(Instant now)
{
    const bool hasSurvivors
        = mayProcessesWork() || std::ranges::any_of(m_units, &UnitBatch::hasSurvivors);
    const bool repeatsCommands = m_phase == Phase::KillLast && m_wasStuck && !hasSurvivors;
    // Before the last phase, only commands have a reason to wait for systemd.
    const bool hasCommands = hasStepOfKind(*m_plan, FencePlan::StepKind::Run);
    const bool waitsForUnits = areUnitsStopping()
        && (m_phase == Phase::KillLast ? !repeatsCommands
                                       : now < m_killUntil && (hasCommands || hasSurvivors));
    // G15: a process closes its files after it has returned its memory, and may still hang then.
    // Commands wait for that as long as they can, because an open file keeps a mount busy.
    bool waitsForProcesses = now < m_killUntil;
    if (m_release.isReleasing() && m_phase == Phase::KillFirst)
        waitsForProcesses = waitsForProcesses && hasCommands;
    else if (m_release.isReleasing() && !m_hasFailed)
        waitsForProcesses = !repeatsCommands;
    if (waitsForUnits || m_marked.isRunning() || (!m_areProcessesGone && waitsForProcesses)) {
        m_nextStep = now + m_pause;
        m_pause = std::min(m_pause * 2, kPauseMax);
        return;
    }
    const bool isDone
        = m_areProcessesGone && std::ranges::none_of(m_units, &UnitBatch::hasProcesses);
    if (m_phase == Phase::KillFirst || repeatsCommands) {
        // What is stuck now may be gone by KillLast, which decides.
        m_wasStuck = hasSurvivors;
        m_isQuiet = isDone && !areUnitsStopping();
        m_phase = Phase::Commands;
        m_commands.beginRound(m_deadline, hasSurvivors);
        m_hasFailed = false;
        m_culprit = {};
        goOn(now);
        return;
    }
    if (!m_areProcessesGone)
        fail("a process that survives SIGKILL");
    finish();
}

void FenceRun::finish()
{
    closeStartGate();
    for (const UnitBatch &batch : m_units) {
        if (const char *driver = batch.pendingDriver())
            fail(driver, batch.failure());
    }
    m_nextStep = kNever;
    m_state = m_hasFailed ? State::Failed : State::Stopped;
}

/// Advances the phases Commands and Addresses.
void FenceRun::goOn(Instant now)
{
    if (m_phase == Phase::Commands) {
        if (m_commands.advance(now)) {
            m_nextStep = m_commands.nextStep();
            return;
        }
        if (const StopCommands::Failure failure = m_commands.failure(); failure.driver != nullptr)
            fail(failure.driver, failure.how);
        if (m_commands.hasStartedAny()) {
            m_isQuiet = false;
            m_release = {};
            m_marked.repeatForNewProcesses();
        }
        m_phase = Phase::Addresses;
        if (hasStepOfKind(*m_plan, FencePlan::StepKind::RemoveAddress))
            startRemoval(now);
    }
    if (m_removal != 0 && now >= m_removalUntil) {
        kill(m_removal, SIGKILL);
        failRemoval("timed out and was killed");
    }
    if (m_removal != 0) {
        m_nextStep = m_removalUntil;
        return;
    }
    if (m_isQuiet)
        finish();
    else
        enterKilling(Phase::KillLast, now);
}

void noteFailure(const PlanFile &plans, const char *who, const FenceRun &run)
{
    const auto size = static_cast<int>(run.culprit().size());
    if (*run.how() != '\0')
        plans.noteTrouble("the %s (pid %lld) cannot stop what clustd started: the command that "
                          "stops \"%.*s\" %s",
            who, number(getpid()), size, run.culprit().data(), run.how());
    else
        plans.noteTrouble("the %s (pid %lld) cannot stop what clustd started: %.*s", who,
            number(getpid()), size, run.culprit().data());
}

} // namespace clustd::guard
