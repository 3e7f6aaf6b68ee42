#include "node/changes/etcd_turns.h"

#include "node/state/etcd_health.h"
#include "util/enum_names.h"

#include <QJsonArray>
#include <QJsonDocument>

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using election::MaintenanceKind;

namespace {

QJsonObject entriesOf(const EtcdTurns::Snapshot &seen)
{
    return QJsonDocument::fromJson(seen.key.value).object();
}

/// A kind of a later release is a turn too.
EtcdTurns::Turn turnIn(const QJsonValue &entry)
{
    return {valueNamed<MaintenanceKind>(entry[u"kind"].toString()).value_or(MaintenanceKind::Host),
        QDateTime::fromString(entry[u"until"].toString(), Qt::ISODateWithMs)};
}

} // namespace

EtcdTurns::EtcdTurns(const OwnMachine &self, etcd::Servers &servers)
    : m_self(self)
    , m_servers(servers)
    , m_key((self.config.cluster.etcd.prefix + u"/turns"_s).toUtf8())
{
}

QString EtcdTurns::entryNameOf(const QString &machine) const
{
    return machine.contains(u'/') ? machine : m_self.config.cluster.name + u'/' + machine;
}

void EtcdTurns::read(etcd::Urgency urgency, const Read &done)
{
    const auto handle = [key = m_key, done](const Result<QJsonObject> &answer) {
        if (!answer)
            return done(fail(answer.error()));
        done(Snapshot{etcd::keyValuesOf(*answer).value(0, {key, {}})});
    };
    m_servers.ask(u"/v3/kv/range"_s, etcd::rangeOf(m_key), handle, urgency);
}

/// The probes follow the read, so they find the member of a holder whose turn has just ended.
void EtcdTurns::survey(const control::NodeRow &self, const Read &done)
{
    read(etcd::Urgency::Now, [this, self, done](const Result<Snapshot> &seen) {
        if (!seen)
            return done(seen);
        etcd::surveyMembers(
            m_servers, [self](const QString &host) { return isHostOf(host, self); },
            [key = seen->key, done](const Result<std::vector<etcd::ListedMember>> &members) {
                if (!members)
                    return done(fail(members.error()));
                done(Snapshot{key, *members});
            });
    });
}

void EtcdTurns::record(const Snapshot &seen, const Turn &turn, const Written &done)
{
    QJsonArray members;
    for (const etcd::ListedMember &member : seen.members) {
        if (member.isLocal)
            members += member.id;
    }
    QJsonObject entry{{u"kind"_s, nameOfValue(turn.kind)}, {u"members"_s, members}};
    if (turn.until.isValid())
        entry[u"until"] = turn.until.toUTC().toString(Qt::ISODateWithMs);
    QJsonObject entries = entriesOf(seen);
    entries[entryNameOf(m_self.id())] = entry;
    write(seen, entries, done);
}

void EtcdTurns::remove(const Snapshot &seen, const QString &machine, const Written &done)
{
    QJsonObject entries = entriesOf(seen);
    entries.remove(entryNameOf(machine));
    if (!machine.contains(u'/'))
        return write(seen, entries, done);
    // Only etcd knows whether a machine of another cluster is absent.
    const QString entryKey = u"%1/%2/machines/%3"_s.arg(
        m_self.config.cluster.etcd.prefix, machine.section(u'/', 0, -2), machine.section(u'/', -1));
    m_servers.ask(u"/v3/kv/range"_s, etcd::rangeOf(entryKey.toUtf8()),
        [=, this](const Result<QJsonObject> &answer) {
            if (!answer)
                return done(fail(answer.error()));
            if (!etcd::keyValuesOf(*answer).isEmpty())
                return done(fail(ErrorCode::Refused, {},
                    u"%1 is running; end its turn there, when its work is done"_s.arg(machine),
                    {}));
            write(seen, entries, done);
        });
}

void EtcdTurns::write(const Snapshot &seen, const QJsonObject &entries, const Written &done)
{
    m_servers.ask(u"/v3/kv/txn"_s,
        etcd::putIfUnchanged(seen.key, QJsonDocument(entries).toJson(QJsonDocument::Compact)),
        [done](const Result<QJsonObject> &answer) {
            if (!answer)
                return done(fail(answer.error()));
            done((*answer)[u"succeeded"].toBool());
        });
}

std::optional<EtcdTurns::Turn> EtcdTurns::turnOf(const QString &machine, const Snapshot &seen) const
{
    const QJsonValue entry = entriesOf(seen).value(entryNameOf(machine));
    return entry.isObject() ? std::optional(turnIn(entry)) : std::nullopt;
}

void EtcdTurns::addTo(control::ClusterStatus &status, const Snapshot &seen) const
{
    // The last entry of an absent machine may be older than the end of its turn.
    for (control::NodeRow &node : status.nodes) {
        if (!node.isReachable() && election::isTurn(node.maintenanceKind))
            node.maintenanceKind = MaintenanceKind::Plain;
    }
    std::map<QString, QString> holderOfMember;
    const QJsonObject entries = entriesOf(seen);
    for (auto it = entries.begin(); it != entries.end(); ++it) {
        const QJsonValue entry = it.value();
        const Turn turn = turnIn(entry);
        if (turn.until.isValid() && turn.until < QDateTime::currentDateTimeUtc())
            continue;
        const QString id = it.key().section(u'/', -1);
        const bool isOfThisCluster = it.key() == entryNameOf(id);
        for (const QJsonValue member : entry[u"members"].toArray()) {
            if (QString &holder = holderOfMember[member.toString()];
                isOfThisCluster || holder.isEmpty())
                holder = isOfThisCluster ? id : it.key();
        }
        if (!isOfThisCluster || id == status.self)
            continue;
        const auto listed = std::ranges::find(status.nodes, id, &control::NodeRow::id);
        control::NodeRow &node
            = listed != status.nodes.end() ? *listed : status.nodes.emplace_back();
        node.id = id;
        node.claimedKind = turn.kind;
    }
    // The loss of a host without a member costs etcd nothing.
    status.etcdMembers.clear();
    status.areEtcdMembersGuessed = false;
    if (std::ranges::none_of(seen.members, &etcd::ListedMember::isLocal))
        return;
    for (const etcd::ListedMember &member : seen.members) {
        const auto host = std::ranges::find_if(status.nodes, [&](const control::NodeRow &node) {
            return member.isLocal ? node.id == status.self
                                  : std::ranges::any_of(member.hosts,
                                      [&node](const QString &one) { return isHostOf(one, node); });
        });
        status.etcdMembers.push_back(
            {member.name, host == status.nodes.end() ? QString() : host->id, member.isDown,
                holderOfMember[member.id]});
    }
}

} // namespace clustd::node
