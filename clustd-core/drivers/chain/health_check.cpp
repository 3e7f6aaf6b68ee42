#include "drivers/chain/health_check.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/orphans.h"
#include "util/clock.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr Duration kFirstLookAfter = std::chrono::seconds(1);

} // namespace

HealthCheck::HealthCheck(Driver &driver, QObject *parent)
    : QObject(parent)
    , m_driver(driver)
    , m_check(this)
    , m_timer(this)
{
    m_timer.setSingleShot(true);
    connect(&m_timer, &QTimer::timeout, this, &HealthCheck::run);
}

void HealthCheck::begin(const Activation &activation)
{
    m_activation = activation;
    m_isOn = true;
    m_check.forget();
    m_isUnhealthy = false;
    m_isDecisive = false;
    m_failures = 0;
    m_hasPassed = m_hasStartFailed = false;
    const Duration interval = m_driver.config().checkInterval;
    m_isFirstLook = interval > kFirstLookAfter;
    m_timer.start(timerSpan(std::min(interval, kFirstLookAfter)));
}

void HealthCheck::beginAfterFailedStart(const Activation &activation)
{
    begin(activation);
    m_hasStartFailed = true;
}

void HealthCheck::end()
{
    m_isOn = false;
    m_timer.stop();
}

void HealthCheck::suspend()
{
    if (!m_isOn)
        return;
    m_remainingAtSuspension = m_timer.remainingTimeAsDuration();
    m_timer.stop();
    m_check.forget();
    m_driver.cutShort();
}

void HealthCheck::resume()
{
    // The service gets a moment to notice that the network is back.
    const Duration earliest = std::min(m_driver.config().checkInterval, kFirstLookAfter);
    if (const auto remaining = std::exchange(m_remainingAtSuspension, std::nullopt))
        m_timer.start(timerSpan(std::max(*remaining, earliest)));
}

void HealthCheck::checkNow()
{
    if (m_isOn && !m_check.isOn())
        m_timer.start(0);
}

void HealthCheck::decideNow()
{
    if (!m_isOn)
        return;
    // One that runs began before the reason to ask.
    if (m_check.isOn())
        m_driver.cutShort();
    m_timer.stop();
    m_isDecisive = true;
    run();
}

void HealthCheck::run()
{
    m_since = clusterNow();
    m_check.begin([this](const Outcome &outcome) { onChecked(outcome); });
    m_driver.check(m_activation, m_check.answerer());
}

void HealthCheck::onChecked(const Outcome &outcome)
{
    if (!m_isOn)
        return;
    m_timer.start(timerSpan(m_driver.config().checkInterval));
    const bool wasFirstLook = std::exchange(m_isFirstLook, false);
    const bool wasDecisive = std::exchange(m_isDecisive, false);
    if (outcome.isOk) {
        m_failures = 0;
        if (!std::exchange(m_hasPassed, true))
            Q_EMIT passed();
        if (std::exchange(m_isUnhealthy, false))
            Q_EMIT turnedHealthy();
        return;
    }
    if (m_hasStartFailed && !m_hasPassed) {
        m_timer.start(timerSpan(std::min(m_driver.config().checkInterval, kFirstLookAfter)));
        return;
    }
    if (wasFirstLook && !wasDecisive)
        return; // It may still be coming up.
    if (!wasDecisive && !outcome.httpStatus && wasForkRefusedSince(m_since)) {
        Q_EMIT faltered(
            outcome.why + u" (not counted: no process can be started)"_s, outcome.output);
        return;
    }
    ++m_failures;
    const int forgiven = wasDecisive ? 0 : m_driver.config().retries;
    if (m_failures <= forgiven) {
        Q_EMIT faltered(
            u"%1 (failure %2; %3 tolerated)"_s.arg(outcome.why).arg(m_failures).arg(forgiven),
            outcome.output);
    } else if (!std::exchange(m_isUnhealthy, true)) {
        Q_EMIT turnedUnhealthy(m_failures > 1
                ? u"%1 (%2 times in a row)"_s.arg(outcome.why).arg(m_failures)
                : outcome.why,
            clusterNow() - m_since, outcome.output);
    }
}

} // namespace clustd::drivers
