#include "config/config_checks.h"

#include "config/addresses.h"
#include "config/config_text.h"
#include "config/listed_files.h"
#include "drivers/check_only/check_settings.h"
#include "drivers/contract/combination_check.h"
#include "drivers/contract/driver_type.h"
#include "drivers/read_drivers.h"
#include "util/duration_text.h"
#include "util/trusted_file.h"
#include "util/words.h"
#include "yaml/key_report.h"

#include <QCoreApplication>
#include <QFile>
#include <QFileInfo>
#include <QHostAddress>

#include <algorithm>
#include <map>

#include <sys/stat.h>

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;
using election::MachineRole;

constexpr std::size_t kVotersMax = 7;

class Checks
{
public:
    Checks(const Config &config, const yaml::LineMap &lines, yaml::Findings &findings)
        : m_config(config)
        , m_lines(lines)
        , m_findings(findings)
        , m_report(lines, findings)
    {
    }

    /// What rests on a value that could not be read is left out: it would only follow from that.
    void all()
    {
        const bool areMembersKnown
            = areKnown({u"cluster.machines"_s, u"cluster.role"_s, u"cluster.election"_s});
        const bool areTimesKnown
            = areKnown({u"timing"_s, u"cluster.failover_within"_s, u"cluster.election"_s});
        const bool isEtcdKnown = areKnown({u"cluster.etcd"_s});
        const bool areAddressesKnown = areKnown({u"server"_s, u"cluster.machines"_s});
        const bool isHttpKnown = areKnown({u"http"_s, u"server"_s});
        names();
        machines();
        if (areMembersKnown) {
            roles();
            voters();
            naive();
            data();
        }
        if (isEtcdKnown)
            etcdAccess();
        if (areAddressesKnown)
            addresses();
        if (areTimesKnown) {
            timing();
            watchdog();
        }
        if (isHttpKnown)
            http();
    }

private:
    void fault(const QString &key, const QString &what, const QString &remedy) const
    {
        m_report.fault(key, what, remedy);
    }

    void warn(const QString &key, const QString &what, const QString &remedy) const
    {
        m_report.warn(key, what, remedy);
    }

    [[nodiscard]] bool areKnown(const QStringList &paths) const
    {
        return std::none_of(paths.begin(), paths.end(),
            [this](const QString &path) { return m_findings.isInDoubt(path); });
    }

    /// Of the @p index th of the others.
    QString machineKey(std::size_t index, const QString &key) const
    {
        const std::optional<std::size_t> &own = m_config.cluster.ownEntry;
        return entryKey(own && index >= *own ? index + 1 : index, key);
    }

    /// Of the @p entry th in the file.
    QString entryKey(std::size_t entry, const QString &key) const
    {
        const QString path = u"cluster.machines[%1]"_s.arg(entry);
        const QString full = path + u'.' + key;
        return m_lines.contains(full) ? full : path;
    }

    /// D1 to D3 of docs/RULES.md: the machines' votes see to it that the newest data win.
    void data()
    {
        QString first;
        for (std::size_t i = 0; i < m_config.drivers.size(); ++i) {
            const drivers::DriverConfig &driver = m_config.drivers[i];
            if (!driver.type->data(driver.own))
                continue;
            const QString path = u"drivers[%1]"_s.arg(i);
            if (m_config.cluster.election != ElectionMode::Quorum)
                fault(path + u".type"_s, u"needs cluster.election: quorum"_s,
                    u"use election: quorum; with two machines, add a witness"_s);
            if (!first.isEmpty())
                fault(path + u".type"_s,
                    u"only one replicated driver is allowed per cluster, and %1 is already "
                    u"defined"_s.arg(first),
                    u"move this driver to a separate cluster"_s);
            first = driver.name;
        }
    }

    /// Everybody is told these, in the clear.
    void names()
    {
        const Cluster &cluster = m_config.cluster;
        std::vector<std::pair<QString, QString>> names{{u"cluster.name"_s, cluster.name},
            {u"cluster.id"_s, QString::fromStdString(cluster.id.value())}};
        for (std::size_t i = 0; i < cluster.machines.size(); ++i) {
            if (const std::optional<NodeId> &id = cluster.machines[i].id)
                names.emplace_back(machineKey(i, u"id"_s), QString::fromStdString(id->value()));
        }
        for (std::size_t i = 0; i < m_config.drivers.size(); ++i)
            names.emplace_back(u"drivers[%1].name"_s.arg(i), m_config.drivers[i].name);
        for (const auto &[key, name] : names) {
            const QByteArray bytes = name.toUtf8();
            const bool isPrevious
                = std::find(cluster.previousSecrets.begin(), cluster.previousSecrets.end(), bytes)
                != cluster.previousSecrets.end();
            if (!bytes.isEmpty() && (bytes == cluster.secret || isPrevious))
                fault(key, u"is the secret itself, but the name is visible to everyone"_s,
                    u"choose another name, and create a new secret with 'clustd keygen' if it was "
                    u"in use"_s);
        }
    }

