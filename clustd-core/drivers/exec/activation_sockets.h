#pragma once

#include <QStringList>

/// systemd starts a service when a client connects to its socket unit. A follower's check must not
/// be that client. Thread: any.
namespace clustd::drivers {

/// The sockets to which a check may connect.
struct CheckReach
{
    QList<int> loopbackPorts = {};
    QString commandText = {}; ///< The check may use every Unix socket that this text names.
    /// The units that the driver starts. A script or a proxy may use their Unix sockets without
    /// naming them.
    QStringList units = {};
};

/// Returns the command that lists the sockets which systemd holds. It is empty without systemd.
[[nodiscard]] QStringList socketListCommand();

/// Whether a check may connect to a socket in @p listing, the output of socketListCommand().
[[nodiscard]] bool reachesActivationSocket(const CheckReach &reach, const QStringList &listing);

} // namespace clustd::drivers
