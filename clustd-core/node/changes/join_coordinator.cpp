#include "node/changes/join_coordinator.h"

#include "node/node_text.h"
#include "util/log_categories.h"

#include <QCborArray>
#include <QTcpSocket>
#include <QTimer>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// The largest configuration that is sent to a joining host. It is far below the largest message
/// that a client accepts.
constexpr qsizetype kConfigBytesMax = 256 * 1024;
constexpr qsizetype kAdmissionLengthMax = 512;
constexpr qsizetype kForwardedAdmissionsMax = 1024;
constexpr std::chrono::milliseconds kPortProbeTimeout{1500};
const QString kTokenUsedMessage
    = u"this join token was already used or has expired; run 'clustd invite' on a machine of the cluster for a new one"_s;

/// Returns an error message if a machine named @p id is already running. Otherwise returns an empty
/// string. Duplicate names occur when a host has been cloned.
QString duplicateNameError(const QString &id, const control::ClusterStatus &cluster)
{
    for (const control::NodeRow &row : cluster.nodes) {
        if (row.id.compare(id, Qt::CaseInsensitive) == 0
            && (row.link == u"self" || row.link == u"up"))
            return u"%1 is already running at %2; if this is another host, give it its own name "
                   "(hostnamectl set-hostname NAME), else stop clustd there; then join again"_s.arg(
                       id, row.uri);
    }
    return {};
}

} // namespace

JoinCoordinator::JoinCoordinator(const OwnMachine &self, const mesh::Mesh &mesh, EventLog &events,
    MembershipApprovals &approvals, const Setup &setup)
    : m_self(self)
    , m_mesh(mesh)
    , m_events(events)
    , m_approvals(approvals)
    , m_prepareJoinConfigCallback(setup.handout)
    , m_forwardAdmissionToRunner(setup.admit)
{
}

bool JoinCoordinator::isInvited(const std::string &name) const
{
    return m_joinTokens.find(name, m_self.clock.now()) != nullptr;
}

void JoinCoordinator::handleInviteRequest(
    const serving::Invited &invited, const serving::Asker &asker, const serving::Reply &reply)
{
    std::vector<std::string> names;
    for (const QString &name : invited.names)
        names.push_back(name.toStdString());
    const Instant now = m_self.clock.now();
    serving::Invitations::Invitation invitation{
        now + std::chrono::milliseconds(invited.forMs), invited.isOpen};
    for (const QString &id : invited.replaces)
        invitation.replaces.push_back(id.toLower().toStdString());
    if (!m_joinTokens.add(names, invitation, now))
        return refuse(reply, u"busy"_s,
            u"more than %1 join tokens would be valid at the same time"_s.arg(
                serving::Invitations::kOpenMax));
    reply(QCborMap{{u"by"_s, asker}, {u"names"_s, QCborArray::fromStringList(invited.names)}});
}

bool JoinCoordinator::isJoinTokenUsable(
    const QString &invitation, const serving::Joiner &joiner) const
{
    const auto *invited = m_joinTokens.find(invitation.toStdString(), m_self.clock.now());
    return invited != nullptr
        && (invited->user.empty() || invited->user == joiner.nonce.toStdString());
}

QString JoinCoordinator::joinerAddress(const QString &invitation) const
{
    QString address;
    for (const mesh::ClientInfo &client : m_mesh.clients()) {
        if (client.role == crypto::PeerRole::Joiner && client.name == invitation)
            address = client.address;
    }
    return address;
}

void JoinCoordinator::handleJoinRequest(const QString &invitation, const serving::Joiner &joiner,
    const control::ClusterStatus &cluster, const serving::Reply &reply)
{
    if (!m_prepareJoinConfigCallback || !isJoinTokenUsable(invitation, joiner))
        return acceptOrRefuseJoin(invitation, joiner, cluster, {}, reply);
    m_prepareJoinConfigCallback({joiner.id, joiner.host, joiner.addresses}, joiner.nonce,
        [=, this](const JoinConfig &handout) {
            acceptOrRefuseJoin(invitation, joiner, cluster, handout, reply);
        });
}

