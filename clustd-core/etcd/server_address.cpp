#include "etcd/server_address.h"

#include "util/host_lookup.h"

#include <QNetworkReply>

#include <algorithm>
#include <utility>

namespace clustd::etcd {

ServerAddress::ServerAddress(QString host, QObject *parent)
    : QObject(parent)
    , m_host(std::move(host))
{
    lookUp();
}

void ServerAddress::lookUp()
{
    if (!QHostAddress(m_host).isNull())
        return;
    lookUpHost(m_host, LastAddresses::WithoutThread, this, [this](const QHostInfo &host) {
        QList<QHostAddress> found = host.addresses();
        if (found.isEmpty() || std::ranges::is_permutation(found, m_addresses))
            return;
        // An IPv6 address is more often unreachable without an error.
        std::ranges::stable_sort(found, {}, &QHostAddress::protocol);
        const auto inUse = std::ranges::find(found, m_addresses.value(0));
        std::rotate(found.begin(), inUse, found.end());
        m_addresses = found;
    });
}

QNetworkRequest ServerAddress::direct(QNetworkRequest request, qsizetype index)
{
    lookUp();
    if (index >= count())
        return request;
    QUrl url = request.url();
    request.setRawHeader("Host", url.authority(QUrl::FullyEncoded).toLatin1());
    request.setPeerVerifyName(url.host());
    url.setHost(m_addresses[index].toString());
    request.setUrl(url);
    return request;
}

QNetworkReply *ServerAddress::watch(QNetworkReply *reply, qsizetype index)
{
    if (count() < 2)
        return reply;
    const auto moveTo = [this, tried = m_addresses.value(index)](bool isFirst) {
        if (m_addresses.removeOne(tried))
            m_addresses.insert(isFirst ? 0 : count(), tried);
    };
    const auto hung = connect(reply, &QObject::destroyed, this, [moveTo] { moveTo(false); });
    connect(reply, &QNetworkReply::finished, this, [hung] { disconnect(hung); });
    connect(reply, &QNetworkReply::requestSent, this, [hung, moveTo] {
        disconnect(hung);
        moveTo(true);
    });
    return reply;
}

} // namespace clustd::etcd
