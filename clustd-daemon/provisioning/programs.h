#pragma once

#include "drivers/contract/system_programs.h"

#include <QStringList>

#include <chrono>
#include <functional>

/// Helpers for the commands that set up this machine.
/// Thread: main. All of these functions block.
namespace clustd::provisioning {

/// A callback that shows the user a progress message about a running or completed step.
using ProgressCallback = std::function<void(const QString &)>;

using drivers::runProgram;
using drivers::systemctl;
using drivers::waitUntil;

/// Like waitUntil(), but also returns false once DeferredSignals has recorded a signal.
[[nodiscard]] bool waitUnlessInterrupted(
    const std::function<bool()> &isDone, std::chrono::milliseconds timeout);

} // namespace clustd::provisioning
