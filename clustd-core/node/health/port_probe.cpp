#include "node/health/port_probe.h"

#include "drivers/vip/vip_provisioning.h"
#include "node/health/address_probe.h"
#include "node/node_text.h"

#include <QCborArray>
#include <QNetworkInterface>
#include <QNetworkProxy>
#include <QTcpSocket>
#include <QTimer>

#include <chrono>
#include <map>
#include <memory>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// This allows for one lost SYN, which the kernel repeats after a second.
constexpr std::chrono::milliseconds kServiceConnectTimeout{1500};
/// These two limits keep the daemon from running out of file descriptors.
constexpr std::size_t kProbedEndpointsMax = 128;
constexpr qsizetype kPortRequestsMax = 2;

/// Returns those of @p endpoints that this machine should reach, under names such as
/// "[fd00::1]:80".
std::map<QString, drivers::ServicePort> selectEndpoints(
    const QList<drivers::ServicePort> &endpoints)
{
    const QList<QNetworkInterface> interfaces = QNetworkInterface::allInterfaces();
    std::map<QString, bool> isReachable;
    std::map<QString, drivers::ServicePort> selected;
    for (const drivers::ServicePort &endpoint : endpoints) {
        if (selected.size() == kProbedEndpointsMax)
            break;
        const QString &address = endpoint.address;
        if (!isReachable.contains(address))
            isReachable[address] = canProbe(QHostAddress(address), interfaces);
        const QString pattern = address.contains(u':') ? u"[%1]:%2"_s : u"%1:%2"_s;
        if (isReachable[address])
            selected[pattern.arg(address).arg(endpoint.number)] = endpoint;
    }
    return selected;
}

} // namespace

void PortProbe::handleRequest(
    const std::vector<drivers::DriverConfig> &configured, const serving::Reply &reply)
{
    if (m_requests.children().size() >= kPortRequestsMax)
        return refuse(reply, u"busy"_s, u"the ports are already being probed; try again"_s);
    QList<drivers::ServicePort> endpoints;
    for (const drivers::DriverConfig &driver : configured) {
        if (driver.runOn == drivers::RunOn::Master)
            endpoints += drivers::configuredTcpEndpoints(driver);
    }
    const auto selected = selectEndpoints(endpoints);
    const auto open = std::make_shared<QStringList>();
    auto *timer = new QTimer(&m_requests);
    timer->setSingleShot(true);
    timer->start(selected.empty() ? std::chrono::milliseconds(0) : kServiceConnectTimeout);
    for (const auto &entry : selected) {
        auto *socket = new QTcpSocket(timer);
        socket->setProxy(QNetworkProxy::NoProxy);
        QObject::connect(socket, &QTcpSocket::connected, timer,
            [timer, open, name = entry.first, count = std::ssize(selected)] {
                open->append(name);
                if (open->size() == count && timer->isActive())
                    timer->start(0);
            });
        socket->connectToHost(QHostAddress(entry.second.address), entry.second.number);
    }
    QObject::connect(
        timer, &QTimer::timeout, timer, [timer, open, selected, reply, count = endpoints.size()] {
            timer->deleteLater();
            QCborArray closed;
            for (const auto &entry : selected) {
                if (!open->contains(entry.first))
                    closed.append(entry.first);
            }
            open->sort();
            reply(QCborMap{{u"configured"_s, count}, {u"open"_s, QCborArray::fromStringList(*open)},
                {u"closed"_s, closed}});
        });
}

} // namespace clustd::node
