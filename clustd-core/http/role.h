#pragma once

#include "util/instant.h"

#include <atomic>
#include <cstdint>

namespace clustd::http {

/// How this machine stands, for those who look for the master or a replica.
enum class Standing : std::uint8_t {
    Starting,
    Follower, ///< Healthy, and may become master
    Unhealthy, ///< A follower that may not be master, or whose drivers do not work
    Maintenance,
    Witness, ///< Serves nothing
    Promoting,
    Active,
    Demoting,
    Fencing,
    Suspended
};

/// What the thread that decides has last said of this machine.
struct Role
{
    Standing standing = Standing::Starting;
    /// While Active: the service is stopped by force from here on, unless the lease is renewed
    /// (M3).
    Instant activeUntil{};
    Instant saidAt{}; ///< When that thread was last at work
    std::int64_t lagBytes = -1; ///< Of a replica of data: how far it is behind; -1: not known
    bool isLeaving = false; ///< The host is in maintenance or shuts down, whatever its role.
};

/// Where the thread that decides leaves the role for the one that answers. Nobody waits for
/// anybody. One writer; readers on any thread.
class RoleBoard
{
public:
    void publish(const Role &role)
    {
        // The time first: whoever reads in between finds a machine that is not active.
        m_activeUntil.store(role.activeUntil.time_since_epoch().count());
        m_lagBytes.store(role.lagBytes);
        m_isLeaving.store(role.isLeaving);
        m_standing.store(role.standing);
        noteWork(role.saidAt);
    }
    /// Nothing has changed, and that thread is at work.
    void noteWork(Instant now) { m_saidAt.store(now.time_since_epoch().count()); }

    [[nodiscard]] Role read() const
    {
        const Instant saidAt{Duration(m_saidAt.load())};
        const Standing standing = m_standing.load();
        return {standing, Instant(Duration(m_activeUntil.load())), saidAt, m_lagBytes.load(),
            m_isLeaving.load()};
    }

private:
    std::atomic<Standing> m_standing{Standing::Starting};
    std::atomic<std::int64_t> m_activeUntil{0};
    std::atomic<std::int64_t> m_saidAt{0};
    std::atomic<std::int64_t> m_lagBytes{-1};
    std::atomic<bool> m_isLeaving{false};
    static_assert(std::atomic<std::int64_t>::is_always_lock_free
        && std::atomic<Standing>::is_always_lock_free);
};

} // namespace clustd::http
