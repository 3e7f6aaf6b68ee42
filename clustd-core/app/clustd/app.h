#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

/// For programs that work on the master alone and are told so by clustd (a driver of `type: app`).
/// Needs nothing but the C++ standard library, POSIX and Linux.
namespace clustd {

/// Knows at every moment whether this program may work.
///
/// Ask isMaster() before each thing that must not be done twice. It is right whatever happens to
/// clustd, to the connection or to this process: the lease that clustd grants is counted from when
/// it was asked for, on this machine's clock (CLOCK_BOOTTIME), and nobody else is master before it
/// has ended. So a program that was stopped in the middle, or hears nothing any more, is not master
/// when it looks.
///
/// Connects by itself, and again whenever the connection ends.
///
/// The child of a fork() must neither use nor destroy the object, because it lacks the thread.
class App
{
public:
    /// Called from a thread of this object, one at a time; each may take as long as the driver's
    /// timeouts allow. Neither may destroy the object.
    struct Events
    {
        /// This program is master from now on. It counts as started when this returns.
        /// The lease is renewed only after that, so isMaster() can become false during a slow call.
        /// If the machine has lost its role meanwhile, stop() follows.
        std::function<void(std::uint64_t token)> start;
        /// This machine is master no longer, and isMaster() is already false. The callback must
        /// wait for the work in progress, because another machine may start as soon as it returns.
        /// Without this callback, the object waits for the length of one lease instead.
        /// If the stop takes longer than clustd can wait, clustd kills the program.
        std::function<void()> stop;
    };

    /// @param socket the driver's: "/run/clustd/app/NAME.sock"
    App(std::string socket, Events events);
    explicit App(std::string socket)
        : App(std::move(socket), Events())
    {
    }
    /// Says that it has stopped; stop() is called before where it is due.
    ~App();
    App(const App &) = delete;
    App &operator=(const App &) = delete;

    /// Thread: any. Costs one look at the clock.
    [[nodiscard]] bool isMaster() const noexcept;
    /// The fencing token: it rises with each master. Storage should refuse lower ones. 0: not
    /// master.
    [[nodiscard]] std::uint64_t token() const noexcept;
    /// Why there is no connection, for logs; empty while there is one.
    [[nodiscard]] std::string trouble() const;

private:
    class Worker;
    std::unique_ptr<Worker> m_worker;
};

} // namespace clustd