void JoinCoordinator::acceptOrRefuseJoin(const QString &invitation, const serving::Joiner &joiner,
    const control::ClusterStatus &cluster, const JoinConfig &handout, const serving::Reply &reply)
{
    if (!isJoinTokenUsable(invitation, joiner))
        return refuse(reply, u"forbidden"_s, kTokenUsedMessage);
    const auto *invited = m_joinTokens.find(invitation.toStdString(), m_self.clock.now());
    const bool isOpen = invited->isForUnlisted && !joiner.name.isEmpty();
    QString why = configRefusalReason(handout.loadedConfig, isOpen);
    const QString id
        = isOpen || !why.isEmpty() ? joiner.name : text(handout.loadedConfig.config->cluster.id);
    if (why.isEmpty())
        why = duplicateNameError(id, cluster);
    const QStringList addresses
        = QStringList{QUrl(u"//"_s + joinerAddress(invitation)).host()} + joiner.addresses;
    const bool mayReplace = std::ranges::count(invited->replaces, id.toLower().toStdString()) > 0;
    if (why.isEmpty() && isOpen && !mayReplace)
        why = m_approvals.nameConflictError(id, addresses);
    if (!why.isEmpty())
        return refuse(reply, u"refused"_s, why);
    const QCborMap data{{u"config"_s, QString::fromUtf8(handout.loadedConfig.yaml)},
        {u"open"_s, isOpen}, {u"seen_address"_s, addresses.first()},
        {u"admissions"_s, QCborArray::fromStringList(handout.signedAdmissions)},
        {u"seal"_s, QString::fromLatin1(handout.joinKeyMac)},
        {u"has_master"_s, cluster.master.has_value()}, {u"reserves_role"_s, true},
        {u"cluster"_s, qint64(m_approvals.clusterNumber())}};
    if (!isOpen || m_approvals.isMachineConfigured(id))
        return sendConfig(invitation, joiner, id, data, reply);
    // Ask the master to approve the join, because only the master knows which other hosts are
    // joining and under which names (rule J3).
    m_approvals.requestApprovalWithRetries(
        {serving::ApprovalRequest::Command::Join, id, false, addresses, joiner.isWitness},
        [=, this](const auto &answer) {
            if (answer || answer.error().code == u"unsupported")
                sendConfig(invitation, joiner, id, data, reply);
            else if (answer.error().code == u"refused")
                reply(answer);
            else
                refuse(reply, u"refused"_s,
                    u"a new machine can join only while there is a master; see 'clustd status' on "
                    u"%1"_s.arg(m_self.id()));
        });
}

void JoinCoordinator::sendConfig(const QString &invitation, const serving::Joiner &joiner,
    const QString &id, const QCborMap &data, const serving::Reply &reply)
{
    if (!isJoinTokenUsable(invitation, joiner))
        return refuse(reply, u"forbidden"_s, kTokenUsedMessage);
    const std::string name = invitation.toStdString();
    const bool isFirst = m_joinTokens.find(name, m_self.clock.now())->user.empty();
    // Bind the join token to this host. The host can then retry if the reply is lost, but no other
    // host can use the token.
    m_joinTokens.bind(name, joiner.nonce.toStdString());
    const QString address = joinerAddress(invitation);
    if (isFirst) {
        qCInfo(lcCluster).noquote()
            << id << "joins from" << address << "with a join token -> sending it the configuration";
        m_events.record(EventKind::Joined, {{u"peer"_s, id}, {u"address"_s, address}});
    }
    // Probe only the source of the request, so that a join token cannot be used to scan other
    // hosts.
    probePortsAndReply(data.value(u"seen_address"_s).toString(), joiner.ports, data, reply);
}

