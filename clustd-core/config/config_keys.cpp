#include "config/config_keys.h"

#include "config/config_text.h"
#include "util/duration_text.h"

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;
using election::MachineRole;
using election::Timing;

QString formatSettingValue(const QString &value)
{
    return value.isEmpty() ? u"none"_s : value;
}

QString formatSettingValue(const QStringList &values)
{
    return formatSettingValue(values.join(u", "_s));
}

QString formatSettingValue(const QUrl &value)
{
    return value.toString();
}

QString formatSettingValue(const NodeId &value)
{
    return QString::fromStdString(value.value());
}

QString formatSettingValue(std::uint16_t value)
{
    return QString::number(value);
}

QString formatSettingValue(std::int64_t value)
{
    return QString::number(value);
}

QString formatSettingValue(Duration value)
{
    return durationText(value);
}

QString formatSettingValue(const std::optional<Duration> &value)
{
    return value ? durationText(*value) : u"never"_s;
}

QString formatSettingValue(MachineRole role)
{
    return toText(role);
}

QString formatSettingValue(ElectionMode mode)
{
    return toText(mode);
}

QString formatSettingValue(LastResort resort)
{
    return resort == LastResort::Reset ? u"reset"_s : u"alarm"_s;
}

QString formatSettingValue(LogLevel level)
{
    switch (level) {
    case LogLevel::Debug:
        return u"debug"_s;
    case LogLevel::Info:
        return u"info"_s;
    case LogLevel::Warning:
        return u"warning"_s;
    case LogLevel::Critical:
        return u"critical"_s;
    }
    return {};
}

QString formatSettingValue(const std::optional<HttpBind> &bind)
{
    return bind ? u"%1 port %2"_s.arg(bind->address).arg(bind->port) : u"off"_s;
}

QString formatSettingValue(const std::vector<Machine> &machines)
{
    QStringList shown;
    for (const Machine &machine : machines) {
        const QString id
            = machine.id ? QString::fromStdString(machine.id->value()) + u' ' : QString();
        shown += id + machine.uri.toString()
            + (machine.role == MachineRole::Voter ? QString()
                                                  : u' ' + formatSettingValue(machine.role));
    }
    return u'[' + shown.join(u", "_s) + u']';
}

/// Returns a nested member of the configuration. kPath is the chain of member pointers that leads
/// to it.
template <auto... kPath> auto &nestedMember(auto &config)
{
    return (config.*....*kPath);
}

template <auto... kPath> QString describeSettingChange(const Config &old, const Config &updated)
{
    const auto &before = nestedMember<kPath...>(old);
    const auto &after = nestedMember<kPath...>(updated);
    if (before == after)
        return {};
    if constexpr (requires { formatSettingValue(before); })
        return formatSettingValue(before) + u" -> "_s + formatSettingValue(after);
    else
        return u"changed"_s; // The value may be secret, or too long for one line.
}

/// The list of machines does not show priorities, so a change of only those is described
/// separately. That text includes this machine, so that it is the same on all machines.
QString describeMachinesChange(const Config &old, const Config &updated)
{
    std::vector<Machine> before = old.cluster.machines;
    std::vector<Machine> after = updated.cluster.machines;
    if (before == after || formatSettingValue(before) != formatSettingValue(after))
        return describeSettingChange<&Config::cluster, &Cluster::machines>(old, updated);
    before.push_back({{}, old.cluster.id, old.cluster.role, old.cluster.priority});
    after.push_back({{}, updated.cluster.id, updated.cluster.role, updated.cluster.priority});
    QStringList changes;
    for (std::size_t i = 0; i < after.size(); ++i) {
        const Machine &machine = after[i];
        const std::int64_t from = before[i].priority.value_or(Cluster().priority);
        const std::int64_t to = machine.priority.value_or(Cluster().priority);
        if (from != to)
            changes += u"priority of %1 %2 -> %3"_s.arg(
                machine.id ? formatSettingValue(*machine.id) : machine.uri.toString(),
                formatSettingValue(from), formatSettingValue(to));
    }
    changes.sort();
    return changes.isEmpty() ? u"the same priorities are written differently"_s
                             : changes.join(u", "_s);
}

