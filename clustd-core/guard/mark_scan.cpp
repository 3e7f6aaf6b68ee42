#include "guard/mark_scan.h"

#include "guard/directory_entries.h"
#include "guard/guard_log.h"
#include "guard/limit_mark.h"
#include "util/descriptor.h"
#include "util/priority.h"
#include "util/process_start.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <new>
#include <optional>
#include <span>
#include <utility>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

constexpr int kMarkPassesMax = 8;
/// A process with one of the latest IDs may still be about to start a program with the mark.
constexpr pid_t kRecentIdCount = 256;
constexpr Duration kBlockedSearchMin = std::chrono::milliseconds(2);

/// Searches the first 64 KiB of the environment. Returns nothing if it cannot be read at present.
std::optional<bool> hasEnvironmentEntry(pid_t pid, std::string_view entry)
{
    static std::array<char, std::size_t{64} * 1024> environment;
    const Descriptor file(openOfProcess(pid, "environ", O_RDONLY));
    const ssize_t size
        = file.isOpen() ? read(file.get(), environment.data(), environment.size()) : -1;
    if (size < 0)
        return isUnknown(errno) ? std::nullopt : std::optional(false);
    std::string_view rest(environment.data(), std::size_t(size));
    while (!rest.empty()) {
        const std::string_view line = rest.substr(0, rest.find('\0'));
        if (line == entry)
            return true;
        rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    }
    return false;
}

} // namespace

struct MarkScan::Record
{
    struct Found
    {
        pid_t pid;
        std::uint64_t start;
        bool mayFork;
    };

    /// The child writes these.
    std::atomic<pid_t> inspected;
    std::atomic<std::size_t> foundCount;
    std::array<Found, 4096> found;
    /// The inode numbers in /proc of foreign processes, by ID. A reused ID has another number.
    std::array<std::uint32_t, 16384> foreign;
    /// The parent writes these while there is no child.
    std::size_t skippedCount;
    std::array<pid_t, 256> skipped;

    [[nodiscard]] std::span<const Found> all() const { return std::span(found).first(foundCount); }
};

