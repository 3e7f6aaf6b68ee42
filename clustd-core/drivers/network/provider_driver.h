#pragma once

#include "control/alarm_message.h"
#include "drivers/network/access_schedule.h"
#include "drivers/network/network_driver.h"

#include <QTimer>

#include <optional>

namespace clustd::drivers {

/// A driver through which clients find the master: a DNS name, or an address at a provider. On a
/// follower, it verifies its access to the provider (rule R13). On the master, it raises
/// `points-elsewhere` if the clients have not followed.
class ProviderDriver : public NetworkDriver
{
    Q_OBJECT
public:
    void setDuty(const Duty &duty) override;
    [[nodiscard]] bool isPreflightPending() const override;
    void repeatPreflight() override;

protected:
    struct ProviderSettings
    {
        QString secretFile; ///< See SecretFile.
        Duration lookEvery{};
        int machineCount = 0; ///< The number of machines that have a target.
        Duration moveTimeout{}; ///< How long the provider may take to carry out a move.
    };
    /// Where the provider sends clients, as far as this machine has last learned.
    enum class Pointing { Here, Elsewhere, Unknown };
    using AccessCallback = std::function<void(const AccessResult &)>;

    ProviderDriver(DriverConfig config, ProcessScope scope, QObject *parent);

    [[nodiscard]] virtual ProviderSettings providerSettings() const = 0;
    /// Asks the provider once, and changes nothing there.
    virtual void verifyAccess(NetworkTask &task, const AccessCallback &then) = 0;

    /// Every start() must call this first.
    void recordStart(const Activation &activation);
    void recordPointing(Pointing pointing);

private:
    [[nodiscard]] bool isSecretAbsent() const;
    void verifyIfDue();
    void recordAccess(const control::AlarmMessage &fault);
    void setAccessFault(const control::AlarmMessage &fault);
    void updateStranding();

    Duty m_duty;
    AccessSchedule m_schedule;
    QTimer m_accessTimer;
    QPointer<NetworkTask> m_verification;
    control::AlarmMessage m_accessFault;
    std::optional<Pointing> m_pointing; ///< Empty if the provider has never answered.
    /// Since when the master has been waiting for its clients; kNever if it is not waiting.
    Instant m_strandedSince = kNever;
    bool m_isResultAwaited = true; ///< See isPreflightPending().
    bool m_isInTenure = false;
    bool m_isStranded = false;
    QTimer m_strandingTimer;
};

} // namespace clustd::drivers
