#include "drivers/webhook/assignment_driver.h"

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

/// The driver's intervals are fractions or multiples of `move_timeout`, the time that the provider
/// may need to move the address. A slower provider therefore receives fewer requests.
constexpr int kFirstPollsPerMoveTimeout = 30;
constexpr int kResendsPerMoveTimeout = 3;
/// How long the driver polls more often after gaining the address, in units of `move_timeout`. A
/// late request of the previous master may need one `move_timeout` to reach the provider, and
/// another to take effect.
constexpr int kFastPollSpanInMoveTimeouts = 2;
constexpr int kFailedRoundsForAlarm = 3;

} // namespace

AssignmentDriver::AssignmentDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : NetworkDriver(std::move(config), std::move(scope), parent)
    , m_secret(own().secretFile)
    , m_start(this)
    , m_round(this)
    , m_timer(this)
{
    m_timer.setSingleShot(true);
    m_timer.setTimerType(Qt::PreciseTimer);
    connect(&m_timer, &QTimer::timeout, this, &AssignmentDriver::beginRound);
}

void AssignmentDriver::start(const Activation &activation, Done done)
{
    // If the provider has recently refused a request in this tenure, fail without sending another.
    // The driver chain restarts a failed driver within seconds, and a request at each restart could
    // exhaust the provider's rate limit.
    if (activation.token == m_activation.token && clusterNow() < m_refusedUntil) {
        m_start.begin(std::move(done));
        m_start.answerLater(m_lastFailure);
        return;
    }
    m_activation = activation;
    m_isStarted = true;
    m_isConfirmed = false;
    m_failedRounds = 0;
    m_unconfirmedSince = clusterNow();
    m_resendAt = m_refusedUntil = {};
    m_interval = firstInterval();
    m_lastFailure = Outcome::failed(u"assignment: the provider has not answered yet"_s);
    m_start.begin(std::move(done));
    m_start.limit(config().timeouts.start, [this] { handleStartTimeout(); });
    beginRound();
}

void AssignmentDriver::handleStartTimeout()
{
    // On a master, raise the alarm, report success and keep trying in the background. A start
    // without a lease comes from `clustd driver test`. That command does not wait for further
    // attempts, so its start fails.
    if (m_activation.lease) {
        setAlarm(true);
        m_start.answer(Outcome::ok());
        return;
    }
    cutShort();
    m_start.answer(m_lastFailure);
}

void AssignmentDriver::stop(const Activation &activation, Done done)
{
    cutShort();
    m_isStarted = false;
    setAlarm(false);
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
        if (!m_round.isOn() && !m_timer.isActive())
            beginRound();
        const bool isRefused = !m_isConfirmed && clusterNow() < m_refusedUntil;
        answer(what, activation, isRefused ? m_lastFailure : Outcome::ok(), std::move(done));
    } else if (activation.lease || isOutsideMastership(activation)) {
        answer(what, activation, Outcome::failed(u"was not started"_s), std::move(done));
    } else {
        NetworkTask *task = begin(what, activation, config().timeouts.check, std::move(done));
        readHolder(task, [task](const Holder &holder) { task->finish(holder.outcome); });
    }
}

void AssignmentDriver::cutShort()
{
    m_timer.stop();
    m_round.forget();
    if (m_start.isOn()) {
        m_start.lift();
        m_start.answerLater(Outcome::failed(u"start: was interrupted"_s));
    }
    NetworkDriver::cutShort();
}

void AssignmentDriver::reassert()
{
    if (m_timer.isActive() && m_timer.remainingTimeAsDuration() > firstInterval())
        m_timer.start(timerSpan(firstInterval()));
}

Duration AssignmentDriver::firstInterval() const
{
    return std::min(readBack().moveTimeout / kFirstPollsPerMoveTimeout, readBack().lookEvery);
}

WebCall AssignmentDriver::webCall(const NetworkTask &task, const WebRequest &request,
    const QString &action, Duration timeout) const
{
    return {request, webhookValues(task.activation(), scope(), config(), action), own().caFile,
        timeout, false, own().retryOn};
}

bool AssignmentDriver::mayAssign() const
{
    return m_activation.isLeaseHeld(clusterNow()) && (m_start.isOn() || !isPaused());
}

void AssignmentDriver::beginRound()
{
    if (!mayAssign()) {
        m_lastFailure = Outcome::failed(
            u"assignment: not sent, because the lease has expired or the cluster is paused"_s);
        m_timer.start(timerSpan(firstInterval()));
        return;
    }
    // Preset the cause of failure, in case the task below fails before it sends a request. That
    // happens if the provider has told clustd to wait (rate limiting), or if the secret file is
    // unreadable.
    m_obstacle = isToWait() ? Obstacle::Unavailable : Obstacle::Unreadable;
    m_round.begin([this](const Outcome &outcome) {
        if (outcome.isOk)
            handleSuccess();
        else
            handleFailure(outcome);
    });
    NetworkTask *task = begin(u"assignment"_s, m_activation,
        readBack().moveTimeout + 2 * config().timeouts.check, m_round.answerer());
    readHolder(task, [this, task](const Holder &holder) { handleHolder(task, holder); });
}

