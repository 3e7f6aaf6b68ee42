#include "guard/unit_batch.h"

#include "guard/cgroup_kill.h"
#include "guard/process_scan.h"
#include "util/priority.h"
#include "util/process_start.h"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

using namespace std::chrono_literals;

constexpr Duration kBatchTimeout = 10s;
/// The time that systemd gets for its first report if the lease has already ended.
constexpr Duration kLateReportTimeout = 1s;
constexpr Duration kReportIntervalMax = 200ms;
/// The exit code of `systemctl stop` for a unit that is not loaded. It hides later errors.
constexpr int kUnitNotLoaded = 5;

bool isServiceUnit(std::string_view unit)
{
    return unit.ends_with(".service");
}

/// Whether a unit in this state starts nothing while its stop job waits for other units.
bool isIdleState(std::string_view unit, std::string_view state)
{
    if (isServiceUnit(unit))
        return state == "auto-restart";
    return state == "waiting" || state == "listening" || state == "running" || state == "elapsed";
}

/// The earliest time at which the step's ExecStopPost= can have begun, or 0 if it has none.
std::uint64_t earliestCleanUp(const FencePlan::Step &step)
{
    const std::uint64_t now = clockTicksNow();
    const std::optional<ProcessStat> process = readProcessStat(step.pid);
    // systemd starts ExecStopPost= before it reaps the main process.
    return process && !process->isDead() && process->start < step.number ? now : step.number;
}

} // namespace

void UnitBatch::begin(
    const FencePlan &plan, FencePlan::StepKind kind, Instant deadline, Instant now)
{
    abandon();
    m_count = 0;
    m_isOfUser = kind == FencePlan::StepKind::StopUserUnits;
    m_areJobsQueued = false;
    m_failure = nullptr;
    m_begunAt = m_askAgainAt = now;
    m_giveUpAt = now + kBatchTimeout;
    m_overdueAt = now < deadline ? deadline : now + kLateReportTimeout;
    for (const FencePlan::Step &step : plan.steps()) {
        if (step.kind != kind)
            continue;
        Entry &entry = m_entries[m_count++] = {};
        plan.words(step, entry.words);
        entry.units = std::span(entry.words).subspan(1, step.argc);
        entry.cgroups = std::span(entry.words).subspan(1U + step.argc, step.envc);
        entry.sparedSince = earliestCleanUp(step);
        entry.needsReport = step.number != 0 || !isServiceUnit(entry.units.front());
    }
}

void UnitBatch::abandon()
{
    if (const pid_t command = std::exchange(m_command, 0); command != 0)
        kill(-command, SIGKILL);
    m_output.reset();
}

bool UnitBatch::hasProcesses() const
{
    return std::ranges::any_of(std::span(m_entries).first(m_count), &Entry::hasProcesses);
}

bool UnitBatch::hasSurvivors() const
{
    return std::ranges::any_of(std::span(m_entries).first(m_count),
        [](const Entry &entry) { return entry.wasRunning && entry.sparedSince == 0; });
}

bool UnitBatch::isQuiet() const
{
    return !m_failure && std::ranges::none_of(std::span(m_entries).first(m_count), &Entry::isBusy);
}

const char *UnitBatch::pendingDriver() const
{
    const char *pending = nullptr;
    for (const Entry &entry : std::span(m_entries).first(m_count)) {
        if (entry.isBusy())
            return entry.words[0];
        if (!pending && (entry.hasProcesses || entry.needsReport || !m_areJobsQueued))
            pending = entry.words[0];
    }
    return pending;
}

void UnitBatch::advance(Instant now)
{
    const bool isOverdue = now >= m_overdueAt;
    if (isOverdue)
        m_overdueAt = kNever;
    for (Entry &entry : entries()) {
        killProcesses(entry, isOverdue, now);
        if (m_areJobsQueued && entry.hasProcesses && entry.release.isReleasing())
            m_giveUpAt = now + kBatchTimeout;
    }
    if (!isRunning())
        return;
    if (now >= m_giveUpAt) {
        abandon();
        m_failure = "timed out";
    } else if (m_command == 0 && now >= m_askAgainAt
        && (!m_areJobsQueued || std::ranges::any_of(entries(), &Entry::needsReport))) {
        m_askAgainAt = now + std::min((now - m_begunAt) / 4, kReportIntervalMax);
        startCommand();
    }
    // The attempt ends here, and no report will tell which processes to spare.
    if (m_failure)
        std::ranges::for_each(entries(), [&](Entry &entry) { killProcesses(entry, true, now); });
}

