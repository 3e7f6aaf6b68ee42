// Runs the C++ loop of docs/drivers/app.md with jobs of 300 ms. Each job writes one line when it
// begins and one when it ends. Usage: manual_app SOCKET FILE [without-callback]

#include "clustd/app.h"

#include <chrono>
#include <fstream>
#include <mutex>
#include <thread>

namespace {

struct Job
{
    void run(std::uint64_t token) const
    {
        *file << "0 " << token << " 0\n" << std::flush;
        std::this_thread::sleep_for(std::chrono::milliseconds(300));
        *file << "0 " << token << " 0\n" << std::flush;
    }
    void returnToQueue() const { }

    std::ofstream *file = nullptr;
};

} // namespace

int main(int argc, char **argv)
{
    if (argc < 3)
        return 2;
    const char *const socket = argv[1];
    std::ofstream file(argv[2]);
    const auto nextJob = [&file] { return Job{&file}; };
    if (argc == 3) {
#include "manual_loop.inc"
    } else {
#include "manual_loop_without_callback.inc"
    }
}
