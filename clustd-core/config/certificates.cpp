#include "config/certificates.h"

#include "util/expiry.h"

#include <QFile>
#include <QSslCertificate>

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;
using Holds = yaml::RenewedFile::Holds;

QList<yaml::Finding> endingCertificates(const QList<yaml::RenewedFile> &files, const QDateTime &now)
{
    constexpr qint64 kBytesMax = qint64{2} * 1024 * 1024;
    QList<yaml::Finding> found;
    for (const yaml::RenewedFile &renewed : files) {
        QFile file(renewed.path);
        if (renewed.holds == Holds::Secret || !file.open(QIODevice::ReadOnly))
            continue;
        const QList<QSslCertificate> all = QSslCertificate::fromData(file.read(kBytesMax));
        const auto lastToExpire = std::max_element(
            all.begin(), all.end(), [](const QSslCertificate &a, const QSslCertificate &b) {
                return a.expiryDate() < b.expiryDate();
            });
        if (lastToExpire == all.end())
            continue;
        const QSslCertificate &certificate
            = renewed.holds == Holds::Certificate ? all.first() : *lastToExpire;
        if (endsSoon(certificate.effectiveDate(), certificate.expiryDate(), now))
            found.append({0, renewed.key,
                u"the certificate in %1 %2"_s.arg(
                    renewed.path, expiryText(certificate.expiryDate(), now)),
                u"replace the certificate file and keep the same path; no restart needed"_s});
    }
    return found;
}

} // namespace clustd::config
