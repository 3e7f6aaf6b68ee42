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

#include <errno.h>
#include <fcntl.h>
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
constexpr Duration kCommandDefault = 5s; ///< For one without a timeout of its own
constexpr Duration kCommandMost = 1h;

/// The part of an environment entry before '='.
std::string_view nameOf(const char *entry)
{
    const char *equals = std::strchr(entry, '=');
    return equals ? std::string_view(entry, static_cast<std::size_t>(equals - entry))
                  : std::string_view(entry);
}

/// What systemd has said to the guard alone.
bool isForGuardOnly(std::string_view name)
{
    return name == "NOTIFY_SOCKET" || name.starts_with("WATCHDOG_") || name.starts_with("LISTEN_");
}

/// In the forked process: never returns.
[[noreturn]] void becomeCommand(
    const FencePlan &plan, const FencePlan::Step &step, Duration allowed)
{
    setpgid(0, 0);
    becomeOrdinaryProcess();
    const int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (nothing >= 0)
        dup2(nothing, STDIN_FILENO);

    std::array<const char *, FencePlan::kMaxWords + 1> words{};
    const std::size_t count = plan.words(step, words);
    std::array<const char *, FencePlan::kMaxWords + 1> argv{};
    std::copy_n(words.begin() + 1, step.argc, argv.begin());

    // The first entry of a name is the one that counts, so the plan's own come before the inherited
    // ones.
    std::array<char, 64> left{};
    std::snprintf(left.data(), left.size(), "CLUSTD_DEADLINE_MS=%lld",
        static_cast<long long>(
            std::chrono::duration_cast<std::chrono::milliseconds>(allowed).count()));
    std::array<const char *, 2048> env{};
    std::size_t used = 0;
    env[used++] = left.data();
    for (std::size_t i = std::size_t{1} + step.argc; i < count; ++i)
        env[used++] = words[i];
    const std::size_t own = used;
    for (std::size_t i = 0; i < own; ++i) {
        if (nameOf(env[i]) == "PWD") {
            [[maybe_unused]] const int entered = chdir(std::strchr(env[i], '=') + 1);
        }
    }
    for (char **entry = environ; *entry && used < env.size() - 1; ++entry) {
        const bool isSet = std::any_of(env.begin(), env.begin() + static_cast<std::ptrdiff_t>(own),
            [entry](const char *other) { return nameOf(other) == nameOf(*entry); });
        if (!isSet && !isForGuardOnly(nameOf(*entry)))
            env[used++] = *entry;
    }
    // Found in the PATH that it is given, as the runner does.
    environ = const_cast<char **>(env.data());
    execvp(argv[0], const_cast<char *const *>(argv.data()));
    _exit(errno == ENOENT ? 127 : 126);
}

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

/// In the forked process: never returns.
[[noreturn]] void becomeRemoval(const FencePlan &plan)
{
    setpgid(0, 0);
    bool areGone = true;
    for (const FencePlan::Step &step : plan.steps()) {
        if (step.kind == FencePlan::StepKind::RemoveAddress)
            areGone = removeAddressesOf(plan, step) && areGone;
    }
    _exit(areGone ? 0 : 1);
}

} // namespace

void FenceRun::begin(const FencePlan &plan, const Orphans &orphans, Instant deadline, Instant now)
{
    m_plan = &plan;
    closeStartGate();
    m_orphans = orphans;
    m_deadline = deadline;
    m_units[0].begin(plan, FencePlan::StepKind::StopUnits, deadline, now);
    m_units[1].begin(plan, FencePlan::StepKind::StopUserUnits, deadline, now);
    // Addresses do not wait for systemd, but the killed processes may still reset their
    // connections.
    m_earlyRemovalAt = areUnitsStopping() ? now + kKillWaitMin : kNever;
    m_areAddressesGone = false;
    m_release = {};
    m_state = State::Running;
    m_step = 0;
    m_running = nullptr;
    m_command = 0;
    m_hasFailed = false;
    m_culprit = {};
    enterKilling(Phase::KillFirst, now);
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
    if (m_command != 0) {
        kill(-m_command, SIGKILL);
        kill(m_command, SIGKILL);
    }
    if (m_earlyRemoval != 0)
        kill(m_earlyRemoval, SIGKILL);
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
    if (m_command == 0)
        return "a process";
    std::array<const char *, 1> name{"a virtual IP"};
    if (m_running->kind == FencePlan::StepKind::Run)
        m_plan->words(*m_running, name);
    return name[0];
}

