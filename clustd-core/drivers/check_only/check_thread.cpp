#include "drivers/check_only/check_thread.h"

#include "drivers/contract/driver_type.h"
#include "drivers/contract/timer_limits.h"
#include "drivers/processes/orphans.h"
#include "util/clock.h"
#include "util/log_categories.h"
#include "util/threads.h"

#include <QTimer>

#include <algorithm>
#include <tuple>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A check that does not pass is repeated at least this often, so that a recovery counts soon.
constexpr Duration kRecheckInterval = std::chrono::seconds(1);
constexpr unsigned long kCheckThreadExitTimeoutMs = 2000;

} // namespace

void RepeatedCheck::begin(const DriverConfig &driver, const ProcessScope &scope)
{
    Driver *created = driver.type->make(driver, scope).release();
    created->setParent(this);
    m_state.since = m_state.ranAt = clusterNow();
    Q_EMIT ran({driver.name, m_state});
    run(created);
}

void RepeatedCheck::run(Driver *driver)
{
    driver->check({}, [this, driver, startedAt = clusterNow()](const Outcome &outcome) {
        const DriverConfig &config = driver->config();
        if (!outcome.isOk && !m_state.hasFailed()) {
            qCInfo(lcDrivers).noquote() << config.name + u": "_s + outcome.why;
            if (!outcome.output.isEmpty())
                qCInfo(lcOutput).noquote() << config.name + u": "_s + outcome.output;
        }
        const bool isExcused = !outcome.httpStatus && wasForkRefusedSince(startedAt);
        m_state.recordRun(outcome.isOk, isExcused ? int(m_state.failures) + 1 : config.retries,
            startedAt, clusterNow());
        Q_EMIT ran({config.name, m_state, outcome.why, outcome.output});
        const Duration interval = outcome.isOk ? config.checkInterval
                                               : std::min(config.checkInterval, kRecheckInterval);
        QTimer::singleShot(
            timerSpan(interval), Qt::PreciseTimer, this, [this, driver] { run(driver); });
    });
}

CheckThread::~CheckThread()
{
    m_entries.clear();
    m_thread->quit();
    // The thread may hang while it looks for a program on a dead mount. The runner must still exit.
    if (!m_thread->wait(kCheckThreadExitTimeoutMs))
        std::ignore = m_thread.release();
}

void CheckThread::setChecks(const std::vector<DriverConfig> &checks, const ProcessScope &scope)
{
    std::erase_if(m_entries,
        [&](const Entry &entry) { return std::ranges::count(checks, entry.config) == 0; });
    for (const DriverConfig &config : checks) {
        if (std::ranges::count(m_entries, config, &Entry::config) > 0)
            continue;
        m_entries.push_back({config, std::make_unique<QObject>()});
        const QObject *receiver = m_entries.back().receiver.get();
        auto *check = new RepeatedCheck;
        check->moveToThread(m_thread.get());
        connect(check, &RepeatedCheck::ran, receiver,
            [this](const CheckRan &result) { Q_EMIT ran(result); });
        connect(receiver, &QObject::destroyed, check, &QObject::deleteLater, Qt::DirectConnection);
        QMetaObject::invokeMethod(
            check, [check, config, scope] { check->begin(config, scope); }, Qt::QueuedConnection);
    }
    if (!checks.empty() && !m_thread->isRunning()) {
        m_thread->setObjectName(u"checks"_s);
        startThread(*m_thread);
    }
}

} // namespace clustd::drivers
