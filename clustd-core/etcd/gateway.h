#pragma once

#include <QByteArray>
#include <QJsonObject>
#include <QList>
#include <QString>

#include <optional>

/// What etcd's JSON gateway is asked and answers, as plain values: v3, which etcd has since 3.4.
/// Keys and values are base64 there, 64-bit numbers are strings, and a field that is zero is left
/// out. Not gRPC, which would bring a dozen libraries into a daemon that must start within a lease.
namespace clustd::etcd {

struct KeyValue
{
    QByteArray key;
    QByteArray value;
    quint64 revision = 0; ///< Of its last write; 0: there is no such key
    bool isDeleted = false; ///< In changes only
    QString lease = {}; ///< The ID of the lease to which the key is attached, if any.

    friend bool operator==(const KeyValue &, const KeyValue &) = default;
};

// ---- asked
[[nodiscard]] QJsonObject rangeOf(const QByteArray &key);
/// All keys that begin with @p prefix.
[[nodiscard]] QJsonObject rangeUnder(const QByteArray &prefix);
/// Writes @p value if the key still holds exactly @p expected; answers what it holds afterwards.
[[nodiscard]] QJsonObject putIfUnchanged(const KeyValue &expected, const QByteArray &value);
/// Writes @p wanted with its lease if the key still has @p revision, and reads the key afterwards.
[[nodiscard]] QJsonObject putIfAtRevision(const KeyValue &wanted, quint64 revision);
/// Only reads @p key, but fails if a write would: without permission, or in a full database.
[[nodiscard]] QJsonObject trialPut(const QByteArray &key);
[[nodiscard]] QJsonObject watchUnder(const QByteArray &prefix, quint64 fromRevision);

// ---- answered
/// The keys and values of a range.
[[nodiscard]] QList<KeyValue> keyValuesOf(const QJsonObject &answer);
/// What the key holds after one of the transactions above.
[[nodiscard]] std::optional<KeyValue> heldAfter(const QJsonObject &answer);
/// The revision of the whole store at that moment.
[[nodiscard]] quint64 storeRevisionOf(const QJsonObject &answer);
[[nodiscard]] QString clusterIdOf(const QJsonObject &answer);

/// One line of a watch.
struct WatchLine
{
    QList<KeyValue> changes;
    /// The first line alone: the revision of the server's store when the watch began.
    std::optional<quint64> begunAt;
    /// Why nothing more comes on this watch; empty while it goes on.
    QString end;
    QString clusterId;
};
/// Nothing if it is not JSON of that shape.
[[nodiscard]] std::optional<WatchLine> watchLineOf(const QByteArray &line);

} // namespace clustd::etcd