void UnitBatch::killProcesses(Entry &entry, bool isOverdue, Instant now) const
{
    entry.hasProcesses = entry.wasRunning = entry.hasCgroup = false;
    for (std::size_t i = 0; i < entry.cgroups.size(); ++i) {
        SparedCleanUp spared{entry.sparedSince, entry.controlProcesses[i]};
        // Only a process that is known to belong to ExecStopPost= may outlast the lease.
        if ((isOverdue || m_failure) && spared.controlProcess == 0)
            spared = {};
        // G10: a suspended unit has no lease, so systemd must not restart it even for a moment.
        const UnitKillResult result = killUnitOnce(entry.cgroups[i], spared, !m_areJobsQueued);
        entry.hasCgroup = entry.hasCgroup || !result.isRemoved;
        entry.wasRunning = entry.wasRunning || result.wasRunning;
        entry.hasProcesses = entry.hasProcesses || entry.wasRunning || !result.isEmpty;
        // Under a stop job, a new process is a stop command. Otherwise it may be the service.
        if (result.hadLiveProcess && !hasStopJobs())
            entry.release = {};
    }
    if (entry.wasRunning && entry.release.isSampleDue(now))
        entry.release.recordSample(
            std::ranges::all_of(entry.cgroups,
                [](const char *cgroup) { return isCgroupOnlyReleasingMemory(cgroup); }),
            now);
    entry.wasRunning = entry.wasRunning && !entry.release.isReleasing();
}

void UnitBatch::startCommand()
{
    std::array<int, 2> ends{-1, -1};
    m_askedAt = clockTicksNow();
    const pid_t pid = pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) == 0 ? fork() : -1;
    if (pid == 0)
        becomeSystemctl(ends[1]);
    const Descriptor writingEnd(ends[1]);
    m_output.reset(ends[0]);
    if (pid < 0) {
        m_failure = "could not be started";
        return;
    }
    setpgid(pid, pid);
    raisePriorityOf(pid);
    m_command = pid;
}

void UnitBatch::becomeSystemctl(int output)
{
    setpgid(0, 0);
    dup2(output, STDOUT_FILENO);
    closeInheritedDescriptors();
    becomeOrdinaryProcess();
    // From version 254, systemctl would report its exit status as that of clustd's unit.
    unsetenv("NOTIFY_SOCKET");
    std::array<char, 64> runtimeDirectory{};
    std::snprintf(runtimeDirectory.data(), runtimeDirectory.size(), "/run/user/%u", geteuid());
    if (m_isOfUser)
        setenv("XDG_RUNTIME_DIR", runtimeDirectory.data(), 0);

    std::array<const char *, 8 + FencePlan::kMaxSteps * FencePlan::kMaxUnitsPerStep> argv{
        "systemctl", "--no-ask-password", "--quiet", m_isOfUser ? "--user" : "--system",
        m_areJobsQueued ? "--property=SubState,ControlPID" : "--no-block",
        m_areJobsQueued ? "show" : "stop"};
    auto *next = std::ranges::find(argv, nullptr);
    auto *const firstUnit = next;
    for (const Entry &entry : entries()) {
        if (!m_areJobsQueued || entry.needsReport)
            next = std::ranges::copy(entry.units, next).out;
    }
    // Timers and sockets go first, because what they trigger could cancel the stop of a service.
    if (!m_areJobsQueued)
        std::partition(firstUnit, next, std::not_fn(isServiceUnit));
    execvp(argv[0], const_cast<char *const *>(argv.data()));
    _exit(127);
}

void UnitBatch::childReaped(pid_t pid, int status)
{
    if (pid != m_command)
        return;
    m_command = 0;
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    if (code != 0 && code != kUnitNotLoaded) {
        m_failure = "failed in systemctl";
    } else if (std::exchange(m_areJobsQueued, true)) {
        readReport();
    } else {
        m_mayLackJobs = code != 0;
        for (Entry &entry : entries())
            entry.needsReport = entry.needsReport || m_mayLackJobs;
    }
    m_output.reset();
}

/// `systemctl show` prints one paragraph per unit, in the order of its arguments.
void UnitBatch::readReport()
{
    std::array<char, 16384> text{};
    std::string_view rest
        = read(m_output.get(), text.data(), text.size() - 1) > 0 ? text.data() : "";
    for (Entry &entry : entries()) {
        if (!entry.needsReport)
            continue;
        bool isStopped = true;
        entry.controlProcesses = {};
        for (const char *unit : entry.units) {
            const std::string_view paragraph = rest.substr(0, rest.find("\n\n"));
            rest.remove_prefix(std::min(rest.size(), paragraph.size() + 2));
            const std::string_view state = valueAfter(paragraph, "SubState=");
            if (state.empty())
                return;
            isStopped = isStopped
                && (state.starts_with("dead") || state.starts_with("failed")
                    || (isIdleState(unit, state) && !m_mayLackJobs));
            const std::string_view pid = valueAfter(paragraph, "ControlPID=");
            for (std::size_t i = 0; i < entry.cgroups.size(); ++i) {
                if (state == "stop-post" && std::string_view(entry.cgroups[i]).ends_with(unit))
                    std::from_chars(pid.data(), pid.data() + pid.size(), entry.controlProcesses[i]);
            }
        }
        entry.needsReport = !isStopped;
        if (isStopped)
            entry.sparedSince = 0;
        else if (entry.sparedSince != 0)
            entry.sparedSince = m_askedAt;
    }
}

} // namespace clustd::guard
