#pragma once

#include "util/result.h"

#include <QByteArray>

/// Creates and inspects the TLS certificate of a PostgreSQL server. Thread: any; no I/O.
namespace clustd::drivers {

/// Returns a new private key and its self-signed certificate, as one PEM file. Errors: System.
[[nodiscard]] Result<QByteArray> createSelfSignedCertificate();

enum class ChannelBindingSupport {
    Always,
    SinceFebruary2023, ///< RSA-PSS needs PostgreSQL 13.10, 14.7, 15.2 or later.
    Never ///< The signature, such as Ed25519, names no hash function.
};

/// Judges the signature of the first certificate in @p pem. A text without a certificate counts as
/// Always, because the server reports that fault itself.
[[nodiscard]] ChannelBindingSupport channelBindingSupportOf(const QByteArray &pem);

} // namespace clustd::drivers
