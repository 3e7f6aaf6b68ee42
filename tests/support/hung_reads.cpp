// Preloaded into clustd: makes openat() wait, as on a disk that does not answer. Every parse of a
// configuration calls it, to walk to the state directory. These files in $HUNG_MARKS select the
// calls that wait for as long as the file exists:
//
//   runner, daemon   any thread of that process, when it walks into $HUNG_FOLDER
//   main             the main thread of both processes, for any relative path

#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <dlfcn.h>
#include <limits.h>

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

namespace {

/// Null for the guard, the services and the commands.
const char *processName()
{
    if (::getenv("CLUSTD_DAEMON_LANGUAGE") != nullptr)
        return "daemon";
    char name[32] = {};
    const int file = ::open("/proc/self/comm", O_RDONLY | O_CLOEXEC);
    [[maybe_unused]] const ssize_t size = ::read(file, name, sizeof name - 1);
    ::close(file);
    return ::strcmp(name, "clustd-runner\n") == 0 ? "runner" : nullptr;
}

void waitWhileMarked(const char *marks, const char *name)
{
    char mark[PATH_MAX];
    ::snprintf(mark, sizeof mark, "%s/%s", marks, name);
    while (::access(mark, F_OK) == 0) {
        const timespec pause{0, 5'000'000};
        ::nanosleep(&pause, nullptr);
    }
}

void waitFor(const char *path)
{
    const char *marks = ::getenv("HUNG_MARKS");
    const char *folder = ::getenv("HUNG_FOLDER");
    const char *process = marks && folder && path[0] != '/' ? processName() : nullptr;
    if (process == nullptr)
        return;
    if (::gettid() == ::getpid())
        waitWhileMarked(marks, "main");
    if (::strcmp(path, ::strrchr(folder, '/') + 1) == 0)
        waitWhileMarked(marks, process);
}

} // namespace

extern "C" int openat(int folder, const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    const mode_t mode = flags & O_CREAT ? mode_t(va_arg(arguments, int)) : 0;
    va_end(arguments);
    const int saved = errno;
    waitFor(path);
    errno = saved;
    using Function = int(int, const char *, int, ...);
    return reinterpret_cast<Function *>(::dlsym(RTLD_NEXT, "openat"))(folder, path, flags, mode);
}
