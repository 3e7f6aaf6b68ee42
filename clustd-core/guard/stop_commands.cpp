#include "guard/stop_commands.h"

#include "guard/guard_log.h"
#include "guard/mount_users.h"
#include "guard/plan_file.h"
#include "util/clock.h"
#include "util/descriptor.h"
#include "util/priority.h"
#include "util/process_start.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <new>
#include <string_view>

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

using namespace std::chrono_literals;

constexpr Duration kCommandTimeoutDefault = 5s;
constexpr Duration kCommandTimeoutMax = 1h;
constexpr Duration kCommandRetryInterval = 200ms;
constexpr int kMountFreePollMs = 2;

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

/// Returns the value that follows @p prefix in the environment of a command, or null.
const char *findVariable(
    const FencePlan &plan, const FencePlan::Step &step, std::string_view prefix)
{
    std::array<const char *, FencePlan::kMaxWords + 1> words{};
    plan.words(step, words);
    for (const char *entry : std::span(words).subspan(1U + step.argc, step.envc)) {
        if (std::string_view(entry).starts_with(prefix))
            return entry + prefix.size();
    }
    return nullptr;
}

RunningStops s_unsharedStops;

/// G17: starts a process that kills the users of @p path for as long as this process lives, and
/// waits until the first of them have ended.
void freeMountDuringCommand(
    const char *driver, const char *path, Duration patience, RunningStops &stops, int killedList)
{
    std::array<int, 2> ends{-1, -1};
    const pid_t command = getpid();
    const pid_t pid = pipe2(ends.data(), O_CLOEXEC) == 0 ? fork() : -1;
    const Descriptor readingEnd(ends[0]);
    Descriptor writingEnd(ends[1]);
    if (pid == 0) {
        raiseThreadPriority();
        MountUsers(path).killWhile(
            {command}, stops, [command] { return getppid() == command; },
            [&] { writingEnd.reset(); },
            [&](const MountUsers::User &user) {
                const long long victim = number(user.process.pid);
                logLine(LogLevel::Warning, "%s is in use by %s (pid %lld) -> SIGKILL", path,
                    user.name.c_str(), victim);
                dprintf(killedList, "%s\t%lld\t%s is in use by %s (pid %lld)\n", driver, victim,
                    path, user.name.c_str(), victim);
            });
        _exit(0);
    }
    writingEnd.reset();
    pollfd end{readingEnd.get(), POLLIN, 0};
    for (Instant since = clusterNow(); pid > 0 && clusterNow() < since + patience;
         since = std::max(since, stops.heldAt.load())) {
        if (poll(&end, 1, kMountFreePollMs) != 0)
            break;
    }
}

/// In the forked process: never returns.
[[noreturn]] void becomeCommand(const FencePlan &plan, const FencePlan::Step &step,
    Duration allowed, Duration mountPatience, RunningStops &stops, const PlanFile *plans)
{
    setpgid(0, 0);
    std::array<const char *, FencePlan::kMaxWords + 1> words{};
    const std::size_t count = plan.words(step, words);
    const char *mount = findVariable(plan, step, kFenceMountEntry);
    const Descriptor killedList = mount && plans ? plans->openKilledProcesses() : Descriptor();
    closeInheritedDescriptors(std::max(killedList.get(), STDERR_FILENO));
    if (mount)
        freeMountDuringCommand(words[0], mount, mountPatience, stops, killedList.get());
    becomeOrdinaryProcess();
    const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
    if (nothing >= 0)
        dup2(nothing, STDIN_FILENO);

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

void killCommand(pid_t pid)
{
    kill(-pid, SIGKILL);
    kill(pid, SIGKILL);
}

} // namespace

bool isStopCommand(const FencePlan &plan, const FencePlan::Step &step)
{
    return step.kind == FencePlan::StepKind::Run
        && findVariable(plan, step, "CLUSTD_ACTION=") != nullptr;
}

