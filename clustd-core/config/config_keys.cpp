#include "config/config_keys.h"

#include "config/config_text.h"
#include "util/duration_text.h"

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;
using election::MachineRole;
using election::Timing;

QString text(const QString &value)
{
    return value.isEmpty() ? u"none"_s : value;
}

QString text(const QStringList &values)
{
    return text(values.join(u", "_s));
}

QString text(const QUrl &value)
{
    return value.toString();
}

QString text(const NodeId &value)
{
    return QString::fromStdString(value.value());
}

QString text(std::uint16_t value)
{
    return QString::number(value);
}

QString text(std::int64_t value)
{
    return QString::number(value);
}

QString text(Duration value)
{
    return durationText(value);
}

QString text(const std::optional<Duration> &value)
{
    return value ? durationText(*value) : u"never"_s;
}

QString text(MachineRole role)
{
    return toText(role);
}

QString text(ElectionMode mode)
{
    return toText(mode);
}

QString text(LastResort resort)
{
    return resort == LastResort::Reset ? u"reset"_s : u"alarm"_s;
}

QString text(LogLevel level)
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

QString text(const std::optional<HttpBind> &bind)
{
    return bind ? u"%1 port %2"_s.arg(bind->address).arg(bind->port) : u"off"_s;
}

QString text(const std::vector<Machine> &machines)
{
    QStringList shown;
    for (const Machine &machine : machines) {
        const QString id
            = machine.id ? QString::fromStdString(machine.id->value()) + u' ' : QString();
        shown += id + machine.uri.toString()
            + (machine.role == MachineRole::Voter ? QString() : u' ' + text(machine.role));
    }
    return u'[' + shown.join(u", "_s) + u']';
}

/// The member of @p config that the chain of member pointers kPath selects.
template <auto... kPath> auto &memberOf(auto &config)
{
    return (config.*....*kPath);
}

template <auto... kPath> QString changeText(const Config &old, const Config &updated)
{
    const auto &before = memberOf<kPath...>(old);
    const auto &after = memberOf<kPath...>(updated);
    if (before == after)
        return {};
    if constexpr (requires { text(before); })
        return text(before) + u" -> "_s + text(after);
    else
        return u"changed"_s; // The value may be secret, or too long for one line.
}

template <auto... kPath> void copyMember(Config &config, const Config &from)
{
    memberOf<kPath...>(config) = memberOf<kPath...>(from);
}

/// A setting whose changes a reload reports.
/// @param key needed only if the table row covers several keys
template <auto... kPath> Setting reportedSetting(const QString &key = {})
{
    return {key, &changeText<kPath...>, &copyMember<kPath...>};
}

/// A setting whose changes are reported under other keys, or by the code that applies it.
template <auto... kPath> Setting unreportedSetting()
{
    return {{}, nullptr, &copyMember<kPath...>};
}

template <auto kMember> Setting etcd()
{
    return {u"cluster.etcd"_s,
        [](const Config &old, const Config &updated) {
            return old.cluster.etcd.*kMember == updated.cluster.etcd.*kMember ? QString()
                                                                              : u"changed"_s;
        },
        &copyMember<&Config::cluster, &Cluster::etcd, kMember>};
}

