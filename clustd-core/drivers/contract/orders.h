#pragma once

#include "drivers/contract/replication.h"
#include "util/instant.h"

#include <tuple>
#include <variant>

/// Commands to drivers other than start and stop. The daemon sends each as one value through the
/// runner to MachineDrivers::tell(), which dispatches it by type:
///
/// - Topology, CommitRule and RebuildCopy go to every Driver::take(). Drivers ignore commands that
///   do not apply to them. A new command takes this path by default.
/// - Pause, ReadData, PrepareStop, AwaitElection and LetGo are for the chain and never reach
///   Driver::take(). Each has an overload of MachineDrivers::handle().
namespace clustd::drivers {

/// While the cluster is paused (C4), drivers do not undo manual changes. The chain calls
/// Driver::setPaused().
struct Pause
{
    bool isOn = false;
    [[nodiscard]] auto fields() { return std::tie(isOn); }
};

/// Asks for the replication position, which a vote needs (D2). The chain calls Driver::readData().
/// DataReported follows, unless the position is not known yet.
struct ReadData
{
    Instant askedAt;
    [[nodiscard]] auto fields() { return std::tie(askedAt); }
};

/// Asks drivers to do slow preparations for a stop while the service still runs. The chain calls
/// Driver::prepareStop(), and ReadyToStop follows.
struct PrepareStop
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// Replaces this machine's replicated data with a new base backup, at a user's request.
struct RebuildCopy
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// While it is unknown whether this machine will become master, the chain does not start drivers
/// with `run_on: others`.
struct AwaitElection
{
    bool isOn = false;
    [[nodiscard]] auto fields() { return std::tie(isOn); }
};
/// Sent when the last machine leaves the cluster. From then on, the chain does not stop services
/// that can run without clustd.
struct LetGo
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

using DriverOrder = std::variant<Pause, Topology, ReadData, PrepareStop, RebuildCopy, AwaitElection,
    LetGo, CommitRule>;

} // namespace clustd::drivers
