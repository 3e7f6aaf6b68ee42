#include "etcd/access.h"

#include <QSslCertificate>
#include <QSslKey>

#include <openssl/x509.h>

#include <algorithm>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

std::unexpected<Error> wrong(const QString &key, const QString &what)
{
    return fail(ErrorCode::Config, u"cluster.etcd."_s + key, what, u"use a file in PEM format"_s);
}

Result<QList<QSslCertificate>> certificatesIn(const QString &key, const QByteArray &pem)
{
    const QList<QSslCertificate> found = QSslCertificate::fromData(pem, QSsl::Pem);
    if (found.isEmpty())
        return wrong(key, u"the file contains no certificate"_s);
    return found;
}

Result<QSslKey> keyIn(const QByteArray &pem)
{
    for (const QSsl::KeyAlgorithm algorithm : {QSsl::Rsa, QSsl::Ec}) {
        QSslKey key(pem, algorithm);
        if (!key.isNull())
            return key;
    }
    return wrong(u"key_file"_s, u"the file contains no unencrypted RSA or EC key"_s);
}

bool isKeyOf(const QSslKey &key, const QSslCertificate &certificate)
{
    const QByteArray der = key.toDer();
    const auto *bytes = reinterpret_cast<const unsigned char *>(der.constData());
    EVP_PKEY *own = d2i_AutoPrivateKey(nullptr, &bytes, long(der.size()));
    const bool isIts = own != nullptr
        && X509_check_private_key(static_cast<const X509 *>(certificate.handle()), own) == 1;
    EVP_PKEY_free(own);
    return isIts;
}

Result<QSslConfiguration> tlsOf(const Access &access)
{
    QSslConfiguration tls = QSslConfiguration::defaultConfiguration();
    if (!access.authority.isEmpty()) {
        const auto authorities = certificatesIn(u"ca_file"_s, access.authority);
        if (!authorities)
            return fail(authorities.error());
        tls.setCaCertificates(*authorities);
    }
    if (!access.certificate.isEmpty()) {
        const auto chain = certificatesIn(u"cert_file"_s, access.certificate);
        if (!chain)
            return fail(chain.error());
        const Result<QSslKey> key = keyIn(access.key);
        if (!key)
            return fail(key.error());
        if (!isKeyOf(*key, chain->first()))
            return fail(ErrorCode::Config, u"cluster.etcd.key_file"_s,
                u"the key does not match the certificate in cert_file"_s,
                u"use a matching certificate and key"_s);
        tls.setLocalCertificateChain(*chain);
        tls.setPrivateKey(*key);
    }
    return tls;
}

} // namespace

Result<Credentials> credentialsOf(const Access &access)
{
    Credentials credentials;
    credentials.endpoints = access.endpoints;
    credentials.user = access.user;
    credentials.password = QString::fromUtf8(access.password);
    const bool isEncrypted = std::any_of(access.endpoints.begin(), access.endpoints.end(),
        [](const QUrl &url) { return url.scheme() == u"https"; });
    if (isEncrypted) {
        const Result<QSslConfiguration> tls = tlsOf(access);
        if (!tls)
            return fail(tls.error());
        credentials.tls = *tls;
    }
    return credentials;
}

} // namespace clustd::etcd
