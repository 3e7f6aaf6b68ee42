#pragma once

#include "exit_code.h"
#include "util/descriptor.h"
#include "util/result.h"

#include <QStringList>

#include <array>

/// The record of `clustd host update`, which the command and its unit share. It holds commands, so
/// it is kept where only root can write, outside the directories of the daemon. Thread: main.
namespace clustd::daemon {

inline constexpr QLatin1StringView kUpdateUnit("clustd-update.service");

enum class UpdatePhase {
    Requested, ///< The unit has not started yet.
    Leaving, ///< The host waits for its turn, or leaves the service. Nothing has changed it yet.
    Command,
    Changed, ///< The command has succeeded.
    Rebooting,
    Testing, ///< The host is in service again, and must stay healthy and pass its test.
    TestFailed, ///< The unit goes on testing.
    Stopped, ///< The unit watches whether the cluster needs this host.
    Ended
};

[[nodiscard]] constexpr std::array<const char *, 9> namesOf(UpdatePhase /*type*/)
{
    return {"requested", "leaving", "command", "changed", "rebooting", "testing", "test-failed",
        "stopped", "ended"};
}

struct UpdateJob
{
    UpdatePhase phase = UpdatePhase::Ended;
    QStringList words; ///< The command line, after `clustd host update`.
    QString reason;
    QString boot; ///< The boot in which the phase began.
    QStringList masters = {}; ///< The instances that this host was about to hand over.
    ExitCode code = ExitCode::Done;
    QString result = {}; ///< A sentence for people.

    /// Returns an ended job without words if there is none. Errors: Storage.
    [[nodiscard]] static Result<UpdateJob> load();
    /// A new request sets some disk space aside, because the command may fill the disk.
    /// Errors: System.
    [[nodiscard]] Result<void> save() const;
    /// Returns whether the job has a result. Its unit may still be watching.
    [[nodiscard]] bool hasResult() const { return phase >= UpdatePhase::TestFailed; }
};

/// Returns the path of a file beside the record, such as "log".
[[nodiscard]] QString updateFile(const QString &name);

/// Locks the file @p name, and returns a closed descriptor if another process holds it.
[[nodiscard]] Descriptor tryUpdateLock(const QString &name);

} // namespace clustd::daemon
