#include "util/socket_table.h"

#include "util/read_file.h"

#include <QList>
#include <QtEndian>

#include <algorithm>
#include <array>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

namespace {

/// The kernel prints an address as 32-bit words in the byte order of the host.
QHostAddress parseProcNetAddress(const QByteArray &hex)
{
    std::array<quint32, 4> words = {};
    for (std::size_t i = 0; i < words.size(); ++i)
        words[i] = hex.mid(qsizetype(i) * 8, 8).toUInt(nullptr, 16);
    return hex.size() == 8 ? QHostAddress(qFromBigEndian(words[0]))
                           : QHostAddress(reinterpret_cast<const quint8 *>(words.data()));
}

} // namespace

std::vector<SocketEntry> parseSocketTable(const QByteArray &text)
{
    std::vector<SocketEntry> sockets;
    for (const QByteArray &line : text.split('\n')) {
        // A line looks like "0: 0100007F:1F90 00000000:0000 0A ...".
        const QList<QByteArray> fields = line.simplified().split(' ');
        const QList<QByteArray> local = fields.value(1).split(':');
        if (fields.size() >= 10 && local.size() == 2)
            sockets.push_back({parseProcNetAddress(local[0]), local[1].toUShort(nullptr, 16),
                SocketEntry::State(fields[3].toInt(nullptr, 16)), fields[9].toULongLong()});
    }
    return sockets;
}

std::vector<SocketEntry> readSocketTable(const QString &protocol)
{
    const QString path = u"/proc/net/"_s + protocol;
    return parseSocketTable(readFileOrEmpty(path) + readFileOrEmpty(path + u'6'));
}

EphemeralPorts EphemeralPorts::read()
{
    const int min
        = readFileOrEmpty(u"/proc/sys/net/ipv4/ip_local_port_range"_s).split('\t').value(0).toInt();
    return {min > 0 ? min : kDefaultMin,
        readFileOrEmpty(u"/proc/sys/net/ipv4/ip_local_reserved_ports"_s)};
}

bool EphemeralPorts::mayInclude(int port, std::set<int> tcpPorts) const
{
    const auto isFixed = [this](int one) {
        return one < min || std::ranges::any_of(reserved.split(','), [one](const QByteArray &text) {
            const QByteArrayList range = text.split('-');
            return one >= range.first().toInt() && one <= range.last().toInt();
        });
    };
    // A lowered range covers the usual ports of services, and a service needs one fixed port. Among
    // several, the parity decides: bind() avoids that of the range's start (since Linux 4.2).
    tcpPorts.erase(tcpPorts.lower_bound(kDefaultMin), tcpPorts.end());
    const bool isMainPort = tcpPorts.contains(port) && std::ranges::none_of(tcpPorts, isFixed)
        && (tcpPorts.size() == 1 || port % 2 == min % 2);
    return !isFixed(port) && !isMainPort;
}

} // namespace clustd
