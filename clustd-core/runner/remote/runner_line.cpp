#include "runner/remote/runner_line.h"

#include <utility>

namespace clustd::runner {

RunnerLine::RunnerLine(Descriptor end, QObject *parent)
    : QObject(parent)
    , m_socket(std::move(end))
{
    connect(&m_socket, &PacketSocket::lost, this, &RunnerLine::lost);
    connect(&m_socket, &PacketSocket::received, this, [this](const QByteArray &packet) {
        if (const std::optional<FromRunner> news = unpack<FromRunner>(packet))
            Q_EMIT heard(*news);
    });
}

void RunnerLine::say(const FromDaemon &message)
{
    m_socket.send(pack(message));
}

} // namespace clustd::runner
