#pragma once

#include "election/effects.h"
#include "sim/drifting_clock.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace clustd::sim {

class SimCluster;

/// The register that decides who is master (E1), and what machines say of themselves beside it
/// (E4). It loses no write that it has taken (A5); anything else may happen on the way: calls and
/// answers come late, twice or never, are refused, or wait until a hung server goes on.
class SimRegister
{
public:
    /// How a file names the register, and the cluster ID with which the register answers (E11).
    struct Identity
    {
        std::string endpoints = "old";
        std::string key = "/clustd/web";
        std::string store = "1";
    };
    Identity identity;
    /// Values are stored without their promise, as an old version writes them (T3).
    bool dropsPromises = false;

    explicit SimRegister(SimCluster &cluster);

    // ---- from machines
    /// @param process that asks; no other one gets the answer
    void call(std::size_t machine, std::uint64_t process, const election::RegisterCall &call);
    void publish(std::size_t machine, const election::NodeIncarnation &node,
        const election::NodeStatus &status);

    // ---- faults
    void cut(std::size_t machine, bool losesCalls, bool losesAnswers);
    void heal(std::size_t machine) { cut(machine, false, false); }
    /// Nothing is taken and nothing answered until resume(), which does all of it.
    void hang() { m_isHung = true; }
    void resume();
    /// It answers at once that it cannot.
    void refuse(bool isRefusing) { m_isRefusing = isRefusing; }
    /// Somebody deletes the value, against A5.
    void lose();
    /// Replaces the value, as a restore from a backup or a writer outside the cluster does.
    void replace(const election::RegisterState &state);

    [[nodiscard]] const election::RegisterState &state() const { return m_state; }

private:
    struct Seat
    {
        std::uint64_t process = 0; ///< That watches
        bool losesCalls = false;
        bool losesAnswers = false;
        std::optional<election::NodeIncarnation> node;
        election::NodeStatus status; ///< As last published; only where `node` is
        TrueTime reachedAt{};
        bool isExpired = false;
    };
    struct Held
    {
        std::size_t machine = 0;
        std::uint64_t process = 0;
        election::RegisterCall call;
    };

    void take(std::size_t machine, std::uint64_t process, const election::RegisterCall &call);
    void tellChange();
    void answer(std::size_t machine, std::uint64_t process, const election::Event &event);
    [[nodiscard]] Duration delay();
    [[nodiscard]] bool isLost();
    /// Statuses are told again and again, as after each break of a watch, and expire.
    void tellStatuses();
    void tellStatus(std::size_t of, std::size_t to);

    SimCluster &m_cluster;
    election::RegisterState m_state;
    std::uint64_t m_revision = 0; ///< Of all values together; deleting one costs one as well
    std::vector<Seat> m_seats;
    std::vector<Held> m_held;
    bool m_isHung = false;
    bool m_isRefusing = false;
};

} // namespace clustd::sim
