#include "node/state/etcd_health.h"

#include "util/expiry.h"

#include <QHostAddress>

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr QLatin1StringView kMemberDownAlarm("etcd-member-down");
constexpr Duration kMetricsInterval = 1h; ///< The database fills up in days at the earliest.
/// A member that only restarts misses one probe, which raises no alarm.
constexpr int kFailedProbesForAlarm = 2;

} // namespace

void EtcdHealth::update(etcd::Servers &servers, bool isMaster)
{
    if (std::exchange(m_isMaster, isMaster) && !isMaster) {
        m_probeAt = m_readMetricsAt = Instant::min();
        m_failedProbes.clear();
        m_alarms.clearWhere(kMemberDownAlarm, [](const QString &) { return true; });
        m_alarms.set(false, u"etcd-full"_s, m_self.id(), {});
        m_alarms.set(false, u"certificate-expires"_s, u"etcd"_s, {});
    }
    const Instant now = m_self.clock.now();
    if (isMaster && now >= m_probeAt) {
        m_probeAt = now + std::min<Duration>(m_self.config.timing.failoverWithin, 30s);
        for (qsizetype server = 0; server < servers.count(); ++server)
            servers.probe(
                server, [this, name = servers.nameOf(server)](const Result<QJsonObject> &answer) {
                    if (m_isMaster)
                        noteMember(name, answer);
                });
    }
    if (isMaster && now >= m_readMetricsAt) {
        m_readMetricsAt = now + kMetricsInterval;
        etcd::lookAtServers(servers, [this](const std::vector<etcd::ServerState> &states) {
            if (m_isMaster)
                noteServers(states);
        });
    }
}

void EtcdHealth::noteMember(const QString &member, const Result<QJsonObject> &answer)
{
    int &failures = m_failedProbes[member];
    failures = answer ? 0 : std::min(failures + 1, kFailedProbesForAlarm);
    m_alarms.set(failures == kFailedProbesForAlarm, kMemberDownAlarm, member,
        answer ? QString() : u"an etcd member is down (%1)"_s.arg(answer.error().what));
}

void EtcdHealth::noteServers(const std::vector<etcd::ServerState> &servers)
{
    if (const etcd::ServerState *fullest = etcd::fullestOf(servers))
        m_alarms.set(fullest->fill->isNearlyFull(), u"etcd-full"_s, m_self.id(),
            {u"the database of etcd at %1 uses %2. A full etcd refuses writes, and there is "
             u"then no master"_s.arg(fullest->server, fullest->fill->text()),
                u"compact and defragment it, set --auto-compaction-retention=1h, and run "
                u"'etcdctl alarm disarm' if it is already full"_s});
    QStringList ending;
    const QDateTime now = QDateTime::currentDateTimeUtc();
    for (const etcd::ServerState &one : servers) {
        const QDateTime end = one.certificate.expiryDate();
        if (!one.certificate.isNull() && endsSoon(one.certificate.effectiveDate(), end, now))
            ending += u"the certificate of %1 %2"_s.arg(one.server, expiryText(end, now));
    }
    m_alarms.set(!ending.isEmpty(), u"certificate-expires"_s, u"etcd"_s,
        ending.join(u", "_s) + u": renew it, or no machine can connect to etcd"_s);
}

bool isHostOf(const QString &host, const control::NodeRow &machine)
{
    return !QHostAddress(host).isLoopback()
        && (host == QUrl(machine.uri).host()
            || QString(host + u'.').startsWith(machine.id + u'.', Qt::CaseInsensitive));
}

std::vector<control::EtcdMemberRow> guessEtcdMembers(
    const config::Etcd &etcd, const control::ClusterStatus &status)
{
    std::vector<control::EtcdMemberRow> members;
    for (const QUrl &endpoint : etcd.endpoints) {
        const auto machine = std::ranges::find_if(status.nodes,
            [host = endpoint.host()](const auto &node) { return isHostOf(host, node); });
        const QString name = endpoint.toString();
        members.push_back({name, machine == status.nodes.end() ? QString() : machine->id,
            std::ranges::any_of(status.alarms, [&name](const control::AlarmRow &alarm) {
                return alarm.code == kMemberDownAlarm && alarm.node == name;
            })});
    }
    return members;
}

} // namespace clustd::node
