#include "guard/mount_lines.h"

#include "util/descriptor.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

/// proc(5): id parent major:minor root mount-point options [tags] - type source options
MountLine parseMountLine(std::string_view rest)
{
    const auto takeField = [&rest] {
        const std::string_view field = rest.substr(0, rest.find(' '));
        rest.remove_prefix(std::min(rest.size(), field.size() + 1));
        return field;
    };
    MountLine mount;
    for (std::string_view *field :
        {&mount.id, &mount.parentId, &mount.device, &mount.root, &mount.mountPoint})
        *field = takeField();
    mount.isWritable = !takeField().starts_with("ro");
    while (!rest.empty() && takeField() != "-") { }
    mount.type = takeField();
    return mount;
}

} // namespace

bool forEachMountLine(pid_t pid, const std::function<void(const MountLine &)> &visit)
{
    std::array<char, 4096> block{};
    std::snprintf(block.data(), block.size(), "/proc/%d/mountinfo", pid);
    const Descriptor file(::open(block.data(), O_RDONLY | O_CLOEXEC));
    // Only the options at the end of a line can be longer, and they are not needed.
    std::array<char, 12288> line{};
    std::size_t length = 0;
    ssize_t size = -1;
    while (file.isOpen() && (size = read(file.get(), block.data(), block.size())) > 0) {
        for (const char letter : std::string_view(block.data(), std::size_t(size))) {
            if (letter == '\n')
                visit(parseMountLine({line.data(), std::exchange(length, 0)}));
            else if (length < line.size())
                line[length++] = letter;
        }
    }
    return size == 0;
}

} // namespace clustd::guard
