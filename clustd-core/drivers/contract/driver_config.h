#pragma once

#include "drivers/contract/restart_limit.h"
#include "drivers/contract/settings.h"
#include "util/instant.h"

#include <QString>
#include <QStringList>

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

namespace clustd::drivers {

class DriverType;

enum class OnFailure {
    Handover, ///< Where restarting it does not help, the role goes to another machine
    Ignore ///< The role stays; it is restarted, and an alarm stands while it is down
};

struct DriverTimeouts
{
    Duration start = std::chrono::seconds(30);
    Duration stop = std::chrono::seconds(30);
    Duration check = std::chrono::seconds(5);

    friend bool operator==(const DriverTimeouts &, const DriverTimeouts &) = default;
};

/// What must be there before a driver is started.
struct Needed
{
    enum class Kind {
        Tcp, ///< A server that takes connections at the host `what`
        File, ///< Of any kind
        Mount ///< A file system
    };
    Kind kind = Kind::File;
    QString what;
    std::uint16_t port = 0; ///< Of Tcp

    friend bool operator==(const Needed &, const Needed &) = default;
};
[[nodiscard]] QString toText(const Needed &needed);

enum class RunOn {
    Master, ///< On the master alone, within its lease
    Others, ///< Where this machine is not master; it is stopped before the others are started
    All, ///< Wherever clustd runs
    /// Wherever clustd runs, and promoted on the master; only where DriverType::isPromotable() says
    /// so, never by the key.
    Promotable
};

/// As `run_on` has it; "promotable" for what no key says.
[[nodiscard]] inline QString toText(RunOn runOn)
{
    constexpr std::array kNames{"master", "others", "all", "promotable"};
    return QString::fromLatin1(kNames.at(static_cast<std::size_t>(runOn)));
}

/// One entry of `drivers:`: the keys that every type has, and those of its own.
struct DriverConfig
{
    QString name; ///< `[A-Za-z0-9._-]{1,64}`, no two alike
    const DriverType *type = nullptr; ///< Of the table of types; never null in a checked file
    RunOn runOn = RunOn::Master;
    std::vector<Needed> waitFor; ///< All of them
    DriverTimeouts timeouts;
    Duration checkInterval = std::chrono::seconds(1);
    int retries = 2; ///< Failed checks in a row that are still forgiven
    OnFailure onFailure = OnFailure::Handover;
    RestartLimit restarts;
    bool suspends = false; ///< U1: when the lease runs out, it may be frozen instead of killed.
    Settings own; ///< Of its type
    /// For comparing files: each key of the entry with a checksum of its value, too short to tell
    /// a password by.
    std::map<QString, QString> written = {};
    QStringList preflight = {}; ///< The command that tests the service; empty if there is none.
    bool arePortsProbed = true; ///< Followers compare the service's ports with the master's.
    /// The paths that should be the same on all machines. An exception begins with "!".
    QStringList files = {};

    /// The driver, or its promotion, runs only under the master's lease.
    [[nodiscard]] bool needsLease() const
    {
        return runOn == RunOn::Master || runOn == RunOn::Promotable;
    }

    friend bool operator==(const DriverConfig &, const DriverConfig &) = default;
};

} // namespace clustd::drivers
