#include "util/release_startup_memory.h"

#include <cstdint>
#include <link.h>
#include <malloc.h>
#include <string_view>

#include <sys/mman.h>
#include <unistd.h>

namespace clustd {
namespace {

/// Drops the pages of read-only segments, which the kernel can reload from the file. Writable
/// segments are skipped, because their changes would be lost. Pages that the loader has modified
/// (RELRO) are skipped too, because they lie in a segment that is flagged as writable.
int releaseReadOnlySegments(dl_phdr_info *object, std::size_t, void *keep)
{
    const std::string_view name = object->dlpi_name; // The name is empty for the executable itself.
    const bool isExecutableOrLibc = name.empty() || name.find("/libc.so") != std::string_view::npos;
    if (isExecutableOrLibc && *static_cast<const Keep *>(keep) == Keep::OwnCode)
        return 0;
    const auto pageSize = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE));
    for (int i = 0; i < object->dlpi_phnum; ++i) {
        const ElfW(Phdr) &segment = object->dlpi_phdr[i];
        if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0)
            continue;
        const std::uintptr_t begin = (object->dlpi_addr + segment.p_vaddr) & ~(pageSize - 1);
        const std::uintptr_t end = object->dlpi_addr + segment.p_vaddr + segment.p_memsz;
        auto *pages = reinterpret_cast<void *>(begin); // NOLINT(performance-no-int-to-ptr)
        ::madvise(pages, end - begin, MADV_DONTNEED);
    }
    return 0;
}

} // namespace

void releaseStartupPages(Keep keep)
{
    ::dl_iterate_phdr(&releaseReadOnlySegments, &keep);
    ::malloc_trim(0);
}

} // namespace clustd
