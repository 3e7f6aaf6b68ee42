#pragma once

#include <QHostAddress>
#include <QList>
#include <QString>

/// Finds the TCP ports on which a service listens, from /proc. It sees only the processes that this
/// user may inspect, and only this network namespace. Thread: main; blocks.
namespace clustd::provisioning {

struct ListeningSocket
{
    QHostAddress address;
    quint16 port = 0;
    QString processName = {}; ///< The name of the process, as in /proc/PID/comm
};

[[nodiscard]] QList<ListeningSocket> listeningSocketsOfProcess(qint64 pid);
/// Returns the listening TCP sockets of all processes in the systemd unit's control group. The list
/// is empty if the unit is not running.
[[nodiscard]] QList<ListeningSocket> listeningSocketsOfUnit(const QString &unit);

} // namespace clustd::provisioning
