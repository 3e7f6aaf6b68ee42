#include "runner/daemon_line.h"

#include "runner/packets.h"
#include "util/log_categories.h"

#include <optional>
#include <utility>

namespace clustd::runner {

void DaemonLine::connectTo(Descriptor end)
{
    m_socket = std::make_unique<PacketSocket>(std::move(end));
    connect(m_socket.get(), &PacketSocket::received, this, &DaemonLine::onPacket);
}

void DaemonLine::hear()
{
    while (const std::optional<QByteArray> packet = m_socket->receive())
        onPacket(*packet);
}

void DaemonLine::drain()
{
    hear();
    m_socket.reset();
}

void DaemonLine::onPacket(const QByteArray &packet)
{
    if (const std::optional<FromDaemon> message = unpack<FromDaemon>(packet))
        Q_EMIT said(*message);
    else
        qCCritical(lcDaemon, "the daemon has sent an invalid packet -> it is ignored");
}

void DaemonLine::say(const FromRunner &news)
{
    if (!m_socket)
        return;
    QByteArray packet = pack(news);
    const auto *ofServices = std::get_if<FromServices>(&news);
    const auto *told = ofServices ? std::get_if<drivers::News>(ofServices) : nullptr;
    if (const auto *rows = told ? drivers::newsOf<drivers::Rows>(*told) : nullptr;
        rows && packet.size() > PacketSocket::kBytesMax) {
        // Hundreds of drivers that all say why they fail: that stands in the log.
        drivers::Rows shorter = *rows;
        for (control::DriverRow &row : shorter.rows) {
            row.output = QString();
            row.reports = {};
            row.detail.truncate(100);
        }
        packet = pack<FromRunner>(shorter);
    }
    m_socket->send(packet);
}

} // namespace clustd::runner
