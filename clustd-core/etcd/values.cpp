#include "etcd/values.h"

#include "election/timing.h"

#include <QJsonDocument>
#include <QJsonObject>

#include <array>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::etcd {
namespace {

QString text(const std::string &value)
{
    return QString::fromStdString(value);
}

NodeId idOf(const QJsonValue &value)
{
    return NodeId{value.toString().toStdString()};
}

/// Below 2^53, which every reader of JSON knows exactly.
QJsonValue number(std::uint64_t value)
{
    return qint64(value);
}

std::uint64_t positiveOf(const QJsonValue &value)
{
    return std::uint64_t(std::max<qint64>(value.toInteger(), 0));
}

/// 63 bits.
QJsonValue textOf(Incarnation incarnation)
{
    return QString::number(incarnation.value());
}

Incarnation incarnationOf(const QJsonValue &value)
{
    return Incarnation{value.toString().toULongLong()};
}

election::LastRun lastRunOf(const QString &name)
{
    for (const election::LastRun run : {election::LastRun::Died, election::LastRun::DidNotStart}) {
        if (name == QLatin1StringView(toText(run)))
            return run;
    }
    return election::LastRun::Good;
}

} // namespace

QByteArray encode(const election::MasterRecord &record)
{
    QJsonObject object{{u"id"_s, text(record.holder.machine.value())},
        {u"incarnation"_s, textOf(record.holder.incarnation)},
        {u"term"_s, number(record.term.value())}, {u"renewal"_s, number(record.renewal)}};
    if (record.isReleased)
        object[u"released"] = true;
    if (record.successor)
        object[u"successor"] = text(record.successor->value());
    if (record.promise > Duration::zero())
        object[u"promise_us"] = number(std::uint64_t(record.promise / 1us));
    if (!record.movedFrom.empty())
        object[u"moved_from"] = text(record.movedFrom);
    return QJsonDocument(object).toJson(QJsonDocument::Compact);
}

election::MasterRecord decodeRecord(const QByteArray &value)
{
    const QJsonObject object = QJsonDocument::fromJson(value).object();
    election::MasterRecord record;
    record.holder = {idOf(object[u"id"]), incarnationOf(object[u"incarnation"])};
    record.term = Term{positiveOf(object[u"term"])};
    record.renewal = positiveOf(object[u"renewal"]);
    record.isReleased = object[u"released"].toBool();
    if (object[u"successor"].isString())
        record.successor = idOf(object[u"successor"]);
    record.movedFrom = object[u"moved_from"].toString().toStdString();
    // Left out by machines of an earlier release
    record.promise = std::min<Duration>(
        std::chrono::microseconds(positiveOf(object[u"promise_us"])), election::kPromiseMax);
    return record;
}

QByteArray encode(const Presence &presence)
{
    const election::NodeStatus &status = presence.status;
    const election::ServiceRecord &service = status.service;
    // As wire/field_reader.cpp
    const bool isNow = service.lastRun == election::LastRun::CannotStart;
    QJsonObject record{{u"last_run"_s, QString::fromLatin1(toText(service.lastRun))},
        {u"failed_in"_s, number((isNow ? election::kAtPresent : service.failedIn).value())},
        {u"worked_in"_s, number(service.workedIn.value())},
        {u"unhealthy_lately"_s, service.wasUnhealthyLately}};
    if (isNow)
        record[u"cannot_start"_s] = number(service.failedIn.value());
    if (service.isDoubted)
        record[u"doubted"_s] = true;
    if (service.isUnchecked)
        record[u"unchecked"_s] = true;
    QJsonObject object{{u"incarnation"_s, textOf(presence.node.incarnation)},
        {u"term"_s, number(status.term.value())}, {u"state"_s, text(status.state)},
        {u"eligible"_s, status.eligible}, {u"priority"_s, qint64(status.priority)},
        {u"paused"_s, status.paused}, {u"service"_s, record}};
    if (!presence.detail.isEmpty())
        object[u"detail"_s] = presence.detail;
    return QJsonDocument(object).toJson(QJsonDocument::Compact);
}

std::optional<Presence> decodePresence(const NodeId &machine, const QByteArray &value)
{
    const QJsonObject object = QJsonDocument::fromJson(value).object();
    Presence presence;
    presence.node = {machine, incarnationOf(object[u"incarnation"])};
    if (presence.node.incarnation == Incarnation{} || !object[u"eligible"].isBool())
        return std::nullopt;
    election::NodeStatus &status = presence.status;
    status.term = Term{positiveOf(object[u"term"])};
    status.state = object[u"state"].toString().toStdString();
    status.eligible = object[u"eligible"].toBool();
    status.priority = object[u"priority"].toInteger(100);
    status.paused = object[u"paused"].toBool();
    const QJsonValue service = object[u"service"];
    status.service.lastRun = lastRunOf(service[u"last_run"].toString());
    status.service.failedIn = Term{positiveOf(service[u"failed_in"])};
    if (const QJsonValue now = service[u"cannot_start"]; now.isDouble()) {
        status.service.lastRun = election::LastRun::CannotStart;
        status.service.failedIn = Term{positiveOf(now)};
    }
    status.service.workedIn = Term{positiveOf(service[u"worked_in"])};
    status.service.wasUnhealthyLately = service[u"unhealthy_lately"].toBool();
    status.service.isDoubted = service[u"doubted"].toBool();
    status.service.isUnchecked = service[u"unchecked"].toBool();
    presence.detail = object[u"detail"].toObject();
    return presence;
}

} // namespace clustd::etcd
