#include "drivers/webhook/webhook_driver.h"

#include "drivers/network/web_call.h"
#include "drivers/webhook/webhook_values.h"
#include "util/log_categories.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// A server that hangs is given up in time for another try.
Duration shareOf(Duration within)
{
    return std::max<Duration>(within / 3, 1s);
}

} // namespace

WebhookDriver::WebhookDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : NetworkDriver(std::move(config), std::move(scope), parent)
    , m_secret(own().secretFile)
{
}

void WebhookDriver::start(const Activation &activation, Done done)
{
    const QString what = u"start"_s;
    const Duration within = config().timeouts.start;
    m_isTold = true;
    m_lastCheck = Outcome::ok();
    if (own().start)
        send(begin(what, activation, within, std::move(done)), *own().start, what, shareOf(within),
            true);
    else
        answer(what, activation, Outcome::ok(), std::move(done));
}

void WebhookDriver::stop(const Activation &activation, Done done)
{
    const QString what = u"stop"_s;
    const Duration within = config().timeouts.stop;
    const bool isNeeded = own().isRequired;
    const auto ended = [this, isNeeded, done = std::move(done)](const Outcome &outcome) {
        if (!outcome.isOk && !isNeeded)
            qCWarning(lcDrivers).noquote()
                << u"%1: %2 -> continuing anyway"_s.arg(config().name, outcome.why);
        done(isNeeded ? outcome : Outcome::ok());
    };
    const bool wasTold = std::exchange(m_isTold, false);
    if (own().stop && (wasTold || isNeeded || !isOutsideMastership(activation)))
        send(begin(what, activation, within, ended), *own().stop, what, shareOf(within), true);
    else
        answer(what, activation, Outcome::ok(), ended);
}

void WebhookDriver::fence(
    const Activation &activation, Duration within, Duration /*killWithin*/, Done done)
{
    const QString what = u"fence"_s;
    m_isTold = false;
    if (own().isRequired)
        send(begin(what, activation, within, std::move(done)), *own().stop, what, within, true);
    else
        answer(what, activation, Outcome::ok(), std::move(done));
}

void WebhookDriver::check(const Activation &activation, Done done)
{
    const QString what = u"check"_s;
    const Duration within = config().timeouts.check;
    if (!m_isTold && isOutsideMastership(activation)) {
        answer(what, activation, Outcome::failed(u"was not started"_s), std::move(done));
        return;
    }
    // A server that asks to be left alone says nothing about what is checked.
    const auto ended = [this, done = std::move(done)](const Outcome &outcome) {
        if (!isToWait())
            m_lastCheck = outcome;
        done(m_lastCheck);
    };
    send(begin(what, activation, within, ended), *own().check, what, within, false);
}

void WebhookDriver::send(NetworkTask *task, const WebRequest &request, const QString &action,
    Duration most, bool isRepeated)
{
    const Placeholders values = webhookValues(task->activation(), scope(), config(), action);
    call(*task, m_secret, {request, values, own().caFile, most, isRepeated, own().retryOn},
        [this, isCheck = action == u"check"](const QString &said) {
            if (isCheck)
                Q_EMIT checkOutput(said);
            else
                Q_EMIT output(said);
        });
}

} // namespace clustd::drivers
