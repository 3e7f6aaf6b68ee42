#include "drivers/postgresql/server/postmaster_watch.h"

#include "util/process_stat.h"
#include "util/read_file.h"

#include <QFile>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <utility>

#include <sys/socket.h>
#include <sys/un.h>

namespace clustd::drivers {

namespace {

/// Returns `cminflt` of proc(5). It reveals the children that came and went between two polls.
QByteArray readReapedPageFaults(pid_t pid)
{
    constexpr qsizetype kIndexAfterName = 9;
    const QByteArray stat = readProcFile(pid, "stat");
    return stat.mid(stat.lastIndexOf(')') + 1).split(' ').value(kIndexAfterName);
}

/// Returns true if a connection has entered the socket's queue, or if that queue is full.
/// PostgreSQL does not log a connection that sends nothing as an error.
bool queueEmptyConnection(Descriptor &client, const QString &socketPath)
{
    const QByteArray path = QFile::encodeName(socketPath);
    sockaddr_un address{};
    if (std::size_t(path.size()) >= sizeof address.sun_path)
        return false;
    address.sun_family = AF_UNIX;
    std::ranges::copy(path, address.sun_path);
    if (path.startsWith('@'))
        address.sun_path[0] = '\0';
    const auto size = socklen_t(offsetof(sockaddr_un, sun_path) + std::size_t(path.size()));
    client.reset(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (::connect(client.get(), reinterpret_cast<const sockaddr *>(&address), size) != 0)
        return errno == EAGAIN;
    ::shutdown(client.get(), SHUT_WR);
    return true;
}

} // namespace

void PostmasterWatch::poll(pid_t server, const QString &socketPath)
{
    std::vector<pid_t> children = childrenOf(server);
    QByteArray faults = readReapedPageFaults(server);
    char byte = 0;
    const bool hasReplied = m_isConnectionWaiting && ::recv(m_client.get(), &byte, 1, 0) > 0;
    if (hasReplied || faults.isEmpty() || faults != m_reapedPageFaults || children != m_children) {
        m_children = std::move(children);
        m_reapedPageFaults = std::move(faults);
        m_isConnectionWaiting = false;
        m_silentTime = {};
    } else if (m_isConnectionWaiting) {
        m_silentTime += kPollInterval;
    } else {
        // If psql is broken or the socket was deleted, the postmaster has had no reason to act.
        m_isConnectionWaiting = queueEmptyConnection(m_client, socketPath);
    }
}

} // namespace clustd::drivers
