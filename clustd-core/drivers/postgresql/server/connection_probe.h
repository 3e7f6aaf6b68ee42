#pragma once

#include "drivers/postgresql/files/alarm_source.h"
#include "drivers/postgresql/server/postmaster_watch.h"
#include "drivers/processes/tool_run.h"

#include <QTimer>

namespace clustd::drivers {

/// Opens a new connection every few seconds, and raises `connections-failing` while that fails. The
/// driver's check cannot notice such a fault, because it keeps its session.
///
/// Thread: the driver chain's. Owner: QObject parent.
class ConnectionProbe : public AlarmSource
{
    Q_OBJECT
public:
    struct Target
    {
        ChildSpec psql; ///< Its last argument is the connection string.
        pid_t server = 0;
        QString socketPath;
    };

    explicit ConnectionProbe(QObject *parent);

    /// Call it after each launch of the server.
    void setTarget(Target target);
    /// Starts probing. If the probe is running, only its @p timeout changes.
    void start(Duration timeout);
    /// Stops probing, and clears the alarm.
    void stop();
    [[nodiscard]] bool isPostmasterHung() const { return m_postmaster.isHung(); }

private:
    void probe();
    void recordResult(const QString &failure);

    Target m_target;
    Duration m_timeout{};
    bool m_isEnabled = false;
    quint64 m_generation = 0; ///< Incremented to discard the result of a running attempt.
    PostmasterWatch m_postmaster;
    ToolRun m_psql;
    QTimer m_probeTimer;
    QTimer m_postmasterTimer; ///< Runs while the latest attempt has failed.
};

} // namespace clustd::drivers
