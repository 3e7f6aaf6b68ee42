#include "node/file_orders.h"

#include "config/config_differences.h"

#include <QCborArray>

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Who waits for a reload is not to wait for an agent that hangs.
constexpr std::chrono::seconds kExaminedWithin{3};

} // namespace

FileOrders::FileOrders(const OwnMachine &self, mastership::Services &services, EventLog &events,
    Alarms &alarms, Reread reread, Take take)
    : m_self(self)
    , m_services(services)
    , m_events(events)
    , m_alarms(alarms)
    , m_reread(std::move(reread))
    , m_take(std::move(take))
{
    connect(&services, &mastership::Services::said, this, [this](const drivers::News &news) {
        if (const auto *examined = drivers::newsOf<drivers::FreshExamined>(news))
            finish(examined->lacks);
    });
}

void FileOrders::reload(bool isDryRun, Done then)
{
    if (m_reread && m_services.isActive() && !m_self.advise) {
        const Result<config::Config> fresh = m_reread(true);
        if (fresh && fresh->drivers != m_self.config.drivers) {
            m_waiting.push_back({isDryRun, std::move(then), m_self.clock.now() + kExaminedWithin});
            m_services.examineFresh(fresh->drivers);
            return;
        }
    }
    then(takeFile(isDryRun));
}

void FileOrders::look()
{
    if (!m_waiting.empty() && m_self.clock.now() >= m_waiting.front().giveUpAt)
        finish({});
}

/// @param lacks empty: nothing, or nobody knows
void FileOrders::finish(const QString &lacks)
{
    for (const Waiting &order : std::exchange(m_waiting, {})) {
        if (lacks.isEmpty()) {
            order.then(takeFile(order.isDryRun));
            continue;
        }
        const Error refusal{ErrorCode::Refused, u"drivers"_s,
            u"the service runs here, and could not with the new ones, so nothing was changed: "_s
                + lacks,
            {}};
        if (!order.isDryRun)
            m_events.record(EventKind::ConfigRefused, {{u"text"_s, refusal.text()}});
        order.then(fail(refusal));
    }
}

Result<QStringList> FileOrders::takeFile(bool isDryRun)
{
    if (!m_reread)
        return fail(ErrorCode::Refused, {}, u"this daemon has no configuration file to reload"_s);
    const Result<config::Config> fresh = m_reread(isDryRun);
    if (!fresh) {
        if (!isDryRun)
            m_events.record(EventKind::ConfigRefused, {{u"text"_s, fresh.error().text()}});
        return fail(fresh.error());
    }
    QStringList lines;
    bool needsRestart = false;
    for (const config::Difference &difference : config::configDifferences(m_self.config, *fresh)) {
        lines << u"%1: %2%3"_s.arg(difference.key, difference.what,
            difference.needsRestart ? u" (takes effect when the daemon is restarted)"_s
                                    : QString());
        needsRestart = needsRestart || difference.needsRestart;
    }
    if (isDryRun)
        return lines;
    needsRestart = m_take(*fresh, lines) || needsRestart;
    m_alarms.set(false, u"config-invalid"_s, m_self.id(), {});
    m_events.record(EventKind::ConfigReloaded, {{u"changes"_s, QCborArray::fromStringList(lines)}});
    m_alarms.set(needsRestart, u"restart-required"_s, m_self.id(),
        u"configuration keys were changed that take effect only after a restart: restart clustd on "
        u"this machine; where several have to be restarted, one after the other, the master last"_s);
    return lines;
}

} // namespace clustd::node
