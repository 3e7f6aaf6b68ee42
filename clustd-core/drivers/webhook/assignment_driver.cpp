#include "drivers/webhook/assignment_driver.h"

#include "control/client_outage.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/webhook/json_field.h"
#include "drivers/webhook/webhook_values.h"
#include "util/clock.h"
#include "util/words.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// `move_timeout` is divided by these values to get the initial poll interval and the resend
/// interval. `move_timeout` is the time that the provider may need to move the address, so a slower
/// provider receives fewer requests.
constexpr int kInitialPollIntervalDivisor = 30;
constexpr int kResendIntervalDivisor = 3;
/// The duration of fast polling after this machine gains the address, in units of `move_timeout`.
/// During this time, a delayed request from the previous master could still take the address back.
/// That request may need one `move_timeout` to reach the provider, and another to take effect.
constexpr int kFastPollDurationMultiplier = 2;
constexpr int kFailureCountAlarmThreshold = 3;

} // namespace

AssignmentDriver::AssignmentDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : ProviderDriver(std::move(config), std::move(scope), parent)
    , m_apiSecretFile(webhookSettings().secretFile)
    , m_pendingStart(this)
    , m_pendingReconciliation(this)
    , m_reconciliationTimer(this)
{
    m_reconciliationTimer.setSingleShot(true);
    m_reconciliationTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_reconciliationTimer, &QTimer::timeout, this,
        &AssignmentDriver::reconcileAddressAssignment);
}

void AssignmentDriver::start(const Activation &activation, Done done)
{
    recordStart(activation);
    // If the provider has recently refused a request in this tenure, fail without sending another.
    // The driver chain restarts a failed driver within seconds, and a request at each restart could
    // exhaust the provider's rate limit.
    if (activation.token == m_activation.token && clusterNow() < m_providerRefusalExpiresAt) {
        m_pendingStart.begin(std::move(done));
        m_pendingStart.answerLater(m_lastFailure);
        return;
    }
    m_activation = activation;
    m_isStarted = true;
    m_isAssignmentConfirmed = false;
    m_consecutiveFailureCount = 0;
    m_assignmentUnconfirmedSince = clusterNow();
    m_earliestResendAt = m_providerRefusalExpiresAt = {};
    m_backOffDelay = initialPollInterval();
    m_lastFailure = Outcome::failed(u"assignment: the provider has not answered yet"_s);
    m_pendingStart.begin(std::move(done));
    m_pendingStart.limit(config().timeouts.start, [this] { handleStartTimeout(); });
    reconcileAddressAssignment();
}

void AssignmentDriver::handleStartTimeout()
{
    // The provider has not confirmed the assignment in time. A master raises an alarm, reports a
    // successful start and keeps trying. A failover would not help, because the next master would
    // depend on the same provider.
    if (m_activation.lease) {
        setAssignmentUnconfirmedAlarm(true);
        m_pendingStart.answer(Outcome::ok());
        return;
    }
    // Only `clustd driver test` starts the driver without a lease. It must see the failure.
    cutShort();
    m_pendingStart.answer(m_lastFailure);
}

void AssignmentDriver::stop(const Activation &activation, Done done)
{
    cutShort();
    m_isStarted = m_isAssignmentConfirmed = false;
    setAssignmentUnconfirmedAlarm(false);
    answer(u"stop"_s, activation, Outcome::ok(), std::move(done));
}

void AssignmentDriver::fence(
    const Activation &activation, Duration /*within*/, Duration /*killWithin*/, Done done)
{
    stop(activation, std::move(done));
}

void AssignmentDriver::check(const Activation &activation, Done done)
{
    const QString what = u"check"_s;
    if (m_isStarted) {
        if (!m_pendingReconciliation.isOn() && !m_reconciliationTimer.isActive())
            reconcileAddressAssignment();
        const bool isRefused
            = !m_isAssignmentConfirmed && clusterNow() < m_providerRefusalExpiresAt;
        answer(what, activation, isRefused ? m_lastFailure : Outcome::ok(), std::move(done));
    } else if (activation.lease || isOutsideMastership(activation)) {
        answer(what, activation, Outcome::failed(u"was not started"_s), std::move(done));
    } else {
        NetworkTask *task = begin(what, activation, config().timeouts.check, std::move(done));
        queryAddressOwner(task, [task](const AddressOwnerQueryResult &holder) {
            task->finish(holder.addressOwnershipOutcome);
        });
    }
}

