#pragma once

#include "guard/fence_plan.h"
#include "guard/memory_release.h"
#include "util/descriptor.h"
#include "util/instant.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include <sys/types.h>

namespace clustd::guard {

/// G14: stops all units of one systemd instance that a kill ends, at a cost that does not depend on
/// their number.
///
/// One `systemctl stop` queues all stop jobs, so that Restart= revives nothing. A service has
/// stopped when its cgroup is empty after that. An empty cgroup proves nothing for the service of a
/// timer or socket, or for a unit with ExecStopPost=, so systemd must also report these as stopped.
///
/// The class never blocks and allocates nothing. Its owner reaps the child processes.
class UnitBatch
{
public:
    /// @param plan outlives the batch
    /// @param kind StopUnits or StopUserUnits
    void begin(const FencePlan &plan, FencePlan::StepKind kind, Instant deadline, Instant now);
    /// From @p time on, a new process is spared only if systemd has reported ExecStopPost=.
    void awaitReportUntil(Instant time) { m_overdueAt = std::min(m_overdueAt, time); }
    /// Kills the units' processes, and starts the next `systemctl` if one is due. Call it every few
    /// milliseconds while isRunning(), and once more at the end of the fence.
    void advance(Instant now);
    void childReaped(pid_t pid, int status);
    /// Kills a running `systemctl`.
    void abandon();

    [[nodiscard]] bool isRunning() const { return !failure() && pendingDriver(); }
    /// Whether the last advance() found a process in one of the units.
    [[nodiscard]] bool hasProcesses() const;
    /// The same, but not counting suspended processes, or units that may run ExecStopPost=.
    [[nodiscard]] bool hasSurvivors() const;
    /// Whether no process of the units can run at present, and no ExecStopPost= is outstanding.
    [[nodiscard]] bool isQuiet() const;
    /// Whether systemd has accepted all stop jobs, so that it restarts none of the units.
    [[nodiscard]] bool hasStopJobs() const
    {
        return m_count == 0 || (m_areJobsQueued && !m_mayLackJobs);
    }
    /// The name of a driver whose units are not known to have stopped, or null.
    [[nodiscard]] const char *pendingDriver() const;
    /// Why the batch has given up, or null.
    [[nodiscard]] const char *failure() const { return m_failure; }
    /// The process group of the running `systemctl`, or 0.
    [[nodiscard]] pid_t command() const { return m_command; }

private:
    /// The units of one driver.
    struct Entry
    {
        std::array<const char *, 1 + 2 * FencePlan::kMaxUnitsPerStep> words{};
        std::span<const char *const> units;
        std::span<const char *const> cgroups;
        std::uint64_t sparedSince = 0; ///< See SparedCleanUp::since.
        /// For each cgroup, the process of ExecStopPost= in systemd's last report, or 0.
        std::array<pid_t, FencePlan::kMaxUnitsPerStep> controlProcesses{};
        MemoryReleaseWatch release;
        bool hasCgroup = true;
        bool hasProcesses = true;
        bool wasRunning = true; ///< The last pass found a process that could do work.
        bool needsReport = false; ///< systemd has yet to report the units as stopped.

        /// Whether a process runs, or ExecStopPost= may have yet to run.
        [[nodiscard]] bool isBusy() const { return wasRunning || (sparedSince != 0 && hasCgroup); }
    };

    [[nodiscard]] std::span<Entry> entries() { return std::span(m_entries).first(m_count); }
    void killProcesses(Entry &entry, bool isOverdue, Instant now) const;
    void startCommand();
    [[noreturn]] void becomeSystemctl(int output);
    void readReport();

    std::array<Entry, FencePlan::kMaxSteps> m_entries{};
    std::size_t m_count = 0;
    bool m_isOfUser = false;
    bool m_areJobsQueued = false;
    bool m_mayLackJobs = false; ///< `systemctl stop` failed for some unit.
    const char *m_failure = nullptr;
    pid_t m_command = 0;
    Descriptor m_output;
    std::uint64_t m_askedAt = 0; ///< When m_command was started, in clock ticks.
    Instant m_begunAt{};
    Instant m_giveUpAt{};
    Instant m_askAgainAt{};
    Instant m_overdueAt = kNever;
};

} // namespace clustd::guard
