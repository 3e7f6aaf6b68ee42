#pragma once

#include <QByteArray>
#include <QJsonObject>
#include <QString>

#include <optional>

class QNetworkReply;

namespace clustd::etcd {

/// Codes of gRPC, as the gateway hands them on.
enum Code : int {
    kInvalidArgument = 3, ///< Also: no such user or password; a token of before the users changed
    kPermissionDenied = 7,
    kResourceExhausted = 8,
    kFailedPrecondition = 9, ///< Of a login: there are no users
    kUnavailable = 14,
    kUnauthenticated = 16
};

/// Why a server did not do what it was asked for.
struct Trouble
{
    int code = 0; ///< A Code; 0: it gave none
    QString what;
    QString remedy; ///< What whoever runs etcd can do; empty where the answer does not tell
};

/// What a server said in the place of an answer; nothing if @p answer is one. Calls that stream
/// have it one level further down, and each release of etcd names its parts in another way.
[[nodiscard]] std::optional<Trouble> refusalIn(const QJsonObject &answer);

/// The trouble of a finished @p reply, whose body is @p body; nothing if all is well.
[[nodiscard]] std::optional<Trouble> troubleOf(const QNetworkReply &reply, const QByteArray &body);

} // namespace clustd::etcd
