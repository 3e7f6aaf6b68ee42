#include "util/assert.h"

#include "util/journal_stream.h"

#include <cstdio>
#include <cstdlib>

namespace clustd {

void assertFailed(const char *condition, const char *file, int line) noexcept
{
    std::fprintf(stderr, "%sclustd: broken invariant at %s:%d: %s\n",
        isJournalStream() ? "<2>" : "", file, line, condition);
    std::abort();
}

} // namespace clustd
