#include "drivers/postgresql/config/server_certificate.h"

#include <openssl/pem.h>
#include <openssl/x509.h>

#include <memory>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

using BioPointer = std::unique_ptr<BIO, decltype(&BIO_free)>;
using CertificatePointer = std::unique_ptr<X509, decltype(&X509_free)>;

} // namespace

Result<QByteArray> createSelfSignedCertificate()
{
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
        EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free);
    const CertificatePointer owner(X509_new(), X509_free);
    const BioPointer pem(BIO_new(BIO_s_mem()), BIO_free);
    X509 *certificate = owner.get();
    // The dates mean "always valid" (RFC 5280), so no clock matters.
    const bool isCreated = key && owner && pem && X509_set_version(certificate, X509_VERSION_3) == 1
        && ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1
        && ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "19700101000000Z") == 1
        && ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "99991231235959Z") == 1
        && X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
               reinterpret_cast<const unsigned char *>("clustd"), -1, -1, 0)
            == 1
        && X509_set_issuer_name(certificate, X509_get_subject_name(certificate)) == 1
        && X509_set_pubkey(certificate, key.get()) == 1
        && X509_sign(certificate, key.get(), EVP_sha256()) > 0
        && PEM_write_bio_X509(pem.get(), certificate) == 1
        && PEM_write_bio_PrivateKey(pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr)
            == 1;
    QByteArray text(isCreated ? qsizetype(BIO_ctrl_pending(pem.get())) : 0, '\0');
    if (!isCreated || BIO_read(pem.get(), text.data(), int(text.size())) != text.size())
        return fail(ErrorCode::System, {}, u"OpenSSL cannot create a TLS certificate"_s,
            u"give PostgreSQL a certificate of your own, and set ssl = on"_s);
    return text;
}

ChannelBindingSupport channelBindingSupportOf(const QByteArray &pem)
{
    const BioPointer input(BIO_new_mem_buf(pem.constData(), int(pem.size())), BIO_free);
    // Without a callback, OpenSSL would prompt for the passphrase of an encrypted block.
    const auto refusePassphrase = [](char *, int, int, void *) { return -1; };
    const CertificatePointer certificate(
        input ? PEM_read_bio_X509(input.get(), nullptr, refusePassphrase, nullptr) : nullptr,
        X509_free);
    if (!certificate)
        return ChannelBindingSupport::Always;
    int digest = NID_undef;
    X509_get_signature_info(certificate.get(), &digest, nullptr, nullptr, nullptr);
    if (digest == NID_undef)
        return ChannelBindingSupport::Never;
    return X509_get_signature_nid(certificate.get()) == NID_rsassaPss
        ? ChannelBindingSupport::SinceFebruary2023
        : ChannelBindingSupport::Always;
}

} // namespace clustd::drivers
