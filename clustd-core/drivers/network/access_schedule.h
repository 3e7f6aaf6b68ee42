#pragma once

#include "control/alarm_message.h"
#include "util/instant.h"

#include <QByteArray>
#include <QString>

#include <chrono>

namespace clustd::drivers {

/// The result of asking a provider whether this machine could move the clients.
struct AccessResult
{
    enum class Kind { Granted, Refused, Unavailable };

    Kind kind = Kind::Granted;
    QString why = {};
    QString remedy = {};
};

/// Decides when a follower verifies its access to a provider, and what counts as a fault. This
/// class sends no requests and has no timers; ProviderDriver supplies both.
class AccessSchedule
{
public:
    /// Providers block a machine after a few failed logins. A permission can also be restored
    /// without a new secret, so the attempts never end altogether.
    static constexpr std::chrono::minutes kRefusalBackOffMin{10};
    static constexpr std::chrono::minutes kRefusalBackOffMax{60};

    /// Returns the interval at which all followers together ask a third more often than the master.
    [[nodiscard]] static Duration intervalFor(Duration masterInterval, int machineCount);

    /// @param secretVersion any value that changes together with the secret
    [[nodiscard]] bool isDue(const QByteArray &secretVersion, Instant now) const;
    void record(const AccessResult &result, const QByteArray &secretVersion, Duration interval,
        Instant now);
    /// Returns false until access was granted or refused, or the provider counts as down.
    [[nodiscard]] bool hasResult() const { return m_hasResult; }
    /// Returns why this machine could not move the clients, or an empty message.
    [[nodiscard]] const control::AlarmMessage &fault() const { return m_fault; }

private:
    Instant m_dueAt{};
    QByteArray m_secretVersion;
    Duration m_refusalBackOff{};
    int m_unavailableCount = 0;
    bool m_hasResult = false;
    control::AlarmMessage m_fault;
};

} // namespace clustd::drivers