template <auto... kPath> void copyValue(Config &config, const Config &from)
{
    nestedMember<kPath...>(config) = nestedMember<kPath...>(from);
}

/// Creates a Setting whose changes are listed in the report of a configuration reload.
/// @tparam kPath the chain of member pointers that leads from Config to the value
/// @param key the name to show in the report. If it is empty, keyTable() fills in the name.
template <auto... kPath> Setting settingWithChangeReport(const QString &key = {})
{
    return {key, &describeSettingChange<kPath...>, &copyValue<kPath...>};
}

/// Creates a Setting whose changes are not listed in the report of a configuration reload. Use it
/// if another Setting, or the code that applies the value, already reports the change.
template <auto... kPath> Setting settingWithoutChangeReport()
{
    return {{}, nullptr, &copyValue<kPath...>};
}

template <auto kMember> Setting etcdSetting()
{
    return {u"cluster.etcd"_s,
        [](const Config &old, const Config &updated) {
            return old.cluster.etcd.*kMember == updated.cluster.etcd.*kMember ? QString()
                                                                              : u"changed"_s;
        },
        &copyValue<&Config::cluster, &Cluster::etcd, kMember>};
}

QList<KeyRow> fillMissingSettingKeys(QList<KeyRow> rows)
{
    for (KeyRow &row : rows) {
        for (Setting &setting : row.settings) {
            if (setting.key.isEmpty())
                setting.key = row.key.section(u'`', 1, 1);
        }
    }
    return rows;
}

} // namespace

