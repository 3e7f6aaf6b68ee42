#pragma once

#include "util/result.h"

#include <QStringList>

#include <chrono>
#include <optional>

/// The commands that `clustd host update` runs. Thread: main; the functions block.
namespace clustd::daemon {

/// Runs @p argv to its end, with this process's output and with the host's name in CLUSTD_HOST.
/// @param limit kills the program and its children, as a deferred signal then does too
/// Errors: System, with a predicate such as "has failed with exit code 1".
[[nodiscard]] Result<void> runForUpdate(
    const QStringList &argv, std::optional<std::chrono::milliseconds> limit, bool isQuiet = false);

/// Repeats the command of --verify. Behind a load balancer, a healthy host may answer for a broken
/// one, so only a series of passes counts, and each relapse doubles its length.
class UpdateTest
{
public:
    /// @param command empty if there is no test
    explicit UpdateTest(QString command);

    /// Runs the test once, unless there is none. Errors: as runForUpdate().
    [[nodiscard]] Result<void> run(bool isQuiet = false);
    [[nodiscard]] bool hasPassed() const { return m_command.isEmpty() || m_passes >= m_needed; }
    /// Discards the series without counting a relapse.
    void reset() { m_passes = 0; }

private:
    QString m_command;
    int m_passes = 0;
    int m_needed = 10;
};

} // namespace clustd::daemon
