#pragma once

#include "util/result.h"

#include <QStringList>

#include <chrono>
#include <functional>

/// For commands that set up this machine. Thread: main; all block.
namespace clustd::provisioning {

/// What the program printed. Errors: System, with its first line.
[[nodiscard]] Result<QString> runProgram(const QStringList &argv);
[[nodiscard]] Result<QString> systemctl(const QStringList &words);

/// Asks @p isDone again and again. False: it never was, within @p span.
[[nodiscard]] bool waitUntil(const std::function<bool()> &isDone, std::chrono::milliseconds span);

} // namespace clustd::provisioning
