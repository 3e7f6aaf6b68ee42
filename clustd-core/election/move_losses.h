#pragma once

#include "election/effects.h"

#include <optional>
#include <string>
#include <vector>

/// M10: a voluntary move needs consent to lose what the database does not replicate.
namespace clustd::election {

/// A set of the kinds of loss.
struct LossKinds
{
    bool unloggedData = false; ///< Unlogged tables are emptied, and unlogged sequences are reset.
    bool logicalSlots = false; ///< Logical slots without the failover option are lost.
    bool failoverSlots = false; ///< The successor has no usable copy of a failover slot yet.

    [[nodiscard]] static constexpr LossKinds all() { return {true, true, true}; }
    [[nodiscard]] friend constexpr LossKinds operator|(LossKinds left, LossKinds right)
    {
        return {left.unloggedData || right.unloggedData, left.logicalSlots || right.logicalSlots,
            left.failoverSlots || right.failoverSlots};
    }
    friend bool operator==(const LossKinds &, const LossKinds &) = default;
};

/// The names of the objects of each kind. A list is absent if its check has no result.
struct LossFindings
{
    using Names = std::vector<std::string>;

    std::optional<Names> unloggedData = {}; ///< A few of those that are in use.
    std::optional<Names> logicalSlots = {};
    std::optional<Names> failoverSlots = {};
};

struct MoveCircumstances
{
    HandOverReason reason = HandOverReason::Switchover;
    LossKinds accepted = {}; ///< By the driver's keys, or by the request.
    bool hasDatabaseFailed = false; ///< It is down, and its restarts in place are used up (R4).
    bool isPaused = false;
    LossFindings::Names successorSlots = {}; ///< The failover slots that it is known to have.
};

struct LossVerdict
{
    LossKinds lost; ///< The move would cause these losses.
    LossKinds unchecked; ///< The move may cause these losses.
    LossFindings::Names missingSlots; ///< The failover slots that the successor lacks.

    [[nodiscard]] bool allowsMove() const { return (lost | unchecked) == LossKinds{}; }
    /// Neither waiting nor another successor would help.
    [[nodiscard]] bool isFinal() const { return lost.unloggedData || lost.logicalSlots; }
};

/// Decides whether a move may begin, given what the master has just found in its database. With
/// empty @p findings, `unchecked` says what the master must look for.
[[nodiscard]] LossVerdict judgeLosses(const MoveCircumstances &move, const LossFindings &findings);

} // namespace clustd::election
