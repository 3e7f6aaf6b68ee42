#include "etcd/gateway.h"

#include <QJsonArray>
#include <QJsonDocument>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

QString encoded(const QByteArray &bytes)
{
    return QString::fromLatin1(bytes.toBase64());
}

QByteArray decoded(const QJsonValue &value)
{
    return QByteArray::fromBase64(value.toString().toLatin1());
}

quint64 numberOf(const QJsonValue &value)
{
    return value.toString().toULongLong();
}

/// The first key after all that begin with @p prefix, which ends in a character of ASCII.
QByteArray endOf(QByteArray prefix)
{
    prefix.back() = char(prefix.back() + 1);
    return prefix;
}

KeyValue keyValueOf(const QJsonObject &object)
{
    return {decoded(object[u"key"]), decoded(object[u"value"]), numberOf(object[u"mod_revision"]),
        false, object[u"lease"].toString()};
}

QJsonObject hasRevision(const QByteArray &key, quint64 revision)
{
    return {{u"key"_s, encoded(key)}, {u"target"_s, u"MOD"_s},
        {u"mod_revision"_s, QString::number(revision)}, {u"result"_s, u"EQUAL"_s}};
}

QJsonObject putIf(const QJsonArray &conditions, const KeyValue &wanted)
{
    QJsonObject put{{u"key"_s, encoded(wanted.key)}, {u"value"_s, encoded(wanted.value)}};
    if (!wanted.lease.isEmpty())
        put[u"lease"] = wanted.lease;
    const QJsonObject look{{u"request_range"_s, rangeOf(wanted.key)}};
    const QJsonObject write{{u"request_put"_s, put}};
    return {{u"compare"_s, conditions}, {u"success"_s, QJsonArray{write, look}},
        {u"failure"_s, QJsonArray{look}}};
}

} // namespace

QJsonObject rangeOf(const QByteArray &key)
{
    return {{u"key"_s, encoded(key)}};
}

QJsonObject rangeUnder(const QByteArray &prefix)
{
    return {{u"key"_s, encoded(prefix)}, {u"range_end"_s, encoded(endOf(prefix))}};
}

QJsonObject putIfUnchanged(const KeyValue &expected, const QByteArray &value)
{
    const QString key = encoded(expected.key);
    QJsonArray compare{hasRevision(expected.key, expected.revision)};
    // After a restored backup revisions come again.
    if (expected.revision != 0)
        compare.append(QJsonObject{{u"key"_s, key}, {u"target"_s, u"VALUE"_s},
            {u"value"_s, encoded(expected.value)}, {u"result"_s, u"EQUAL"_s}});
    return putIf(compare, {expected.key, value});
}

QJsonObject putIfAtRevision(const KeyValue &wanted, quint64 revision)
{
    return putIf({hasRevision(wanted.key, revision)}, wanted);
}

QJsonObject trialPut(const QByteArray &key)
{
    // No key has two revisions, but etcd checks permission and quota before it compares.
    return putIf({hasRevision(key, 0), hasRevision(key, 1)}, {key, {}});
}

QJsonObject watchUnder(const QByteArray &prefix, quint64 fromRevision)
{
    QJsonObject create = rangeUnder(prefix);
    create[u"start_revision"] = QString::number(fromRevision);
    return {{u"create_request"_s, create}};
}

QList<KeyValue> keyValuesOf(const QJsonObject &answer)
{
    QList<KeyValue> found;
    for (const QJsonValue &entry : answer[u"kvs"].toArray())
        found.append(keyValueOf(entry.toObject()));
    return found;
}

std::optional<KeyValue> heldAfter(const QJsonObject &answer)
{
    const QJsonArray responses = answer[u"responses"].toArray();
    const QJsonValue look
        = responses.isEmpty() ? QJsonValue() : responses.last()[u"response_range"];
    if (!look.isObject())
        return std::nullopt;
    const QList<KeyValue> held = keyValuesOf(look.toObject());
    return held.isEmpty() ? KeyValue{} : held.first();
}

quint64 storeRevisionOf(const QJsonObject &answer)
{
    return numberOf(answer[u"header"][u"revision"]);
}

QString clusterIdOf(const QJsonObject &answer)
{
    return answer[u"header"][u"cluster_id"].toString();
}

std::optional<WatchLine> watchLineOf(const QByteArray &line)
{
    const QJsonDocument document = QJsonDocument::fromJson(line);
    if (!document.isObject())
        return std::nullopt;
    const QJsonObject result = document[u"result"].toObject();
    WatchLine found;
    found.clusterId = clusterIdOf(result);
    if (const QJsonValue error = document[u"error"]; !error.isUndefined())
        found.end = error.isObject() ? error[u"message"].toString(u"an error"_s)
                                     : error.toString(u"an error"_s);
    else if (result[u"compact_revision"].isString())
        found.end = u"the history was compacted"_s;
    else if (result[u"canceled"].toBool())
        found.end = result[u"cancel_reason"].toString(u"canceled"_s);
    if (result[u"created"].toBool())
        found.begunAt = storeRevisionOf(result);
    for (const QJsonValue &entry : result[u"events"].toArray()) {
        KeyValue change = keyValueOf(entry[u"kv"].toObject());
        change.isDeleted = entry[u"type"].toString() == u"DELETE"; // A PUT has no type.
        found.changes.append(change);
    }
    return found;
}

} // namespace clustd::etcd
