#include "node/health/failed_starts.h"

#include "drivers/contract/driver_type.h"
#include "util/find_by.h"

#include <QCryptographicHash>

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A program without a check counts as started once it is executed, even if it then rejects its
/// configuration. If every attempt of a tenure ends sooner than this, the service has never run
/// stably. Longer runs cannot exhaust the default limit of restarts.
constexpr Duration kStableRunMin = drivers::RestartLimit{}.within / drivers::RestartLimit{}.count;
/// A single early exit may be a coincidence.
constexpr int kEarlyExitsMin = 2;
constexpr std::chrono::hours kEarlyExitsForgottenAfter{1};

/// The result is stored, so it must not change between releases.
QString driverConfigHash(const drivers::DriverConfig &driver)
{
    QCryptographicHash hash(QCryptographicHash::Sha256);
    hash.addData(driver.type->name().toUtf8());
    for (const auto &[key, checksum] : driver.written)
        hash.addData(u"\n%1=%2"_s.arg(key, checksum).toUtf8());
    return QString::fromLatin1(hash.result().first(8).toHex());
}

} // namespace

FailedStarts::FailedStarts(const OwnMachine &self, PersistentSettings &settings)
    : m_self(self)
    , m_settings(settings)
{
}

template <typename Predicate> void FailedStarts::forgetIf(Predicate isOver)
{
    auto records = m_settings.current().failedStarts;
    std::erase_if(
        records, [&isOver](const auto &entry) { return isOver(entry.first, entry.second); });
    store(records);
}

void FailedStarts::handleReport(const drivers::News &report, const election::Situation &situation)
{
    if (const auto *event = drivers::newsOf<drivers::DriverEvent>(report)) {
        handleEvent(*event);
    } else if (const auto *failure = drivers::newsOf<drivers::DriverFailed>(report)) {
        // The drivers do not report a start that they were told to abort. However, they take it
        // for a failure if the guard kills the start at the end of the lease.
        const bool isFenced = situation.phase == election::Phase::None
            || situation.phase == election::Phase::Fencing
            || m_self.clock.now() + m_self.config.timing.fence >= situation.leaseUntil;
        if (!isFenced && !failure->isOutsideRole)
            handleFailure(*failure);
    } else if (const auto *known = drivers::newsOf<drivers::Rows>(report)) {
        forgetRunningDrivers(known->rows);
    } else if (drivers::newsOf<drivers::ServiceChecked>(report) && !m_self.advise) {
        forgetIf(
            [](const QString &, const storage::FailedStart &start) { return start.needsCheck; });
    } else if (drivers::newsOf<drivers::ServiceEnded>(report)) {
        // The restarts stay exhausted, so the next tenure may end with its first early exit.
        std::erase_if(m_attempts,
            [](const auto &entry) { return entry.second.hasRun || !entry.second.isDown; });
    }
}

void FailedStarts::handleEvent(const drivers::DriverEvent &event)
{
    const QString action = event.detail[u"action"_s].toString();
    Attempts &attempts = m_attempts[event.detail[u"driver"_s].toString()];
    if (event.name == u"driver-failed")
        attempts.failedAction = action;
    if (event.name != u"driver-started")
        return;
    attempts.isDown = false;
    if (action != u"check")
        attempts.startedAt = m_self.clock.now();
}

void FailedStarts::handleFailure(const drivers::DriverFailed &failure)
{
    const drivers::DriverConfig *driver = findDriver(QString::fromStdString(failure.driver));
    if (driver == nullptr)
        return;
    Attempts &attempts = m_attempts[driver->name];
    const QString action = std::exchange(attempts.failedAction, {});
    if (action != u"start" && action != u"promote" && action != u"check")
        return;
    attempts.isDown = true;
    const Instant now = m_self.clock.now();
    if (now - std::exchange(attempts.failedAt, now) > kEarlyExitsForgottenAfter)
        attempts.earlyExits = 0;
    if (failure.hadStarted) {
        attempts.hasRun
            = attempts.hasRun || !attempts.startedAt || now - *attempts.startedAt >= kStableRunMin;
        if (attempts.hasRun || ++attempts.earlyExits < kEarlyExitsMin)
            return;
    }
    // ServiceChecked says nothing about a driver whose failures are ignored.
    const bool needsCheck = action == u"check" && !failure.hadStarted && failure.movesRole;
    auto records = m_settings.current().failedStarts;
    records[driver->name] = {driverConfigHash(*driver), needsCheck};
    store(records);
}

void FailedStarts::forgetRunningDrivers(const std::vector<control::DriverRow> &rows)
{
    forgetIf([&](const QString &name, const storage::FailedStart &start) {
        const drivers::DriverConfig *driver = findDriver(name);
        const control::DriverRow *row = findBy(rows, &control::DriverRow::name, name);
        if (!driver || !row || !row->healthy || start.needsCheck || m_self.advise)
            return false;
        // A running replica does not prove that a promotion would succeed.
        return driver->runOn == drivers::RunOn::Promotable ? row->state == u"promoted"
                                                           : row->isUp();
    });
}

void FailedStarts::forgetChangedDrivers()
{
    forgetIf([this](const QString &name, const storage::FailedStart &start) {
        const drivers::DriverConfig *driver = findDriver(name);
        return driver == nullptr || driverConfigHash(*driver) != start.configHash;
    });
}

QStringList FailedStarts::reset()
{
    QStringList names;
    for (const auto &entry : m_settings.current().failedStarts)
        names << entry.first;
    store({});
    return names;
}

void FailedStarts::store(const std::map<QString, storage::FailedStart> &records)
{
    if (records == m_settings.current().failedStarts)
        return;
    m_settings.modifyAndSave(
        [&records](storage::Settings &settings) { settings.failedStarts = records; });
    Q_EMIT changed();
}

const drivers::DriverConfig *FailedStarts::findDriver(const QString &name) const
{
    return findBy(m_self.config.drivers, &drivers::DriverConfig::name, name);
}

} // namespace clustd::node
