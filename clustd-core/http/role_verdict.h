#pragma once

#include "http/role.h"

#include <optional>

/// What load balancers are told, decided from the last word of the thread that decides and the
/// clock. Pure.
namespace clustd::http {

enum class Question : std::uint8_t {
    Health, ///< Is clustd at work on this machine?
    Master, ///< Does the service run here, under a lease that holds now?
    Replica ///< Is it a healthy machine that is not master?
};

struct Verdict
{
    bool isYes = false;
    const char *why = ""; ///< A word or two for people: "follower"
};

/// Nothing: the thread that decides has said nothing for a heartbeat and must be asked first. A no
/// needs no such proof; a yes does, and the lease is compared with the clock all the same.
/// @param lagMost of a replica of data: how many bytes it may be behind; nothing: any
[[nodiscard]] std::optional<Verdict> verdict(Question question, const Role &role, Instant now,
    Duration heartbeat, std::optional<std::uint64_t> lagMost = {});

/// Where it was asked and said nothing.
inline constexpr Verdict kStalled{false, "stalled"};

/// Returns whether the host is in service. A stalled daemon cannot change that, so the last word
/// counts.
[[nodiscard]] Verdict hostVerdict(const Role &role);
/// Returns that verdict as a line of HAProxy's agent-check. It has the signature of agentLine().
[[nodiscard]] std::optional<const char *> hostAgentLine(
    const Role &role, Instant now, Duration heartbeat);

/// One line of HAProxy's agent-check (configuration manual, `agent-check`) for a backend whose
/// servers are the machines. Nothing: as above.
[[nodiscard]] std::optional<const char *> agentLine(
    const Role &role, Instant now, Duration heartbeat);
inline constexpr char kAgentStalled[] = "ready down#stalled\n";

} // namespace clustd::http
