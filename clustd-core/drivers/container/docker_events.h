#pragma once

#include "drivers/processes/command_run.h"

#include <QDateTime>
#include <QObject>
#include <QPointer>
#include <QTimer>

namespace clustd::drivers {

/// Follows `docker events` on the local engine, and signals when the state of a container changes.
/// The signal is only a hint: the receiver must query the current state.
///
/// Thread: the thread that calls ensureListening(); it needs an event loop. Owner: QObject parent.
class DockerEvents : public QObject
{
    Q_OBJECT
public:
    explicit DockerEvents(QObject *parent = nullptr);

    /// Starts listening, unless already listening. Reconnects until the engine is available.
    void ensureListening();

Q_SIGNALS:
    /// Also emitted when the event stream ends, because the engine may have stopped.
    void changed();

private:
    void startEventsCommand();

    QPointer<CommandRun> m_eventsCommand;
    /// The Unix time passed to `docker events --since`, so that a reconnection misses no event.
    qint64 m_eventsSinceUnixTime = QDateTime::currentSecsSinceEpoch();
    QTimer m_reconnectTimer;
};

} // namespace clustd::drivers
