#pragma once

#include "util/result.h"

#include <QList>
#include <QSslConfiguration>
#include <QString>
#include <QUrl>

namespace clustd::etcd {

/// Where etcd is and who asks, as the configuration says it: `cluster.etcd`, with what its files
/// hold.
struct Access
{
    QList<QUrl> endpoints; ///< http or https, without a path
    QByteArray authority; ///< PEM; empty: the system's
    QByteArray certificate; ///< Of this client, PEM; empty: none
    QByteArray key; ///< The client's key, PEM, RSA or EC
    QString user; ///< Empty: none
    QByteArray password;
};

/// The same, understood.
struct Credentials
{
    QList<QUrl> endpoints;
    QSslConfiguration tls;
    QString user;
    QString password;
};

/// Thread: any. Errors: Config, naming the key of the configuration.
[[nodiscard]] Result<Credentials> credentialsOf(const Access &access);

} // namespace clustd::etcd
