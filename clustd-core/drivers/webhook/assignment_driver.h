#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/contract/secret_file.h"
#include "drivers/network/provider_driver.h"
#include "drivers/network/web_call.h"
#include "drivers/webhook/webhook_settings.h"

#include <QTimer>

namespace clustd::drivers {

/// Keeps an IP address assigned to the master through a hosting provider's API. This class
/// implements a `type: webhook` driver that has the `read_back` key.
///
/// While it is started, the driver works in rounds. Each round asks the provider which machine has
/// the address (the read-back). If it is not this machine, the round sends the assignment request.
/// The rounds continue after a success, because providers accept no fencing token: a late request
/// of the previous master can still move the address away.
///
/// A round can take a minute, so check() reports the result of the last round without waiting.
/// start() and check() fail only if the provider refuses a request. An unavailable API only raises
/// the alarm `assignment-unconfirmed`, because it would be unavailable to the next master too.
class AssignmentDriver final : public ProviderDriver
{
    Q_OBJECT
public:
    /// Creates the driver. `config.own` must hold WebhookSettings in which `start` and `readBack`
    /// are set.
    AssignmentDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    [[nodiscard]] bool isCheckedByStart() const override { return true; }
    void check(const Activation &activation, Done done) override;
    /// Aborts any pending start() and any request to the provider. The driver does not contact the
    /// provider again until the next start() or check().
    void cutShort() override;
    void reassert() override;
    [[nodiscard]] bool restsOnOthers() const override { return false; }

private:
    /// The reason why a round could not confirm that this machine has the address.
    enum class AssignmentFailureReason {
        /// The provider has accepted the assignment request, but has not moved the address yet.
        AddressNotMovedYet,
        ApiUnavailable, ///< The failure may be temporary, so a retry may succeed.
        /// clustd cannot ask which machine has the address: the provider refuses the query, or
        /// clustd cannot build it.
        AssignmentCheckImpossible,
        /// This machine does not have the address, and the provider refuses to move it here.
        AddressMoveRefusedByProvider
    };
    /// The result of asking the provider which machine has the address.
    struct AddressOwnerQueryResult
    {
        bool isOwnerKnown = false;
        Outcome addressOwnershipOutcome; ///< Ok if this machine has the address.
        bool mayRetry = false;
    };

    [[nodiscard]] ProviderSettings providerSettings() const override;
    void verifyAccess(NetworkTask &task, const AccessCallback &then) override;
    void onAdjusted() override { reassert(); }
    [[nodiscard]] const WebhookSettings &webhookSettings() const
    {
        return config().own.as<WebhookSettings>();
    }
    [[nodiscard]] const ReadBack &assignmentCheckSettings() const
    {
        return *webhookSettings().readBack;
    }
    [[nodiscard]] Duration initialPollInterval() const;
    [[nodiscard]] WebCall buildWebCall(const NetworkTask &task, const WebRequest &request,
        const QString &action, Duration timeout) const;
    [[nodiscard]] bool maySendAssignmentRequest() const;

    void reconcileAddressAssignment();
    void queryAddressOwner(
        NetworkTask *task, const std::function<void(const AddressOwnerQueryResult &)> &then);
    void handleAddressOwnerQueryResult(NetworkTask *task, const AddressOwnerQueryResult &holder);
    void requestAddressAssignment(NetworkTask *task);
    void failReconciliation(
        NetworkTask *task, AssignmentFailureReason obstacle, const Outcome &outcome);
    void handleAssignmentConfirmed();
    void handleAssignmentUnconfirmed(const Outcome &outcome);
    void scheduleReconciliation(Duration intervalMax);
    void handleStartTimeout();
    void setAssignmentUnconfirmedAlarm(bool isRaised);

    SecretFile m_apiSecretFile;
    Activation m_activation;
    PendingAction m_pendingStart;
    PendingAction m_pendingReconciliation;
    QTimer m_reconciliationTimer; ///< Starts the next round.
    Duration m_backOffDelay{}; ///< The delay before the next round; doubles each time.
    bool m_isStarted = false;
    bool m_isAssignmentConfirmed = false; ///< The last successful read-back named this machine.
    bool m_isAlarmRaised = false;
    AssignmentFailureReason m_assignmentFailureReason
        = AssignmentFailureReason::ApiUnavailable; ///< Why the current or last round failed.
    Outcome m_lastFailure;
    /// The number of consecutive failed rounds. A round that only finds the provider still moving
    /// the address is not counted.
    int m_consecutiveFailureCount = 0;
    Instant m_assignmentUnconfirmedSince{};
    /// After the provider has accepted an assignment request, no other is sent before this time.
    Instant m_earliestResendAt{};
    /// The driver polls the provider frequently until this time. A delayed request from the
    /// previous master can move the address back shortly after this machine has gained it.
    Instant m_fastPollingUntil{};
    /// Until this time, start() in the same tenure fails without contacting the provider, because
    /// the provider has just refused a request. Repeated starts could exhaust its rate limit.
    Instant m_providerRefusalExpiresAt{};
};

} // namespace clustd::drivers
