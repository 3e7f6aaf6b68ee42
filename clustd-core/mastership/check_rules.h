#pragma once

#include "drivers/contract/check_state.h"
#include "mastership/policy_events.h"

#include <optional>
#include <span>
#include <string>
#include <vector>

/// Rules R8 and R9, which judge the results of the `type: check` drivers. All times are on the
/// clock of the machine that judges. The code is pure; thread: any.
namespace clustd::mastership {

struct CheckReport
{
    std::string name;
    bool decidesMaster = true; ///< The check has `on_failure: handover`.
    bool isRedundancy = false;
    bool runsOnWitness = false;
    drivers::CheckState state = {};
};

struct MachineChecks
{
    NodeId id;
    bool isWitness = false;
    std::vector<CheckReport> checks = {}; ///< Empty if the machine cannot be reached.
};

/// R8: decides whether the machine @p own ranks last, and to which of @p machines it should hand
/// over.
[[nodiscard]] ChecksJudged judgeChecks(
    const MachineChecks &own, std::span<const MachineChecks> machines, Instant now);

/// Why the data may not survive the loss of another machine.
struct RedundancyGap
{
    /// The most serious comes first.
    enum class Kind {
        Failed,
        Missing,
        Outdated ///< The check passes, but has not run since the last gap closed.
    };
    Kind kind = Kind::Failed;
    std::string check;
    NodeId machine;
};

/// R9: confirms that the redundancy checks pass on all machines.
///
/// After a gap, every machine must pass again. A repaired machine does not know what it has missed,
/// and the last pass of a machine that does know may predate the writes in question.
class RedundancyWatch
{
public:
    /// Returns the most serious gap, if there is one.
    /// @param expected the checks that any machine has configured; their states are ignored
    [[nodiscard]] std::optional<RedundancyGap> update(std::span<const CheckReport> expected,
        std::span<const MachineChecks> machines, Instant now);

private:
    Instant m_allPassingSince = kNever;
    bool m_isConfirmed = false;
};

} // namespace clustd::mastership
