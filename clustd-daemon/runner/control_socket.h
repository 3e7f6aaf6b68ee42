#pragma once

#include "config/config.h"
#include "util/descriptor.h"

#include <QUrl>

#include <optional>
#include <vector>

#include <sys/types.h>

namespace clustd::daemon {

/// The Unix socket through which local commands reach the daemon. The runner keeps it open while
/// the daemon restarts, so clients wait instead of failing. Root and the daemon's user may use it.
/// In the service manager's runtime directory, members of the group `clustd` may use it too.
///
/// Thread: the runner's main thread. Owner: the runner.
class ControlSocket
{
public:
    ControlSocket() = default;
    ~ControlSocket();
    ControlSocket(const ControlSocket &) = delete;
    ControlSocket &operator=(const ControlSocket &) = delete;

    /// Creates the socket. Call it once, with the state directory locked. If it fails, commands use
    /// the network.
    void open(const config::Config &config);
    /// The descriptor to pass to the daemon, or -1 if there is no socket.
    [[nodiscard]] int descriptor() const { return m_socket.get(); }

    /// Removes the listening socket from the descriptors that the daemon has inherited, and returns
    /// it. The result is not open if there is no such socket.
    [[nodiscard]] static Descriptor takeFrom(std::vector<Descriptor> &files);

    struct Running
    {
        QUrl uri; ///< The socket's address, for ControlClient.
        pid_t guard = 0; ///< The guard's process id, or 0 if the guard has exited.
    };
    /// Finds the clustd that was started with the file of @p config, even if the file has changed
    /// since. If several use that file, $CLUSTD_ID or the configured id selects one. Returns
    /// nothing if none runs or this user may not use its socket.
    [[nodiscard]] static std::optional<Running> find(const config::Config &config);

private:
    Descriptor m_socket;
    QString m_path;
};

} // namespace clustd::daemon
