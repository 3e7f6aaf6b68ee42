#include "drivers/postgresql/server/server_options.h"

#include "drivers/postgresql/files/data_directory.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kWalSendersMin = 10; ///< PostgreSQL's default max_wal_senders.
constexpr int kPromoteTriggerFileVersionMax = 15;

int builtInSettingDefault(const QString &name)
{
    return name == u"max_connections"          ? 100
        : name == u"max_locks_per_transaction" ? 64
        : name == u"max_wal_senders"           ? kWalSendersMin
        : name == u"max_worker_processes"      ? 8
                                               : 0;
}

/// Returns the value of the setting @p name with which the server will run. For max_wal_senders
/// this is at least kWalSendersMin, because serverCommandLineOptions() raises lower values.
int effectiveSettingValue(const ServerConfig &config, const QString &name)
{
    const int value = config.intValue(name, builtInSettingDefault(name));
    return name == u"max_wal_senders" ? std::max(value, kWalSendersMin) : value;
}

} // namespace

QStringList serverCommandLineOptions(ServerStartMode as, const PostgresqlSettings &settings,
    const ServerConfig &config, const ControlData &control)
{
    QStringList options;
    const auto set = [&options](const QString &name, const QString &value) {
        options += {u"-c"_s, name + u'=' + value};
    };
    // postgresql.conf overrides the option -D. In any other directory, the server would not find
    // standby.signal and would start as a second primary.
    set(u"data_directory"_s, settings.dataDirectory);
    // Only clustd may promote the server. PostgreSQL 16 has removed this setting.
    if (DataDirectory(settings.dataDirectory, settings.ownerAccount).majorVersion()
        <= kPromoteTriggerFileVersionMax)
        set(u"promote_trigger_file"_s, {});
    set(u"hot_standby"_s, u"on"_s);
    if (config.value(u"wal_level"_s).toLower() == u"minimal")
        set(u"wal_level"_s, u"replica"_s);
    if (config.intValue(u"max_wal_senders"_s, kWalSendersMin) < kWalSendersMin)
        set(u"max_wal_senders"_s, QString::number(kWalSendersMin));
    if (config.value(u"unix_socket_directories"_s).isEmpty()
        && config.contains(u"unix_socket_directories"_s))
        set(u"unix_socket_directories"_s, settings.dataDirectory);
    // A commit must wait for a replica's flush, and a reload must not be able to change that.
    if (settings.isSynchronous) {
        set(u"synchronous_commit"_s,
            config.value(u"synchronous_commit"_s).toLower() == u"remote_apply" ? u"remote_apply"_s
                                                                               : u"on"_s);
    }
    // An interval of 0 would keep a replica from acknowledging commits.
    if (const QString interval = config.value(u"wal_receiver_status_interval"_s);
        interval.isEmpty() || interval.startsWith(u'0'))
        set(u"wal_receiver_status_interval"_s, u"10s"_s);
    if (as == ServerStartMode::PointInTimeRecovery) {
        set(u"recovery_target_action"_s, u"promote"_s);
        return options;
    }
    // Override recovery targets left by a restore or by a previous replication manager.
    set(u"recovery_target_timeline"_s, u"latest"_s);
    for (const char *name : {"recovery_target", "recovery_target_lsn", "recovery_target_name",
             "recovery_target_time", "recovery_target_xid"})
        set(QString::fromLatin1(name), {});
    if (as == ServerStartMode::Replica) {
        for (auto it = control.minHotStandbySettings.begin();
             it != control.minHotStandbySettings.end(); ++it) {
            if (effectiveSettingValue(config, it.key()) < it.value())
                set(it.key(), QString::number(it.value()));
        }
    }
    return options;
}

QStringList describeSettingsLowerThanPrimary(const ServerConfig &config, const ControlData &control)
{
    QStringList names;
    for (auto it = control.minHotStandbySettings.begin(); it != control.minHotStandbySettings.end();
         ++it) {
        if (const int localValue = effectiveSettingValue(config, it.key()); localValue < it.value())
            names += u"%1 is %2 here and %3 on the primary"_s.arg(it.key())
                         .arg(localValue)
                         .arg(it.value());
    }
    return names;
}

bool hasWeakSynchronousCommit(const ServerConfig &config)
{
    const QString commit = config.value(u"synchronous_commit"_s).toLower();
    return !(commit.isEmpty() || commit == u"on" || commit == u"remote_apply");
}

bool hasReplayDelay(const ServerConfig &config)
{
    return std::ranges::any_of(config.value(u"recovery_min_apply_delay"_s),
        [](QChar digit) { return digit.digitValue() > 0; });
}

} // namespace clustd::drivers
