#pragma once

#include <QLocalServer>
#include <QLockFile>

#include <memory>

namespace clustd::monitor {

/// One monitor for one file of settings: a second one would give every notification twice.
/// Thread: the GUI's.
class SoleMonitor : public QObject
{
    Q_OBJECT
public:
    /// @param folder that only this user can enter; empty: every monitor takes itself for the first
    SoleMonitor(const QString &folder, const QString &settingsFile, QObject *parent = nullptr);

    [[nodiscard]] bool isFirst() const { return m_isFirst; }
    /// Asks the first one for its window. False: it does not listen.
    [[nodiscard]] bool callFirst() const;

Q_SIGNALS:
    /// Somebody has started the monitor again.
    void called();

private:
    QString m_path;
    std::unique_ptr<QLockFile> m_lock;
    QLocalServer m_server;
    bool m_isFirst = true;
};

} // namespace clustd::monitor
