#pragma once

#include "election/voter_set.h"

#include <cstdint>
#include <optional>
#include <string>

/// The one value that decides who is master where a register does (E1), and what is asked of it.
/// A register is linearizable: an answer shows every write that had succeeded before the call.
namespace clustd::election {

struct MasterRecord
{
    NodeIncarnation holder;
    Term term;
    std::uint64_t renewal
        = 0; ///< Number of the write; no two writes of an incarnation have the same
    bool isReleased = false; ///< Nothing of the holder is active any more
    std::optional<NodeId> successor; ///< Of a released one: who takes over next (E6)
    Duration promise{}; ///< T3: how long others wait for the next renewal; 0: it does not say
    std::string movedFrom = {}; ///< E11: the elector that the holder has left with a confirmation.

    friend bool operator==(const MasterRecord &, const MasterRecord &) = default;
};

/// What the register held at a moment.
struct RegisterState
{
    std::uint64_t revision = 0; ///< Rises with each write; 0 while there is no value
    std::optional<MasterRecord> record;

    friend bool operator==(const RegisterState &, const RegisterState &) = default;
};

/// To look, or to write. Answered by RegisterSeen or RegisterFailed of the same number, or never.
/// It may be sent more than once, to several servers: at most one of them takes the write.
struct RegisterCall
{
    struct Write
    {
        RegisterState expected; ///< Taken only where the register still holds exactly this
        MasterRecord record;
    };

    std::uint64_t number = 0;
    std::optional<Write> write; ///< Nothing: a look
    bool canWait = false; ///< Not worth asking a second server for
};

} // namespace clustd::election
