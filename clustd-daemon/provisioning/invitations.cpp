#include "provisioning/invitations.h"

#include "control/request_limits.h"
#include "crypto/client_name.h"
#include "crypto/cluster_secret.h"
#include "provisioning/join_notes.h"
#include "provisioning/membership.h"
#include "provisioning/programs.h"
#include "yaml/yaml_document.h"

#include <QCborArray>
#include <QHostAddress>
#include <QJsonArray>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

/// What the machine knows of itself, as far as the file tells.
config::Host hostOf(const config::Machine &machine)
{
    const QString host = machine.uri.host();
    const bool isAddress = !QHostAddress(host).isNull();
    config::Host result;
    result.name = machine.id ? QString::fromStdString(machine.id->value())
        : isAddress          ? u"another-host"_s
                             : host;
    if (isAddress)
        result.addresses += host;
    return result;
}

/// Whether the file differs from what the daemon has read. After a join, clustd writes the new
/// machine into the file and then reloads it, so a difference in the machines gets time to end.
bool hasUnreadChanges(DaemonAccess &daemon)
{
    constexpr std::chrono::seconds kReloadTimeout{3};
    QStringList changes;
    const auto isSettled = [&] {
        const Result<QCborMap> reply = daemon.request(u"reload"_s, {{u"dry_run"_s, true}});
        changes = reply ? changedKeysIn(*reply) : QStringList();
        return changes != QStringList{u"cluster.machines"_s};
    };
    return !waitUntil(isSettled, kReloadTimeout) || !changes.isEmpty();
}

} // namespace

bool hasSecretFile(const QByteArray &yaml)
{
    const yaml::YamlNode root = yaml::parseYaml(yaml).root;
    return std::any_of(root.children.begin(), root.children.end(), [](const auto &section) {
        return section.key == u"cluster"
            && std::any_of(section.children.begin(), section.children.end(),
                [](const auto &one) { return one.key == u"secret_file"; });
    });
}

QString Invitation::command() const
{
    // A shell may take the brackets of an IPv6 address for a pattern.
    const QString uri = at.toString();
    const QString word = uri.contains(u'[') ? u'\'' + uri + u'\'' : uri;
    return u"clustd%1 join %2 %3"_s.arg(instance.option(), word, QString::fromLatin1(token));
}

std::optional<Error> whyNotFor(const config::Machine &machine, const config::Loaded &loaded)
{
    const QString remedy = u"remove cluster.id, server.remote_address and server.bind_address, and "
                           u"list every machine in cluster.machines"_s;
    const auto refuse = [&](const QString &what) {
        return Error{ErrorCode::Refused, loaded.file, what, remedy};
    };
    config::LoadOptions options;
    options.host = hostOf(machine);
    config::Loaded there = config::parseConfig(loaded.yaml, loaded.file, options);
    // A per-machine value needs the newcomer's real name, so `join` checks it.
    there.findings.faults.removeIf(
        [](const yaml::Finding &fault) { return fault.key.endsWith(u".one-more"); });
    if (!there.findings.faults.isEmpty())
        return refuse(u"is not valid for %1: %2"_s.arg(
            machine.id == NodeId("one-more") ? u"one more machine"_s : machine.uri.toString(),
            there.faultText().section(u'\n', 0, 0)));
    const config::Server &server = there.asFarAsRead.server;
    const QHostAddress bind(server.bindAddress);
    if (server.remoteAddress != machine.uri)
        return refuse(u"is for a single machine: server.remote_address is %1"_s.arg(
            server.remoteAddress.toString()));
    if (bind != QHostAddress::AnyIPv4 && bind != QHostAddress::AnyIPv6 && !bind.isLoopback())
        return refuse(
            u"is for a single machine: server.bind_address is %1"_s.arg(server.bindAddress));
    return std::nullopt;
}

