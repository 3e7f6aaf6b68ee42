#pragma once

#include "guard/process_scan.h"

#include <optional>

#include <sys/types.h>

/// Finds the processes of health checks by their tags (guard/check_tag.h). Thread: any.
namespace clustd::drivers {

struct ChildSpec;

/// Returns a tag that stays the same until the driver's name, command or `env` changes.
[[nodiscard]] guard::CheckTag checkTagOf(const ChildSpec &spec);

[[nodiscard]] bool isCheckProcess(pid_t pid);
[[nodiscard]] bool isHungCheck(pid_t pid);

/// Returns a child of this process that has @p tag, and was killed but has not ended. That includes
/// the children of a killed shell, because this process is their subreaper.
[[nodiscard]] std::optional<guard::ProcessStat> findEndingCheck(guard::CheckTag tag);

/// Kills all processes of the run that @p leader began, including those that have left its process
/// group, as timeout(1) does.
void killCheckRun(pid_t leader, guard::CheckTag tag);

} // namespace clustd::drivers
