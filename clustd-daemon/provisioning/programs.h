#pragma once

#include "util/result.h"

#include <QStringList>

#include <chrono>
#include <functional>

/// For commands that set up this machine. Thread: main; all block.
namespace clustd::provisioning {

/// Receives a sentence for the user about a step that is under way or done.
using ProgressReport = std::function<void(const QString &)>;

/// Runs a program in a session of its own, where ^C and a lost terminal do not reach it.
/// Returns what the program printed. Errors: System, with its first line.
[[nodiscard]] Result<QString> runProgram(const QStringList &argv);
[[nodiscard]] Result<QString> systemctl(const QStringList &words);

/// Asks @p isDone again and again. False: it never was, within @p span.
[[nodiscard]] bool waitUntil(const std::function<bool()> &isDone, std::chrono::milliseconds span);
/// The same, but also false once DeferredSignals has recorded a signal.
[[nodiscard]] bool waitUnlessInterrupted(
    const std::function<bool()> &isDone, std::chrono::milliseconds span);

} // namespace clustd::provisioning
