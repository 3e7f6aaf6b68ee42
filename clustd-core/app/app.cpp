#include "clustd/app.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <string_view>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

namespace clustd {
namespace {

using Nanoseconds = std::int64_t;

constexpr Nanoseconds kMillisecond = 1'000'000;
constexpr Nanoseconds kAskEvery = 100 * kMillisecond; ///< While a lease is held or waited for
constexpr Nanoseconds kDialEvery = 200 * kMillisecond;
/// How long stop() is postponed after a slow start callback, during which nothing renews the lease.
constexpr Nanoseconds kRenewalWaitMax = 500 * kMillisecond;
constexpr std::size_t kLineMax = 4096;

/// Goes on while the machine sleeps.
Nanoseconds now() noexcept
{
    timespec time{};
    ::clock_gettime(CLOCK_BOOTTIME, &time);
    return Nanoseconds{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

/// The number at a key of a line that clustd wrote: one flat object without blanks. 0: none.
std::uint64_t numberAt(std::string_view line, std::string_view key)
{
    const std::string quoted = '"' + std::string(key) + "\":";
    const std::size_t at = line.find(quoted);
    return at == std::string_view::npos
        ? 0
        : std::strtoull(std::string(line.substr(at + quoted.size(), 20)).c_str(), nullptr, 10);
}

} // namespace

class App::Worker
{
public:
    Worker(std::string socket, Events events)
        : m_path(std::move(socket))
        , m_events(std::move(events))
        , m_wake(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK))
        , m_thread([this] { run(); })
    {
    }
    ~Worker()
    {
        m_isEnding = true;
        const std::uint64_t one = 1;
        [[maybe_unused]] const ssize_t written = ::write(m_wake, &one, sizeof one);
        m_thread.join();
        ::close(m_wake);
    }
    Worker(const Worker &) = delete;
    Worker &operator=(const Worker &) = delete;

    std::atomic<Nanoseconds> until{0}; ///< End of the lease; 0: not master
    std::atomic<std::uint64_t> token{0};

    std::string trouble() const
    {
        const std::lock_guard lock(m_mutex);
        return m_trouble;
    }

private:
    void run()
    {
        while (!m_isEnding) {
            if (m_socket < 0)
                dial();
            if (m_socket >= 0 && now() >= m_askAt)
                ask();
            wait();
            if (m_socket >= 0)
                read();
            if (m_isActive && now() >= m_stopAt)
                stop(); // Nobody has renewed it.
        }
        if (m_isActive)
            stop();
        hangUp({});
    }

    void dial()
    {
        if (now() < m_dialAt)
            return;
        m_dialAt = now() + kDialEvery;
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        if (m_path.size() >= sizeof address.sun_path) {
            say(m_path + ": the path is too long for a socket");
            return;
        }
        std::copy(m_path.begin(), m_path.end(), address.sun_path);
        const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (socket < 0
            || ::connect(socket, reinterpret_cast<const sockaddr *>(&address), sizeof address)
                != 0) {
            say(m_path + ": " + std::strerror(errno));
            if (socket >= 0)
                ::close(socket);
            return;
        }
        say({});
        m_socket = socket;
        m_line.clear();
        m_askAt = 0;
    }

    /// The lease of the answer counts from here.
    void ask()
    {
        m_askedAt = now();
        m_askAt = m_askedAt + kAskEvery;
        const std::string line = "{\"ask\":" + std::to_string(++m_question)
            + ",\"token\":" + std::to_string(m_isActive ? token.load() : 0) + "}\n";
        if (::send(m_socket, line.data(), line.size(), MSG_NOSIGNAL) != ssize_t(line.size()))
            hangUp(std::strerror(errno));
    }

    void wait() const
    {
        Nanoseconds next = m_socket >= 0 ? m_askAt : m_dialAt;
        if (m_isActive)
            next = std::min(next, m_stopAt);
        const Nanoseconds left = std::max<Nanoseconds>(next - now(), 0);
        pollfd watched[]{{m_wake, POLLIN, 0}, {m_socket, POLLIN, 0}};
        ::poll(watched, 2, int(left / kMillisecond) + 1);
    }

    void read()
    {
        char buffer[kLineMax];
        const ssize_t size = ::recv(m_socket, buffer, sizeof buffer, 0);
        if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR)) {
            hangUp(size == 0 ? "clustd has closed the connection" : std::strerror(errno));
            return;
        }
        for (ssize_t i = 0; i < size && m_socket >= 0; ++i) {
            if (buffer[i] != '\n') {
                if (m_line.size() < kLineMax)
                    m_line += buffer[i];
                continue;
            }
            const std::string line = std::exchange(m_line, {});
            take(line);
        }
    }

