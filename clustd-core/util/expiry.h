#pragma once

#include <QDateTime>
#include <QString>

/// Decides when to warn users that a certificate or a similar credential expires. Thread: any.
namespace clustd {

/// Whether a credential has expired or expires soon. "Soon" means within two weeks or within a
/// quarter of its lifetime, whichever is shorter.
/// @param begin, end the period in which the credential is valid
[[nodiscard]] bool endsSoon(const QDateTime &begin, const QDateTime &end, const QDateTime &now);

/// Describes an expiry for users: "expires on 2026-12-29, in 9 days" or "expired on 2026-12-11".
[[nodiscard]] QString expiryText(const QDateTime &end, const QDateTime &now);

} // namespace clustd