    void machines()
    {
        const Cluster &cluster = m_config.cluster;
        QHash<QString, QString> uris; ///< And where each was seen first
        QHash<QString, QString> ids;
        if (cluster.ownEntry) {
            uris.insert(
                m_config.server.remoteAddress.toString(), entryKey(*cluster.ownEntry, u"uri"_s));
            ids.insert(
                QString::fromStdString(cluster.id.value()), entryKey(*cluster.ownEntry, u"id"_s));
        }
        for (std::size_t i = 0; i < cluster.machines.size(); ++i) {
            const Machine &machine = cluster.machines[i];
            const QString uri = machine.uri.toString();
            const QString uriKey = machineKey(i, u"uri"_s);
            if (!uri.isEmpty() && uris.contains(uri))
                fault(uriKey,
                    u"%1 is listed twice, first on line %2"_s.arg(uri).arg(
                        m_report.line(uris.value(uri))),
                    u"remove one of them"_s);
            else if (!uri.isEmpty())
                uris.insert(uri, uriKey);

            if (!machine.id)
                continue;
            const QString id = QString::fromStdString(machine.id->value());
            const QString idKey = machineKey(i, u"id"_s);
            if (ids.contains(id))
                fault(idKey,
                    u"%1 is listed twice, first on line %2"_s.arg(quoted(id))
                        .arg(m_report.line(ids.value(id))),
                    u"give each machine its own id"_s);
            else if (*machine.id == cluster.id && !uri.isEmpty())
                fault(idKey,
                    quoted(id) + u" is this machine's own id, but the address is not its own"_s,
                    u"give each machine its own id"_s);
            else
                ids.insert(id, idKey);
        }
    }

    void roles()
    {
        const Cluster &cluster = m_config.cluster;
        if (cluster.election == ElectionMode::Etcd)
            return;
        const Tolerance tolerance = toleranceOf(cluster);
        bool canServe = cluster.role != MachineRole::Witness;
        for (const Machine &machine : cluster.machines)
            canServe = canServe || machine.role != MachineRole::Witness;
        if (tolerance.voters == 0)
            fault(u"cluster.role"_s, u"the cluster has no voters"_s,
                u"give role: voter to three or five machines"_s);
        if (!canServe)
            fault(u"cluster.role"_s, u"every machine is a witness, so none can become master"_s,
                u"give at least one machine role: voter"_s);
        if (cluster.role == MachineRole::Witness
            && !std::ranges::all_of(m_config.drivers, drivers::isCheckOnly)
            && m_lines.contains(u"cluster.role"_s))
            warn(u"drivers"_s, u"a witness never becomes master, so its drivers never start"_s,
                u"remove them or change cluster.role"_s);
    }

    void voters()
    {
        if (m_config.cluster.election != ElectionMode::Quorum)
            return;
        const Tolerance tolerance = toleranceOf(m_config.cluster);
        const QString key = u"cluster.machines"_s;
        if (m_config.cluster.machines.empty() && tolerance.voters == 1)
            warn(key, u"a single machine: no other can take over"_s,
                u"add machines, preferably three in total"_s);
        else if (tolerance.voters == 2)
            warn(key, u"two voters without a witness: the cluster tolerates no failure"_s,
                u"add a third machine, at least as role: witness"_s);
        else if (tolerance.voters > kVotersMax)
            warn(key,
                u"%1 voters: every election and heartbeat involves all of them"_s.arg(
                    tolerance.voters),
                u"keep 3, 5 or 7 voters and make the others role: standby"_s);
        else if (tolerance.voters > 0 && tolerance.voters % 2 == 0)
            warn(key,
                u"%1 voters tolerate no more failures (%2) than %3 voters"_s.arg(tolerance.voters)
                    .arg(tolerance.mayFail)
                    .arg(tolerance.voters - 1),
                u"use an odd number of voters"_s);
    }

    void naive()
    {
        const Cluster &cluster = m_config.cluster;
        if (cluster.election != ElectionMode::Naive)
            return;
        const QString key = u"cluster.election"_s;
        bool areVoters = cluster.role == MachineRole::Voter;
        for (const Machine &machine : cluster.machines)
            areVoters = areVoters && machine.role == MachineRole::Voter;
        if (cluster.machines.size() > 1)
            fault(key,
                u"naive election is for two machines; this file lists %1"_s.arg(
                    cluster.machines.size() + 1),
                u"use election: quorum"_s);
        else if (!areVoters)
            fault(key, u"naive election allows no witness or standby"_s,
                u"use election: quorum, or make both machines voters"_s);
        else
            warn(key,
                u"naive: both machines are active at the same time while they cannot reach each "
                u"other"_s,
                u"add a witness and use election: quorum if that must not happen"_s);
    }