const QList<KeyRow> &keyTable()
{
    using enum KeyRow::TakesEffect;
    static const QList<KeyRow> rows = fillMissingSettingKeys({
        {u"`cluster.name`"_s, AtStart, u"`clustd`"_s,
            u"the name of the cluster. Machines with a different name are refused"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::name>()}},
        {u"`cluster.secret` or `secret_file`"_s, Live, u"required"_s,
            u"the shared secret, or a file that contains it. Generate it with `clustd "
            u"keygen`"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::secret>()}},
        {u"`cluster.previous_secrets`"_s, Live, u"`[]`"_s,
            u"up to two previous secrets that are still accepted while you rotate the "
            u"secret"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::previousSecrets>()}},
        {u"`cluster.machines`"_s, Live, u"required"_s,
            u"all machines, each as `ws://host:port` or `{uri, id, role, priority}`. Not "
            u"used with etcd"_s,
            {Setting{
                {}, &describeMachinesChange, &copyValue<&Config::cluster, &Cluster::machines>}}},
        {u"`cluster.id`"_s, AtStart, u"from `machines`, else the short host name"_s,
            u"the unique name of this machine: `[A-Za-z0-9._-]{1,64}`"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::id>()}},
        {u"`cluster.role`"_s, Live, u"from `machines`, else `voter`"_s,
            u"`voter` (votes and can be master), `witness` (only votes) or `standby` (can "
            u"be master, but does not vote)"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::role>()}},
        {u"`cluster.priority`"_s, Live, u"from `machines`, else `100`"_s,
            u"-1000000 to 1000000. A machine with a higher priority is preferred as master"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::priority>()}},
        {u"`cluster.prefer`"_s, Live, u"none"_s,
            u"the preferred masters in order, by id or address, such as `[cm-2, cm-3]`. An "
            u"alternative to `priority`"_s,
            {settingWithoutChangeReport<&Config::cluster, &Cluster::preferredUnseen>()}},
        {u"`cluster.avoid`"_s, Live, u"none"_s,
            u"other clustd instances, such as `[db]`. A machine that is their master is elected "
            u"last"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::avoid>()}},
        {u"`cluster.failover_within`"_s, AtStart, u"`2s`; `10s` with etcd"_s,
            u"the longest time from losing the master until the next master starts its "
            u"drivers: 200ms to 60s"_s,
            {settingWithChangeReport<&Config::timing, &Timing::failoverWithin>()}},
        {u"`cluster.failback`"_s, Live, u"`never`"_s,
            u"how long a preferred machine must be healthy before clustd switches back to "
            u"it, which causes brief downtime"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::failback>()}},
        {u"`cluster.election`"_s, AtStart, u"`quorum`"_s,
            u"`quorum` (majority vote), `etcd` (an existing etcd decides) or `naive` "
            u"(exactly two machines; allows split brain)"_s,
            {settingWithChangeReport<&Config::cluster, &Cluster::election>()}},
        {u"`cluster.etcd.endpoints`"_s, AtStart, u"required with etcd"_s,
            u"all etcd members, each as `https://host:port`. The default port is 2379"_s,
            {etcdSetting<&Etcd::endpoints>()}},
        {u"`cluster.etcd.prefix`"_s, AtStart, u"`/clustd`"_s,
            u"the prefix of clustd's keys in etcd"_s, {etcdSetting<&Etcd::prefix>()}},
        {u"`cluster.etcd.ca_file`, `cert_file`, `key_file`"_s, Live,
            u"the system's CAs; no client certificate"_s,
            u"PEM files with etcd's CA, clustd's client certificate and its private key"_s,
            {etcdSetting<&Etcd::authority>(), etcdSetting<&Etcd::certificate>(),
                etcdSetting<&Etcd::key>()}},
        {u"`cluster.etcd.user`, `password_file`"_s, Live, u"none"_s,
            u"the user name and the password file with which clustd logs in to etcd"_s,
            {etcdSetting<&Etcd::user>(), etcdSetting<&Etcd::password>()}},
        {u"`server.bind_address`"_s, AtStart, u"`0.0.0.0`"_s,
            u"the IP address to listen on. Use `'::'` for both IPv6 and IPv4"_s,
            {settingWithChangeReport<&Config::server, &Server::bindAddress>()}},
        {u"`server.bind_port`"_s, AtStart, u"the port of `remote_address`"_s,
            u"the TCP port to listen on"_s,
            {settingWithChangeReport<&Config::server, &Server::bindPort>()}},
        {u"`server.remote_address`"_s, AtStart, u"from `machines`"_s,
            u"this machine's URI, `ws://host:port`. Required only if `machines` lists just "
            u"the other machines"_s,
            {settingWithChangeReport<&Config::server, &Server::remoteAddress>()}},
        {u"`state_dir`"_s, AtStart, u"`state-<id>` next to the configuration file"_s,
            u"the directory for this machine's state, on a persistent local disk. Never "
            u"share it or restore it from a backup"_s,
            {settingWithChangeReport<&Config::stateDir>()}},
        {u"`drivers`"_s, Live, u"`[]`"_s,
            u"the services and virtual IPs that the master runs, in start order"_s,
            {settingWithoutChangeReport<&Config::drivers>()}},
        {u"`last_resort`"_s, AtStart, u"`alarm`"_s,
            u"what to do if SIGKILL does not stop the service in time: `alarm` (risks "
            u"split brain) or `reset` (reboots the machine)"_s,
            {settingWithChangeReport<&Config::lastResort>()}},
        {u"`watchdog`"_s, AtStart, u"`none`"_s,
            u"a device, such as `/dev/watchdog`, that resets a hung machine. Requires a "
            u"`failover_within` of at least 2.2s"_s,
            {settingWithChangeReport<&Config::watchdog>()}},
        {u"`notify`"_s, Live, u"none"_s,
            u"where to send notifications: by mail, to a webhook or to a command"_s,
            {settingWithChangeReport<&Config::notify>()}},
        {u"`http.bind`"_s, Live, u"off"_s,
            u"the HTTP address and port for load balancers, Prometheus and scripts, such "
            u"as `127.0.0.1:3080` for local access only"_s,
            {settingWithChangeReport<&Config::http, &Http::bind>()}},
        {u"`http.agent`"_s, Live, u"off"_s,
            u"the address and port for HAProxy's agent-check, such as `10.0.0.1:3081`"_s,
            {settingWithChangeReport<&Config::http, &Http::agent>()}},
        {u"`http.host_agent`"_s, Live, u"off"_s,
            u"the address and port for the agent-check that says whether this host is in service, "
            u"such as `10.0.0.1:3082`"_s,
            {settingWithChangeReport<&Config::http, &Http::hostAgent>()}},
        {u"`http.token_file`"_s, Live, u"none"_s,
            u"a file with the token that protects `/cluster`, `/events` and `/metrics`: at "
            u"least 16 characters, from `clustd keygen`"_s,
            {settingWithChangeReport<&Config::http, &Http::token>()}},
        {u"`access.revoked`"_s, Live, u"`[]`"_s,
            u"revoked tokens, each as `role/name+serial`, `role/name+*` or `role/name`. Use the "
            u"same list "
            u"on all machines"_s,
            {settingWithChangeReport<&Config::revoked>()}},
        {u"`log.level`"_s, Live, u"`info`"_s,
            u"`debug`, `info`, `warning` or `critical`. `$DEBUG` turns on debug output for "
            u"individual categories"_s,
            {settingWithChangeReport<&Config::log, &Log::level>()}},
        {u"`log.journal`"_s, AtStart, u"`events.jsonl` in `state_dir`"_s,
            u"the file for the event log, or `none` to keep events in memory only"_s,
            {settingWithChangeReport<&Config::log, &Log::journal>()}},
        {u"`timing.suspension`"_s, AtStart,
            u"`30s`; `3s` for a database without a `vip`; at least `failover_within`"_s,
            u"how long a master without a lease keeps its service suspended before it "
            u"kills the service"_s,
            {settingWithChangeReport<&Config::timing, &Timing::suspension>(u"timing.suspension"_s),
                settingWithChangeReport<&Config::timing, &Timing::suspensionWithoutAddress>(
                    u"timing.suspension"_s)}},
        {u"`timing.heartbeat`, `lease`, `fence`, `promise`, `stagger`, `campaign`, `rtt`, "
         u"`write`"_s,
            AtStart, u"derived from `failover_within`"_s,
            u"the election's internal times. Change them only if `clustd check` or the "
            u"alarm `slow-disk` recommends it"_s,
            {settingWithoutChangeReport<&Config::timingOverrides>(),
                settingWithChangeReport<&Config::timing, &Timing::heartbeat>(u"timing.heartbeat"_s),
                settingWithChangeReport<&Config::timing, &Timing::lease>(u"timing.lease"_s),
                settingWithChangeReport<&Config::timing, &Timing::fence>(u"timing.fence"_s),
                settingWithChangeReport<&Config::timing, &Timing::promise>(u"timing.promise"_s),
                settingWithChangeReport<&Config::timing, &Timing::stagger>(u"timing.stagger"_s),
                settingWithChangeReport<&Config::timing, &Timing::campaign>(u"timing.campaign"_s),
                settingWithChangeReport<&Config::timing, &Timing::rtt>(u"timing.rtt"_s),
                settingWithChangeReport<&Config::timing, &Timing::write>(u"timing.write"_s)}},
    });
    return rows;
}

void takeKeys(KeyRow::TakesEffect applies, Config &config, const Config &from)
{
    for (const KeyRow &row : keyTable()) {
        if (row.applies == applies) {
            for (const Setting &setting : row.settings)
                setting.copyValue(config, from);
        }
    }
}

} // namespace clustd::config
