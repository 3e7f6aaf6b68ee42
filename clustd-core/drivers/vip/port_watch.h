#pragma once

#include "control/alarm_message.h"
#include "drivers/vip/forwarding_rules.h"
#include "drivers/vip/vip_settings.h"
#include "util/instant.h"

#include <QFutureWatcher>
#include <QObject>
#include <QStringList>
#include <QTimer>

#include <chrono>
#include <functional>

namespace clustd::drivers {

/// Watches whether this machine listens on, or forwards, the `ports` of a vip driver. It opens no
/// connection to the service.
///
/// Thread: that of its owner. Sockets and rules are read on a worker, which nothing here waits for.
/// Owner: QObject parent.
class PortWatch : public QObject
{
    Q_OBJECT
public:
    /// Many services report that they have started before they open their ports.
    static constexpr Duration kDefaultGrace = std::chrono::seconds(10);

    /// @param shouldListen whether the service is expected to have its ports open now
    /// @param grace how long a port may be closed, while that is expected, before the alarm
    PortWatch(std::function<bool()> shouldListen, Duration grace, QObject *parent);

    /// Starts to watch, or continues with other settings.
    void start(const VipSettings &settings);
    void stop();
    void restartGracePeriod() { m_closedSince = kNever; }

    /// True if a port was closed in the last scan, or if the first scan has not ended.
    [[nodiscard]] bool isWaiting() const { return m_isWaiting; }

Q_SIGNALS:
    void waitingChanged();
    /// @p text names the closed ports and the remedy. It is empty when the alarm ends.
    void alarmChanged(const clustd::control::AlarmMessage &message);

private:
    struct Scan
    {
        QStringList closedPorts; ///< Descriptions for the alarm
        ForwardingRules rules; ///< Reused by later scans, because reading them runs programs.
        Instant rulesReadAt{};
    };

    [[nodiscard]] static Scan scanPorts(const VipSettings &settings, Scan scan, bool mayReadRules);
    void startScan();
    void handleScan();
    void setState(bool isWaiting, const control::AlarmMessage &alarm);

    const std::function<bool()> m_shouldListen;
    const Duration m_grace;
    VipSettings m_settings;
    Scan m_lastScan;
    Instant m_closedSince = kNever;
    bool m_isWaiting = false;
    control::AlarmMessage m_alarm;
    QTimer m_pollTimer;
    QFutureWatcher<Scan> m_runningScan;
};

} // namespace clustd::drivers