void AssignmentDriver::readHolder(
    NetworkTask *task, const std::function<void(const Holder &)> &then)
{
    sendOnce(*task, m_secret,
        webCall(*task, readBack().request, u"check"_s, config().timeouts.check),
        [this, then](const WebReply &reply) {
            if (!reply.isExpected) {
                then({false, reply.failure(), reply.mayRetry});
                return;
            }
            const std::optional<QString> value
                = jsonValueAtPath(reply.answer.body, readBack().field);
            if (!value) {
                then({false, Outcome::failed(reply.text + u", but not with JSON"_s, reply.excerpt),
                    true});
                return;
            }
            const QString found = u"%1 is %2"_s.arg(
                readBack().field, value->isEmpty() ? u"empty"_s : quoted(m_secret.hide(*value)));
            Q_EMIT checkOutput(found);
            if (*value == own().target) {
                then({true, Outcome::ok(), false});
                return;
            }
            if (std::exchange(m_isConfirmed, false)) {
                Q_EMIT output(found + u": somebody else has changed the assignment"_s);
                m_unconfirmedSince = clusterNow();
                m_interval = firstInterval();
            }
            then({true, Outcome::failed(u"%1, not %2"_s.arg(found, quoted(own().target))), true});
        });
}

void AssignmentDriver::handleHolder(NetworkTask *task, const Holder &holder)
{
    if (holder.outcome.isOk)
        task->finish(holder.outcome);
    else if (!holder.mayRetry)
        endRound(task, Obstacle::Unreadable, holder.outcome);
    else if (m_isConfirmed || isToWait() || !mayAssign())
        endRound(task, Obstacle::Unavailable, holder.outcome);
    else if (clusterNow() < m_resendAt)
        endRound(
            task, holder.isKnown ? Obstacle::InProgress : Obstacle::Unavailable, holder.outcome);
    else
        // Send the assignment request even if the read-back failed, because an API may have a
        // separate rate limit for reads.
        assign(task);
}

void AssignmentDriver::assign(NetworkTask *task)
{
    const Instant sentAt = clusterNow();
    sendOnce(*task, m_secret, webCall(*task, *own().start, u"start"_s, readBack().moveTimeout),
        [this, task, sentAt](const WebReply &reply) {
            if (!reply.isExpected && reply.mayRetry) {
                endRound(task, Obstacle::Unavailable, reply.failure());
                return;
            }
            Q_EMIT output(u"assignment to %1: %2"_s.arg(own().target, reply.text));
            if (reply.isExpected)
                m_resendAt = sentAt + readBack().moveTimeout / kResendsPerMoveTimeout;
            // Read the assignment back, whether the provider accepted or refused the request. A
            // refusal may only mean "already assigned".
            readHolder(task, [this, task, reply](const Holder &holder) {
                if (holder.outcome.isOk)
                    task->finish(holder.outcome);
                else if (!holder.isKnown)
                    endRound(task, Obstacle::Unavailable, holder.outcome);
                else if (reply.isExpected)
                    endRound(task, Obstacle::InProgress, holder.outcome);
                else
                    endRound(task, Obstacle::Refused, reply.failure());
            });
        });
}

void AssignmentDriver::endRound(NetworkTask *task, Obstacle obstacle, const Outcome &outcome)
{
    m_obstacle = obstacle;
    task->finish(outcome);
}

void AssignmentDriver::handleSuccess()
{
    const Instant now = clusterNow();
    if (!std::exchange(m_isConfirmed, true)) {
        m_watchUntil = now + kFastPollSpanInMoveTimeouts * readBack().moveTimeout;
        m_interval = firstInterval();
    }
    m_failedRounds = 0;
    m_resendAt = m_refusedUntil = {};
    setAlarm(false);
    if (now < m_watchUntil) {
        scheduleRound(std::min(readBack().lookEvery, m_watchUntil - now));
    } else {
        m_interval = firstInterval();
        m_timer.start(timerSpan(readBack().lookEvery));
    }
    if (m_start.isOn())
        m_start.answer(Outcome::ok());
}

void AssignmentDriver::handleFailure(const Outcome &outcome)
{
    const Instant now = clusterNow();
    const Duration moveTimeout = readBack().moveTimeout;
    m_lastFailure = outcome;
    if (m_obstacle == Obstacle::Refused || (m_obstacle == Obstacle::Unreadable && m_start.isOn())) {
        m_refusedUntil = now + moveTimeout;
        if (m_start.isOn()) {
            m_start.answer(outcome);
            return;
        }
    }
    if (m_obstacle != Obstacle::InProgress) {
        ++m_failedRounds;
        Q_EMIT output(outcome.why
            + (outcome.output.isEmpty() ? QString() : u": "_s + outcome.output)
            + u" -> will try again"_s);
    }
    if (m_isAlarmRaised || m_failedRounds >= kFailedRoundsForAlarm
        || (!m_isConfirmed && now - m_unconfirmedSince >= moveTimeout))
        setAlarm(true);
    scheduleRound(
        m_isConfirmed ? readBack().lookEvery : std::min(readBack().lookEvery, moveTimeout));
}

void AssignmentDriver::scheduleRound(Duration intervalMax)
{
    m_timer.start(timerSpan(std::min(m_interval, intervalMax)));
    m_interval = std::min(2 * m_interval, readBack().lookEvery);
}

void AssignmentDriver::setAlarm(bool isRaised)
{
    if (!std::exchange(m_isAlarmRaised, isRaised) && !isRaised)
        return;
    const QString state = m_isConfirmed
        ? u"clustd cannot verify that the address is still assigned to this machine"_s
        : u"the provider has not confirmed that the address is assigned to this machine, so "
          u"clients may not reach the service"_s;
    Q_EMIT alarmed(u"assignment-unconfirmed"_s,
        isRaised ? u"%1 (%2). clustd keeps trying. Check the provider's status, its request limit "
                   u"and the token"_s.arg(state, m_lastFailure.why)
                 : QString());
}

} // namespace clustd::drivers
