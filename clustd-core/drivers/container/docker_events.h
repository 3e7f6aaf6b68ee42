#pragma once

#include "drivers/processes/command_run.h"

#include <QDateTime>
#include <QObject>
#include <QPointer>
#include <QTimer>

namespace clustd::drivers {

/// Hears from this machine's engine when a container is made, starts or ends. They are hints that
/// something may have changed: whoever gets one asks for the state.
///
/// Thread: the one that calls open(), with an event loop. Owner: QObject parent.
class DockerEvents : public QObject
{
    Q_OBJECT
public:
    explicit DockerEvents(QObject *parent = nullptr);

    /// Harmless again. An engine that is gone is asked again until it is back.
    void open();

Q_SIGNALS:
    void changed();
    /// The same, of one that is made or started.
    void createdOrStarted();
    /// The engine has ended, and may have ended its containers.
    void disconnected();
    /// Somebody sends this one a signal by a command of Docker, perhaps to end it.
    void signalled(const QString &id, int signal);

private:
    void listen();

    QPointer<CommandRun> m_command;
    qint64 m_since = QDateTime::currentSecsSinceEpoch(); ///< What came before is known
    QTimer m_reconnectTimer;
};

} // namespace clustd::drivers
