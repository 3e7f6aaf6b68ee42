#include "util/journal_stream.h"

#include <array>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include <sys/stat.h>
#include <unistd.h>

namespace clustd {

bool isJournalStream()
{
    const char *stream = std::getenv("JOURNAL_STREAM");
    struct stat file = {};
    if (!stream || fstat(STDERR_FILENO, &file) != 0)
        return false;
    std::array<char, 64> own{};
    std::snprintf(own.data(), own.size(), "%llu:%llu", static_cast<unsigned long long>(file.st_dev),
        static_cast<unsigned long long>(file.st_ino));
    return std::string_view(stream) == own.data();
}

} // namespace clustd
