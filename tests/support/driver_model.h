#pragma once

#include "util/instant.h"

#include <cstdint>
#include <functional>
#include <iostream>
#include <map>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <utility>

/// Runs the pure rules of a driver against a model of its service manager, in virtual time. Nothing
/// in this file knows a particular manager. See unit/drivers/systemd/tst_systemd_model.cpp.
namespace clustd::test {

/// The clock, the random numbers and the verdict of one run. The seed determines the whole run.
class ModelWorld
{
public:
    using Task = std::function<void()>;

    ModelWorld(std::uint64_t seed, bool isTraced)
        : m_random(seed)
        , m_isTraced(isTraced)
    {
    }

    [[nodiscard]] Instant now() const { return m_now; }
    /// Tasks for the same time run in the order in which they were added.
    void at(Instant time, Task task) { m_tasks.emplace(time, std::move(task)); }
    void after(Duration delay, Task task) { at(m_now + delay, std::move(task)); }
    /// Runs no further task after a violation.
    void runFor(Duration span)
    {
        const Instant end = m_now + span;
        while (m_violation.empty() && !m_tasks.empty() && m_tasks.begin()->first <= end) {
            const auto task = m_tasks.extract(m_tasks.begin());
            m_now = task.key();
            task.mapped()();
        }
        m_now = end;
    }

    std::int64_t below(std::int64_t limit) { return std::int64_t(m_random() >> 1) % limit; }
    bool chance(int percent) { return below(100) < percent; }
    Duration upTo(Duration limit) { return Duration(1 + below(limit.count())); }

    /// Like chance(), but always false after endFaults().
    bool fault(int percent) { return m_hasFaults && chance(percent); }
    void endFaults() { m_hasFaults = false; }
    /// Returns a time of up to @p usual, or as a fault of up to @p worst.
    Duration delay(Duration usual, Duration worst) { return upTo(fault(15) ? worst : usual); }

    void require(bool holds, std::string_view promise)
    {
        if (!holds && m_violation.empty())
            m_violation = promise;
    }
    /// The first promise that was broken; empty if there is none.
    [[nodiscard]] const std::string &violation() const { return m_violation; }

    template <typename... Parts> void trace(const Parts &...parts) const
    {
        if (!m_isTraced || !m_violation.empty())
            return;
        std::cout << m_now.time_since_epoch() / std::chrono::milliseconds(1) << " ms:";
        ((std::cout << ' ' << parts), ...);
        std::cout << '\n';
    }

private:
    std::mt19937_64 m_random;
    bool m_isTraced;
    bool m_hasFaults = true;
    Instant m_now{};
    std::multimap<Instant, Task> m_tasks;
    std::string m_violation;
};

/// One connection to the manager. Requests arrive in order, but may be late or lost. Replies and
/// signals may also overtake each other. To reorder requests too, use several connections.
class ModelConnection
{
public:
    using Task = ModelWorld::Task;

    ModelConnection(ModelWorld &world, Duration timeout)
        : m_world(world)
        , m_timeout(timeout)
    {
    }

    [[nodiscard]] bool isOpen() const { return m_isOpen; }
    /// Drops every message that is under way, without a timeout.
    void setOpen(bool isOpen)
    {
        m_isOpen = isOpen;
        ++m_generation;
    }

    /// @param serve runs in the manager, and returns the task that delivers its reply
    /// @param onTimeout runs instead of that task if the request or the reply is lost
    void call(const std::function<Task()> &serve, const Task &onTimeout)
    {
        if (m_world.fault(kLossPercent))
            return deliver(m_timeout, onTimeout);
        m_lastArrival = std::max(m_lastArrival, m_world.now() + latency());
        deliver(m_lastArrival - m_world.now(), [this, serve, onTimeout] {
            const Task reply = serve();
            if (m_world.fault(kLossPercent))
                return deliver(m_timeout, onTimeout);
            deliver(latency(), reply);
        });
    }

    void signal(const Task &receive)
    {
        if (!m_world.fault(kSignalLossPercent))
            deliver(latency(), receive);
    }

private:
    static constexpr int kLossPercent = 2;
    static constexpr int kSignalLossPercent = 40;

    Duration latency() { return m_world.delay(std::chrono::milliseconds(2), m_timeout / 8); }
    void deliver(Duration delay, const Task &task)
    {
        m_world.after(delay, [this, task, generation = m_generation] {
            if (m_isOpen && generation == m_generation)
                task();
        });
    }

    ModelWorld &m_world;
    Duration m_timeout;
    bool m_isOpen = true;
    int m_generation = 0;
    Instant m_lastArrival{};
};

struct ModelTest
{
    std::function<void(ModelWorld &)> play;
    /// Enables one mutation of the rules. They are numbered from 1, and 0 stands for none.
    std::function<void(int)> mutate;
    int mutations = 0;
    std::uint64_t seeds = 0;
};

/// The main function of a model test. The rules must pass every seed, and each mutation must fail
/// one. The arguments `--seeds COUNT` run that many seeds without the mutations, and
/// `--replay SEED` traces one.
inline int runModelTest(const ModelTest &test, std::span<char *> arguments)
{
    const std::string_view option = arguments.size() == 3 ? arguments[1] : "";
    const bool isReplay = option == "--replay";
    if (arguments.size() > 1 && !isReplay && option != "--seeds") {
        std::cerr << "usage: " << arguments[0] << " [--seeds COUNT | --replay SEED]\n";
        return 2;
    }
    const std::uint64_t last = option.empty() ? test.seeds : std::stoull(arguments[2]);
    const auto findViolation = [&]() -> std::string {
        for (std::uint64_t seed = isReplay ? last : 1; seed <= last; ++seed) {
            ModelWorld world(seed, isReplay);
            test.play(world);
            if (!world.violation().empty())
                return "seed " + std::to_string(seed) + " breaks \"" + world.violation() + '"';
        }
        return {};
    };
    if (const std::string violation = findViolation(); !violation.empty()) {
        std::cout << violation << "; trace it with " << arguments[0] << " --replay SEED\n";
        return 1;
    }
    int survivors = 0;
    for (int mutation = 1; mutation <= test.mutations && option.empty(); ++mutation) {
        test.mutate(mutation);
        const std::string violation = findViolation();
        survivors += violation.empty() ? 1 : 0;
        std::cout << "mutation " << mutation << ": "
                  << (violation.empty() ? "NOT DETECTED" : violation) << '\n';
    }
    return survivors == 0 ? 0 : 1;
}

} // namespace clustd::test
