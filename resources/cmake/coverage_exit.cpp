// Only in a coverage build: a process that ends by _exit() leaves its counts too, as one that ends
// by exit() does. The linker puts this in place of _exit() (--wrap).

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>

extern "C" {

void __gcov_dump();
[[noreturn]] void __real__exit(int status);

/// libgcov updates its files in place, so a process that a test kills at that moment would corrupt
/// the counts of all others. Each process therefore writes a directory of its own beside the
/// program, and renames it when it is complete. `.dev/coverage` merges these directories.
[[gnu::destructor]] static void writeCounts()
{
    std::error_code error;
    std::string directory = std::filesystem::read_symlink("/proc/self/exe", error);
    directory += "-XXXXXX";
    if (error || mkdtemp(directory.data()) == nullptr)
        return;
    setenv("GCOV_PREFIX", directory.c_str(), 1);
    __gcov_dump();
    std::rename(directory.c_str(), (directory + ".counts").c_str());
}

[[noreturn]] void __wrap__exit(int status)
{
    writeCounts();
    __real__exit(status);
}

} // extern "C"