    /// Certificates and keys. Before there is an application Qt would complain of being asked; the
    /// daemon looks again when it starts.
    void etcdAccess()
    {
        if (m_config.cluster.election != ElectionMode::Etcd || !QCoreApplication::instance())
            return;
        if (const auto credentials = etcd::credentialsOf(accessOf(m_config.cluster.etcd));
            !credentials)
            fault(credentials.error().where, credentials.error().what, credentials.error().remedy);
    }

    void addresses()
    {
        const QHostAddress bind(m_config.server.bindAddress);
        const QUrl &remote = m_config.server.remoteAddress;
        if (remote.isEmpty())
            return;
        if (bind.isLoopback() && !isOnLoopback(remote))
            warn(u"server.bind_address"_s,
                u"clustd listens on %1, which only this machine can reach, but the others connect "
                u"to %2"_s.arg(m_config.server.bindAddress, remote.toString()),
                u"bind to 0.0.0.0 or to that address"_s);
        for (std::size_t i = 0; i < m_config.cluster.machines.size(); ++i) {
            const QUrl &other = m_config.cluster.machines[i].uri;
            if (other.isEmpty() || isOnLoopback(remote) == isOnLoopback(other))
                continue;
            const bool isOurs = isOnLoopback(remote);
            warn(isOurs ? u"server.remote_address"_s : machineKey(i, u"uri"_s),
                u"other machines cannot reach the loopback address %1"_s.arg(
                    (isOurs ? remote : other).toString()),
                u"use the machine's address as the others see it"_s);
            return;
        }
    }

    /// The key of the file to turn where @p violation was found: of those that its inequality
    /// depends on the first that is written there, else what all follows from.
    QString knobOf(const election::TimingViolation &violation) const
    {
        static const std::map<std::string, QStringList> others{
            {"I1", {u"lease"_s}},
            {"I2", {u"lease"_s, u"heartbeat"_s, u"rtt"_s}},
            {"I3", {u"fence"_s, u"lease"_s, u"rtt"_s, u"write"_s, u"heartbeat"_s}},
            {"I4", {u"promise"_s, u"stagger"_s, u"rtt"_s, u"write"_s, u"lease"_s, u"heartbeat"_s}},
        };
        QStringList keys{QString::fromStdString(violation.key)};
        if (const auto more = others.find(violation.rule); more != others.end())
            keys += more->second;
        for (const QString &key : keys) {
            QString path = u"timing."_s + key;
            if (m_lines.contains(path))
                return path;
        }
        return u"cluster.failover_within"_s;
    }

    void timing()
    {
        if (m_config.cluster.election == ElectionMode::Naive && m_lines.value(u"timing"_s) == 0)
            return;
        for (const election::TimingViolation &violation : election::violations(m_config.timing)) {
            fault(knobOf(violation),
                u"rule %1 does not hold: %2"_s.arg(QString::fromStdString(violation.formula),
                    QString::fromStdString(violation.numbers)),
                QString::fromStdString(violation.remedy));
        }
    }

    /// H < w <= L - H - rtt (G5): fed once between two renewals at least, and never beyond the
    /// lease.
    void watchdog()
    {
        if (m_config.watchdog.isEmpty())
            return;
        if (m_config.cluster.election == ElectionMode::Naive) {
            fault(u"watchdog"_s, u"naive mode has no lease for a watchdog to enforce"_s,
                u"use none, or election: quorum with a witness"_s);
            return;
        }
        const election::Timing &timing = m_config.timing;
        if (!election::violations(timing).empty())
            return; // It is told of these already.
        const Duration most = timing.lease - timing.heartbeat - timing.rtt;
        const Duration wanted = watchdogTimeout(timing);
        if (wanted > most) {
            fault(u"watchdog"_s,
                u"the timeout, %1, does not fit into the lease: %1 > %2 - %3 - %4 (lease - "
                u"heartbeat - rtt)"_s.arg(durationText(wanted), durationText(timing.lease),
                    durationText(timing.heartbeat), durationText(timing.rtt)),
                u"raise cluster.failover_within (2.2s is enough for the shortest timeout, 1s), or "
                u"use watchdog: none"_s);
        }
    }