void AssignmentDriver::cutShort()
{
    m_reconciliationTimer.stop();
    m_pendingReconciliation.forget();
    if (m_pendingStart.isOn()) {
        m_pendingStart.lift();
        m_pendingStart.answerLater(Outcome::failed(u"start: was interrupted"_s));
    }
    NetworkDriver::cutShort();
}

void AssignmentDriver::reassert()
{
    if (m_reconciliationTimer.isActive()
        && m_reconciliationTimer.remainingTimeAsDuration() > initialPollInterval())
        m_reconciliationTimer.start(timerSpan(initialPollInterval()));
}

ProviderDriver::ProviderSettings AssignmentDriver::providerSettings() const
{
    const ReadBack &readBack = assignmentCheckSettings();
    return {webhookSettings().secretFile, readBack.lookEvery, readBack.machineCount,
        readBack.moveTimeout};
}

void AssignmentDriver::verifyAccess(NetworkTask &task, const AccessCallback &then)
{
    queryAddressOwner(&task, [then](const AddressOwnerQueryResult &holder) {
        using Kind = AccessResult::Kind;
        if (holder.isOwnerKnown)
            return then({});
        then({holder.mayRetry ? Kind::Unavailable : Kind::Refused,
            holder.addressOwnershipOutcome.why});
    });
}

Duration AssignmentDriver::initialPollInterval() const
{
    return std::min(assignmentCheckSettings().moveTimeout / kInitialPollIntervalDivisor,
        assignmentCheckSettings().lookEvery);
}

WebCall AssignmentDriver::buildWebCall(const NetworkTask &task, const WebRequest &request,
    const QString &action, Duration timeout) const
{
    return {request, webhookValues(task.activation(), scope(), config(), action),
        webhookSettings().caFile, timeout, false, webhookSettings().retryOn};
}

bool AssignmentDriver::maySendAssignmentRequest() const
{
    return m_activation.isLeaseHeld(clusterNow()) && (m_pendingStart.isOn() || !isPaused());
}

void AssignmentDriver::reconcileAddressAssignment()
{
    if (!maySendAssignmentRequest()) {
        m_lastFailure = Outcome::failed(
            u"assignment: not sent, because the lease has expired or the cluster is paused"_s);
        m_reconciliationTimer.start(timerSpan(initialPollInterval()));
        return;
    }
    // Set a default failure reason, in case the task below fails before it sends a request. That
    // happens in two cases:
    // - The provider's rate limit requires clustd to wait, which is temporary.
    // - The secret file is unreadable, which is permanent.
    m_assignmentFailureReason = isToWait() ? AssignmentFailureReason::ApiUnavailable
                                           : AssignmentFailureReason::AssignmentCheckImpossible;
    m_pendingReconciliation.begin([this](const Outcome &outcome) {
        if (outcome.isOk)
            handleAssignmentConfirmed();
        else
            handleAssignmentUnconfirmed(outcome);
    });
    NetworkTask *task = begin(u"assignment"_s, m_activation,
        assignmentCheckSettings().moveTimeout + 2 * config().timeouts.check,
        m_pendingReconciliation.answerer());
    queryAddressOwner(task, [this, task](const AddressOwnerQueryResult &holder) {
        handleAddressOwnerQueryResult(task, holder);
    });
}

