#pragma once

#include <QHostAddress>
#include <QList>
#include <QString>

/// Finds the TCP and UDP ports on which a service listens, from /proc. It sees only the processes
/// that this user may inspect, and only this network namespace. Thread: main; blocks.
namespace clustd::provisioning {

struct ListeningSocket
{
    QHostAddress address;
    quint16 port = 0;
    QString processName = {}; ///< The name of the process, as in /proc/PID/comm
    bool isUdp = false;
    bool isOfSocketUnit = false;
    bool isTemporary = false; ///< See markTemporarySockets().
    bool isNonlocalBindAllowed = false; ///< The sysctl ip_nonlocal_bind of its address family

    // These socket options are false if they cannot be read, as before Linux 5.6.
    bool isIpv6Only = false;
    bool isFreelyBound = false; ///< IP_FREEBIND or IP_TRANSPARENT: the address may be absent.
    bool learnsDestination = false; ///< IP_PKTINFO: the server can reply from the right address.
};

[[nodiscard]] QList<ListeningSocket> listeningSocketsOfProcess(qint64 pid);
/// Returns the listening sockets of all processes in the systemd unit's control group. The list
/// is empty if the unit is not running.
[[nodiscard]] QList<ListeningSocket> listeningSocketsOfUnit(const QString &unit);
/// Returns the sockets that systemd holds for a socket unit, or for the service that it activates.
[[nodiscard]] QList<ListeningSocket> activatingSocketsOfUnit(const QString &unit);

} // namespace clustd::provisioning
