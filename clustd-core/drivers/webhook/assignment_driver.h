#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/contract/secret_file.h"
#include "drivers/network/network_driver.h"
#include "drivers/network/web_call.h"
#include "drivers/webhook/webhook_settings.h"

#include <QTimer>

namespace clustd::drivers {

/// A webhook with `read_back`: keeps an address at a provider assigned to the master.
///
/// From start to stop the driver works in rounds: it reads the assignment, and sends the assignment
/// request if another machine has the address. No provider accepts a fencing token, so only reading
/// back can undo a late request of the previous master. A round can take a minute, so check() does
/// not wait for one, and reports the result of the last.
///
/// An API that is unavailable is equally so for the next master. It therefore raises the alarm
/// `assignment-unconfirmed` and fails neither start nor check. Only a refusal does.
class AssignmentDriver final : public NetworkDriver
{
    Q_OBJECT
public:
    /// @param config its `own` member must hold WebhookSettings with `start` and `readBack`
    AssignmentDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    [[nodiscard]] bool hasCheck() const override { return true; }
    [[nodiscard]] bool isCheckedByStart() const override { return true; }
    void check(const Activation &activation, Done done) override;
    /// Also ends the rounds, until the next check().
    void cutShort() override;
    void reassert() override;
    [[nodiscard]] bool restsOnOthers() const override { return false; }

private:
    /// Why a round did not find the address on this machine.
    enum class Obstacle {
        InProgress, ///< The provider has accepted the assignment.
        Unavailable, ///< Another try may help.
        Unreadable, ///< The provider refuses the read-back, or the request cannot be made.
        Refused ///< The address is elsewhere, and the provider refuses the assignment.
    };
    /// The result of a read-back.
    struct Holder
    {
        bool isKnown = false;
        Outcome outcome; ///< Ok if this machine has the address.
        bool mayRetry = false;
    };

    void onAdjusted() override { reassert(); }
    [[nodiscard]] const WebhookSettings &own() const { return config().own.as<WebhookSettings>(); }
    [[nodiscard]] const ReadBack &readBack() const { return *own().readBack; }
    [[nodiscard]] Duration firstInterval() const;
    [[nodiscard]] WebCall webCall(const NetworkTask &task, const WebRequest &request,
        const QString &action, Duration timeout) const;
    [[nodiscard]] bool mayAssign() const;

    void beginRound();
    void readHolder(NetworkTask *task, const std::function<void(const Holder &)> &then);
    void handleHolder(NetworkTask *task, const Holder &holder);
    void assign(NetworkTask *task);
    void endRound(NetworkTask *task, Obstacle obstacle, const Outcome &outcome);
    void handleSuccess();
    void handleFailure(const Outcome &outcome);
    void scheduleRound(Duration intervalMax);
    void handleStartTimeout();
    void setAlarm(bool isRaised);

    SecretFile m_secret;
    Activation m_activation;
    PendingAction m_start;
    PendingAction m_round;
    QTimer m_timer; ///< Runs between two rounds.
    Duration m_interval{}; ///< The delay before the next round; doubles each time.
    bool m_isStarted = false;
    bool m_isConfirmed = false; ///< The last successful read-back named this machine.
    bool m_isAlarmRaised = false;
    Obstacle m_obstacle = Obstacle::Unavailable; ///< Why the current or last round failed.
    Outcome m_lastFailure;
    int m_failedRounds = 0; ///< Consecutive failed rounds, not counting Obstacle::InProgress.
    Instant m_unconfirmedSince{};
    Instant m_resendAt{}; ///< An accepted assignment is not repeated before this time.
    Instant m_watchUntil{}; ///< Until then, a request of the previous master may take effect.
    Instant m_refusedUntil{}; ///< Until then, a restart in the same term sends no request.
};

} // namespace clustd::drivers
