#pragma once

#include <QDateTime>
#include <QString>

/// Decides when to warn users that a certificate or a similar credential expires. Thread: any.
namespace clustd {

/// Whether a credential that is valid from @p begin to @p end has expired or expires within two
/// weeks. One with a lifetime under three days is assumed to be renewed automatically, and counts
/// only in the last quarter of its lifetime.
[[nodiscard]] bool endsSoon(const QDateTime &begin, const QDateTime &end, const QDateTime &now);

/// Describes an expiry for users: "expires on 2026-12-29, in 9 days" or "expired on 2026-12-11".
[[nodiscard]] QString expiryText(const QDateTime &end, const QDateTime &now);

} // namespace clustd
