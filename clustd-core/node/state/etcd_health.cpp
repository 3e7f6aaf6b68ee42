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

bool runsOn(const QUrl &endpoint, const control::NodeRow &machine)
{
    const QString host = endpoint.host();
    return !QHostAddress(host).isLoopback()
        && (host == QUrl(machine.uri).host()
            || QString(host + u'.').startsWith(machine.id + u'.', Qt::CaseInsensitive));
}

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

std::optional<int> spareEtcdMembers(
    const config::Etcd &etcd, const control::ClusterStatus &status, const QStringList &down)
{
    QSet<QString> lost;
    for (const control::AlarmRow &alarm : status.alarms) {
        if (alarm.code == kMemberDownAlarm)
            lost << alarm.node;
    }
    for (const QString &id : down) {
        const control::NodeRow *machine = status.find(id);
        for (const QUrl &endpoint : etcd.endpoints) {
            if (machine != nullptr && runsOn(endpoint, *machine))
                lost << endpoint.toString();
        }
    }
    const int members = int(etcd.endpoints.size());
    if (members < 3)
        return lost.isEmpty() ? std::nullopt : std::optional(members - 1 - int(lost.size()));
    return (members - 1) / 2 - int(lost.size());
}

} // namespace clustd::node
