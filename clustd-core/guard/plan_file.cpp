#include "guard/plan_file.h"

#include "guard/guard_log.h"
#include "guard/process_scan.h"
#include "util/bytes.h"
#include "util/clock.h"

#include <algorithm>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

constexpr std::string_view kPlanMagic = "clustd plan 1\n";
constexpr std::size_t kMaxFileBytes
    = kPlanMagic.size() + 36 + kMarkBytes + 28 + FencePlan::kMaxEncodedBytes + 4;
constexpr const char *kName = "plan";
constexpr const char *kNewName = "plan.new";
constexpr const char *kGuardFile = "guard";
constexpr const char *kTroubleFile = "trouble";
constexpr const char *kMissedDeadlineFile = "missed-deadline";
constexpr const char *kKilledFile = "killed";
constexpr const char *kLeaseFile = "lease-ms";
constexpr std::size_t kTroubleBytes = 512;

std::array<std::byte, kMaxFileBytes + 1> s_buffer; // one byte more, to see that a file is too long

void logRefusal(const char *thing, const PathFault &fault)
{
    const std::string remedy = fault.remedy();
    logLine(LogLevel::Critical, "%s %s %s -> not used%s%s", thing, fault.path.c_str(),
        fault.what().c_str(), remedy.empty() ? "" : "; ", remedy.c_str());
}

/// Nothing where the file is missing or names no process that still lives.
std::expected<std::optional<GuardProcess>, PathFault> guardOf(const TrustedFolder &directory)
{
    const auto file = directory.openFile(kGuardFile, O_RDONLY);
    if (!file && file.error().error == ENOENT)
        return std::nullopt;
    if (!file)
        return std::unexpected(file.error());
    std::array<char, 64> text{};
    if (read(file->get(), text.data(), text.size() - 1) <= 0)
        return std::nullopt;
    int pid = 0;
    unsigned long long start = 0;
    if (std::sscanf(text.data(), "%d %llu", &pid, &start)
        != 2) // NOLINT(cert-err34-c): checked next
        return std::nullopt;
    const std::optional<ProcessStat> stat = readProcessStat(pid);
    if (!stat || stat->start != start || stat->isDead())
        return std::nullopt;
    return GuardProcess{pid, start};
}

} // namespace

bool PlanFile::open(const std::string &directory, Duration waitMost)
{
    auto opened = TrustedFolder::open(directory, TrustedFolder::Missing::Made);
    if (!opened) {
        logRefusal("plan directory", opened.error());
        return false;
    }
    m_directory = std::move(*opened);
    if (faccessat(m_directory->descriptor(), ".", W_OK, AT_EACCESS) != 0) {
        logLine(LogLevel::Critical, "plan directory %s: %s -> not started; it must be writable",
            directory.c_str(), std::strerror(errno));
        close();
        return false;
    }
    if (!lock(waitMost)) {
        close();
        return false;
    }
    nameGuard();
    if (readWhole("/proc/sys/kernel/random/boot_id", m_boot)
        != static_cast<ssize_t>(m_boot.size())) {
        logLine(LogLevel::Critical,
            "cannot read the boot id: %s -> not started; /proc must be mounted",
            std::strerror(errno));
        close();
        return false;
    }
    return true;
}

bool PlanFile::lock(Duration waitMost) const
{
    const char *const directory = m_directory->path().c_str();
    const Instant end = clusterNow() + waitMost;
    bool isSaid = false;
    while (flock(m_directory->descriptor(), LOCK_EX | LOCK_NB) != 0) {
        if (errno == EINTR)
            continue;
        if (errno != EWOULDBLOCK) {
            logLine(LogLevel::Critical,
                "plan directory %s cannot be locked: %s -> not started; it must be on a local file "
                "system",
                directory, std::strerror(errno));
            return false;
        }
        // After an upgrade, the file names this very process, whose children may still be exiting.
        if (const auto guard = guardOf(*m_directory);
            guard && *guard && (*guard)->pid != getpid()) {
            logLine(LogLevel::Critical,
                "plan directory %s is held by another clustd (pid %d) -> not started; stop that "
                "one first",
                directory, (*guard)->pid);
            return false;
        }
        if (clusterNow() >= end) {
            logLine(LogLevel::Critical,
                "plan directory %s is locked by processes that a killed clustd left behind -> not "
                "started; its log says what cannot be stopped",
                directory);
            return false;
        }
        if (!std::exchange(isSaid, true))
            logLine(LogLevel::Info,
                "plan directory %s: processes that a killed clustd left behind are being stopped "
                "-> wait",
                directory);
        const timespec pause{0, 5'000'000};
        nanosleep(&pause, nullptr);
    }
    return true;
}

