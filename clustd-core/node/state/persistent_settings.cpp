#include "node/state/persistent_settings.h"

#include "util/host_lookup.h"

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

PersistentSettings::PersistentSettings(
    storage::StateStore &store, Alarms &alarms, const Clock &clock, const QString &machine)
    : m_store(store)
    , m_clock(clock)
    , m_wallMinusMonotonicMs(wallMinusMonotonicMs())
{
    const QString code = u"settings-lost"_s;
    const QLatin1StringView file(storage::kSettingsName);
    if (auto settings = storage::Settings::fromJson(store.loadFile(file)))
        m_settings = std::move(*settings);
    else
        alarms.set(true, code, machine, settings.error().text());
    for (const auto &[name, addresses] : m_settings.addresses)
        restoreLastAddresses(name, addresses);
    connect(&store, &storage::StateStore::fileFailed, this,
        [this, &alarms, code, machine](const QString &name, const QString &why) {
            alarms.set(true, code, machine, name + u": "_s + why);
            finishSave(name + u": "_s + why);
        });
    connect(&store, &storage::StateStore::fileWritten, this, [this, &alarms, code, machine] {
        alarms.set(false, code, machine, {});
        finishSave({});
    });
    connect(&store, &storage::StateStore::probed, this, [this](const QString &why) {
        if (why.isEmpty() && !m_saveFailure.isEmpty())
            save();
    });
}

void PersistentSettings::storeAddressesOf(const std::vector<config::Machine> &machines)
{
    std::map<QString, QString> addresses;
    for (const config::Machine &machine : machines) {
        const QString host = machine.uri.host();
        if (const QString known = lastAddressesOf(host); !known.isEmpty() && known != host)
            addresses[host] = known;
    }
    if (std::exchange(m_settings.addresses, addresses) != addresses)
        save();
}

qint64 PersistentSettings::wallMinusMonotonicMs() const
{
    return QDateTime::currentMSecsSinceEpoch()
        - m_clock.now().time_since_epoch() / std::chrono::milliseconds(1);
}

/// Shifts the expiry times of the pause and of maintenance if the wall clock has jumped. Both are
/// meant to last for a fixed duration. Their expiry is stored as a wall-clock time only so that it
/// survives a reboot.
void PersistentSettings::shiftExpiriesAfterClockStep() const
{
    constexpr qint64 kStepMinMs = 2000;
    const qint64 step = wallMinusMonotonicMs() - m_wallMinusMonotonicMs;
    if (qAbs(step) < kStepMinMs)
        return;
    m_wallMinusMonotonicMs += step;
    if (m_settings.shiftExpiryTimes(step))
        save();
}

void PersistentSettings::awaitSave(const std::function<void(const QString &)> &done)
{
    if (m_isSaving)
        m_awaitingSave.push_back(done);
    else
        done(m_saveFailure);
}

void PersistentSettings::finishSave(const QString &failure)
{
    m_isSaving = false;
    m_saveFailure = failure;
    for (const auto &done : std::exchange(m_awaitingSave, {}))
        done(failure);
}

void PersistentSettings::save() const
{
    m_isSaving = true;
    m_store.writeFile(QLatin1StringView(storage::kSettingsName), m_settings.toJson());
}

} // namespace clustd::node