std::array<char, 64> describeFailedExit(int status)
{
    std::array<char, 64> how{};
    if (WIFEXITED(status))
        std::snprintf(how.data(), how.size(), "ended with exit code %d", WEXITSTATUS(status));
    else
        std::snprintf(how.data(), how.size(), "was killed by signal %d", WTERMSIG(status));
    return how;
}

StopCommands::StopCommands()
{
    void *memory = mmap(
        nullptr, sizeof(RunningStops), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    m_stops = memory != MAP_FAILED ? new (memory) RunningStops : &s_unsharedStops;
}

StopCommands::~StopCommands()
{
    if (m_stops != &s_unsharedStops)
        munmap(m_stops, sizeof(RunningStops));
}

void StopCommands::assumeLease(Duration lease, Instant now)
{
    m_turnMax = lease / 5; // Nearly D/2
    m_leaseEndMin = now + 2 * m_turnMax;
    m_leaseEndMax = now + lease;
}

void StopCommands::reset(const FencePlan &plan)
{
    m_stops->since = clockTicksNow();
    m_plan = &plan;
    m_count = 0;
    for (const FencePlan::Step &step : plan.steps()) {
        if (step.kind != FencePlan::StepKind::Run)
            continue;
        Entry &entry = m_entries[m_count++] = {&step};
        plan.words(step, std::span(&entry.driver, 1));
        entry.isUnmount = findVariable(plan, step, kFenceMountEntry) != nullptr;
    }
}

void StopCommands::beginRound(Instant deadline, bool hasSurvivors)
{
    m_deadline = deadline;
    m_hasSurvivors = hasSurvivors;
    m_hasStartedAny = false;
    for (Entry &entry : entries()) {
        entry.isRetry = false;
        if (entry.state != State::Succeeded
            && (entry.state != State::SucceededBesideSurvivor || !hasSurvivors))
            entry.state = State::Due;
    }
}

bool StopCommands::advance(Instant now)
{
    bool isTurnTaken = false;
    bool isFirstRunPending = false;
    for (Entry &entry : entries()) {
        if (entry.state == State::Running && now >= entry.killAt) {
            killCommand(entry.pid);
            entry.wasKilled = !entry.isUnmount && std::ranges::any_of(entries(), &Entry::isUnmount);
            recordFailure(entry, "timed out and was killed");
        }
        if (entry.state == State::Due && !isTurnTaken && !isDemoting(entry.driver))
            start(entry, now);
        if (entry.state == State::Running && !entry.isRetry) {
            isTurnTaken = isTurnTaken || now < entry.turnEndsAt;
            isFirstRunPending = true;
        }
    }
    // The next round would repeat a failed command, but a hung one postpones that round.
    const bool repeatsFailures = isFirstRunPending && !isTurnTaken;
    m_nextStep = kNever;
    for (Entry &entry : entries()) {
        if (entry.state == State::Failed && entry.step->isRequired && repeatsFailures) {
            entry.isRetry = true;
            if (now >= entry.startedAt + kCommandRetryInterval)
                start(entry, now);
            m_nextStep = std::min(m_nextStep, entry.startedAt + kCommandRetryInterval);
        }
        if (entry.state == State::Running)
            m_nextStep = std::min(
                {m_nextStep, entry.killAt, now < entry.turnEndsAt ? entry.turnEndsAt : kNever});
    }
    updateSparing();
    return runningDriver() != nullptr;
}

void StopCommands::updateSparing()
{
    const bool isStopRunning = std::ranges::any_of(entries(), [](const Entry &entry) {
        return entry.state == State::Running && !entry.isUnmount && !entry.wasKilled;
    });
    m_stops->sparedUntil = isStopRunning
        ? endOfSparing(std::min(m_deadline, m_leaseEndMin), m_turnMax)
        : Instant::min();
}

bool StopCommands::isDemoting(const char *driver)
{
    return std::ranges::any_of(entries(), [driver](const Entry &entry) {
        return entry.state == State::Running && !entry.step->isRequired
            && std::strcmp(entry.driver, driver) == 0;
    });
}

void StopCommands::start(Entry &entry, Instant now)
{
    const auto own = Duration(static_cast<Duration::rep>(entry.step->number));
    Duration timeout
        = std::min(own == Duration::zero() ? kCommandTimeoutDefault : own, kCommandTimeoutMax);
    const Duration left
        = m_deadline != kNever && now < m_deadline ? m_deadline - now : kCommandTimeoutMax;
    // An optional demotion leaves half of the time to the stop, which must not run beside it.
    if (!entry.step->isRequired)
        timeout = std::min(timeout, left / 2);
    entry.startedAt = now;
    entry.killAt = now + timeout;
    entry.turnEndsAt = endOfTurn(m_deadline, now, m_turnMax);
    m_hasStartedAny = true;
    entry.killsAtStart = m_stops->kills;
    entry.state = State::Running;
    updateSparing();
    const Duration allowed = std::min(timeout, left);
    // The search for a mount's users ends with the command. On a large host, only a longer wait
    // lets it finish.
    const bool hasFailed = entry.how.front() != '\0';
    const Duration patience = hasFailed ? allowed / 5 : std::min(allowed / 5, kMountFreeTimeout);
    entry.pid = fork();
    if (entry.pid == 0)
        becomeCommand(*m_plan, *entry.step, allowed, patience, *m_stops, m_plans);
    if (entry.pid < 0)
        return recordFailure(entry, "could not be started");
    setpgid(entry.pid, entry.pid);
}

void StopCommands::childReaped(pid_t pid, int status)
{
    for (Entry &entry : entries()) {
        if (entry.state != State::Running || entry.pid != pid)
            continue;
        entry.wasKilled
            = entry.wasKilled || (!entry.isUnmount && entry.killsAtStart != m_stops->kills);
        if (status != 0)
            recordFailure(entry, describeFailedExit(status).data());
        else if (entry.wasKilled && entry.startedAt < std::min(m_deadline, m_leaseEndMax))
            recordFailure(entry, "was killed before it had finished"); // G5 must apply.
        else
            recordSuccess(entry);
    }
}

void StopCommands::recordSuccess(Entry &entry)
{
    entry.state = m_hasSurvivors ? State::SucceededBesideSurvivor : State::Succeeded;
    if (!isStopCommand(*m_plan, *entry.step))
        entry.state = State::SucceededInRound;
    // A service that has stopped needs no further demotion.
    for (Entry &other : entries()) {
        if (other.state == State::Failed && !other.step->isRequired
            && std::strcmp(other.driver, entry.driver) == 0)
            other.state = entry.state;
    }
}

void StopCommands::recordFailure(Entry &entry, const char *how)
{
    entry.state = State::Failed;
    std::snprintf(entry.how.data(), entry.how.size(), "%s", how);
    if (!entry.isRetry)
        logLine(LogLevel::Warning, "fence command of \"%s\" %s -> %s", entry.driver, how,
            entry.step->isRequired ? "fencing failed and will be retried"
                                   : "ignored, because this command is optional");
}

void StopCommands::abandon()
{
    for (Entry &entry : entries()) {
        if (entry.state == State::Running) {
            killCommand(entry.pid);
            entry.state = State::Due;
        }
    }
}

StopCommands::Failure StopCommands::failure() const
{
    for (const Entry &entry : std::span(m_entries).first(m_count)) {
        if (entry.state == State::Failed && entry.step->isRequired)
            return {entry.driver, entry.how.data()};
    }
    return {};
}

const char *StopCommands::runningDriver() const
{
    for (const Entry &entry : std::span(m_entries).first(m_count)) {
        if (entry.state == State::Running)
            return entry.driver;
    }
    return nullptr;
}

} // namespace clustd::guard
