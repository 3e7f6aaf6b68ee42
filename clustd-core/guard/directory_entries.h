#pragma once

#include "util/descriptor.h"

#include <array>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstring>
#include <string_view>
#include <type_traits>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::guard {

/// Whether an error from a file of /proc means that the process no longer exists.
[[nodiscard]] inline bool isGone(int error)
{
    return error == ENOENT || error == ESRCH;
}

/// Whether such an error is temporary, for want of memory or descriptors. Denied access is
/// permanent, and nearly always concerns an unrelated process.
[[nodiscard]] inline bool isUnknown(int error)
{
    return !isGone(error) && error != EACCES && error != EPERM;
}

/// Calls @p visit with the name and the type (DT_DIR and so on) of each entry of an open directory,
/// and with its inode number if it takes that. Unlike readdir(), it does not allocate. Returns
/// false if an entry may have been missed.
template <typename Visit> bool forEachEntry(int directory, Visit visit)
{
    alignas(dirent64) std::array<char, 4096> buffer{};
    long size = 0;
    while ((size = syscall(SYS_getdents64, directory, buffer.data(), buffer.size())) > 0) {
        for (const char *entry = buffer.data(); entry < buffer.data() + size;) {
            const char *name = entry + offsetof(dirent64, d_name);
            ino64_t inode = 0;
            std::memcpy(&inode, entry + offsetof(dirent64, d_ino), sizeof inode);
            if constexpr (std::is_invocable_v<Visit, const char *, int, ino64_t>)
                visit(name, entry[offsetof(dirent64, d_type)], inode);
            else
                visit(name, entry[offsetof(dirent64, d_type)]);
            decltype(dirent64::d_reclen) length = 0;
            std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof length);
            entry += length;
        }
    }
    return size == 0;
}

/// Calls @p visit with each process or thread ID in a directory of /proc, and with its inode number
/// if it takes that. Returns false if one may have been missed.
template <typename Visit> bool forEachNumberedEntry(const char *path, Visit visit)
{
    const Descriptor proc(::open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return proc.isOpen()
        && forEachEntry(proc.get(), [&visit](const char *name, int, ino64_t inode) {
               pid_t pid = 0;
               const auto [end, error] = std::from_chars(name, name + std::strlen(name), pid);
               if (error != std::errc{} || *end != '\0' || pid <= 0)
                   return;
               if constexpr (std::is_invocable_v<Visit, pid_t, ino64_t>)
                   visit(pid, inode);
               else
                   visit(pid);
           });
}

/// Calls @p visit with each process ID in an open file, in which one character follows each ID.
/// Returns false if the file cannot be read to its end.
template <typename Visit> bool forEachListedId(int file, Visit &visit)
{
    std::array<char, 4096> text{};
    ssize_t size = 0;
    pid_t pid = 0;
    while ((size = read(file, text.data(), text.size())) > 0) {
        for (const char digit : std::string_view(text.data(), std::size_t(size))) {
            if (digit < '0')
                visit(std::exchange(pid, 0));
            else
                pid = pid * 10 + (digit - '0');
        }
    }
    return size == 0;
}

} // namespace clustd::guard