QList<KeyRow> withSettingKeys(QList<KeyRow> rows)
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
    constexpr auto Live = KeyRow::Live;
    constexpr auto AtStart = KeyRow::AtStart;
    static const QList<KeyRow> rows = withSettingKeys({
        {u"`cluster.name`"_s, AtStart, u"`clustd`"_s,
            u"name of the cluster; machines with another name are refused"_s,
            {reportedSetting<&Config::cluster, &Cluster::name>()}},
        {u"`cluster.secret` or `secret_file`"_s, Live, u"required"_s,
            u"the shared secret, from `clustd keygen`. Any other one needs 32 characters, 12 "
            u"of them different, causes a warning, and takes 0.1 s to stretch at each start. "
            u"White space around it counts, except for the last line feed of `secret_file`"_s,
            {reportedSetting<&Config::cluster, &Cluster::secret>()}},
        {u"`cluster.previous_secrets`"_s, Live, u"`[]`"_s,
            u"up to two earlier secrets that are still accepted while a new one is rolled out"_s,
            {reportedSetting<&Config::cluster, &Cluster::previousSecrets>()}},
        {u"`cluster.machines`"_s, Live, u"required"_s,
            u"all machines, each a URI `ws://host:port` or `{uri, id, role, priority}`. "
            u"Without `id`, clustd learns it on first contact. `[]`: a cluster of one. Not "
            u"used with etcd"_s,
            {reportedSetting<&Config::cluster, &Cluster::machines>()}},
        {u"`cluster.id`"_s, AtStart, u"from `machines`, else the host name without its domain"_s,
            u"this machine's name, unique, `[A-Za-z0-9._-]{1,64}`. Among equal priorities the "
            u"lowest id is preferred. It stays the same if the host is renamed"_s,
            {reportedSetting<&Config::cluster, &Cluster::id>()}},
        {u"`cluster.role`"_s, Live, u"from `machines`, else `voter`"_s,
            u"`voter`; `witness`: only votes; `standby`: only serves. Use 3, 5 or 7 voters"_s,
            {reportedSetting<&Config::cluster, &Cluster::role>()}},
        {u"`cluster.priority`"_s, Live, u"from `machines`, else `100`"_s,
            u"-1000000 to 1000000; higher is preferred. Leave it equal unless one machine "
            u"really is better"_s,
            {reportedSetting<&Config::cluster, &Cluster::priority>()}},
        {u"`cluster.prefer`"_s, Live, u"none"_s,
            u"the machines that should be master, by id or address, the best first: "
            u"`[cm-2, cm-3]`. Instead of `priority`"_s,
            {unreportedSetting<&Config::cluster, &Cluster::preferredUnseen>()}},
        {u"`cluster.avoid`"_s, Live, u"none"_s,
            u"other instances, such as `[db]`: a machine that is master of one of them is the "
            u"last choice here. If they avoid each other, the first by name stays"_s,
            {reportedSetting<&Config::cluster, &Cluster::avoid>()}},
        {u"`cluster.failover_within`"_s, AtStart, u"`2s`; `10s` with etcd"_s,
            u"F, the longest time from losing a master until the next one starts its drivers: "
            u"200ms to "
            u"60s. Raise it for a slow network or disk"_s,
            {reportedSetting<&Config::timing, &Timing::failoverWithin>()}},
        {u"`cluster.failback`"_s, Live, u"`never`"_s,
            u"move the role back to a preferred machine once it has been healthy for this "
            u"long: a second interruption. Where the service keeps failing, ever more rarely. The "
            u"master's file decides"_s,
            {reportedSetting<&Config::cluster, &Cluster::failback>()}},
        {u"`cluster.election`"_s, AtStart, u"`quorum`"_s,
            u"`quorum`; `etcd`: an existing etcd decides; `naive`: for exactly two machines, "
            u"if two masters at once are acceptable"_s,
            {reportedSetting<&Config::cluster, &Cluster::election>()}},
        {u"`cluster.etcd.endpoints`"_s, AtStart, u"required with etcd"_s,
            u"all etcd members, `https://host:port` (2379 if there is no port)"_s,
            {etcd<&Etcd::endpoints>()}},
        {u"`cluster.etcd.prefix`"_s, AtStart, u"`/clustd`"_s,
            u"what clustd's keys in etcd begin with"_s, {etcd<&Etcd::prefix>()}},
        {u"`cluster.etcd.ca_file`, `cert_file`, `key_file`"_s, Live,
            u"the system's authorities; none"_s,
            u"PEM files: etcd's authority, clustd's client certificate and its key"_s,
            {etcd<&Etcd::authority>(), etcd<&Etcd::certificate>(), etcd<&Etcd::key>()}},
        {u"`cluster.etcd.user`, `password_file`"_s, Live, u"none"_s,
            u"how clustd logs in to etcd"_s, {etcd<&Etcd::user>(), etcd<&Etcd::password>()}},
        {u"`server.bind_address`"_s, AtStart, u"`0.0.0.0`"_s,
            u"IP address to listen on; `'::'` for IPv6 and IPv4"_s,
            {reportedSetting<&Config::server, &Server::bindAddress>()}},
        {u"`server.bind_port`"_s, AtStart, u"the port of `remote_address`"_s,
            u"TCP port to listen on. Open it between the machines, and for whoever uses "
            u"`--connect`"_s,
            {reportedSetting<&Config::server, &Server::bindPort>()}},
        {u"`server.remote_address`"_s, AtStart, u"from `machines`"_s,
            u"how the others reach this machine, `ws://host:port`; only needed if `machines` "
            u"lists just the others. clustd encrypts by itself; `wss` is not used"_s,
            {reportedSetting<&Config::server, &Server::remoteAddress>()}},
        {u"`state_dir`"_s, AtStart, u"`state-<id>` beside the file"_s,
            u"directory of vote, settings and journal, on a local disk that survives a reboot. "
            u"Never share it, never restore it from a backup"_s,
            {reportedSetting<&Config::stateDir>()}},
        {u"`drivers`"_s, Live, u"`[]`"_s, u"what runs on the master, in order"_s,
            {unreportedSetting<&Config::drivers>()}},
        {u"`last_resort`"_s, AtStart, u"`alarm`"_s,
            u"if even SIGKILL does not stop the service in time: `alarm`, or `reset` this "
            u"machine through `/proc/sysrq-trigger`. Use `reset` in production if clustd runs "
            u"as root: with `alarm`, the service may run beside a second master"_s,
            {reportedSetting<&Config::lastResort>()}},
        {u"`watchdog`"_s, AtStart, u"`none`"_s,
            u"`/dev/watchdog` resets a machine that hangs as a whole. No other program may use "
            u"the device, and `failover_within` must be 2.2s or more. Without a device: "
            u"`modprobe softdog`. With the module's option `nowayout`, the machine is also "
            u"reset some seconds after clustd has stopped"_s,
            {reportedSetting<&Config::watchdog>()}},
        {u"`notify`"_s, Live, u"none"_s,
            u"mail, webhook or command that tells people what happened"_s,
            {reportedSetting<&Config::notify>()}},
        {u"`http.bind`"_s, Live, u"off"_s,
            u"address and port for load balancers, Prometheus and scripts; `127.0.0.1:3080` "
            u"unless other machines need it"_s,
            {reportedSetting<&Config::http, &Http::bind>()}},
        {u"`http.agent`"_s, Live, u"off"_s,
            u"address and port for HAProxy's agent-check, such as `10.0.0.1:3081`"_s,
            {reportedSetting<&Config::http, &Http::agent>()}},
        {u"`http.token_file`"_s, Live, u"no token needed"_s,
            u"file with the token, 16 characters or more, that reading `/cluster`, `/events` "
            u"and `/metrics` requires; create it with `clustd keygen`"_s,
            {reportedSetting<&Config::http, &Http::token>()}},
        {u"`access.revoked`"_s, Live, u"`[]`"_s,
            u"revoked tokens, `role/name` or `role/name+serial`; the same on all machines"_s,
            {reportedSetting<&Config::revoked>()}},
        {u"`log.level`"_s, Live, u"`info`"_s,
            u"`debug`, `info`, `warning` or `critical`; `$DEBUG` adds categories"_s,
            {reportedSetting<&Config::log, &Log::level>()}},
        {u"`log.journal`"_s, AtStart, u"`events.jsonl` in `state_dir`"_s,
            u"file of the event journal; `none`: only in memory"_s,
            {reportedSetting<&Config::log, &Log::journal>()}},
        {u"`timing.suspension`"_s, AtStart, u"`30s`, or F if that is longer"_s,
            u"how long a master without a lease keeps its service suspended before it kills it"_s,
            {reportedSetting<&Config::timing, &Timing::suspension>(u"timing.suspension"_s)}},
        {u"`timing.heartbeat`, `lease`, `fence`, `promise`, `stagger`, `campaign`, `rtt`, "
         u"`write`"_s,
            AtStart, u"derived from F"_s,
            u"leave them alone, except `rtt` and `write` when `clustd check` or the alarm "
            u"`slow-disk` says so"_s,
            {unreportedSetting<&Config::timingOverrides>(),
                reportedSetting<&Config::timing, &Timing::heartbeat>(u"timing.heartbeat"_s),
                reportedSetting<&Config::timing, &Timing::lease>(u"timing.lease"_s),
                reportedSetting<&Config::timing, &Timing::fence>(u"timing.fence"_s),
                reportedSetting<&Config::timing, &Timing::promise>(u"timing.promise"_s),
                reportedSetting<&Config::timing, &Timing::stagger>(u"timing.stagger"_s),
                reportedSetting<&Config::timing, &Timing::campaign>(u"timing.campaign"_s),
                reportedSetting<&Config::timing, &Timing::rtt>(u"timing.rtt"_s),
                reportedSetting<&Config::timing, &Timing::write>(u"timing.write"_s)}},
    });
    return rows;
}

void takeKeys(KeyRow::Applies applies, Config &config, const Config &from)
{
    for (const KeyRow &row : keyTable()) {
        if (row.applies == applies) {
            for (const Setting &setting : row.settings)
                setting.copyMember(config, from);
        }
    }
}

} // namespace clustd::config
