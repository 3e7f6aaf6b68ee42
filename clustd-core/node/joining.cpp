#include "node/joining.h"

#include "node/node_text.h"
#include "util/log_categories.h"

#include <QCborArray>

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Far below what a client takes in one message.
constexpr qsizetype kConfigBytesMax = 256 * 1024;

} // namespace

Joining::Joining(
    const OwnMachine &self, const mesh::Mesh &mesh, EventLog &events, ConfigFor configFor)
    : m_self(self)
    , m_mesh(mesh)
    , m_events(events)
    , m_configFor(std::move(configFor))
{
}

bool Joining::isInvited(const std::string &name) const
{
    return m_invitations.isOpen(name, m_self.clock.now());
}

void Joining::invite(const QStringList &names, std::int64_t forMs, const serving::Asker &asker,
    const serving::Reply &reply)
{
    std::vector<std::string> invited;
    for (const QString &name : names)
        invited.push_back(name.toStdString());
    const Instant now = m_self.clock.now();
    if (!m_invitations.add(invited, now + std::chrono::milliseconds(forMs), now))
        return refuse(reply, u"busy"_s,
            u"more than %1 join tokens would be valid at the same time"_s.arg(
                serving::Invitations::kOpenMax));
    reply(QCborMap{{u"by"_s, asker}, {u"names"_s, QCborArray::fromStringList(names)}});
}

void Joining::join(const QString &invitation, const serving::Joiner &joiner,
    const std::vector<control::NodeRow> &machines, const serving::Reply &reply)
{
    const std::string name = invitation.toStdString();
    if (!isInvited(name))
        return refuse(reply, u"forbidden"_s, u"this join token was already used or has expired"_s);
    const config::Loaded loaded
        = m_configFor ? m_configFor({joiner.id, joiner.host, joiner.addresses}) : config::Loaded();
    if (const QString why = refusal(loaded, machines); !why.isEmpty())
        return refuse(reply, u"refused"_s, why);
    // From here on nobody else gets it by this name, whether the answer arrives or not.
    static_cast<void>(m_invitations.take(name, m_self.clock.now()));
    QString address;
    for (const mesh::ClientInfo &client : m_mesh.clients()) {
        if (client.role == crypto::PeerRole::Joiner && client.name == invitation)
            address = client.address;
    }
    const QString id = text(loaded.config->cluster.id);
    qCInfo(lcCluster).noquote() << id << "joins from" << address
                                << "with an invitation -> it gets the configuration";
    m_events.record(EventKind::Joined, {{u"peer"_s, id}, {u"address"_s, address}});
    reply(QCborMap{{u"config"_s, QString::fromUtf8(loaded.yaml)}});
}

QString Joining::refusal(
    const config::Loaded &loaded, const std::vector<control::NodeRow> &machines) const
{
    if (loaded.yaml.isEmpty() || loaded.yaml.size() > kConfigBytesMax)
        return loaded.yaml.isEmpty()
            ? u"%1 has no configuration to hand out; copy its file"_s.arg(m_self.id())
            : u"the configuration of %1 is too large to hand out; copy its file"_s.arg(m_self.id());
    if (loaded.asFarAsRead.cluster.isUnlisted)
        return u"cluster.machines does not list the machine that joins (%1); add it there, copy "
               u"the "
               "file to the others, run 'clustd reload' on each, then join again"_s.arg(
                   loaded.host.text());
    if (!loaded.config)
        return loaded.findings.faults.first().text(loaded.file);
    // Hosts that were cloned have the same name.
    const QString id = text(loaded.config->cluster.id);
    for (const control::NodeRow &row : machines) {
        if (row.id == id && (row.link == u"self" || row.link == u"up"))
            return u"%1 is already running at %2; if this is another host, give it its own name "
                   "(hostnamectl set-hostname NAME), else stop clustd there; then join again"_s.arg(
                       id, row.uri);
    }
    return {};
}

} // namespace clustd::node