void AssignmentDriver::queryAddressOwner(
    NetworkTask *task, const std::function<void(const AddressOwnerQueryResult &)> &then)
{
    sendOnce(*task, m_apiSecretFile,
        buildWebCall(*task, assignmentCheckSettings().request, u"check"_s, config().timeouts.check),
        [this, then](const WebReply &reply) {
            if (!reply.isExpected) {
                then({false, reply.failure(), reply.mayRetry});
                return;
            }
            const std::optional<QString> value
                = jsonValueAtPath(reply.answer.body, assignmentCheckSettings().field);
            if (!value) {
                then({false, Outcome::failed(reply.text + u", but not with JSON"_s, reply.excerpt),
                    true});
                return;
            }
            const QString found = u"%1 is %2"_s.arg(assignmentCheckSettings().field,
                value->isEmpty() ? u"empty"_s : quoted(m_apiSecretFile.hide(*value)));
            Q_EMIT checkOutput(found);
            recordPointing(
                *value == webhookSettings().target ? Pointing::Here : Pointing::Elsewhere);
            if (*value == webhookSettings().target) {
                then({true, Outcome::ok(), false});
                return;
            }
            if (std::exchange(m_isAssignmentConfirmed, false)) {
                Q_EMIT output(found + u": somebody else has changed the assignment"_s);
                m_assignmentUnconfirmedSince = clusterNow();
                m_backOffDelay = initialPollInterval();
            }
            then({true,
                Outcome::failed(u"%1, not %2"_s.arg(found, quoted(webhookSettings().target))),
                true});
        });
}

void AssignmentDriver::handleAddressOwnerQueryResult(
    NetworkTask *task, const AddressOwnerQueryResult &holder)
{
    if (holder.addressOwnershipOutcome.isOk)
        task->finish(holder.addressOwnershipOutcome);
    else if (!holder.mayRetry)
        failReconciliation(task, AssignmentFailureReason::AssignmentCheckImpossible,
            holder.addressOwnershipOutcome);
    else if (m_isAssignmentConfirmed || isToWait() || !maySendAssignmentRequest())
        failReconciliation(
            task, AssignmentFailureReason::ApiUnavailable, holder.addressOwnershipOutcome);
    else if (clusterNow() < m_earliestResendAt)
        failReconciliation(task,
            holder.isOwnerKnown ? AssignmentFailureReason::AddressNotMovedYet
                                : AssignmentFailureReason::ApiUnavailable,
            holder.addressOwnershipOutcome);
    else
        // Request the assignment even if the query for the current assignee failed. The query may
        // have hit a rate limit that applies only to reads.
        requestAddressAssignment(task);
}

void AssignmentDriver::requestAddressAssignment(NetworkTask *task)
{
    const Instant sentAt = clusterNow();
    sendOnce(*task, m_apiSecretFile,
        buildWebCall(
            *task, *webhookSettings().start, u"start"_s, assignmentCheckSettings().moveTimeout),
        [this, task, sentAt](const WebReply &reply) {
            if (!reply.isExpected && reply.mayRetry) {
                failReconciliation(task, AssignmentFailureReason::ApiUnavailable, reply.failure());
                return;
            }
            Q_EMIT output(u"assignment to %1: %2"_s.arg(webhookSettings().target, reply.text));
            if (reply.isExpected) {
                recordPointing(Pointing::Unknown);
                m_earliestResendAt
                    = sentAt + assignmentCheckSettings().moveTimeout / kResendIntervalDivisor;
            }
            // Read the assignment back, whether the provider accepted or refused the request. A
            // refusal may only mean "already assigned".
            queryAddressOwner(task, [this, task, reply](const AddressOwnerQueryResult &holder) {
                if (holder.addressOwnershipOutcome.isOk)
                    task->finish(holder.addressOwnershipOutcome);
                else if (!holder.isOwnerKnown)
                    failReconciliation(task, AssignmentFailureReason::ApiUnavailable,
                        holder.addressOwnershipOutcome);
                else if (reply.isExpected)
                    failReconciliation(task, AssignmentFailureReason::AddressNotMovedYet,
                        holder.addressOwnershipOutcome);
                else
                    failReconciliation(task, AssignmentFailureReason::AddressMoveRefusedByProvider,
                        reply.failure());
            });
        });
}

