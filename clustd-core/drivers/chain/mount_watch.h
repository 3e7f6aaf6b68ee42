#pragma once

#include "drivers/checks/mount_probe.h"
#include "drivers/contract/pending_action.h"

#include <QObject>
#include <QStringList>

namespace clustd::drivers {

/// Probes the mounts that a started driver provides or waits for, at its `check_interval` (R10).
///
/// Thread: the driver thread. Owner: ManagedDriver.
class MountWatch : public QObject
{
    Q_OBJECT
public:
    /// @param driver outlives this object
    MountWatch(const Driver &driver, QObject *parent);

    /// Does nothing if the watch is running already, or the driver has no mount.
    void begin();
    void end();
    /// Discards the running probe, whose time would include a suspension, and probes again later.
    void postpone();
    /// True if the latest probe has found the mounts working or only slow.
    [[nodiscard]] bool isUsable() const { return m_isUsable; }

Q_SIGNALS:
    void usableChanged();
    void failed(const QString &why);
    /// Emitted if the mounts answer again after failed().
    void recovered();
    /// @param what the text of the alarm; empty if no mount is slow any more
    void slowChanged(const QString &what);

private:
    void schedule(Duration delay);
    void probe(QStringList paths, const QString &slowPath);
    void finishRound(const QString &error, int retries, const QString &slowPath);
    void setSlowPath(const QString &path);

    const Driver &m_driver;
    ServiceProbe m_probe;
    PendingAction m_round;
    QString m_slowPath;
    int m_failures = 0;
    bool m_isOn = false;
    bool m_isUsable = false;
    bool m_hasFailed = false;
};

} // namespace clustd::drivers
