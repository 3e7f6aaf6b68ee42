#include "runner/other_instances.h"

#include "config/config_loader.h"
#include "config/instance.h"
#include "control/verdict.h"
#include "own_software.h"
#include "runner/control_socket.h"

#include <QFileInfo>

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr auto kAvoidedInstancePollInterval = 2s;
constexpr auto kInstanceRescanInterval = 30s;
constexpr auto kInstanceQueryTimeout = 1s;
/// The maximum size of an answer from another instance. The limit protects this process, which runs
/// as root, from a daemon that was compromised over the network.
constexpr quint32 kInstanceAnswerBytesMax = 1024 * 1024;

} // namespace

OtherInstances::OtherInstances(
    runner::DaemonLine &line, const runner::ServicesHost &host, Worker &worker)
    : m_daemonConnection(line)
    , m_servicesHost(host)
    , m_worker(worker)
{
    m_scanTimer.setSingleShot(true);
    connect(&m_scanTimer, &QTimer::timeout, this, &OtherInstances::startInstanceScan);
}

void OtherInstances::follow(const config::Config &config)
{
    ++m_reloadCount;
    m_lastScan.ownConfigFilePath = config.file;
    m_lastScan.ownAntiAffinity = {config.cluster.avoid, config.cluster.failback.has_value()};
    m_lastScan.configDirectoryModifiedAt.reset();
    m_scanTimer.stop();
    m_clientsByInstance.clear();
    m_instancesThatAreMasterHere.clear();
    startInstanceScan();
}

void OtherInstances::tell()
{
    m_daemonConnection.say(m_lastReportedInstances);
}

void OtherInstances::startInstanceScan()
{
    QStringList connected;
    for (const auto &[name, client] : m_clientsByInstance) {
        if (client)
            connected += name;
    }
    m_worker.run(
        [before = m_lastScan, connected] {
            InstanceScan scan = before;
            scan.rescan(connected);
            return scan;
        },
        [this, reloads = m_reloadCount](const InstanceScan &scan) {
            if (reloads != m_reloadCount)
                return;
            m_lastScan = scan;
            m_scanTimer.start(scan.antiAffinityInstances.isEmpty() ? kInstanceRescanInterval
                                                                   : kAvoidedInstancePollInterval);
            for (const QString &name : scan.antiAffinityInstances)
                queryWhetherInstanceIsMaster(name);
            weigh();
        });
}

void OtherInstances::InstanceScan::rescan(const QStringList &connected)
{
    const QDateTime changed = QFileInfo(QFileInfo(ownConfigFilePath).path()).lastModified();
    if (std::exchange(configDirectoryModifiedAt, changed) != changed) {
        readAdvertisedUris();
        readAntiAffinityRules();
    }
    socketsToConnect.clear();
    for (const QString &name : std::as_const(antiAffinityInstances)) {
        if (connected.contains(name))
            continue;
        config::Config other;
        other.file = configFileOfInstance(name);
        if (const std::optional<ControlSocket::Running> running = ControlSocket::find(other))
            socketsToConnect[name] = running->uri;
    }
}

void OtherInstances::InstanceScan::readAdvertisedUris()
{
    const std::optional<config::Instance> self = config::Instance::ofFile(ownConfigFilePath);
    daemonUrisByInstanceName.clear();
    if (!self)
        return;
    for (const config::Instance &one : config::Instance::all()) {
        const QUrl uri = config::loadConfig(one.file()).asFarAsRead.server.remoteAddress;
        if (one != *self && !uri.isEmpty())
            daemonUrisByInstanceName.insert(one.name(), uri.toString());
    }
}

/// Determines which other clustd instances on this machine to avoid. Two instances that avoid each
/// other try to keep their masters on different machines. Reads `cluster.avoid` from this
/// instance's configuration, and recursively from that of each instance listed there.
void OtherInstances::InstanceScan::readAntiAffinityRules()
{
    const QString self = QFileInfo(ownConfigFilePath).completeBaseName();
    QMap<QString, config::AntiAffinitySettings> files{{self, ownAntiAffinity}};
    QStringList names = ownAntiAffinity.avoidedInstances;
    while (!names.isEmpty()) {
        const QString name = names.takeFirst();
        if (files.contains(name))
            continue;
        const config::Cluster cluster
            = config::loadConfig(configFileOfInstance(name)).asFarAsRead.cluster;
        files[name] = {cluster.avoid, cluster.failback.has_value()};
        names += cluster.avoid;
    }
    const config::AntiAffinity avoidance(self, files);
    antiAffinityInstances = avoidance.avoidedInstances();
    instancesToYieldTo = avoidance.instancesToYieldTo();
}

QString OtherInstances::InstanceScan::configFileOfInstance(const QString &name) const
{
    return QFileInfo(ownConfigFilePath).absolutePath() + u'/' + name + u".yml"_s;
}

void OtherInstances::queryWhetherInstanceIsMaster(const QString &name)
{
    std::unique_ptr<control::ControlClient> &client = m_clientsByInstance[name];
    if (!client) {
        if (!m_lastScan.socketsToConnect.contains(name)) {
            m_instancesThatAreMasterHere.remove(name);
            return;
        }
        control::ControlClient::Setup setup;
        setup.uris.push_back(m_lastScan.socketsToConnect.value(name));
        setup.software = ownSoftware();
        setup.hereMax = kInstanceAnswerBytesMax;
        client = std::make_unique<control::ControlClient>(std::move(setup));
        client->open();
    }
    const auto handleAnswer = [this, name](const control::ControlClient::Answer &answer) {
        const auto status = answer ? std::optional(control::statusFromCbor(*answer)) : std::nullopt;
        if (status && *status && control::isActiveMaster(**status))
            m_instancesThatAreMasterHere.insert(name);
        else
            m_instancesThatAreMasterHere.remove(name);
        // Drop the connection after a failed request; the next poll reconnects. Use deleteLater(),
        // because this code runs in the client's own callback.
        if (!answer)
            std::exchange(m_clientsByInstance[name], nullptr).release()->deleteLater();
        weigh();
    };
    client->request(u"get_cluster"_s, {}, kInstanceQueryTimeout, handleAnswer);
}

void OtherInstances::weigh()
{
    const QStringList &relevant = m_servicesHost.active() ? m_lastScan.instancesToYieldTo
                                                          : m_lastScan.antiAffinityInstances;
    const bool comesLast = std::any_of(relevant.begin(), relevant.end(),
        [this](const QString &name) { return m_instancesThatAreMasterHere.contains(name); });
    const runner::Instances now{m_lastScan.daemonUrisByInstanceName, comesLast};
    if (std::exchange(m_lastReportedInstances, now) != now)
        tell();
}

} // namespace clustd::daemon
