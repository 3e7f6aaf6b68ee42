#pragma once

#include <QDateTime>
#include <QString>

/// Decides when to warn users that a certificate or a similar credential expires. Thread: any.
namespace clustd {

/// Whether a credential has expired or expires within two weeks. A credential with a lifetime under
/// three days is assumed to be renewed automatically. For such a credential, the warning period is
/// the last quarter of its lifetime instead of two weeks.
/// @param begin, end the period in which the credential is valid
[[nodiscard]] bool endsSoon(const QDateTime &begin, const QDateTime &end, const QDateTime &now);

/// Describes an expiry for users: "expires on 2026-12-29, in 9 days" or "expired on 2026-12-11".
[[nodiscard]] QString expiryText(const QDateTime &end, const QDateTime &now);

} // namespace clustd
