// Which entry of cluster.machines is this machine, where the file lists them all.

#include "config/sections.h"

#include <QHostAddress>

#include <algorithm>

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;
constexpr std::uint16_t kUsualPort = 3001;
using Places = std::vector<std::size_t>; ///< In the list

/// Host names are the same in capitals and small letters.
bool isSame(const std::optional<NodeId> &one, const NodeId &other)
{
    return one
        && QString::fromStdString(one->value())
               .compare(QString::fromStdString(other.value()), Qt::CaseInsensitive)
        == 0;
}

class Search
{
public:
    Search(const std::vector<Listed> &listed, const Host &host, const Section &cluster,
        Config &config, Reading &reading)
        : m_listed(listed)
        , m_host(host)
        , m_cluster(cluster)
        , m_config(config)
        , m_reading(reading)
    {
    }

    /// By the address that the file gives as this machine's own.
    [[nodiscard]] std::optional<std::size_t> at(const QUrl &uri) const
    {
        return first(where([&](const Machine &machine) { return machine.uri == uri; }));
    }

    /// By @p id, which the file or the environment gives.
    [[nodiscard]] std::optional<std::size_t> named(const NodeId &id) const
    {
        std::optional<std::size_t> own
            = first(where([&](const Machine &machine) { return machine.id == id; }));
        if (!own)
            own = first(where([&](const Machine &machine) { return isSame(machine.id, id); }));
        if (!own)
            return byHost([](const Machine &machine) { return !machine.id; });
        // One machine's own file, copied to another: two machines of one name would vote twice.
        const QString itsHost = m_listed[*own].machine.uri.host();
        const Places here = where([this](const Machine &machine) { return isHere(machine); });
        const bool isElsewhere = !QHostAddress(itsHost).isNull() && !m_host.hasAddress(itsHost);
        if (m_host.id.isEmpty() && isElsewhere && !here.empty())
            m_cluster.fault(u"id"_s,
                u"is the id of the machine at %1, but this host has the address on line %2"_s.arg(
                    itsHost, lines(here)),
                u"remove cluster.id: each machine finds its own entry in cluster.machines"_s);
        return own;
    }

    /// By addresses and name of the host, among those that @p mayBe.
    template <typename MayBe> [[nodiscard]] std::optional<std::size_t> byHost(MayBe mayBe) const
    {
        const Places here = where([&](const Machine &m) { return mayBe(m) && isHere(m); });
        const Places called = where([&](const Machine &m) { return mayBe(m) && isCalled(m); });
        Places both;
        std::set_intersection(
            here.begin(), here.end(), called.begin(), called.end(), std::back_inserter(both));
        if (both.empty() && !here.empty() && !called.empty()) {
            m_cluster.fault(u"machines"_s,
                u"this host has the address on line %1, but the name on line %2 (%3)"_s.arg(
                    lines(here), lines(called), m_host.text()),
                u"correct the list, or give this host its own name (hostnamectl set-hostname)"_s);
            return std::nullopt;
        }
        const Places &found = !both.empty() ? both : here.empty() ? called : here;
        if (found.size() == 1)
            return found.front();
        if (found.size() > 1)
            m_cluster.fault(u"machines"_s,
                u"this host matches several machines, on lines %1 (%2)"_s.arg(
                    lines(found), m_host.text()),
                u"give each entry an id, and set CLUSTD_ID to this machine's id"_s);
        else
            refuseUnlisted();
        return std::nullopt;
    }

private:
    template <typename Is> [[nodiscard]] Places where(Is is) const
    {
        Places places;
        for (std::size_t i = 0; i < m_listed.size(); ++i) {
            if (!m_listed[i].machine.uri.isEmpty() && is(m_listed[i].machine))
                places.push_back(i);
        }
        return places;
    }

    [[nodiscard]] static std::optional<std::size_t> first(const Places &places)
    {
        return places.empty() ? std::nullopt : std::optional(places.front());
    }

    [[nodiscard]] bool isHere(const Machine &machine) const
    {
        return m_host.hasAddress(machine.uri.host());
    }

    [[nodiscard]] bool isCalled(const Machine &machine) const
    {
        if (machine.id && m_host.isCalled(QString::fromStdString(machine.id->value())))
            return true;
        return QHostAddress(machine.uri.host()).isNull() && m_host.isCalled(machine.uri.host());
    }

    [[nodiscard]] QString lines(const Places &places) const
    {
        QStringList texts;
        for (const std::size_t place : places)
            texts += QString::number(m_listed[place].line);
        return texts.join(u", "_s);
    }

    void refuseUnlisted() const
    {
        // One that could not be read may be this machine.
        const bool isReadable = std::none_of(m_listed.begin(), m_listed.end(),
            [](const Listed &one) { return one.machine.uri.isEmpty(); });
        if (!isReadable)
            return;
        const QString key = u"server.remote_address"_s;
        const bool maybeWritten = m_reading.findings.isInDoubt(key)
            || (m_listed.empty() && m_cluster.isInDoubt(u"machines"_s));
        if (maybeWritten)
            return;
        if (m_listed.empty())
            m_reading.findings.fault({m_reading.lines.value(u"server"_s), key, u"is missing"_s,
                u"add this machine's address, such as ws://10.0.0.1:3001"_s});
        else
            m_reading.findings.fault({m_cluster.line(u"machines"_s), u"cluster.machines"_s,
                u"no entry matches this machine (%1)"_s.arg(m_host.text()),
                u"add this machine to the list, or set server.remote_address. If this host was "
                u"renamed, restore its name or set CLUSTD_ID to its id instead"_s});
        m_config.cluster.isUnlisted = !m_listed.empty();
    }

