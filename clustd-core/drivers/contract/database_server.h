#pragma once

#include <cstdint>

namespace clustd::drivers {

/// An optional second base class of a Driver whose clients keep their sessions open. A graceful
/// stop removes the virtual IPs only after this driver has stopped, so that the clients see their
/// sessions end. Thread: the chain's.
class DatabaseServer
{
public:
    virtual ~DatabaseServer() = default;

    /// Whether the server has crashed, and accepts no connections until it has replayed its log.
    [[nodiscard]] virtual bool isRecoveringFromCrash() const = 0;
    /// Raises kCrashRecoveryAlarm if the primary has crashed since its last check.
    virtual void detectCrash() = 0;
    [[nodiscard]] virtual std::uint16_t clientPort() const = 0;
};

/// An optional base class of a Driver that provides the address of a DatabaseServer.
class DatabaseAddress
{
public:
    virtual ~DatabaseAddress() = default;

    /// The database has stopped, and the address is about to move. Its clients are reconnecting to
    /// @p port, and should not be left without an answer during the move.
    virtual void refuseConnectionsDuringMove(std::uint16_t port) = 0;
};

} // namespace clustd::drivers
