#pragma once

#include "util/result.h"

#include <QStringList>

#include <chrono>
#include <functional>

/// Helpers for TypeProvisioning and for the commands that set up a machine. All of them block, so a
/// running driver must not use them. Thread: the main thread of a command.
namespace clustd::drivers {

/// Runs a program in its own session, where ^C and a lost terminal do not reach it.
/// Returns the program's output. Errors: System, with the first line of that output.
[[nodiscard]] Result<QString> runProgram(const QStringList &argv);
[[nodiscard]] Result<QString> systemctl(const QStringList &arguments);

/// Polls @p isDone until it returns true. Returns false if @p timeout expires first.
[[nodiscard]] bool waitUntil(
    const std::function<bool()> &isDone, std::chrono::milliseconds timeout);

} // namespace clustd::drivers