    void take(const std::string &line)
    {
        if (const std::size_t refused = line.find("\"refused\":\""); refused != std::string::npos) {
            hangUp(line.substr(refused + 11, line.rfind('"') - refused - 11));
            return;
        }
        const std::uint64_t answered = numberAt(line, "answer");
        if (answered == 0) {
            m_askAt = 0; // Something has changed: what, the next answer says.
            return;
        }
        // An answer to an older question would count from the wrong moment.
        if (answered != m_question)
            return;
        const Nanoseconds lease = Nanoseconds(numberAt(line, "lease_ms")) * kMillisecond;
        const std::uint64_t offered = numberAt(line, "token");
        const bool isWanted = lease > 0 && m_askedAt + lease > now();
        m_leaseMax = std::max(m_leaseMax, lease);
        if (m_isActive && (!isWanted || offered != token))
            stop();
        else if (isWanted && m_isActive)
            until = m_stopAt = m_askedAt + lease;
        else if (isWanted)
            start(offered, m_askedAt + lease);
    }

    void start(std::uint64_t offered, Nanoseconds end)
    {
        token = offered;
        until = end;
        const Nanoseconds calledAt = now();
        if (m_events.start)
            m_events.start(offered);
        const Nanoseconds returnedAt = now();
        m_stopAt = std::max(end, returnedAt + std::min(returnedAt - calledAt, kRenewalWaitMax));
        m_isActive = true;
        m_askAt = 0;
    }

    void stop()
    {
        until = 0;
        token = 0;
        if (m_events.stop)
            m_events.stop();
        else
            sleepUntil(now() + m_leaseMax); // Nothing tells us when the last job ends.
        m_leaseMax = 0;
        m_isActive = false;
        m_askAt = 0;
        if (m_isEnding && m_socket >= 0)
            ask();
    }

    /// The destructor ends the sleep early.
    void sleepUntil(Nanoseconds end) const
    {
        pollfd wake{m_wake, POLLIN, 0};
        for (Nanoseconds left = end - now(); left > 0 && !m_isEnding; left = end - now())
            ::poll(&wake, 1, int(left / kMillisecond) + 1);
    }

    void hangUp(const std::string &why)
    {
        if (m_socket >= 0)
            ::close(m_socket);
        m_socket = -1;
        say(why);
    }

    void say(const std::string &trouble)
    {
        const std::lock_guard lock(m_mutex);
        m_trouble = trouble;
    }

    const std::string m_path;
    const Events m_events;
    int m_socket = -1;
    std::string m_line;
    std::uint64_t m_question = 0;
    Nanoseconds m_askedAt = 0;
    Nanoseconds m_askAt = 0;
    Nanoseconds m_dialAt = 0;
    /// When stop() is due. It is later than `until` only before the first renewal.
    Nanoseconds m_stopAt = 0;
    Nanoseconds m_leaseMax = 0; ///< The longest lease that was granted since the last stop.
    bool m_isActive = false;
    std::atomic<bool> m_isEnding{false};
    mutable std::mutex m_mutex;
    std::string m_trouble{"not connected yet"};
    int m_wake = -1;
    std::thread m_thread; ///< Last: it uses the others
};

App::App(std::string socket, Events events)
    : m_worker(std::make_unique<Worker>(std::move(socket), std::move(events)))
{
}

App::~App() = default;

bool App::isMaster() const noexcept
{
    return now() < m_worker->until;
}

std::uint64_t App::token() const noexcept
{
    const std::uint64_t token = m_worker->token;
    return isMaster() ? token : 0;
}

std::string App::trouble() const
{
    return m_worker->trouble();
}

} // namespace clustd
