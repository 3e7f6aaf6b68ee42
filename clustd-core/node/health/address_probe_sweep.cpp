// The part of AddressProbe that finds out whether a silent virtual IP is silent on all ports.

#include "drivers/contract/driver_type.h"
#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/vip/vip_provisioning.h"
#include "node/health/address_probe.h"

#include <QNetworkProxy>
#include <QTcpSocket>

#include <set>
#include <utility>

namespace clustd::node {

namespace {

/// This allows for one lost SYN, which the kernel repeats after a second.
constexpr std::chrono::milliseconds kSweepTimeout{1500};
/// This limit keeps the daemon from running out of file descriptors.
constexpr std::size_t kSweepSocketsMax = 64;

/// Returns the TCP ports that clients are known to use at @p address.
std::set<quint16> servicePortsAt(
    const QString &address, const std::vector<drivers::DriverConfig> &configured)
{
    std::set<quint16> ports;
    for (const drivers::DriverConfig &driver : configured) {
        if (driver.type->name() == u"postgresql")
            ports.insert(driver.own.as<drivers::PostgresqlSettings>().port);
        const QList<drivers::ServicePort> endpoints = drivers::configuredTcpEndpoints(driver);
        for (const drivers::ServicePort &endpoint : endpoints) {
            if (endpoint.address == address)
                ports.insert(endpoint.number);
        }
    }
    return ports;
}

} // namespace

void AddressProbe::selectMeasuredAddresses()
{
    QStringList addresses;
    for (const Target &target : m_targetsToProbe)
        addresses << target.address.toString();
    m_health.setProbed(m_probedTerm, addresses);
}

void AddressProbe::updateHealth()
{
    selectMeasuredAddresses();
    QStringList configured;
    for (const Target &target : m_configuredTargets)
        configured << target.address.toString();
    QStringList proven;
    for (const auto &[id, peer] : m_peers.all()) {
        if (peer.detail.addresses && m_peers.isUp(id))
            proven += peer.detail.addresses->proven;
    }
    m_health.updateProven(proven, configured);
    sweepSilentAddresses();
    const AddressReport before
        = std::exchange(m_addressReport, m_health.report(m_self.clock.now()));
    if (before != m_addressReport)
        Q_EMIT resultChanged();
}

void AddressProbe::sweepSilentAddresses()
{
    const Instant now = m_self.clock.now();
    std::size_t socketCount = 0;
    for (const Target &target : m_targetsToProbe) {
        const QString address = target.address.toString();
        // The schedule stays with the first silent address, so only sweeps reach the others.
        if (m_schedule.unansweredSince())
            m_health.recordAttempt(address, now);
        if (socketCount >= kSweepSocketsMax || !m_health.needsSweep(address, now))
            continue;
        m_health.recordSweep(address);
        std::set<quint16> ports = servicePortsAt(address, m_self.config.drivers);
        ports.insert(m_masterPort);
        socketCount += ports.size();
        for (const quint16 port : ports) {
            auto *socket = new QTcpSocket(this);
            socket->setProxy(QNetworkProxy::NoProxy);
            QTimer::singleShot(kSweepTimeout, socket, &QObject::deleteLater);
            connect(socket, &QTcpSocket::connected, this, [this, socket, address] {
                m_health.recordAnswer(address);
                socket->deleteLater();
            });
            connect(socket, &QTcpSocket::errorOccurred, this,
                [this, address](QAbstractSocket::SocketError error) {
                    if (error == QAbstractSocket::ConnectionRefusedError)
                        m_health.recordAnswer(address);
                });
            socket->connectToHost(target.address, port);
        }
    }
}

} // namespace clustd::node
