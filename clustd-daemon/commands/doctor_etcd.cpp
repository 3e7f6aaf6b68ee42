// The checks of `clustd doctor` for etcd. They use the same credentials as the daemon.

#include "commands/doctor_checks.h"
#include "config/certificates.h"
#include "config/config_checks.h"
#include "etcd/etcd_register.h"
#include "etcd/gateway.h"
#include "util/expiry.h"

#include <QEventLoop>
#include <QJsonArray>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

const QString kEtcdFindingSubject = u"etcd"_s;
constexpr etcd::Patience kEtcdTimeouts{1s, 3s, 1s};

Result<QJsonObject> sendEtcdRequestAndWait(
    etcd::Servers &server, const QString &path, const QJsonObject &body)
{
    QEventLoop loop;
    Result<QJsonObject> answer;
    server.ask(path, body, [&](const Result<QJsonObject> &reply) {
        answer = reply;
        loop.quit();
    });
    loop.exec();
    return answer;
}

/// After running out of space, etcd refuses writes until its NOSPACE alarm is disarmed.
QList<Finding> checkEtcdNoSpaceAlarm(etcd::Servers &server)
{
    const Result<QJsonObject> answer
        = sendEtcdRequestAndWait(server, u"/v3/maintenance/alarm"_s, {{u"action"_s, u"GET"_s}});
    const QJsonArray alarms = answer ? (*answer)[u"alarms"].toArray() : QJsonArray();
    for (const QJsonValue alarm : alarms) {
        if (alarm[u"alarm"].toString() == u"NOSPACE")
            return {{kEtcdFindingSubject, Health::Fault,
                server.nameOf(0) + u": etcd was full and refuses to write"_s,
                u"run 'etcdctl compact' and 'etcdctl defrag' if you have not yet, then 'etcdctl "
                u"alarm disarm'"_s}};
    }
    return {};
}

QList<Finding> checkEtcdStorageAndCertificate(const etcd::ServerState &state)
{
    QList<Finding> list;
    if (const std::optional<etcd::Fill> &fill = state.fill) {
        list.push_back({kEtcdFindingSubject, fill->isNearlyFull() ? Health::Fault : Health::Ok,
            u"%1: the database uses %2"_s.arg(state.server, fill->text()),
            fill->isNearlyFull() ? u"compact and defragment etcd: a full etcd refuses to write"_s
                                 : QString()});
        if (fill->keepsAll)
            list.push_back({kEtcdFindingSubject, Health::Warning,
                state.server + u": old revisions are never compacted"_s,
                u"start etcd with --auto-compaction-retention=1h"_s});
    }
    const QDateTime now = QDateTime::currentDateTimeUtc();
    const QDateTime end = state.certificate.expiryDate();
    if (!state.certificate.isNull() && endsSoon(state.certificate.effectiveDate(), end, now))
        list.push_back({kEtcdFindingSubject, Health::Warning,
            u"the certificate of %1 %2"_s.arg(state.server, expiryText(end, now)),
            u"renew the certificate, or clustd cannot connect to etcd"_s});
    return list;
}

QList<Finding> checkEtcdMember(
    const etcd::Credentials &credentials, const QByteArray &key, QSet<QString> &clusterIds)
{
    etcd::Servers server(credentials, kEtcdTimeouts);
    const Result<QJsonObject> read
        = sendEtcdRequestAndWait(server, u"/v3/kv/range"_s, etcd::rangeOf(key));
    QList<Finding> list;
    if (read)
        list.push_back({kEtcdFindingSubject, Health::Ok,
            u"%1: %2 can be read%3"_s.arg(server.nameOf(0), QString::fromUtf8(key),
                credentials.user.isEmpty() ? QString() : u" as "_s + credentials.user),
            {}});
    else
        list.push_back(
            {kEtcdFindingSubject, Health::Fault, read.error().what, read.error().remedy});
    const QList<Finding> full = checkEtcdNoSpaceAlarm(server);
    list += full;
    if (read)
        clusterIds << etcd::clusterIdOf(*read);
    if (read && full.isEmpty()) {
        if (const auto trial = sendEtcdRequestAndWait(server, u"/v3/kv/txn"_s, etcd::trialPut(key));
            !trial)
            list.push_back({kEtcdFindingSubject, Health::Fault,
                u"cannot write to "_s + trial.error().what, trial.error().remedy});
    }
    QEventLoop loop;
    etcd::lookAtServers(server, [&](const std::vector<etcd::ServerState> &states) {
        for (const etcd::ServerState &state : states)
            list += checkEtcdStorageAndCertificate(state);
        loop.quit();
    });
    loop.exec();
    return list;
}

} // namespace

QList<Finding> examineEtcd(const config::Config &config)
{
    const config::Cluster &cluster = config.cluster;
    const Result<etcd::Credentials> credentials
        = etcd::credentialsOf(config::accessOf(cluster.etcd));
    if (!credentials)
        return {{kEtcdFindingSubject, Health::Fault, credentials.error().what,
            credentials.error().remedy}};
    const QByteArray key
        = etcd::EtcdRegister::masterKey({cluster.etcd.prefix, cluster.name, cluster.id});
    QList<Finding> list;
    QSet<QString> clusterIds;
    for (const QUrl &endpoint : credentials->endpoints) {
        etcd::Credentials one = *credentials;
        one.endpoints = {endpoint};
        list += checkEtcdMember(one, key, clusterIds);
    }
    if (clusterIds.size() > 1)
        list.push_back({kEtcdFindingSubject, Health::Fault,
            u"the endpoints belong to different etcd clusters, which can cause split brain"_s,
            u"list only the members of one etcd in cluster.etcd.endpoints"_s});
    return list;
}

QList<Finding> examineCertificates(const config::Config &config)
{
    QList<Finding> list;
    const QDateTime now = QDateTime::currentDateTimeUtc();
    for (const yaml::Finding &one : config::endingCertificates(config.renewed, now))
        list.push_back(
            {u"certificate"_s, Health::Warning, u"%1: %2"_s.arg(one.key, one.what), one.remedy});
    return list;
}

} // namespace clustd::daemon
