#pragma once

#include "util/result.h"

#include <QByteArray>

#include <optional>

/// Creates and inspects the TLS certificate of a PostgreSQL server. Thread: any.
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

/// An encrypted key passes, because only the server has its passphrase.
[[nodiscard]] bool isKeyOfCertificate(const QByteArray &keyPem, const QByteArray &certificatePem);

/// What a client demands of a server's certificate.
struct CertificateTrust
{
    std::optional<QByteArray> authorities; ///< As PEM. Without them, those of the system count.
    QString host; ///< The name or address that the certificate must have; empty if any will do.
};

/// Returns why a client with @p trust would reject the chain of certificates in @p pem now. The
/// result is empty if it would not, and for a text without a certificate.
[[nodiscard]] QString findVerificationFailure(const QByteArray &pem, const CertificateTrust &trust);

} // namespace clustd::drivers
