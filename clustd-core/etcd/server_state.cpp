#include "etcd/server_state.h"

#include <QNetworkReply>
#include <QSslConfiguration>

#include <memory>

using namespace Qt::Literals::StringLiterals;

namespace clustd::etcd {
namespace {

constexpr qsizetype kMetricsBytesMax = qsizetype{4} * 1024 * 1024;

struct MetricsPoll
{
    qsizetype pendingReplyCount = 0;
    std::vector<ServerState> serverStates;
};

double usedQuotaFraction(const Fill &fill)
{
    return double(fill.used) / double(fill.quota);
}

} // namespace

void lookAtServers(
    Servers &servers, const std::function<void(const std::vector<ServerState> &)> &done)
{
    const auto metricsPoll = std::make_shared<MetricsPoll>();
    metricsPoll->pendingReplyCount = servers.count();
    for (qsizetype server = 0; server < servers.count(); ++server) {
        metricsPoll->serverStates.push_back({servers.nameOf(server), {}, QSslCertificate()});
        QNetworkReply *reply = servers.read(server, u"/metrics"_s);
        reply->setParent(&servers);
        QObject::connect(
            reply, &QNetworkReply::finished, &servers, [reply, metricsPoll, done, server] {
                reply->deleteLater();
                ServerState &state = metricsPoll->serverStates[std::size_t(server)];
                state.certificate = reply->sslConfiguration().peerCertificate();
                if (reply->error() == QNetworkReply::NoError)
                    state.fill = fillOf(reply->read(kMetricsBytesMax));
                if (--metricsPoll->pendingReplyCount == 0)
                    done(metricsPoll->serverStates);
            });
    }
}

const ServerState *fullestOf(const std::vector<ServerState> &servers)
{
    const ServerState *fullest = nullptr;
    for (const ServerState &one : servers) {
        if (one.fill
            && (fullest == nullptr
                || usedQuotaFraction(*one.fill) > usedQuotaFraction(*fullest->fill)))
            fullest = &one;
    }
    return fullest;
}

} // namespace clustd::etcd
