#include "http/role_verdict.h"

namespace clustd::http {

namespace {

/// As `clustd status` calls them.
const char *toText(Standing standing)
{
    switch (standing) {
    case Standing::Starting:
        return "starting";
    case Standing::Follower:
        return "follower";
    case Standing::Unhealthy:
        return "unhealthy";
    case Standing::Maintenance:
        return "maintenance";
    case Standing::Witness:
        return "witness";
    case Standing::Promoting:
        return "promoting";
    case Standing::Active:
        return "active";
    case Standing::Demoting:
        return "demoting";
    case Standing::Fencing:
        return "fencing";
    case Standing::Suspended:
        return "suspended";
    }
    return "";
}

bool isYes(Question question, Standing standing)
{
    switch (question) {
    case Question::Health:
        return true;
    case Question::Master:
        return standing == Standing::Active;
    case Question::Replica:
        return standing == Standing::Follower;
    }
    return false;
}

} // namespace

std::optional<Verdict> verdict(Question question, const Role &role, Instant now, Duration heartbeat,
    std::optional<std::uint64_t> lagMost)
{
    if (!isYes(question, role.standing))
        return Verdict{false, toText(role.standing)};
    if (question == Question::Master && now >= role.activeUntil)
        return Verdict{false, "lease expired"};
    if (lagMost && (role.lagBytes < 0 || std::uint64_t(role.lagBytes) > *lagMost))
        return Verdict{false, "too far behind"};
    if (now - role.saidAt >= heartbeat)
        return std::nullopt;
    return Verdict{true, toText(role.standing)};
}

Verdict hostVerdict(const Role &role)
{
    return {!role.isLeaving, role.isLeaving ? "leaving" : "in service"};
}

std::optional<const char *> hostAgentLine(const Role &role, Instant /*now*/, Duration /*heartbeat*/)
{
    return hostVerdict(role).isYes ? "ready\n" : "drain\n";
}

std::optional<const char *> agentLine(const Role &role, Instant now, Duration heartbeat)
{
    // `ready` takes back a `maint` or `drain` of before, which `up` alone does not.
    if (role.standing == Standing::Maintenance)
        return "maint\n";
    if (role.standing == Standing::Demoting)
        return "drain\n";
    const std::optional<Verdict> master = verdict(Question::Master, role, now, heartbeat);
    if (!master)
        return std::nullopt;
    return master->isYes ? "ready up\n" : "ready down\n";
}

} // namespace clustd::http
