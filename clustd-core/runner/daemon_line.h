#pragma once

#include "runner/messages.h"
#include "runner/packet_socket.h"

#include <QObject>

#include <memory>

namespace clustd::runner {

/// The runner's end of what it and the daemon say to each other; one daemon after the other.
///
/// Thread: the runner's main thread. Owner: the runner. Errors: what is said to a dead one is lost.
class DaemonLine : public QObject
{
    Q_OBJECT
public:
    using QObject::QObject;

    /// From now on this daemon is heard.
    void connectTo(Descriptor end);
    /// What it has said is heard now.
    void hear();
    /// The daemon is dead: what it had still said is heard.
    void drain();
    void say(const FromRunner &news);

Q_SIGNALS:
    void said(const clustd::runner::FromDaemon &message);

private:
    void onPacket(const QByteArray &packet);

    std::unique_ptr<PacketSocket> m_socket;
};

} // namespace clustd::runner
