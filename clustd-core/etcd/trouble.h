#pragma once

#include <QByteArray>
#include <QJsonObject>
#include <QString>

#include <optional>

class QNetworkReply;

namespace clustd::etcd {

/// The gRPC status codes that etcd's JSON gateway passes on.

/// etcd also returns this code for a wrong user name or password, and for an authentication
/// token that a change to etcd's user accounts has invalidated.
inline constexpr int kInvalidArgument = 3;
inline constexpr int kDeadlineExceeded = 4;
inline constexpr int kNotFound = 5; ///< The lease that a request names has expired.
inline constexpr int kPermissionDenied = 7;
inline constexpr int kResourceExhausted = 8;
/// In reply to a login, this means that authentication is not enabled.
inline constexpr int kFailedPrecondition = 9;
inline constexpr int kUnavailable = 14;
inline constexpr int kUnauthenticated = 16;

/// The reason why a request to an etcd server failed.
struct Trouble
{
    int code = 0; ///< A gRPC status code, or 0 if the server gave none.
    QString what;
    QString remedy; ///< What the operator of etcd can do. Empty if no remedy is known.
};

/// Extracts the error from etcd's JSON @p answer, or returns nothing if there is none. In streaming
/// calls, the error is nested one level deeper. The error's field names differ between etcd
/// releases.
[[nodiscard]] std::optional<Trouble> parseErrorResponse(const QJsonObject &answer);

/// Returns the error of a finished HTTP request to etcd, or nothing if the request succeeded.
[[nodiscard]] std::optional<Trouble> troubleOf(const QNetworkReply &reply, const QByteArray &body);

} // namespace clustd::etcd
