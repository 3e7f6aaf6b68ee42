#pragma once

#include "runner/messages.h"
#include "runner/packet_socket.h"
#include "runner/packets.h"

#include <QObject>

namespace clustd::runner {

/// The daemon's end of what it and the runner say to each other.
///
/// Thread: the cluster thread. Owner: the daemon.
/// Errors: a runner that is gone is lost(): the guard stops everything, and this process must end.
class RunnerLine : public QObject
{
    Q_OBJECT
public:
    explicit RunnerLine(Descriptor end, QObject *parent = nullptr);

    void say(const FromDaemon &message);

    /// See PacketSocket.
    [[nodiscard]] Instant unreadSince() const { return m_socket.unreadSince(); }

Q_SIGNALS:
    void heard(const clustd::runner::FromRunner &news);
    void lost();

private:
    PacketSocket m_socket;
};

} // namespace clustd::runner
