#pragma once

#include "guard/fence_plan.h"
#include "util/instant.h"
#include "util/strong_id.h"
#include "util/trusted_path.h"

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace clustd::guard {

/// "CLUSTD_GUARD=" and 32 hexadecimal digits.
inline constexpr std::size_t kMarkBytes = 45;
using Mark = std::array<char, kMarkBytes>;

/// To whom a plan belongs.
struct PlanOwner
{
    Incarnation incarnation;
    Term token;
    pid_t runner = 0;
    std::uint64_t runnerStart = 0; ///< Clock ticks after the boot
    Mark mark{};
};

/// The guard that holds a plan directory, as its file `guard` names it.
struct GuardProcess
{
    pid_t pid = 0;
    std::uint64_t start = 0; ///< Clock ticks after the boot
};

/// The guard that runs on @p directory now, nothing if none does. A fault where others could have
/// named any process.
[[nodiscard]] std::expected<std::optional<GuardProcess>, PathFault> runningGuard(
    const std::string &directory);

/// Why no runner runs on a plan directory.
struct Trouble
{
    std::string what; ///< For people
    bool isPlanLeft = false; ///< Something may still run that the plan is to stop
};
/// Why no runner runs, as the guard has noted it. Nothing where no runner is to run.
[[nodiscard]] std::optional<Trouble> troubleOn(const std::string &directory);

/// Removes the plan folder @p name of a former boot, unless it holds anything else. Never through a
/// link. Only for the guard that takes its place.
void removeOldPlans(const TrustedFolder &above, const char *name);

/// The directory with the plan in force. Holds its lock, so that no second guard takes a plan in
/// force for one that was left. The file names the boot it was written in; after a reboot nothing
/// of it can be running, and it counts as absent.
///
/// The file is replaced by rename and not fsynced: it must outlive processes, not the machine.
/// After open() nothing is allocated. Errors: false, with the reason in the log.
///
/// What a plan says is done with all rights of whoever carries it out, so the directory passes the
/// gate of util/trusted_path.h, and a plan counts only for the user who wrote it.
class PlanFile
{
public:
    PlanFile() = default;
    ~PlanFile() { close(); }
    PlanFile(const PlanFile &) = delete;
    PlanFile &operator=(const PlanFile &) = delete;

    /// Makes the directory if need be and locks it. Where another guard holds it: false at once if
    /// that one lives; if it is dead, its fencer is still stopping what it left, which is waited
    /// for.
    /// @param waitMost for a fencer
    [[nodiscard]] bool open(const std::string &directory, Duration waitMost);
    [[nodiscard]] bool isOpen() const { return m_directory.has_value(); }

    /// G16: the file that every fence deletes. It is not part of a plan, because the gate can be
    /// open without one.
    void setStartPermit(const std::string &path) { m_startPermit = path; }
    [[nodiscard]] const char *startPermit() const { return m_startPermit.c_str(); }

    enum class Place {
        Same, ///< The folder's path leads to it
        Other, ///< The folder was deleted or replaced: what its path names is open now, and locked
        Lost ///< That cannot be opened; the old one stays open
    };
    /// A directory may be deleted or replaced while it is open. Allocates.
    /// @param fault why it is Lost
    [[nodiscard]] Place keepPlace(std::string &fault);
    [[nodiscard]] int descriptor() const { return m_directory->descriptor(); }
    /// In the fencer: @p directory, which the guard has opened and passed on, takes the place of
    /// the one that it inherited. The two share the lock.
    void replaceBy(Descriptor directory) const;
    /// Lets go of the lock; in a forked process only of its share in it.
    void close();

    [[nodiscard]] bool store(const PlanOwner &owner, const FencePlan &plan);
    void remove();

    /// Notes for troubleOn() why there is no runner; until remove() or forgetTrouble(), and no
    /// longer than this process lives where no plan is left.
    [[gnu::format(printf, 2, 3)]] void noteTrouble(const char *format, ...) const;
    void forgetTrouble() const;

    /// G5: records for the next runner that @p obstacle had not stopped when a lease ended.
    void noteMissedDeadline(Term token, std::string_view obstacle) const;
    using Note = std::array<char, 256>; ///< Ends with a NUL.
    /// Returns and deletes what noteMissedDeadline() has recorded.
    [[nodiscard]] std::optional<Note> takeMissedDeadline() const;
    /// G17: opens the list of the killed users of mounts for appending. Each line has the form
    /// "DRIVER\tPID\tREASON".
    [[nodiscard]] Descriptor openKilledProcesses() const;
    /// Returns and deletes that list. It allocates memory.
    [[nodiscard]] std::string takeKilledProcesses() const;
    /// Records L for `clustd fence`, which reads no configuration.
    void noteLeaseDuration(Duration lease) const;
    [[nodiscard]] std::optional<Duration> leaseDuration() const;

    enum class Left {
        Nothing,
        Plan,
        Damaged,
        Refused ///< Another user's, or others may write it; the log says which
    };
    /// What an earlier guard has left there in this boot.
    [[nodiscard]] Left load(PlanOwner &owner, FencePlan &plan) const;

private:
    [[nodiscard]] bool lock(Duration waitMost) const;
    void nameGuard() const;
    void writeNote(const char *name, const char *text) const;
    [[nodiscard]] std::optional<Note> readNote(const char *name) const;

    std::optional<TrustedFolder> m_directory;
    std::string m_startPermit;
    std::array<char, 36> m_boot{}; ///< Text of /proc/sys/kernel/random/boot_id
};

} // namespace clustd::guard
