#pragma once

#include <QLocalServer>
#include <QLockFile>

#include <memory>

namespace clustd::monitor {

/// Ensures that only one monitor runs per settings file, because a second one would duplicate every
/// notification. Thread: the GUI thread.
class SoleMonitor : public QObject
{
    Q_OBJECT
public:
    /// @param directory a directory that only this user can access. If it is empty, the check is
    /// disabled and isFirst() is always true.
    SoleMonitor(const QString &directory, const QString &settingsFile, QObject *parent = nullptr);

    [[nodiscard]] bool isFirst() const { return m_isFirstInstance; }
    /// Calls the first monitor, the one that is already running, so that it shows its window.
    /// Returns false if that monitor is not listening.
    [[nodiscard]] bool callFirst() const;

Q_SIGNALS:
    /// Emitted in the running monitor when the user starts a second one.
    void called();

private:
    QString m_socketPath;
    std::unique_ptr<QLockFile> m_singleInstanceLock;
    QLocalServer m_server;
    bool m_isFirstInstance = true;
};

} // namespace clustd::monitor
