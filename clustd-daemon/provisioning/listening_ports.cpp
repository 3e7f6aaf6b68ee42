#include "provisioning/listening_ports.h"

#include "drivers/systemd/wrapper_unit.h"
#include "provisioning/unit_usage.h"
#include "util/descriptor.h"
#include "util/read_file.h"
#include "util/socket_table.h"

#include <QHash>

#include <filesystem>
#include <string>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns all listening sockets, keyed by their link target in /proc/PID/fd: "socket:[4711]".
QHash<QByteArray, ListeningSocket> readListeningSockets()
{
    QHash<QByteArray, ListeningSocket> sockets;
    for (const bool isUdp : {false, true}) {
        for (const SocketEntry &socket : readSocketTable(isUdp ? u"udp"_s : u"tcp"_s)) {
            if (socket.state
                == (isUdp ? SocketEntry::State::Unconnected : SocketEntry::State::Listening))
                sockets.insert("socket:[" + QByteArray::number(socket.inode) + ']',
                    {socket.localAddress, socket.localPort, {}, isUdp});
        }
    }
    return sockets;
}

/// /proc does not show socket options, so they are read from a duplicate of the descriptor.
void readSocketOptions(pid_t pid, int descriptor, ListeningSocket &listener)
{
    const Descriptor process(int(::syscall(SYS_pidfd_open, pid, 0)));
    const Descriptor socket(int(::syscall(SYS_pidfd_getfd, process.get(), descriptor, 0)));
    const auto isSet = [&socket](int level, int option) {
        int value = 0;
        socklen_t size = sizeof value;
        return ::getsockopt(socket.get(), level, option, &value, &size) == 0 && value != 0;
    };
    listener.isIpv6Only = isSet(IPPROTO_IPV6, IPV6_V6ONLY);
    listener.isFreelyBound = isSet(IPPROTO_IP, IP_FREEBIND) || isSet(IPPROTO_IP, IP_TRANSPARENT);
    listener.learnsDestination
        = isSet(IPPROTO_IP, IP_PKTINFO) || isSet(IPPROTO_IPV6, IPV6_RECVPKTINFO);
    bool isIpv4 = false;
    static_cast<void>(listener.address.toIPv4Address(&isIpv4));
    listener.isNonlocalBindAllowed
        = readFileOrEmpty(u"/proc/sys/net/ipv%1/ip_nonlocal_bind"_s.arg(isIpv4 ? 4 : 6))
              .startsWith('1');
}

/// Removes the sockets that the process @p pid holds from @p sockets, and returns them.
QList<ListeningSocket> takeSocketsOfProcess(pid_t pid, QHash<QByteArray, ListeningSocket> &sockets)
{
    namespace fs = std::filesystem;
    QList<ListeningSocket> listeners;
    std::error_code error;
    for (fs::directory_iterator it("/proc/" + std::to_string(pid) + "/fd", error);
         !error && it != fs::directory_iterator(); it.increment(error)) {
        std::error_code closed;
        ListeningSocket listener = sockets.take(fs::read_symlink(it->path(), closed).c_str());
        if (listener.port == 0)
            continue;
        listener.processName = QString::fromUtf8(readProcFile(pid, "comm").trimmed());
        readSocketOptions(pid, QByteArray(it->path().filename().c_str()).toInt(), listener);
        listeners += listener;
    }
    return listeners;
}

} // namespace

QList<ListeningSocket> listeningSocketsOfProcess(qint64 pid)
{
    QHash<QByteArray, ListeningSocket> sockets = readListeningSockets();
    return takeSocketsOfProcess(pid_t(pid), sockets);
}

QList<ListeningSocket> listeningSocketsOfUnit(const QString &unit)
{
    QHash<QByteArray, ListeningSocket> sockets = readListeningSockets();
    QList<ListeningSocket> listeners;
    for (const pid_t pid : processesOfUnit(unit))
        listeners += takeSocketsOfProcess(pid, sockets);
    return listeners;
}

QList<ListeningSocket> activatingSocketsOfUnit(const QString &unit)
{
    QStringList endpoints;
    for (const QString &name :
        drivers::unitProperty(unit, u"TriggeredBy"_s).split(u' ') + QStringList{unit}) {
        if (name.endsWith(u".socket"))
            endpoints += drivers::unitProperty(name, u"Listen"_s).split(u'\n');
    }
    QList<ListeningSocket> listeners;
    if (endpoints.isEmpty())
        return listeners;
    for (ListeningSocket socket : listeningSocketsOfProcess(1)) {
        const QString host = socket.address.toString();
        socket.isOfSocketUnit = true;
        if (endpoints.contains((host.contains(u':') ? u"[%1]:%2 (%3)"_s : u"%1:%2 (%3)"_s)
                                   .arg(host, QString::number(socket.port),
                                       socket.isUdp ? u"Datagram"_s : u"Stream"_s)))
            listeners += socket;
    }
    return listeners;
}

} // namespace clustd::provisioning