bool FenceRun::killOnce(bool isChildless, Awaited awaited) const
{
    const std::array own{m_units[0].command(), m_units[1].command(), m_earlyRemoval};
    bool isDone = isChildless
        || (killDescendantsOnce(0, own, awaited) == 0 && areAllChildrenHungChecks(own, awaited));
    if (m_orphans.guard != 0) {
        const std::optional<ProcessStat> guard = readProcessStat(m_orphans.guard);
        if (guard && guard->start == m_orphans.guardStart && !guard->isDead())
            isDone = killDescendantsOnce(m_orphans.guard, {}, awaited) == 0 && isDone;
    }
    if (!m_orphans.mark.empty())
        isDone = killMarkedOnce(m_orphans.mark, m_orphans.start, own) == 0 && isDone;
    for (const FencePlan::Step &step : m_plan->steps()) {
        if (step.kind == FencePlan::StepKind::KillGroup) {
            isDone = killGroupOnce(step.pid, step.number, awaited) && isDone;
        } else if (step.kind == FencePlan::StepKind::KillProcess) {
            isDone = killProcessOnce(step.pid, step.number, awaited) && isDone;
        } else if (step.kind == FencePlan::StepKind::KillCgroup) {
            std::array<const char *, 1> directory{};
            m_plan->words(step, directory);
            isDone = (awaited == Awaited::Exit ? killCgroupOnce(directory[0])
                                               : isCgroupOnlyReleasingMemory(directory[0]))
                && isDone;
        }
    }
    return isDone;
}

/// Of what is left of the lease, when all from @p first on are still to run; the removal of
/// addresses counts as one.
Duration FenceRun::shareOf(const FencePlan::Step &first, Instant now) const
{
    if (m_deadline == kNever || now >= m_deadline)
        return kCommandMost;
    using Kind = FencePlan::StepKind;
    const auto steps = m_plan->steps();
    const auto commands = std::count_if(steps.begin() + (&first - steps.data()), steps.end(),
        [](const FencePlan::Step &step) { return step.kind == Kind::Run; });
    const bool hasAddresses = std::any_of(steps.begin(), steps.end(),
        [](const FencePlan::Step &step) { return step.kind == Kind::RemoveAddress; });
    return (m_deadline - now) / (commands + (hasAddresses && !m_areAddressesGone ? 1 : 0));
}

void FenceRun::startCommand(const FencePlan::Step &step, Instant now)
{
    m_running = &step;
    m_release = {};
    const auto own = Duration(static_cast<Duration::rep>(step.number));
    startChild(std::min({own == Duration::zero() ? kCommandDefault : own, kCommandMost,
                   shareOf(step, now)}),
        now);
}

/// In a process of its own: the kernel may let it wait for a lock without end, and this one must
/// go on looking at its deadline.
bool FenceRun::startRemoval(Instant now)
{
    const auto steps = m_plan->steps();
    const auto first = std::find_if(steps.begin(), steps.end(), [](const FencePlan::Step &step) {
        return step.kind == FencePlan::StepKind::RemoveAddress;
    });
    if (first == steps.end())
        return false;
    m_running = &*first;
    startChild(
        std::min(kCommandDefault, m_deadline > now ? m_deadline - now : kCommandDefault), now);
    return m_command != 0;
}

/// Carries out m_running.
void FenceRun::startChild(Duration allowed, Instant now)
{
    m_isQuiet = false;
    m_commandUntil = now + allowed;
    m_nextStep = m_commandUntil;
    const pid_t pid = fork();
    if (pid == 0) {
        closeInheritedDescriptors();
        if (m_running->kind == FencePlan::StepKind::RemoveAddress)
            becomeRemoval(*m_plan);
        becomeCommand(*m_plan, *m_running, allowed);
    }
    if (pid < 0) {
        commandFailed("could not be started");
        return;
    }
    setpgid(pid, pid);
    if (m_running->kind == FencePlan::StepKind::RemoveAddress)
        raisePriorityOf(pid);
    m_command = pid;
}