/// Only for people and for runningGuard(): what a failed write costs is a clear word.
void PlanFile::nameGuard() const
{
    const std::optional<ProcessStat> self = readProcessStat(getpid());
    const Descriptor file = m_directory->createFile(kGuardFile, 0644);
    if (file.isOpen())
        dprintf(file.get(), "%d %llu\n", getpid(),
            static_cast<unsigned long long>(self ? self->start : 0));
}

std::expected<std::optional<GuardProcess>, PathFault> runningGuard(const std::string &directory)
{
    const auto folder = TrustedFolder::open(directory);
    if (!folder && folder.error().error == ENOENT)
        return std::nullopt;
    return folder ? guardOf(*folder) : std::unexpected(folder.error());
}

std::optional<Trouble> troubleOn(const std::string &directory)
{
    const auto folder = TrustedFolder::open(directory);
    if (!folder)
        return std::nullopt;
    const auto file = folder->openFile(kTroubleFile, O_RDONLY);
    std::array<char, kTroubleBytes> text{};
    const ssize_t size = file ? read(file->get(), text.data(), text.size()) : 0;
    if (size <= 0)
        return std::nullopt;
    const bool isPlanLeft = faccessat(folder->descriptor(), kName, F_OK, 0) == 0;
    const auto guard = guardOf(*folder);
    if (!isPlanLeft && !(guard && *guard))
        return std::nullopt;
    return Trouble{std::string(text.data(), static_cast<std::size_t>(size)), isPlanLeft};
}

