#pragma once

#include "guard/process_scan.h"
#include "util/instant.h"

#include <cstdint>
#include <string_view>

#include <sys/types.h>

namespace clustd::guard {

/// G4: kills the processes that have a mark in their environment or their limits (limit_mark.h),
/// and their descendants.
///
/// Reading the environment of a process waits for that process's memory lock, so a child process
/// does the search. Afterwards, only the processes that it has found are watched. The descendants
/// of this process are left to killDescendantsOnce().
///
/// The class allocates nothing after its construction. Its owner reaps the child process.
class MarkScan
{
public:
    MarkScan();
    ~MarkScan();
    MarkScan(const MarkScan &) = delete;
    MarkScan &operator=(const MarkScan &) = delete;

    /// Forgets the results of all earlier searches.
    /// @param mark "NAME=value", which outlives the search; if it is empty, nothing is searched
    /// @param since processes that started before this time, in clock ticks, are not inspected
    void begin(std::string_view mark, std::uint64_t since);
    /// Makes the next advance() search again. The processes found so far are still watched.
    void repeat();
    /// Like repeat(), but may skip the processes that the previous search has found to be foreign.
    void repeatForNewProcesses();
    /// Starts or supervises the search. A process that blocks it for a quarter of the time until
    /// @p finishBy is skipped, like one whose environment is unreadable.
    void advance(Instant finishBy, Instant now);
    void childReaped(pid_t pid, int status);
    void abandon();

    /// Kills the processes found again. Returns true if the search is complete and none is left.
    [[nodiscard]] bool killOnce(Awaited awaited) const;
    [[nodiscard]] bool isRunning() const { return m_child != 0; }
    /// The process group of the running search, or 0.
    [[nodiscard]] pid_t child() const { return m_child; }

private:
    struct Record;
    enum class State { Due, Started, Complete };

    void start(Instant now);
    [[nodiscard]] bool search(pid_t owner) const;
    [[nodiscard]] bool inspect(pid_t pid, ino64_t inode, pid_t owner) const;
    [[nodiscard]] bool isUnmarked(pid_t pid) const;

    Record *m_record; ///< Shared with the child, unless the kernel gave no shared memory.
    bool m_isShared;
    std::string_view m_mark;
    std::uint64_t m_since = 0;
    State m_state = State::Complete;
    pid_t m_child = 0;
    pid_t m_lastInspected = 0;
    Instant m_inspectedSince{};
};

} // namespace clustd::guard