    const std::vector<Listed> &m_listed;
    const Host &m_host;
    const Section &m_cluster;
    Config &m_config;
    Reading &m_reading;
};

/// The id that the environment or the file gives, or nothing.
std::optional<NodeId> writtenId(const Section &cluster, const Host &host, Reading &reading)
{
    if (host.id.isEmpty()) {
        const std::optional<QString> id = cluster.name(u"id"_s);
        return id ? std::optional(NodeId(id->toStdString())) : std::nullopt;
    }
    if (isName(host.id))
        return NodeId(host.id.toStdString());
    reading.findings.fault({0, u"CLUSTD_ID"_s, quoted(host.id) + u" is not a valid id"_s,
        u"use 1 to 64 characters from A-Z a-z 0-9 . _ -, or unset this variable"_s});
    return std::nullopt;
}

void takeAddress(const QUrl &uri, Server &server, const Reading &reading)
{
    server.remoteAddress = uri;
    if (!reading.lines.contains(u"server.bind_port"_s))
        server.bindPort = static_cast<std::uint16_t>(uri.port());
    const bool isIpv6 = QHostAddress(uri.host()).protocol() == QAbstractSocket::IPv6Protocol;
    if (isIpv6 && !reading.lines.contains(u"server.bind_address"_s))
        server.bindAddress = u"::"_s; // IPv4 too
}

/// A file that is the same everywhere has the role in the machine's entry.
void takeRole(
    const Listed &own, bool isOfAll, const Section &cluster, Config &config, Reading &reading)
{
    const QString key = u"role"_s;
    const bool isWritten = cluster.has(key);
    if (isWritten && own.hasRole && own.machine.role != config.cluster.role) {
        reading.findings.fault({own.line, u"cluster.machines"_s,
            u"this machine's entry and cluster.role give it different roles"_s,
            u"remove cluster.role"_s});
    } else if (isWritten && !own.hasRole && isOfAll) {
        cluster.fault(key, u"would apply to every machine that uses this file"_s,
            u"move it to the entry of the machine you mean: {uri: %1, role: ...}"_s.arg(
                own.machine.uri.toString()));
    }
    if (own.hasRole)
        config.cluster.role = own.machine.role;
}

} // namespace

void nameSelf(const Section &cluster, const Host &host, Config &config, Reading &reading)
{
    const std::optional<NodeId> id = writtenId(cluster, host, reading);
    const bool isIdFaulty = !id && (cluster.has(u"id"_s) || !host.id.isEmpty());
    const QString name = host.shortName();
    config.cluster.isNamedByHost = !id && isName(name);
    if (id)
        config.cluster.id = *id;
    else if (config.cluster.isNamedByHost)
        config.cluster.id = NodeId(name.toStdString());
    else if (!isIdFaulty)
        cluster.fault(u"id"_s, u"is missing, and this host has no usable name either"_s,
            u"set a unique name with 'hostnamectl set-hostname NAME', or add cluster.id"_s);
    if (!reading.lines.contains(u"server.remote_address"_s)
        && !reading.lines.contains(u"server.bind_port"_s))
        config.server.bindPort = kUsualPort;
}

void findSelf(std::vector<Listed> listed, const Section &cluster, const Host &host, Config &config,
    Reading &reading)
{
    const std::optional<NodeId> id = writtenId(cluster, host, reading);
    const bool isIdFaulty = !id && (cluster.has(u"id"_s) || !host.id.isEmpty());
    const bool hasAddress = reading.lines.contains(u"server.remote_address"_s);
    const Search search(listed, host, cluster, config, reading);
    std::optional<std::size_t> own;
    if (hasAddress)
        own = search.at(config.server.remoteAddress);
    else if (id)
        own = search.named(*id);
    else if (!isIdFaulty)
        own = search.byHost([](const Machine &) { return true; });

    if (own) {
        const Listed &entry = listed[*own];
        if (!hasAddress)
            takeAddress(entry.machine.uri, config.server, reading);
        if (id && entry.machine.id && !isSame(entry.machine.id, *id))
            reading.findings.fault({entry.line, u"cluster.machines"_s,
                u"the entry of this machine has the id %1, but cluster.id is %2"_s.arg(
                    quoted(QString::fromStdString(entry.machine.id->value())),
                    quoted(QString::fromStdString(id->value()))),
                u"remove cluster.id"_s});
        takeRole(entry, !hasAddress, cluster, config, reading);
        config.cluster.priority = entry.machine.priority.value_or(config.cluster.priority);
    }

    // A machine that did not find itself may have another id in its entry than the host's name.
    const bool isKnown = own || hasAddress;
    const QString name = host.shortName();
    const bool isWritten = id || (own && listed[*own].machine.id);
    config.cluster.isNamedByHost = !isWritten && isKnown && !isIdFaulty && isName(name);
    if (isWritten)
        config.cluster.id = own && listed[*own].machine.id ? *listed[*own].machine.id : *id;
    else if (config.cluster.isNamedByHost)
        config.cluster.id = NodeId(name.toStdString());
    else if (isKnown && !isIdFaulty)
        cluster.fault(u"id"_s, u"is missing, and this host has no usable name either"_s,
            u"set a unique name with 'hostnamectl set-hostname NAME', or add an id to its entry in "
            u"cluster.machines"_s);

    config.cluster.ownEntry = own;
    // A faulty entry keeps its place, so that later checks name the others by their right numbers.
    for (std::size_t i = 0; i < listed.size(); ++i) {
        if (i != own)
            config.cluster.machines.push_back(std::move(listed[i].machine));
    }
}

} // namespace clustd::config