void AssignmentDriver::failReconciliation(
    NetworkTask *task, AssignmentFailureReason obstacle, const Outcome &outcome)
{
    m_assignmentFailureReason = obstacle;
    task->finish(outcome);
}

void AssignmentDriver::handleAssignmentConfirmed()
{
    const Instant now = clusterNow();
    if (!std::exchange(m_isAssignmentConfirmed, true)) {
        m_fastPollingUntil
            = now + kFastPollDurationMultiplier * assignmentCheckSettings().moveTimeout;
        m_backOffDelay = initialPollInterval();
    }
    m_consecutiveFailureCount = 0;
    m_earliestResendAt = m_providerRefusalExpiresAt = {};
    setAssignmentUnconfirmedAlarm(false);
    if (now < m_fastPollingUntil) {
        scheduleReconciliation(
            std::min(assignmentCheckSettings().lookEvery, m_fastPollingUntil - now));
    } else {
        m_backOffDelay = initialPollInterval();
        m_reconciliationTimer.start(timerSpan(assignmentCheckSettings().lookEvery));
    }
    if (m_pendingStart.isOn())
        m_pendingStart.answer(Outcome::ok());
}

void AssignmentDriver::handleAssignmentUnconfirmed(const Outcome &outcome)
{
    const Instant now = clusterNow();
    const Duration moveTimeout = assignmentCheckSettings().moveTimeout;
    m_lastFailure = outcome;
    if (m_assignmentFailureReason == AssignmentFailureReason::AddressMoveRefusedByProvider
        || (m_assignmentFailureReason == AssignmentFailureReason::AssignmentCheckImpossible
            && m_pendingStart.isOn())) {
        m_providerRefusalExpiresAt = now + moveTimeout;
        if (m_pendingStart.isOn()) {
            m_pendingStart.answer(outcome);
            return;
        }
    }
    if (m_assignmentFailureReason != AssignmentFailureReason::AddressNotMovedYet) {
        ++m_consecutiveFailureCount;
        Q_EMIT output(outcome.why
            + (outcome.output.isEmpty() ? QString() : u": "_s + outcome.output)
            + u" -> will try again"_s);
    }
    // Some providers block a machine after a few failed logins.
    if (m_assignmentFailureReason == AssignmentFailureReason::AssignmentCheckImpossible
        && m_isAssignmentConfirmed) {
        m_backOffDelay = assignmentCheckSettings().lookEvery;
        m_isAlarmRaised = true;
    }
    if (m_isAlarmRaised || m_consecutiveFailureCount >= kFailureCountAlarmThreshold
        || (!m_isAssignmentConfirmed && now - m_assignmentUnconfirmedSince >= moveTimeout))
        setAssignmentUnconfirmedAlarm(true);
    scheduleReconciliation(m_isAssignmentConfirmed
            ? assignmentCheckSettings().lookEvery
            : std::min(assignmentCheckSettings().lookEvery, moveTimeout));
}

void AssignmentDriver::scheduleReconciliation(Duration intervalMax)
{
    m_reconciliationTimer.start(timerSpan(std::min(m_backOffDelay, intervalMax)));
    m_backOffDelay = std::min(2 * m_backOffDelay, assignmentCheckSettings().lookEvery);
}

void AssignmentDriver::setAssignmentUnconfirmedAlarm(bool isRaised)
{
    if (!std::exchange(m_isAlarmRaised, isRaised) && !isRaised)
        return;
    const QString state = m_isAssignmentConfirmed
        ? u"clustd cannot verify that the address is still assigned to this machine"_s
        : u"the provider has not confirmed that the address is assigned to this machine, so "
          u"clients may not reach the service"_s;
    Q_EMIT alarmed(control::kUnconfirmedAssignmentAlarm,
        isRaised
            ? u"%1 (%2). clustd keeps trying. The log of this machine has the provider's reply. "
              u"Also check the provider's status, its request limit and the token"_s.arg(
                  state, m_lastFailure.why)
            : QString());
}

} // namespace clustd::drivers