void removeOldPlans(const TrustedFolder &above, const char *name)
{
    const Descriptor old(
        openat(above.descriptor(), name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!old.isOpen())
        return;
    for (const char *file :
        {kName, kNewName, kGuardFile, kTroubleFile, kMissedDeadlineFile, kKilledFile, kLeaseFile})
        unlinkat(old.get(), file, 0);
    unlinkat(above.descriptor(), name, AT_REMOVEDIR);
}

void PlanFile::close()
{
    m_directory.reset();
}

PlanFile::Place PlanFile::keepPlace(std::string &fault)
{
    if (m_directory->isInPlace()) {
        if (faccessat(descriptor(), kGuardFile, F_OK, 0) != 0)
            nameGuard();
        return Place::Same;
    }
    auto opened = TrustedFolder::open(m_directory->path(), TrustedFolder::Missing::Made);
    if (!opened) {
        fault = opened.error().path + ' ' + opened.error().what();
        return Place::Lost;
    }
    if (flock(opened->descriptor(), LOCK_EX | LOCK_NB) != 0) {
        fault = errno == EWOULDBLOCK ? "another clustd is using it"
                                     : std::string("it cannot be locked: ") + std::strerror(errno);
        return Place::Lost;
    }
    m_directory = std::move(*opened);
    nameGuard();
    return Place::Other;
}

void PlanFile::replaceBy(Descriptor directory) const
{
    if (m_directory)
        dup3(directory.get(), descriptor(), O_CLOEXEC);
}

bool PlanFile::store(const PlanOwner &owner, const FencePlan &plan)
{
    ByteWriter out(s_buffer);
    out.raw(std::as_bytes(std::span(kPlanMagic)));
    out.raw(std::as_bytes(std::span(m_boot)));
    out.raw(std::as_bytes(std::span(owner.mark)));
    out.number(owner.incarnation.value());
    out.number(owner.token.value());
    out.number(static_cast<std::uint32_t>(owner.runner));
    out.number(owner.runnerStart);
    const std::size_t header = out.size();
    const std::size_t size
        = plan.encode(std::span(s_buffer).subspan(header, FencePlan::kMaxEncodedBytes));
    const std::size_t total = header + size;
    ByteWriter check{std::span(s_buffer).subspan(total, 4)};
    check.number(crc32(std::span(s_buffer).first(total)));

    Descriptor file = m_directory->createFile(kNewName);
    const bool isWritten = file.isOpen()
        && write(file.get(), s_buffer.data(), total + 4) == static_cast<ssize_t>(total + 4);
    int error = errno;
    file.reset();
    if (isWritten && m_directory->rename(kNewName, kName))
        return true;
    if (isWritten)
        error = errno;
    logLine(LogLevel::Warning, "fence plan of term %llu cannot be written: %s -> no service starts",
        number(owner.token), std::strerror(error));
    return false;
}

void PlanFile::remove()
{
    if (m_directory)
        m_directory->remove(kName);
    forgetTrouble();
}

void PlanFile::noteTrouble(const char *format, ...) const
{
    std::array<char, kTroubleBytes> text{};
    va_list arguments;
    va_start(arguments, format);
    std::vsnprintf(text.data(), text.size(), format, arguments);
    va_end(arguments);
    writeNote(kTroubleFile, text.data());
}

void PlanFile::writeNote(const char *name, const char *text) const
{
    const Descriptor file = m_directory ? m_directory->createFile(name, 0644) : Descriptor();
    if (file.isOpen()) {
        [[maybe_unused]] const ssize_t written = write(file.get(), text, std::strlen(text));
    }
}

std::optional<PlanFile::Note> PlanFile::readNote(const char *name) const
{
    const Descriptor file(
        m_directory ? openat(descriptor(), name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC) : -1);
    Note note{};
    if (!file.isOpen() || read(file.get(), note.data(), note.size() - 1) <= 0)
        return std::nullopt;
    return note;
}

void PlanFile::noteMissedDeadline(Term token, std::string_view obstacle) const
{
    Note note{};
    std::snprintf(note.data(), note.size(),
        "%.*s had not stopped when the lease of term %llu ended", static_cast<int>(obstacle.size()),
        obstacle.data(), number(token));
    writeNote(kMissedDeadlineFile, note.data());
}

std::optional<PlanFile::Note> PlanFile::takeMissedDeadline() const
{
    const std::optional<Note> note = readNote(kMissedDeadlineFile);
    if (note)
        m_directory->remove(kMissedDeadlineFile);
    return note;
}

Descriptor PlanFile::openKilledProcesses() const
{
    constexpr int kFlags = O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC;
    return Descriptor(m_directory ? openat(descriptor(), kKilledFile, kFlags, 0600) : -1);
}

std::string PlanFile::takeKilledProcesses() const
{
    const Descriptor file = openKilledProcesses();
    if (file.isOpen())
        m_directory->remove(kKilledFile);
    return readToEnd(file.get());
}

void PlanFile::noteLeaseDuration(Duration lease) const
{
    Note note{};
    std::snprintf(note.data(), note.size(), "%lld\n", milliseconds(lease));
    writeNote(kLeaseFile, note.data());
}

std::optional<Duration> PlanFile::leaseDuration() const
{
    const long count = std::strtol(readNote(kLeaseFile).value_or(Note{}).data(), nullptr, 10);
    return count > 0 ? std::optional<Duration>(std::chrono::milliseconds(count)) : std::nullopt;
}

void PlanFile::forgetTrouble() const
{
    if (m_directory)
        m_directory->remove(kTroubleFile);
}

PlanFile::Left PlanFile::load(PlanOwner &owner, FencePlan &plan) const
{
    const auto file = m_directory->openFile(kName, O_RDONLY);
    if (!file && file.error().kind == PathFault::Kind::System)
        return file.error().error == ENOENT ? Left::Nothing : Left::Damaged;
    if (!file) {
        logRefusal("plan", file.error());
        return Left::Refused;
    }
    struct stat info = {};
    if (fstat(file->get(), &info) != 0)
        return Left::Damaged;
    if (info.st_uid != geteuid()) {
        logLine(LogLevel::Critical,
            "fence plan in %s was written by uid %u, not by this user (uid %u) -> not carried out; "
            "run 'clustd fence' as that user",
            m_directory->path().c_str(), info.st_uid, geteuid());
        return Left::Refused;
    }
    const ssize_t size = read(file->get(), s_buffer.data(), s_buffer.size());
    if (size < 4 || static_cast<std::size_t>(size) > kMaxFileBytes)
        return Left::Damaged;

    const std::size_t checked = static_cast<std::size_t>(size) - 4;
    ByteReader check{std::span(s_buffer).subspan(checked, 4)};
    if (check.number<std::uint32_t>() != crc32(std::span(s_buffer).first(checked)))
        return Left::Damaged;
    ByteReader in{std::span(s_buffer).first(checked)};
    const auto text = [&in](std::size_t bytes) {
        const std::span<const std::byte> raw = in.raw(bytes);
        return std::string_view(reinterpret_cast<const char *>(raw.data()), raw.size());
    };
    if (text(kPlanMagic.size()) != kPlanMagic)
        return Left::Damaged;
    if (text(m_boot.size()) != std::string_view(m_boot.data(), m_boot.size()))
        return in.isValid() ? Left::Nothing : Left::Damaged;
    const std::string_view mark = text(kMarkBytes);
    std::copy(mark.begin(), mark.end(), owner.mark.begin());
    owner.incarnation = Incarnation(in.number<std::uint64_t>());
    owner.token = Term(in.number<std::uint64_t>());
    owner.runner = static_cast<pid_t>(in.number<std::uint32_t>());
    owner.runnerStart = in.number<std::uint64_t>();
    return in.isValid() && FencePlan::decode(in.raw(in.left()), plan) ? Left::Plan : Left::Damaged;
}

} // namespace clustd::guard