MarkScan::MarkScan()
{
    void *memory
        = mmap(nullptr, sizeof(Record), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    static Record unshared;
    m_isShared = memory != MAP_FAILED;
    m_record = m_isShared ? new (memory) Record : &unshared;
}

MarkScan::~MarkScan()
{
    abandon();
    if (m_isShared)
        munmap(m_record, sizeof(Record));
}

void MarkScan::begin(std::string_view mark, std::uint64_t since)
{
    m_mark = mark;
    m_since = since;
    repeat();
    m_record->foundCount = 0;
}

void MarkScan::repeat()
{
    repeatForNewProcesses();
    if (!m_mark.empty())
        m_record->foreign = {};
}

void MarkScan::repeatForNewProcesses()
{
    abandon();
    m_record->skippedCount = 0;
    m_state = m_mark.empty() ? State::Complete : State::Due;
}

void MarkScan::abandon()
{
    if (const pid_t child = std::exchange(m_child, 0); child != 0)
        kill(child, SIGKILL);
}

void MarkScan::advance(Instant finishBy, Instant now)
{
    if (m_state == State::Due)
        return start(now);
    const pid_t inspected = m_record->inspected;
    if (std::exchange(m_lastInspected, inspected) != inspected)
        m_inspectedSince = now;
    const Duration patience = std::max((finishBy - now) / 4, kBlockedSearchMin);
    if (m_child == 0 || inspected == 0 || now - m_inspectedSince < patience
        || m_record->skippedCount == m_record->skipped.size())
        return;
    const std::optional<ProcessStat> child = readProcessStat(m_child);
    if (!child || child->isRunnable() || m_record->inspected != inspected)
        return;
    logLine(LogLevel::Info, "pid %lld blocks the search for the service's processes -> skipped",
        number(inspected));
    abandon();
    m_record->skipped[m_record->skippedCount++] = inspected;
    start(now);
}

void MarkScan::start(Instant now)
{
    m_state = State::Started;
    m_record->inspected = 0;
    m_inspectedSince = now;
    const pid_t owner = getpid();
    const pid_t pid = m_isShared ? fork() : -1;
    if (pid == 0) {
        setpgid(0, 0);
        closeInheritedDescriptors();
        // G11: like a check, the search may hang beyond SIGKILL, and is then not awaited.
        const rlimit tag{makeCheckTag(0), RLIM_INFINITY};
        setrlimit(RLIMIT_RSS, &tag);
        _exit(search(owner) ? 0 : 1);
    }
    if (pid > 0) {
        setpgid(pid, pid);
        raisePriorityOf(pid);
        m_child = pid;
    } else if (search(owner)) { // Blocking is better than leaving the service running.
        m_state = State::Complete;
    }
}

void MarkScan::childReaped(pid_t pid, int status)
{
    if (pid != m_child)
        return;
    m_child = 0;
    if (status == 0)
        m_state = State::Complete;
}

/// Returns true once a complete pass has found no process that may have forked during the pass.
bool MarkScan::search(pid_t owner) const
{
    for (int pass = 0; pass < kMarkPassesMax; ++pass) {
        const std::size_t known = m_record->foundCount;
        bool isComplete = true;
        const bool isListed = forEachNumberedEntry("/proc", [&](pid_t pid, ino64_t inode) {
            isComplete = inspect(pid, inode, owner) && isComplete;
        });
        m_record->inspected = 0;
        // The kills come last, because a dead parent no longer identifies its children.
        for (const Record::Found &found : m_record->all())
            killProcessOnce(found.pid, found.start);
        if (std::ranges::none_of(m_record->all().subspan(known), &Record::Found::mayFork))
            return isListed && isComplete;
    }
    return false;
}

/// Whether the process certainly has neither mark. This takes half of the time of inspect().
bool MarkScan::isUnmarked(pid_t pid) const
{
    rlimit limit{};
    return prlimit(pid, RLIMIT_RSS, nullptr, &limit) == 0 && limit.rlim_cur != limitMarkFor(m_mark)
        && !isCheckTag(limit.rlim_cur) && hasEnvironmentEntry(pid, m_mark) == false;
}

/// Records the process if it is to be killed. Returns false if that cannot be determined.
bool MarkScan::inspect(pid_t pid, ino64_t inode, pid_t owner) const
{
    Record &record = *m_record;
    const pid_t self = getpid();
    if (pid == owner || pid == self
        || std::ranges::count(std::span(record.skipped).first(record.skippedCount), pid) > 0)
        return true;
    record.inspected = pid;
    // The kernel lists an entry that it could not create with the number 1.
    std::uint32_t &foreign = record.foreign[std::size_t(pid) % record.foreign.size()];
    const auto number = inode > 1 ? std::uint32_t(inode) : 0U;
    // Until a process is found, none can be recognised by its parent. A lower ID than the owner's
    // usually means an old process, whose environment need not be read back from swap.
    if (record.foundCount == 0
        && ((number != 0 && foreign == number) || (pid > owner && isUnmarked(pid)))) {
        if (pid < self - kRecentIdCount)
            foreign = number;
        return true;
    }
    const std::optional<ProcessStat> process = readProcessStat(pid);
    if (!process)
        return !isUnknown(errno);
    if (process->start < m_since)
        foreign = number;
    const auto isKnown = [&](const Record::Found &found) {
        return found.pid == pid && found.start == process->start;
    };
    if (process->isDead() || process->isHungCheck() || process->start < m_since
        || process->parent == owner || std::ranges::any_of(record.all(), isKnown))
        return true;
    // A process that has overwritten its environment is recognised by its parent.
    const auto isParent = [&](const Record::Found &found) {
        return found.pid == process->parent
            && readProcessStat(found.pid).value_or(ProcessStat{}).start == found.start;
    };
    if (std::ranges::none_of(record.all(), isParent)) {
        const std::optional<bool> isMarked
            = process->rssLimit == limitMarkFor(m_mark) ? true : hasEnvironmentEntry(pid, m_mark);
        if (!isMarked.value_or(false) || isDescendant(*process, owner))
            return isMarked.has_value();
    }
    if (record.foundCount == record.found.size())
        return killProcessOnce(pid, process->start);
    record.found[record.foundCount] = {pid, process->start, !process->isEnding};
    ++record.foundCount;
    return true;
}

bool MarkScan::killOnce(Awaited awaited) const
{
    // While the search runs, it needs the parents alive.
    if (isRunning())
        return false;
    bool isDone = m_state == State::Complete;
    for (const Record::Found &found : m_record->all())
        isDone = killProcessOnce(found.pid, found.start, awaited) && isDone;
    return isDone;
}

} // namespace clustd::guard
