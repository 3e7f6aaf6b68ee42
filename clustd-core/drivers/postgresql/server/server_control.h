#pragma once

#include "drivers/postgresql/server/server_options.h"

#include <functional>

namespace clustd::drivers {

using Continuation = std::function<void()>;

enum class ServerStep {
    StoppedOrFailed, ///< No server runs, or the last action has failed.
    InspectingDataDirectory, ///< The data directory is being inspected before a start.
    /// The data directory is consistent, but the server stays shut down until a master is
    /// known.
    StoppedUntilMasterKnown,
    Launching,
    RunningAsReplica,
    Promoting,
    RunningAsPrimary,
    Repairing, ///< The server is being restarted, rewound or replaced by a base backup.
    Stopping
};

/// What the components of PostgresqlDriver may ask of it. Only the driver starts or stops a server.
class ServerControl
{
public:
    virtual ~ServerControl() = default;
    /// Inspects the data directory, and then decides whether and how to launch the server.
    virtual void prepareStart() = 0;
    virtual void launchServer(ServerStartMode as) = 0;
    /// Stops the server for a restart or a repair. @p then is skipped if a stop or a fence arrives.
    virtual void stopServer(const Continuation &then) = 0;
    virtual void restartServer(const QString &why) = 0;
    [[nodiscard]] virtual bool isRepairRunning() const = 0;
    /// Aborts the repair or the blocking operation that is in progress.
    virtual void abortBlockingWork() = 0;
    virtual void onStepChanged(ServerStep previous) = 0;
};

} // namespace clustd::drivers
