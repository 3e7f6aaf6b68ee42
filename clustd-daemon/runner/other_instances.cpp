#include "runner/other_instances.h"

#include "commands/control_session.h"
#include "config/config_loader.h"
#include "config/instance.h"
#include "control/verdict.h"
#include "runner/control_socket.h"

#include <QFileInfo>

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr auto kAskAvoidedEvery = 2s;
constexpr auto kListEvery = 30s;
constexpr auto kAskFor = 1s;
/// This process is root, and strangers speak with that daemon.
constexpr quint32 kAnswerMost = 1024 * 1024;

} // namespace

OtherInstances::OtherInstances(
    const KeptConfig &kept, runner::DaemonLine &line, const runner::ServicesHost &host)
    : m_kept(kept)
    , m_line(line)
    , m_host(host)
{
    connect(&m_look, &QTimer::timeout, this, &OtherInstances::look);
    follow();
}

void OtherInstances::follow()
{
    const config::Config config = m_kept.latest().asFarAsRead;
    m_file = config.file;
    m_own = {config.cluster.avoid, config.cluster.failback.has_value()};
    m_listedAt = {};
    m_clients.clear();
    m_masterOf.clear();
    look();
}

void OtherInstances::tell()
{
    m_line.say(m_told);
}

void OtherInstances::look()
{
    const QDateTime changed = QFileInfo(QFileInfo(m_file).path()).lastModified();
    if (std::exchange(m_listedAt, changed) != changed) {
        list();
        readAvoidance();
        m_look.start(m_avoided.isEmpty() ? kListEvery : kAskAvoidedEvery);
    }
    for (const QString &name : std::as_const(m_avoided))
        ask(name);
    weigh();
}

void OtherInstances::list()
{
    const std::optional<config::Instance> own = config::Instance::ofFile(m_file);
    m_addresses.clear();
    if (!own)
        return;
    for (const config::Instance &one : config::Instance::all()) {
        const QUrl uri = config::loadConfig(one.file()).asFarAsRead.server.remoteAddress;
        if (one != *own && !uri.isEmpty())
            m_addresses.insert(one.name(), uri.toString());
    }
}

/// With the files of all that are avoided, and of those that these avoid.
void OtherInstances::readAvoidance()
{
    const QString own = QFileInfo(m_file).completeBaseName();
    QMap<QString, config::AvoidingFile> files{{own, m_own}};
    QStringList names = m_own.avoid;
    while (!names.isEmpty()) {
        const QString name = names.takeFirst();
        if (files.contains(name))
            continue;
        const config::Cluster cluster = config::loadConfig(fileOf(name)).asFarAsRead.cluster;
        files[name] = {cluster.avoid, cluster.failback.has_value()};
        names += cluster.avoid;
    }
    const config::AntiAffinity avoidance(own, files);
    m_avoided = avoidance.apartFrom();
    m_stronger = avoidance.givesWayTo();
}

QString OtherInstances::fileOf(const QString &name) const
{
    return QFileInfo(m_file).absolutePath() + u'/' + name + u".yml"_s;
}

void OtherInstances::ask(const QString &name)
{
    std::unique_ptr<control::ControlClient> &client = m_clients[name];
    if (!client) {
        config::Config other;
        other.file = fileOf(name);
        const std::optional<ControlSocket::Running> running = ControlSocket::find(other);
        if (!running) {
            m_masterOf.remove(name);
            return;
        }
        control::ControlClient::Setup setup;
        setup.uris.push_back(running->uri);
        setup.software = ownSoftware();
        setup.hereMax = kAnswerMost;
        client = std::make_unique<control::ControlClient>(std::move(setup));
        client->open();
    }
    const auto learn = [this, name](const control::ControlClient::Answer &answer) {
        const auto status = answer ? std::optional(control::statusFromCbor(*answer)) : std::nullopt;
        if (status && *status && control::isActiveMaster(**status))
            m_masterOf.insert(name);
        else
            m_masterOf.remove(name);
        if (!answer) // It is looked for again; this call is its own.
            std::exchange(m_clients[name], nullptr).release()->deleteLater();
        weigh();
    };
    client->request(u"get_cluster"_s, {}, kAskFor, learn);
}

void OtherInstances::weigh()
{
    const QStringList &counting = m_host.active() ? m_stronger : m_avoided;
    const bool comesLast = std::any_of(counting.begin(), counting.end(),
        [this](const QString &name) { return m_masterOf.contains(name); });
    const runner::Instances now{m_addresses, comesLast};
    if (std::exchange(m_told, now) != now)
        tell();
}

} // namespace clustd::daemon