    void http()
    {
        const Http &http = m_config.http;
        const HttpBind links{m_config.server.bindAddress, m_config.server.bindPort};
        const auto compare = [this](const QString &key, const std::optional<HttpBind> &bind,
                                 const HttpBind &other, const QString &use) {
            if (bind && !canBothListen(*bind, other))
                fault(key, u"port %1 is already used by %2"_s.arg(bind->port).arg(use),
                    u"choose another port"_s);
        };
        compare(u"http.bind"_s, http.bind, links, u"server.bind_port"_s);
        compare(u"http.agent"_s, http.agent, links, u"server.bind_port"_s);
        compare(u"http.host_agent"_s, http.hostAgent, links, u"server.bind_port"_s);
        if (http.bind) {
            compare(u"http.agent"_s, http.agent, *http.bind, u"http.bind"_s);
            compare(u"http.host_agent"_s, http.hostAgent, *http.bind, u"http.bind"_s);
        }
        if (http.agent)
            compare(u"http.host_agent"_s, http.hostAgent, *http.agent, u"http.agent"_s);
        const bool isOpen = http.bind && !QHostAddress(http.bind->address).isLoopback();
        if (isOpen && http.token.isEmpty())
            warn(u"http.bind"_s,
                u"anyone who can reach %1 can read the cluster's status, events and metrics"_s.arg(
                    http.bind->address),
                u"set http.token_file, or bind to 127.0.0.1"_s);
        if (!http.bind && !http.token.isEmpty())
            warn(u"http.token_file"_s, u"has no effect without http.bind"_s,
                u"set http.bind, or remove this key"_s);
    }

    const Config &m_config;
    const yaml::LineMap &m_lines;
    const yaml::Findings &m_findings;
    const yaml::KeyReport m_report;
};

} // namespace

bool canBothListen(const HttpBind &one, const HttpBind &other)
{
    const auto isAny
        = [](const HttpBind &bind) { return bind.address == u"0.0.0.0" || bind.address == u"::"; };
    return one.port != other.port || (one.address != other.address && !isAny(one) && !isAny(other));
}

etcd::Access accessOf(const Etcd &etcd)
{
    return {{etcd.endpoints.begin(), etcd.endpoints.end()}, etcd.authority, etcd.certificate,
        etcd.key, etcd.user, etcd.password};
}

Tolerance toleranceOf(const Cluster &cluster)
{
    Tolerance tolerance;
    tolerance.voters = cluster.role == MachineRole::Standby ? 0 : 1;
    for (const Machine &machine : cluster.machines)
        tolerance.voters += machine.role == MachineRole::Standby ? 0 : 1;
    if (cluster.election == ElectionMode::Etcd)
        tolerance.voters = cluster.etcd.endpoints.size();
    tolerance.needed = tolerance.voters / 2 + 1;
    tolerance.mayFail = tolerance.voters == 0 ? 0 : tolerance.voters - tolerance.needed;
    return tolerance;
}

void checkConfig(const Config &config, const yaml::LineMap &lines, yaml::Findings &findings)
{
    Checks(config, lines, findings).all();
    checkListedFiles(config, yaml::KeyReport(lines, findings));
    drivers::checkDrivers(
        config.drivers, {scopeOf(config), hostsOf(config), config.timing.fence}, lines, findings);
    checkCombinations(config, false, lines, findings);
}

void checkCombinations(
    const Config &config, bool isProposed, const yaml::LineMap &lines, yaml::Findings &findings)
{
    const drivers::Combination all{
        config.drivers, config.cluster.election == ElectionMode::Etcd, isProposed};
    for (std::size_t i = 0; i < config.drivers.size(); ++i) {
        const drivers::DriverConfig &driver = config.drivers[i];
        if (const auto *type = dynamic_cast<const drivers::ChecksCombination *>(driver.type))
            type->checkCombination(
                driver, all, yaml::KeyReport(lines, findings, u"drivers[%1]"_s.arg(i)));
    }
}

drivers::ProcessScope scopeOf(const Config &config)
{
    constexpr qsizetype kSaltMax = 64;
    struct stat state = {};
    const bool isThere = ::stat(QFile::encodeName(config.stateDir).constData(), &state) == 0;
    return {.cluster = config.cluster.name,
        .node = QString::fromStdString(config.cluster.id.value()),
        .place = config.stateDir,
        .folder = QFileInfo(config.file).absolutePath(),
        .placeId = isThere ? QByteArray::number(qulonglong{state.st_dev}) + ':'
                + QByteArray::number(qulonglong{state.st_ino})
                           : QByteArray(),
        .sharesNetwork = isOnLoopback(config.server.remoteAddress),
        .salt = readTrustedFile(
            config.stateDir + u'/' + QLatin1StringView(drivers::ProcessScope::kSaltName), kSaltMax)
                    .value_or(QByteArray()),
        .port = config.server.bindPort,
        .host = config.server.remoteAddress.host()};
}

Duration watchdogTimeout(const election::Timing &timing)
{
    return std::chrono::floor<std::chrono::seconds>(timing.heartbeat) + std::chrono::seconds(1);
}

} // namespace clustd::config
