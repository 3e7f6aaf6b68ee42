#include "drivers/postgresql/server/server_parameters.h"

#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/sql/replica_slot_queries.h"

#include <QDir>
#include <QStorageInfo>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// The name of a custom PostgreSQL setting whose value lists the settings that clustd manages. It
/// is stored in postgresql.auto.conf, so every base backup includes the list.
constexpr auto kManagedParametersSetting = "clustd.parameters"_L1;
constexpr auto kWalKeepSizeSetting = "wal_keep_size"_L1;
constexpr auto kSlotWalKeepSizeSetting = "max_slot_wal_keep_size"_L1;
/// The lowest default that clustd chooses for wal_keep_size and max_slot_wal_keep_size.
constexpr qint64 kWalKeepMegabytesMin = 512;

/// Returns the default for wal_keep_size, in proportion to the disk size. A replica that has missed
/// less WAL than this can catch up without a base backup. Unlike a replication slot, a fixed size
/// cannot fill the disk if a replica never returns.
QString defaultWalKeepSize(const QString &dataDirectory)
{
    const QStorageInfo disk(dataDirectory + u"/pg_wal"_s);
    const qint64 share = std::min(disk.bytesTotal() / 10, disk.bytesAvailable() / 2) >> 20;
    return u"%1MB"_s.arg(std::max(share / 64 * 64, kWalKeepMegabytesMin));
}

/// Returns the default for max_slot_wal_keep_size: half of the disk space available to WAL.
/// PostgreSQL then invalidates an unused slot before the disk fills.
QString defaultSlotWalKeepSize(const QString &dataDirectory)
{
    const QDir wal(dataDirectory + u"/pg_wal"_s);
    qint64 room = QStorageInfo(wal).bytesAvailable();
    const QFileInfoList files = wal.entryInfoList(QDir::Files, QDir::NoSort);
    for (const QFileInfo &file : files)
        room += file.size();
    return u"%1MB"_s.arg(std::max((room >> 20) / 2 / 64 * 64, kWalKeepMegabytesMin));
}

} // namespace

DataDirectory::AutoConfSettings autoConfChangesForParameters(const PostgresqlSettings &settings)
{
    DataDirectory::AutoConfSettings lines;
    QMap<QString, QString> present;
    for (const auto &[name, value] : settings.serverParameters)
        present[name.toLower()] = value.isNull() ? u""_s : value;
    const ServerConfig userConfig(settings.postgresqlConfPath(), settings.ownerAccount);
    const ServerConfig autoConf(
        settings.dataDirectory + u"/postgresql.auto.conf"_s, settings.ownerAccount);
    const QStringList before
        = autoConf.value(kManagedParametersSetting).split(u',', Qt::SkipEmptyParts);
    const auto needsDefault = [&](const QString &name) {
        return !present.contains(name) && !userConfig.contains(name)
            && (!autoConf.contains(name) || before.contains(name));
    };
    if (needsDefault(kWalKeepSizeSetting))
        present[kWalKeepSizeSetting] = defaultWalKeepSize(settings.dataDirectory);
    if (needsDefault(kSlotWalKeepSizeSetting))
        present[kSlotWalKeepSizeSetting] = defaultSlotWalKeepSize(settings.dataDirectory);

    for (const QString &name : before)
        lines[name] = QString();
    QStringList names;
    for (auto it = present.begin(); it != present.end(); ++it) {
        lines[it.key()] = it.value();
        names += it.key();
    }
    lines[kManagedParametersSetting] = names.isEmpty() ? u""_s : names.join(u',');
    return lines;
}

bool lacksManagedParameters(const ServerConfig &autoConf)
{
    QStringList names = autoConf.value(kManagedParametersSetting).split(u',', Qt::SkipEmptyParts);
    names += kManagedParametersSetting;
    return !std::ranges::all_of(
        names, [&](const QString &name) { return autoConf.contains(name); });
}

DataDirectory::AutoConfSettings slotSettingsForLaunch(
    bool usesSlots, const ServerConfig &config, const ServerConfig &userConfig)
{
    DataDirectory::AutoConfSettings lines;
    lines[u"primary_slot_name"_s] = u""_s; // A previous replication manager may have set it.
    // Reset sync_replication_slots. clustd enables it again once the replica has a slot on the
    // primary.
    lines[u"sync_replication_slots"_s] = QString();
    const QString name = u"synchronized_standby_slots"_s;
    if (queries::namesOnlyReplicaSlots(config.value(name)))
        lines[name] = usesSlots && userConfig.value(name).isEmpty()
            ? queries::kAwaitingReplicasSlot.toString()
            : QString();
    return lines;
}

} // namespace clustd::drivers
