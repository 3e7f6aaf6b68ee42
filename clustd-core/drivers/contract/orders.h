#pragma once

#include "drivers/contract/replication.h"
#include "util/instant.h"

#include <tuple>
#include <variant>

/// What drivers are told beside start and stop, each as one value: daemon, runner and chain pass it
/// on as it is to every Driver::take(), and who has no use for it ignores it.
namespace clustd::drivers {

/// C4: until it is over, drivers do not undo what somebody has done by hand.
struct Pause
{
    bool isOn = false;
    [[nodiscard]] auto fields() { return std::tie(isOn); }
};

/// D2: DataReported follows, unless it is not known yet.
struct ReadData
{
    Instant askedAt;
    [[nodiscard]] auto fields() { return std::tie(askedAt); }
};

/// What would hold up a stop is done while all still serves. ReadyToStop follows.
struct PrepareStop
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// A new copy of replicated data in the place of the one here, on a person's order.
struct RebuildCopy
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// It is not known yet whether this machine will be master: what runs on the others waits.
struct AwaitElection
{
    bool isOn = false;
    [[nodiscard]] auto fields() { return std::tie(isOn); }
};
/// The last machine leaves: what can run without clustd is not stopped any more.
struct LetGo
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

using DriverOrder = std::variant<Pause, Topology, ReadData, PrepareStop, RebuildCopy, AwaitElection,
    LetGo, CommitRule>;

} // namespace clustd::drivers
