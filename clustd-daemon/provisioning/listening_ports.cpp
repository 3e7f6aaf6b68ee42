#include "provisioning/listening_ports.h"

#include "provisioning/programs.h"
#include "util/process_stat.h"
#include "util/read_file.h"
#include "util/socket_table.h"

#include <QHash>

#include <filesystem>
#include <string>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns all listening sockets, keyed by their link target in /proc/PID/fd: "socket:[4711]".
QHash<QByteArray, ListeningSocket> readListeningSockets()
{
    QHash<QByteArray, ListeningSocket> sockets;
    for (const SocketEntry &socket : readSocketTable(u"tcp"_s)) {
        if (socket.state == SocketEntry::State::Listening)
            sockets.insert("socket:[" + QByteArray::number(socket.inode) + ']',
                {socket.localAddress, socket.localPort});
    }
    return sockets;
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
    const QByteArray group
        = systemctl({u"show"_s, u"--property=ControlGroup"_s, u"--value"_s, u"--"_s, unit})
              .value_or(QString())
              .toUtf8();
    if (!group.endsWith(".service"))
        return {};
    QHash<QByteArray, ListeningSocket> sockets = readListeningSockets();
    QList<ListeningSocket> listeners;
    for (const pid_t pid : allProcessIds()) {
        const QByteArray groups = readProcFile(pid, "cgroup");
        if (groups.contains(':' + group + '\n') || groups.contains(':' + group + '/'))
            listeners += takeSocketsOfProcess(pid, sockets);
    }
    return listeners;
}

} // namespace clustd::provisioning
