#include "drivers/postgresql/config/server_certificate.h"

#include <QHostAddress>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

using BioPointer = std::unique_ptr<BIO, decltype(&BIO_free)>;
using CertificatePointer = std::unique_ptr<X509, decltype(&X509_free)>;

struct ChainDeleter
{
    void operator()(STACK_OF(X509) * chain) const { sk_X509_pop_free(chain, X509_free); }
};
using ChainPointer = std::unique_ptr<STACK_OF(X509), ChainDeleter>;

/// Without this callback, OpenSSL would prompt for the passphrase of an encrypted block.
int refusePassphrase(char * /*buffer*/, int /*size*/, int /*isWriting*/, void * /*context*/)
{
    return -1;
}

ChainPointer readCertificates(const QByteArray &pem)
{
    const BioPointer input(BIO_new_mem_buf(pem.constData(), int(pem.size())), BIO_free);
    ChainPointer chain(sk_X509_new_null());
    while (X509 *next
        = input ? PEM_read_bio_X509(input.get(), nullptr, refusePassphrase, nullptr) : nullptr) {
        if (sk_X509_push(chain.get(), next) <= 0)
            X509_free(next);
    }
    ERR_clear_error(); // The end of the text counts as an error.
    return chain;
}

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
    const ChainPointer chain = readCertificates(pem);
    X509 *certificate = sk_X509_value(chain.get(), 0);
    if (certificate == nullptr)
        return ChannelBindingSupport::Always;
    int digest = NID_undef;
    X509_get_signature_info(certificate, &digest, nullptr, nullptr, nullptr);
    if (digest == NID_undef)
        return ChannelBindingSupport::Never;
    return X509_get_signature_nid(certificate) == NID_rsassaPss
        ? ChannelBindingSupport::SinceFebruary2023
        : ChannelBindingSupport::Always;
}

bool isKeyOfCertificate(const QByteArray &keyPem, const QByteArray &certificatePem)
{
    const ChainPointer chain = readCertificates(certificatePem);
    X509 *certificate = sk_X509_value(chain.get(), 0);
    const BioPointer input(BIO_new_mem_buf(keyPem.constData(), int(keyPem.size())), BIO_free);
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
        input ? PEM_read_bio_PrivateKey(input.get(), nullptr, refusePassphrase, nullptr) : nullptr,
        EVP_PKEY_free);
    const bool matches = certificate != nullptr
        && (key ? X509_check_private_key(certificate, key.get()) == 1
                : keyPem.contains("ENCRYPTED"));
    ERR_clear_error();
    return matches;
}

QString findVerificationFailure(const QByteArray &pem, const CertificateTrust &trust)
{
    const ChainPointer chain = readCertificates(pem);
    X509 *certificate = sk_X509_value(chain.get(), 0);
    if (certificate == nullptr)
        return {};
    const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store(
        X509_STORE_new(), X509_STORE_free);
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> context(
        X509_STORE_CTX_new(), X509_STORE_CTX_free);
    if (!store || !context
        || X509_STORE_CTX_init(context.get(), store.get(), certificate, chain.get()) != 1
        || X509_STORE_CTX_set_default(context.get(), "ssl_server") != 1
        || (!trust.authorities && X509_STORE_set_default_paths(store.get()) != 1))
        return u"OpenSSL cannot verify certificates"_s;
    const ChainPointer authorities = readCertificates(trust.authorities.value_or(QByteArray()));
    for (int i = 0; i < sk_X509_num(authorities.get()); ++i)
        X509_STORE_add_cert(store.get(), sk_X509_value(authorities.get(), i));
    if (X509_verify_cert(context.get()) != 1)
        return QString::fromLatin1(
            X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get())));
    // Like libpq, this also accepts an address that is written as a DNS name or as the common name.
    const QByteArray host = trust.host.toUtf8();
    const unsigned flags
        = QHostAddress(trust.host).isNull() ? 0 : X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT;
    const bool hasHost = host.isEmpty() || X509_check_ip_asc(certificate, host.constData(), 0) == 1
        || X509_check_host(certificate, host.constData(), 0, flags, nullptr) == 1;
    return hasHost ? QString() : u"it was not issued for "_s + trust.host;
}

} // namespace clustd::drivers
