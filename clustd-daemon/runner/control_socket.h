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
/// If systemd provides a runtime directory, the socket is created there, and members of the group
/// `clustd` may use it too.
///
/// Thread: the runner's main thread. Owner: the runner.
class ControlSocket
{
public:
    ControlSocket() = default;
    ~ControlSocket();
    ControlSocket(const ControlSocket &) = delete;
    ControlSocket &operator=(const ControlSocket &) = delete;

    /// Creates the listening socket. Call it once, with the state directory locked. If creation
    /// fails, local commands reach the daemon over the network instead.
    void open(const config::Config &config);
    /// The descriptor to pass to the daemon, or -1 if there is no socket.
    [[nodiscard]] int descriptor() const { return m_socket.get(); }

    /// Finds the listening control socket among the descriptors that the daemon has inherited,
    /// removes it from the list and returns it. Returns a closed descriptor if there is no such
    /// socket.
    [[nodiscard]] static Descriptor takeFrom(std::vector<Descriptor> &files);

    struct Running
    {
        QUrl uri; ///< The socket's address, for ControlClient.
        pid_t guard = 0; ///< The guard's process id, or 0 if the guard has exited.
    };
    /// Finds the running clustd that was started with the same configuration file as @p config. If
    /// several machines on this host share that file, $CLUSTD_ID or the machine id in @p config
    /// selects one. Returns nothing if none is running, or if this user may not use its socket.
    [[nodiscard]] static std::optional<Running> find(const config::Config &config);
    /// Returns the part of the socket's name that stands for the configuration @p file. All paths
    /// that lead to the same file give the same digest. The file need not exist.
    [[nodiscard]] static QString digestOfPath(const QString &file);

private:
    Descriptor m_socket;
    QString m_socketPath;
};

} // namespace clustd::daemon
