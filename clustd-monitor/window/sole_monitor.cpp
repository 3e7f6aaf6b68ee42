#include "window/sole_monitor.h"

#include <QCryptographicHash>
#include <QLocalSocket>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

SoleMonitor::SoleMonitor(const QString &directory, const QString &settingsFile, QObject *parent)
    : QObject(parent)
{
    if (directory.isEmpty())
        return;
    // Use a separate lock for each display, because the user cannot see a clustd-monitor window
    // that is open on another display.
    const QByteArray sessionKey
        = settingsFile.toUtf8() + '\n' + qgetenv("DISPLAY") + '\n' + qgetenv("WAYLAND_DISPLAY");
    m_socketPath = u"%1/clustd-monitor-%2"_s.arg(directory,
        QLatin1StringView(
            QCryptographicHash::hash(sessionKey, QCryptographicHash::Sha256).toHex().first(12)));
    m_singleInstanceLock = std::make_unique<QLockFile>(m_socketPath + u".lock"_s);
    // The lock is stale only if its process has ended, never because of its age.
    m_singleInstanceLock->setStaleLockTime(0);
    if (!m_singleInstanceLock->tryLock()) {
        m_isFirstInstance = m_singleInstanceLock->error() != QLockFile::LockFailedError;
        return;
    }
    QLocalServer::removeServer(m_socketPath);
    m_server.listen(m_socketPath);
    connect(&m_server, &QLocalServer::newConnection, this, [this] {
        while (QLocalSocket *caller = m_server.nextPendingConnection())
            caller->deleteLater();
        Q_EMIT called();
    });
}

bool SoleMonitor::callFirst() const
{
    QLocalSocket socket;
    socket.connectToServer(m_socketPath);
    return socket.waitForConnected(1000);
}

} // namespace clustd::monitor