void JoinCoordinator::probePortsAndReply(const QString &host, const QList<quint16> &ports,
    const QCborMap &data, const serving::Reply &reply)
{
    if (ports.isEmpty())
        return reply(data);
    auto *timer = new QTimer(&m_portProbeOwner);
    const auto closed = std::make_shared<QList<quint16>>(ports);
    for (const quint16 port : ports) {
        auto *socket = new QTcpSocket(timer);
        QObject::connect(socket, &QTcpSocket::connected, timer, [timer, closed, port] {
            closed->removeAll(port);
            if (closed->isEmpty())
                timer->start(0);
        });
        socket->connectToHost(QHostAddress(host), port);
    }
    QObject::connect(timer, &QTimer::timeout, timer, [timer, closed, data = data, reply]() mutable {
        timer->deleteLater();
        QCborArray numbers;
        for (const quint16 port : std::as_const(*closed))
            numbers += port;
        data[u"closed"_s] = numbers;
        reply(data);
    });
    timer->setSingleShot(true);
    timer->start(kPortProbeTimeout);
}

QString JoinCoordinator::configRefusalReason(const config::Loaded &loaded, bool mayBeUnlisted) const
{
    if (loaded.yaml.isEmpty() || loaded.yaml.size() > kConfigBytesMax)
        return loaded.yaml.isEmpty()
            ? u"%1 has no configuration to send; copy the file by hand"_s.arg(m_self.id())
            : u"the configuration of %1 is too large to send; copy it by hand"_s.arg(m_self.id());
    if (mayBeUnlisted)
        return {};
    if (loaded.asFarAsRead.cluster.isUnlisted)
        return u"this token is for a machine listed in cluster.machines, and %1 is not listed; "
               u"'clustd invite --new' prints a join command for any machine. A listed "
               u"machine behind NAT needs its host name as the id of its entry"_s.arg(
                   loaded.host.text());
    return loaded.config ? QString() : loaded.findings.faults.first().text(loaded.file);
}

bool JoinCoordinator::setAdmissions(const QStringList &lines, bool hasKey)
{
    if (std::exchange(m_hasJoinKey, hasKey) != hasKey)
        m_forwardedAdmissions.clear();
    return std::exchange(m_admissions, lines) != lines;
}

void JoinCoordinator::hear(const QCborMap &detail)
{
    const QCborArray lines
        = m_forwardAdmissionToRunner ? detail.value(u"admissions"_s).toArray() : QCborArray();
    // Each admission is forwarded to the runner once, and remembered in this set. A full set blocks
    // new admissions, so clear it. Forged admissions can fill the set, because the daemon cannot
    // verify them. Clear it at most once a minute, so that they cannot flood the runner.
    if (m_forwardedAdmissions.size() >= kForwardedAdmissionsMax
        && m_self.clock.now() >= m_nextAdmissionPurgeAt) {
        m_forwardedAdmissions.clear();
        m_nextAdmissionPurgeAt = m_self.clock.now() + std::chrono::minutes(1);
    }
    for (const auto value : lines) {
        const QString line = value.toString();
        if (line.size() > kAdmissionLengthMax || m_admissions.contains(line)
            || m_forwardedAdmissions.contains(line)
            || m_forwardedAdmissions.size() >= kForwardedAdmissionsMax)
            continue;
        m_forwardedAdmissions += line;
        m_forwardAdmissionToRunner(line);
    }
}

void JoinCoordinator::tell(const election::View &view, Alarms &alarms) const
{
    const bool isSingle = m_hasJoinKey && view.set && view.set->size() == 1
        && view.set->contains(m_self.nodeId())
        && m_self.config.cluster.election == config::ElectionMode::Quorum;
    const std::size_t others = m_self.config.cluster.machines.size();
    const QString remedy = others > 1
        ? u"start the other machines; 'clustd invite' prints join commands for those that have "
          u"not joined"_s
        : others == 1
        ? u"add a third machine with 'clustd invite'; it may be a small host ('join --witness')"_s
        : u"add two machines with 'clustd invite'; one may be a small host ('join --witness')"_s;
    alarms.set(isSingle, u"single-voter"_s, m_self.id(),
        {u"if this machine fails, no other can take over yet"_s, remedy});
}

} // namespace clustd::node