std::optional<Error> whyNotForMore(const config::Loaded &loaded)
{
    const config::Machine more{QUrl(u"ws://192.0.2.1:3001"_s), NodeId("one-more"), {}, {}};
    config::Loaded grown = loaded;
    if (loaded.config->cluster.election == config::ElectionMode::Etcd)
        return std::nullopt;
    const Result<QByteArray> yaml
        = config::withEntry(loaded.yaml, {u"one-more"_s, more.uri, more.role});
    if (!yaml)
        return yaml.error();
    grown.yaml = *yaml;
    if (const config::Loaded here = config::parseConfig(*yaml, loaded.file); !here.config)
        return Error{ErrorCode::Refused, loaded.file,
            u"would be invalid with one more machine: "_s + here.faultText().section(u'\n', 0, 0),
            u"to replace a machine, run 'clustd invite --new' with its name"_s};
    return whyNotFor(more, grown);
}

Result<QList<Invitation>> invite(const config::Loaded &loaded, DaemonAccess &daemon,
    const QList<QUrl> &machines, const QStringList &replaces)
{
    const config::Config &config = *loaded.config;
    if (hasSecretFile(loaded.yaml))
        return fail(ErrorCode::Refused, loaded.file,
            u"has its secret in a secret_file, which machines that join would not get"_s,
            u"move the secret into this file, or copy both files to the others yourself"_s);
    for (const config::Machine &machine : config.cluster.machines) {
        if (std::optional<Error> why = whyNotFor(machine, loaded))
            return fail(std::move(*why));
    }
    const bool isOpen = machines.first().isEmpty();
    if (std::optional<Error> why
        = isOpen && replaces.isEmpty() ? whyNotForMore(loaded) : std::nullopt)
        return fail(std::move(*why));
    if (hasUnreadChanges(daemon))
        return fail(ErrorCode::Refused, loaded.file, u"has changed since the daemon read it"_s,
            u"run 'clustd reload' first"_s);
    // The other machines would not trust a key that is created here. A listed machine needs no
    // admission, so any key will do for it.
    if (isOpen && !config.cluster.machines.empty() && !runner::JoinKey::readFrom(config.stateDir))
        return fail(ErrorCode::Refused, {},
            u"this machine has no join key, so the other machines would ignore the new one"_s,
            u"run 'clustd apply' to distribute the join key, then try again"_s);
    const Result<runner::JoinKey> joinKey = joinKeyOf(config);
    if (!joinKey)
        return fail(joinKey.error());
    if (const Result<void> stored = JoinNotes::ofThisHost(config).store(config); !stored)
        return fail(stored.error());

    const auto keys = crypto::keysOf(config.cluster.secret, config.cluster.name.toStdString());
    if (!keys)
        return fail(keys.error());
    QList<Invitation> invitations;
    QCborArray names;
    for (const QUrl &machine : machines) {
        const std::optional<std::string> name = crypto::freshSerial();
        if (!name)
            return fail(ErrorCode::System, {}, u"the random number generator failed"_s,
                u"check that /dev/urandom is readable"_s);
        const auto credentials = keys->credentialsFor(crypto::PeerRole::Joiner, *name);
        if (!credentials)
            return fail(credentials.error());
        names.append(QString::fromStdString(*name));
        invitations += {machine, config.server.remoteAddress,
            crypto::makeToken(*credentials) + ',' + joinKey->text(),
            config::Instance::ofFile(config.file).value_or(config::Instance())};
    }
    QCborMap params{{u"names"_s, names}, {u"open"_s, isOpen},
        {u"for_ms"_s, qint64(control::kInvitationMax / std::chrono::milliseconds(1))}};
    if (!replaces.isEmpty())
        params[u"replaces"_s] = QCborArray::fromStringList(replaces);
    if (const Result<QCborMap> answer = daemon.request(u"invite"_s, params); !answer)
        return fail(answer.error());
    return invitations;
}

QString invitationsText(const QList<Invitation> &invitations)
{
    QString text;
    for (const Invitation &one : invitations)
        text += (one.machine.isEmpty() ? QString() : u"On %1:\n"_s.arg(one.machine.host()))
            + u"    %1\n"_s.arg(one.command());
    return text;
}

QJsonObject invitationsJson(const QList<Invitation> &invitations)
{
    QJsonArray machines;
    for (const Invitation &one : invitations)
        machines += QJsonObject{{u"uri"_s, one.machine.toString()}, {u"command"_s, one.command()},
            {u"at"_s, one.at.toString()}, {u"token"_s, QString::fromLatin1(one.token)}};
    return {{u"invitations"_s, machines}};
}

} // namespace clustd::provisioning
