#include "drivers/vip/clients/connection_scanner.h"

#include "drivers/vip/clients/nat_connections.h"
#include "util/process_stat.h"
#include "util/read_file.h"

#include <filesystem>

namespace clustd::drivers {

namespace {

/// Returns the inodes of the sockets that the processes of OpenSSH and Dropbear have.
std::set<quint64> sshSocketInodes()
{
    std::set<quint64> inodes;
    for (const pid_t pid : allProcessIds()) {
        const QByteArray name = readProcFile(pid, "comm");
        if (!name.startsWith("sshd") && !name.startsWith("dropbear"))
            continue;
        std::error_code error;
        for (std::filesystem::directory_iterator file(
                 "/proc/" + std::to_string(pid) + "/fd", error);
             !error && file != std::filesystem::directory_iterator(); file.increment(error)) {
            // Following the link could hang on a file of a dead mount.
            std::error_code ignored;
            const auto target
                = QByteArray::fromStdString(std::filesystem::read_symlink(*file, ignored));
            constexpr QByteArrayView kPrefix("socket:[");
            if (target.startsWith(kPrefix))
                inodes.insert(target.sliced(kPrefix.size()).chopped(1).toULongLong());
        }
    }
    return inodes;
}

} // namespace

std::vector<TcpConnection> ConnectionScanner::Scan::connections() const
{
    std::vector<TcpConnection> all = connectionsOf(sockets);
    all.append_range(translated);
    return all;
}

ConnectionScanner::Scan ConnectionScanner::scan(const AddressesByDriver &held)
{
    std::map<IpAddress, QHostAddress> addresses;
    std::uint16_t daemonPort = 0;
    for (const auto &[driver, one] : held) {
        daemonPort = one->daemonPort;
        for (const IpAddress &address : one->addresses)
            addresses.emplace(address, address.toHostAddress());
    }
    Scan scan;
    const auto hasRoom = [&scan] {
        scan.isComplete = scan.sockets.size() + scan.translated.size() < kConnectionsMax;
        return scan.isComplete;
    };
    TcpSockets kernel;
    const std::vector<ListeningSocket> listeners = kernel.listeners();
    std::set<Endpoint> accepting;
    for (const ListeningSocket &listener : listeners) {
        for (const auto &[address, hostAddress] : addresses) {
            if (listener.port != daemonPort && listener.receivesAt(hostAddress))
                accepting.emplace(address, listener.port);
        }
    }
    kernel.list(addresses, TcpSockets::End::Local, [&](const TcpSocket &socket) {
        const Endpoint local{socket.connection.server, socket.connection.serverPort};
        if (!addresses.contains(local.first) || m_sshPorts.contains(local.second)
            || !(accepting.contains(local) || m_accepting.contains(local)))
            return;
        accepting.insert(local);
        if (hasRoom())
            scan.sockets.push_back(socket);
    });
    m_accepting = std::move(accepting);
    spareSsh(scan, listeners);

    if (mayHaveNatConnections(held)) {
        NatConnections().list(
            NatConnections::Kind::Destination, [&](const NatConnections::Entry &entry) {
                if (addresses.contains(entry.connection.server)
                    && !m_sshPorts.contains(entry.targetPort) && hasRoom())
                    scan.translated.push_back(entry.connection);
            });
    }
    return scan;
}

/// Reading all processes is expensive, so it happens only when a port has its first connection.
void ConnectionScanner::spareSsh(Scan &scan, const std::vector<ListeningSocket> &listeners)
{
    const std::size_t examinedCount = m_examinedPorts.size();
    for (const TcpSocket &socket : scan.sockets)
        m_examinedPorts.insert(socket.connection.serverPort);
    if (m_examinedPorts.size() == examinedCount)
        return;
    const std::set<quint64> inodes = sshSocketInodes();
    for (const ListeningSocket &listener : listeners) {
        if (inodes.contains(listener.inode))
            m_sshPorts.insert(listener.port);
    }
    for (const TcpSocket &socket : scan.sockets) {
        if (inodes.contains(socket.inode))
            m_sshPorts.insert(socket.connection.serverPort);
    }
    std::erase_if(scan.sockets, [this](const TcpSocket &socket) {
        return m_sshPorts.contains(socket.connection.serverPort);
    });
}

} // namespace clustd::drivers
