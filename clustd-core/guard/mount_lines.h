#pragma once

#include <functional>
#include <string_view>

#include <sys/types.h>

namespace clustd::guard {

/// One line of /proc/PID/mountinfo. The paths keep the kernel's octal escapes.
struct MountLine
{
    std::string_view id;
    std::string_view parentId;
    std::string_view device; ///< "MAJOR:MINOR"
    std::string_view root; ///< The directory of the file system that is mounted.
    std::string_view mountPoint;
    std::string_view type;
    bool isWritable = true;
};

/// Calls @p visit with each mount that the process @p pid sees. The function accesses no mounted
/// file system, and does not allocate. It returns false if the table cannot be read.
bool forEachMountLine(pid_t pid, const std::function<void(const MountLine &)> &visit);

} // namespace clustd::guard