void FenceRun::commandFailed(const char *how)
{
    m_command = 0;
    if (m_running->kind == FencePlan::StepKind::RemoveAddress) {
        logLine(LogLevel::Warning,
            "removing the virtual IPs %s -> fencing failed and will be retried", how);
        fail("a virtual IP that cannot be removed");
        return;
    }
    std::array<const char *, 1> name{};
    m_plan->words(*m_running, name);
    logLine(LogLevel::Warning, "fence command of \"%s\" %s -> %s", name[0], how,
        m_running->isRequired ? "fencing failed and will be retried"
                              : "ignored, because this command is optional");
    if (m_running->isRequired)
        fail(name[0], how);
}

void FenceRun::childReaped(pid_t pid, int status)
{
    for (UnitBatch &batch : m_units)
        batch.childReaped(pid, status);
    if (pid == m_earlyRemoval) {
        m_earlyRemoval = 0;
        m_areAddressesGone = status == 0;
    }
    if (m_state != State::Running || pid != m_command)
        return;
    std::array<char, 64> how{};
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        m_command = 0;
        return;
    }
    if (WIFEXITED(status))
        std::snprintf(how.data(), how.size(), "ended with exit code %d", WEXITSTATUS(status));
    else
        std::snprintf(how.data(), how.size(), "was killed by signal %d", WTERMSIG(status));
    commandFailed(how.data());
}

bool FenceRun::reapChildren()
{
    int status = 0;
    pid_t pid = 0;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
        childReaped(pid, status);
    return pid < 0 && errno == ECHILD;
}

bool FenceRun::nextCommand(Instant now)
{
    const auto steps = m_plan->steps();
    while (m_command == 0 && m_step < steps.size()) {
        const FencePlan::Step &step = steps[m_step++];
        if (step.kind == FencePlan::StepKind::Run)
            startCommand(step, now);
    }
    return m_command != 0;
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
    if (isKilling && !m_areProcessesGone)
        m_areProcessesGone = killOnce(isChildless, Awaited::Exit) && isRunnerGone;
    if (isKilling && !m_areProcessesGone && m_release.isSampleDue(now))
        m_release.recordSample(isRunnerGone && killOnce(isChildless, Awaited::EndOfWork), now);
    if (now >= m_earlyRemovalAt && m_phase <= Phase::Commands)
        removeAddressesEarly();

    if (isKilling) {
        advanceKilling(now);
    } else {
        m_nextStep = m_commandUntil;
        if (m_command != 0 && now >= m_commandUntil) {
            kill(-m_command, SIGKILL);
            kill(m_command, SIGKILL);
            commandFailed("timed out and was killed");
        }
        if (m_command == 0)
            goOn(now);
    }
    if (areUnitsStopping())
        m_nextStep = std::min(m_nextStep, now + kUnitPollInterval);
    return m_state;
}

/// The removal after the commands still decides whether the addresses are gone.
void FenceRun::removeAddressesEarly()
{
    m_earlyRemovalAt = kNever;
    const pid_t pid = fork();
    if (pid == 0) {
        closeInheritedDescriptors();
        becomeRemoval(*m_plan);
    }
    if (pid > 0) {
        setpgid(pid, pid);
        raisePriorityOf(pid);
        m_earlyRemoval = pid;
    }
}

void FenceRun::advanceKilling(Instant now)
{
    const bool hasSurvivors
        = mayProcessesWork() || std::ranges::any_of(m_units, &UnitBatch::hasSurvivors);
    const bool repeatsCommands = m_phase == Phase::KillLast && m_wasStuck && !hasSurvivors;
    // Before the last phase, only commands have a reason to wait for systemd.
    const bool hasCommands = std::ranges::any_of(m_plan->steps(),
        [](const FencePlan::Step &step) { return step.kind == FencePlan::StepKind::Run; });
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
    if (waitsForUnits || (!m_areProcessesGone && waitsForProcesses)) {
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
        m_step = 0;
        m_hasFailed = false;
        m_culprit = {};
        m_nextStep = now;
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

/// Nothing of Commands or Addresses runs: what is next does.
void FenceRun::goOn(Instant now)
{
    if (m_phase == Phase::Commands) {
        if (nextCommand(now))
            return;
        m_phase = Phase::Addresses;
        if (startRemoval(now))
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
