#pragma once

#include <QObject>
#include <QString>

namespace clustd::monitor {

/// Notifications by D-Bus (Desktop Notifications Specification 1.2).
/// Thread: the GUI's.
class DesktopNotices : public QObject
{
    Q_OBJECT
public:
    explicit DesktopNotices(QObject *parent = nullptr);

    /// Never blocks. @param isUrgent stays until somebody has seen it
    void show(const QString &title, const QString &text, bool isUrgent);

Q_SIGNALS:
    /// One of ours was clicked.
    void clicked();
    /// No service of the desktop took it.
    void undelivered(const QString &title, const QString &text, bool isUrgent);

private Q_SLOTS:
    void onAction(quint32 id, const QString &action);

private:
    QList<quint32> m_shown; ///< The latest; other programs' have other numbers
};

} // namespace clustd::monitor
