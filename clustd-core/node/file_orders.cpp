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

FileOrders::FileOrders(const OwnMachine &self, const DriverRollout &rollout,
    mastership::Services &services, EventLog &events, Alarms &alarms, Reread reread, Take take)
    : m_self(self)
    , m_rollout(rollout)
    , m_services(services)
    , m_events(events)
    , m_alarms(alarms)
    , m_reread(std::move(reread))
    , m_take(std::move(take))
{
    connect(&services, &mastership::Services::said, this, [this](const drivers::News &news) {
        if (const auto *examined = drivers::newsOf<drivers::FreshExamined>(news))
            onExamined(examined->lacks);
    });
}

void FileOrders::reload(bool isDryRun, Done then)
{
    if (!m_reread)
        return then(
            fail(ErrorCode::Refused, {}, u"this daemon has no configuration file to reload"_s));
    m_orders.push_back({isDryRun, std::move(then)});
    if (m_orders.size() == 1)
        readFile();
}

void FileOrders::look()
{
    if (m_self.clock.now() >= m_giveUpAt)
        onExamined({});
}

void FileOrders::readFile()
{
    m_reread(
        m_orders.front().isDryRun, [this](const Result<FreshConfig> &fresh) { onRead(fresh); });
}

void FileOrders::onRead(const Result<FreshConfig> &fresh)
{
    if (!fresh)
        return finish(fail(fresh.error()));
    if (!m_services.isActive() || m_self.advise || fresh->config.drivers == m_self.config.drivers)
        return finish(takeFile(*fresh));
    m_examined = *fresh;
    m_giveUpAt = m_self.clock.now() + kExaminedWithin;
    m_services.examineFresh(fresh->config.drivers);
}

/// @param lacks empty: nothing, or nobody knows
void FileOrders::onExamined(const QString &lacks)
{
    const std::optional<FreshConfig> fresh = std::exchange(m_examined, std::nullopt);
    if (!fresh)
        return;
    if (lacks.isEmpty())
        return finish(takeFile(*fresh));
    finish(fail(ErrorCode::Refused, u"drivers"_s,
        u"the service runs here, and could not with the new ones, so nothing was changed: "_s
            + lacks));
}

void FileOrders::finish(const Result<QStringList> &result)
{
    if (!result && !m_orders.front().isDryRun)
        m_events.record(EventKind::ConfigRefused, {{u"text"_s, result.error().text()}});
    // The order stays in the queue during this call, so a reload from within it only waits.
    m_orders.front().then(result);
    m_orders.pop_front();
    if (!m_orders.empty())
        readFile();
}

QStringList FileOrders::takeFile(const FreshConfig &fresh)
{
    QStringList lines;
    bool needsRestart = false;
    // Drivers that wait for their turn have been reloaded already.
    config::Config accepted = m_self.config;
    accepted.drivers = m_rollout.wanted();
    for (const config::Difference &difference : config::configDifferences(accepted, fresh.config)) {
        lines << u"%1: %2%3"_s.arg(difference.key, difference.what,
            difference.needsRestart ? u" (takes effect when the daemon is restarted)"_s
                                    : QString());
        needsRestart = needsRestart || difference.needsRestart;
    }
    if (m_orders.front().isDryRun)
        return lines;
    fresh.accept();
    needsRestart = m_take(fresh.config, lines) || needsRestart;
    m_alarms.set(false, u"config-invalid"_s, m_self.id(), {});
    m_events.record(EventKind::ConfigReloaded, {{u"changes"_s, QCborArray::fromStringList(lines)}});
    m_alarms.set(needsRestart, u"restart-required"_s, m_self.id(),
        u"configuration keys were changed that take effect only after a restart: restart clustd on "
        u"this machine; where several have to be restarted, one after the other, the master last"_s);
    return lines;
}

} // namespace clustd::node
