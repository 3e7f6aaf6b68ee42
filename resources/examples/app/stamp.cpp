// A program that works on the master alone: it appends a line with the time to a file, again and
// again, and is never two. Usage: stamp SOCKET FILE
//
//   cmake -B build && cmake --build build

#include <atomic>
#include <chrono>
#include <clustd/app.h>
#include <csignal>
#include <cstdio>
#include <iostream>
#include <mutex>
#include <thread>

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

namespace {

std::atomic<bool> isEnding{false};

long long bootNanoseconds()
{
    timespec time{};
    clock_gettime(CLOCK_BOOTTIME, &time);
    return static_cast<long long>(time.tv_sec) * 1'000'000'000 + time.tv_nsec;
}

} // namespace

int main(int argc, char **argv)
{
    if (argc != 3)
        return 2;
    std::signal(SIGTERM, [](int) { isEnding = true; });
    const int file = open(argv[2], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (file < 0)
        return 1;

    std::mutex working; // Each step of the work holds this mutex.

    // Opening and closing what the work needs belongs here. Both may take their time.
    clustd::App::Events events;
    events.start = [](std::uint64_t token) { std::clog << "master, token " << token << std::endl; };
    events.stop = [&working] {
        const std::lock_guard lock(working); // The next master waits for the step in progress.
        std::clog << "not master any more" << std::endl;
    };
    clustd::App app(argv[1], events);

    while (!isEnding) {
        // The work, in small steps. Each is asked for: this process may have been stopped since.
        if (const std::lock_guard lock(working); const std::uint64_t token = app.token()) {
            char line[96];
            const int size = std::snprintf(line, sizeof line, "%d %llu %lld\n", getpid(),
                static_cast<unsigned long long>(token), bootNanoseconds());
            if (app.isMaster() && write(file, line, static_cast<std::size_t>(size)) != size)
                return 1;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return 0;
}
