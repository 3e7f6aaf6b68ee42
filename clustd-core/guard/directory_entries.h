#pragma once

#include <array>
#include <cstddef>
#include <cstring>

#include <dirent.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::guard {

/// Calls @p visit with the name and the type (DT_DIR and so on) of each entry of an open directory.
/// Unlike readdir(), it does not allocate. Returns false if an entry may have been missed.
template <typename Visit> bool forEachEntry(int directory, Visit visit)
{
    alignas(dirent64) std::array<char, 4096> buffer{};
    long size = 0;
    while ((size = syscall(SYS_getdents64, directory, buffer.data(), buffer.size())) > 0) {
        for (const char *entry = buffer.data(); entry < buffer.data() + size;) {
            visit(entry + offsetof(dirent64, d_name), entry[offsetof(dirent64, d_type)]);
            decltype(dirent64::d_reclen) length = 0;
            std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof length);
            entry += length;
        }
    }
    return size == 0;
}

} // namespace clustd::guard
