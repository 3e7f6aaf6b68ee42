#include "etcd/trouble.h"

#include "util/escaped_text.h"

#include <QJsonDocument>
#include <QNetworkReply>
#include <QSslCertificate>
#include <QSslConfiguration>

#include <openssl/x509v3.h>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

constexpr int kHttpBadRequest = 400;
constexpr int kHttpNotFound = 404;

bool lacksClientAuthKeyUsage(const QSslCertificate &certificate)
{
    auto *x509 = static_cast<X509 *>(certificate.handle());
    return x509 != nullptr && (X509_get_extended_key_usage(x509) & XKU_SSL_CLIENT) == 0;
}

/// Suggests a remedy for an error from etcd. Requests go through etcd's JSON gateway, which
/// forwards them to the etcd server as a gRPC client.
/// @param isPlainText true if the reply is not JSON, which means that the gateway rejected the
/// request without forwarding it
QString suggestRemedy(const Trouble &trouble, const QNetworkReply &reply, bool isPlainText)
{
    const int status = reply.attribute(QNetworkRequest::HttpStatusCodeAttribute).toInt();
    if (status == kHttpNotFound && isPlainText)
        return u"etcd's JSON interface is off: start etcd with --enable-grpc-gateway (in a "
               u"configuration file of etcd: 'enable-grpc-gateway: true')"_s;
    const QSslConfiguration tls = reply.sslConfiguration();
    if (status == kHttpBadRequest && isPlainText
        && !tls.localCertificate().subjectInfo(QSslCertificate::CommonName).isEmpty())
        return u"with authentication on, etcd's JSON interface refuses certificates with a common "
               u"name: use one without, or only a password"_s;
    switch (trouble.code) {
    case kUnavailable:
        return lacksClientAuthKeyUsage(tls.peerCertificate())
            ? u"etcd's certificate lacks the extended key usage 'clientAuth', which its JSON "
              u"interface needs: reissue it with serverAuth and clientAuth"_s
            : QString();
    case kResourceExhausted:
        if (trouble.what.contains(u"too many requests"))
            return u"etcd is overloaded: check its disk, its CPU and its other clients"_s;
        return u"free space: 'etcdctl compact', 'etcdctl defrag', then 'etcdctl alarm disarm'"_s;
    case kPermissionDenied:
        return u"let the user read and write below cluster.etcd.prefix ('etcdctl role "
               u"grant-permission')"_s;
    case kInvalidArgument:
    case kUnauthenticated:
        return u"check cluster.etcd.user and password_file"_s;
    default:
        return {};
    }
}

} // namespace

std::optional<Trouble> parseErrorResponse(const QJsonObject &answer)
{
    const QJsonValue error = answer[u"error"];
    const QJsonObject refusal = error.isObject() ? error.toObject() : answer;
    const int code = refusal[u"grpc_code"].toInt(refusal[u"code"].toInt());
    const QString what = refusal[u"message"].toString(error.toString());
    if (code == 0 && what.isEmpty() && !error.isObject())
        return std::nullopt;
    return Trouble{code, visible(what), {}};
}

std::optional<Trouble> troubleOf(const QNetworkReply &reply, const QByteArray &body)
{
    constexpr qsizetype kTextMax = 200;
    const QJsonDocument answer = QJsonDocument::fromJson(body);
    std::optional<Trouble> trouble = parseErrorResponse(answer.object());
    if (!trouble && reply.error() == QNetworkReply::NoError && answer.isObject())
        return std::nullopt;
    if (!trouble)
        trouble = Trouble{0, visible(QString::fromUtf8(body.left(kTextMax)).simplified()), {}};
    if (trouble->what.isEmpty())
        trouble->what = reply.errorString();
    trouble->remedy = suggestRemedy(*trouble, reply, !answer.isObject() && !body.isEmpty());
    return trouble;
}

} // namespace clustd::etcd
