#include "config/addresses.h"
#include "config/config_text.h"
#include "config/sections.h"
#include "util/byte_order_mark.h"
#include "util/duration_text.h"
#include "util/secret_form.h"
#include "util/shell_quoted.h"
#include "util/trusted_file.h"

#include <QFileInfo>
#include <QHostAddress>
#include <QSet>

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::MachineRole;

constexpr qsizetype kSecretLengthMin = 32;
constexpr qsizetype kSecretLettersMin = 12;
constexpr qsizetype kSecretFileBytesMax = 4096;
constexpr std::size_t kPreviousSecretsMax = 2;
constexpr Duration kFailoverLeast = 200ms; ///< As election::violations() has it
// A machine that was unhealthy lately loses more than this range is wide.
constexpr std::int64_t kPriorityMax = -kPriorityLowest;

/// The secret in the original's README, and the one in our examples; everyone has them.
const QList<QByteArray> kPublishedSecrets{
    "vxLjIO8pOjvcA48RlXWCy8D/RIr/2S0y/gF1ncypHDjM9oINXfRkUW2wN/tKmjYF"_ba,
    "replace-this-text-by-the-output-of-clustd-keygen"_ba};

QString makeOne()
{
    return u"create one with 'clustd keygen' and use the same on every machine"_s;
}

/// It counts, and is easily on one machine and not on the other.
void warnOfBlanks(const QByteArray &secret, int line, const QString &path, Reading &reading)
{
    const QString stray = describeStrayCharacter(secret);
    if (stray.isEmpty())
        return;
    reading.findings.warn({line, path, u"the secret %1, which is part of the secret"_s.arg(stray),
        u"remove it on every machine, or on none (below 'secret: |', use '|-' to drop the line "
        u"feed)"_s});
}

/// Judges @p secret without repeating anything of it.
bool isStrong(const QByteArray &bytes, int line, const QString &path, Reading &reading)
{
    const QString secret = QString::fromUtf8(bytes);
    if (secret.size() < kSecretLengthMin) {
        reading.findings.fault({line, path,
            u"the secret is too short (fewer than %1 characters)"_s.arg(kSecretLengthMin),
            makeOne()});
        return false;
    }
    const QSet<QChar> letters(secret.begin(), secret.end());
    if (letters.size() < kSecretLettersMin) {
        reading.findings.fault({line, path,
            u"the secret has too few different characters (fewer than %1)"_s.arg(kSecretLettersMin),
            makeOne()});
        return false;
    }
    if (kPublishedSecrets.contains(secret.toUtf8())) {
        reading.findings.warn({line, path,
            u"this secret comes from a public example: anyone can join or control the cluster"_s,
            makeOne()});
    }
    warnOfBlanks(bytes, line, path, reading);
    return true;
}

void warnIfReadableByOthers(const QString &file, int line, const QString &path, Reading &reading)
{
    if (QFileInfo(file).permission(QFileDevice::ReadOther)) {
        reading.findings.warn(
            {line, path, u"every user of this machine can read the secret in %1"_s.arg(file),
                u"chmod o-r %1"_s.arg(shellQuoted(file))});
    }
}

// A fault here repeats the value only where it is the name of a file: otherwise it may be the
// secret itself, under the wrong key.
std::optional<QByteArray> readSecretFile(const Section &cluster, Reading &reading)
{
    const QString key = u"secret_file"_s;
    const std::optional<QString> path
        = cluster.neededPath(key, u"name the file that holds the secret, or set cluster.secret"_s);
    if (!path)
        return std::nullopt;
    auto read = readTrustedFile(*path, kSecretFileBytesMax + 1);
    if (!read && read.error().isDistrust()) {
        const Error why = toError(read.error(), *path, ErrorCode::Config);
        // A name that leads to no file may be the secret itself, written under the wrong key.
        const QString name = QFileInfo::exists(*path) ? *path : u"the secret file"_s;
        cluster.fault(key, name + u": "_s + why.what, why.remedy);
        return std::nullopt;
    }
    if (!read) {
        cluster.fault(key,
            u"the secret file cannot be read: "_s + QString::fromStdString(read.error().what()),
            u"use a file that holds only the secret and that clustd can read"_s);
        return std::nullopt;
    }
    QByteArray &bytes = *read;
    if (bytes.size() > kSecretFileBytesMax) {
        cluster.fault(key, u"the secret file is larger than 4096 bytes"_s,
            u"use a file that holds only the secret"_s);
        return std::nullopt;
    }
    if (bytes.endsWith('\n'))
        bytes.chop(1);
    if (!isStrong(bytes, cluster.line(key), cluster.path(key), reading))
        return std::nullopt;
    warnIfReadableByOthers(*path, cluster.line(key), cluster.path(key), reading);
    return bytes;
}

/// It goes on working, since running clusters have such ones; see crypto/cluster_secret.h.
void warnIfGuessable(
    const Section &cluster, const QString &key, const QByteArray &secret, Reading &reading)
{
    const bool isPublished = kPublishedSecrets.contains(secret); // Which was said already.
    if (secret.isEmpty() || isPublished
        || isGeneratedSecret(withoutByteOrderMark(secret).trimmed()))
        return;
    reading.findings.warn({cluster.line(key), cluster.path(key),
        u"the secret does not come from 'clustd keygen': if a person chose it, anyone who records "
        u"the traffic can try to guess it"_s,
        u"create one with 'clustd keygen', and keep this one in previous_secrets until every "
        u"machine has the new one"_s});
}

void readSecrets(const Section &cluster, Config &config, Reading &reading)
{
    const bool hasText = cluster.has(u"secret"_s);
    const bool hasFile = cluster.has(u"secret_file"_s);
    if (hasText && hasFile) {
        cluster.fault(
            u"secret_file"_s, u"both secret and secret_file are given"_s, u"remove one of them"_s);
    } else if (!hasText && !hasFile) {
        cluster.fault(u"secret"_s, u"is missing"_s,
            u"create one with 'clustd keygen' and use the same on every machine, here or as "
            u"secret_file"_s);
    }
    if (hasText) {
        const std::optional<QString> secret = cluster.text(u"secret"_s);
        const QString path = cluster.path(u"secret"_s);
        if (secret && isStrong(secret->toUtf8(), cluster.line(u"secret"_s), path, reading))
            config.cluster.secret = secret->toUtf8();
    } else if (hasFile) {
        config.cluster.secret = readSecretFile(cluster, reading).value_or(QByteArray());
    }

    warnIfGuessable(
        cluster, hasText ? u"secret"_s : u"secret_file"_s, config.cluster.secret, reading);

    const QString key = u"previous_secrets"_s;
    const std::vector<YamlNode> previous = cluster.list(key);
    if (previous.size() > kPreviousSecretsMax) {
        cluster.fault(key, u"lists %1 secrets"_s.arg(previous.size()),
            u"keep at most %1, the newest"_s.arg(kPreviousSecretsMax));
    }
    for (std::size_t i = 0; i < previous.size(); ++i) {
        const QString path = u"%1[%2]"_s.arg(cluster.path(key)).arg(i);
        const std::optional<QString> secret
            = elementText(previous[i], path, u"a secret"_s, reading);
        if (!secret || !isStrong(secret->toUtf8(), previous[i].line, path, reading))
            continue;
        const QByteArray bytes = secret->toUtf8();
        if (bytes == config.cluster.secret) {
            reading.findings.warn(
                {previous[i].line, path, u"is the same as the current secret"_s, u"remove it"_s});
            continue;
        }
        config.cluster.previousSecrets.push_back(bytes);
    }
    const bool isInFile = hasText || !previous.empty();
    if (isInFile && !config.file.isEmpty())
        warnIfReadableByOthers(config.file, cluster.line(hasText ? u"secret"_s : key),
            cluster.path(hasText ? u"secret"_s : key), reading);
}

std::optional<MachineRole> readRole(const Section &section)
{
    return section.choice<MachineRole>(u"role"_s,
        {{u"voter"_s, MachineRole::Voter}, {u"witness"_s, MachineRole::Witness},
            {u"standby"_s, MachineRole::Standby}});
}

Listed readMachine(const YamlNode &element, const QString &path, Reading &reading)
{
    Listed listed;
    listed.line = element.line;
    Machine &machine = listed.machine;
    std::optional<QUrl> uri;
    if (element.kind == YamlNode::Kind::Map) {
        const Section section(
            &element, path, {u"uri"_s, u"id"_s, u"role"_s, u"priority"_s}, reading);
        if (const auto text = section.text(u"uri"_s))
            uri = parseMachineUri(*text, section.line(u"uri"_s), section.path(u"uri"_s), reading);
        else if (!section.has(u"uri"_s))
            section.fault(u"uri"_s, u"is missing"_s, u"add uri: ws://host:port"_s);
        if (const auto id = section.name(u"id"_s))
            machine.id = NodeId(id->toStdString());
        const std::optional<MachineRole> role = readRole(section);
        listed.hasRole = role.has_value();
        machine.role = role.value_or(machine.role);
        machine.priority = section.integer(u"priority"_s, -kPriorityMax, kPriorityMax);
    } else if (const auto text
        = elementText(element, path, u"an address ws://host:port"_s, reading)) {
        uri = parseMachineUri(*text, element.line, path, reading);
    }
    if (uri)
        machine.uri = *uri;
    return listed;
}

std::vector<Listed> readMachines(const Section &cluster, Reading &reading)
{
    const QString key = u"machines"_s;
    const QString remedy
        = u"list every machine as ws://host:port, or write [] for a cluster of one"_s;
    if (!cluster.has(key)) {
        cluster.fault(key, u"is missing"_s, remedy);
        return {};
    }
    if (cluster.find(key)->kind == YamlNode::Kind::Null) {
        cluster.fault(key, u"has no value"_s, remedy);
        return {};
    }
    const std::vector<YamlNode> elements = cluster.list(key);
    std::vector<Listed> listed;
    for (std::size_t i = 0; i < elements.size(); ++i)
        listed.push_back(
            readMachine(elements[i], u"%1[%2]"_s.arg(cluster.path(key)).arg(i), reading));
    return listed;
}

} // namespace

void readServer(const Section &top, LoadOptions options, Config &config, Reading &reading)
{
    const Section server = subsection(
        top, u"server"_s, {u"bind_address"_s, u"bind_port"_s, u"remote_address"_s}, reading);
    config.server.bindAddress = u"0.0.0.0"_s;
    if (const auto text = server.text(u"bind_address"_s)) {
        const QHostAddress address(text->toLower() == u"localhost" ? u"127.0.0.1"_s : *text);
        if (address.isNull())
            server.fault(u"bind_address"_s, quoted(*text) + u" is not an IP address"_s,
                u"use one of this machine's addresses, or 0.0.0.0 or '::' for all"_s);
        else
            config.server.bindAddress = address.toString();
    }
    if (const auto text = server.text(u"remote_address"_s)) {
        const QString key = u"remote_address"_s;
        if (const auto uri = parseMachineUri(*text, server.line(key), server.path(key), reading)) {
            config.server.remoteAddress = *uri;
            config.server.bindPort = static_cast<std::uint16_t>(uri->port());
        }
    }
    const std::int64_t lowest = options.allowsPortZero ? 0 : 1;
    if (const auto port = server.integer(u"bind_port"_s, lowest, 65535))
        config.server.bindPort = static_cast<std::uint16_t>(*port);
}

void readCluster(const Section &top, const Host &host, Config &config, Reading &reading)
{
    const Section cluster = subsection(top, u"cluster"_s,
        {u"name"_s, u"id"_s, u"secret"_s, u"secret_file"_s, u"previous_secrets"_s, u"machines"_s,
            u"role"_s, u"priority"_s, u"election"_s, u"etcd"_s, u"failback"_s, u"failover_within"_s,
            u"prefer"_s, u"avoid"_s},
        reading);
    config.cluster.name = cluster.name(u"name"_s).value_or(u"clustd"_s);
    readSecrets(cluster, config, reading);
    config.cluster.role = readRole(cluster).value_or(MachineRole::Voter);
    config.cluster.priority
        = cluster.integer(u"priority"_s, -kPriorityMax, kPriorityMax).value_or(100);
    config.cluster.election
        = cluster
              .choice<ElectionMode>(u"election"_s,
                  {{u"quorum"_s, ElectionMode::Quorum}, {u"etcd"_s, ElectionMode::Etcd},
                      {u"naive"_s, ElectionMode::Naive}})
              .value_or(ElectionMode::Quorum);
    const YamlNode *failback = cluster.find(u"failback"_s);
    if (failback != nullptr && failback->text.toLower() != u"never" && !meansNone(failback->text))
        config.cluster.failback = cluster.duration(u"failback"_s, {1s, 1s});
    // The service goes on while etcd elects another leader, which takes it one to two seconds.
    const Duration usual = config.cluster.election == ElectionMode::Etcd ? 10s : 2s;
    config.timing.failoverWithin
        = cluster.duration(u"failover_within"_s, {kFailoverLeast, kFailoverLeast}).value_or(usual);
    readEtcd(cluster, config, reading);
    const bool maybeEtcd = cluster.isInDoubt(u"election"_s) && !cluster.has(u"machines"_s);
    if (config.cluster.election == ElectionMode::Etcd || maybeEtcd)
        nameSelf(cluster, host, config, reading);
    else
        findSelf(readMachines(cluster, reading), cluster, host, config, reading);
    readPreference(cluster, config, reading);
}

void readTiming(const Section &top, Config &config, Reading &reading)
{
    const Section timing = subsection(top, u"timing"_s,
        {u"heartbeat"_s, u"lease"_s, u"fence"_s, u"promise"_s, u"stagger"_s, u"campaign"_s,
            u"rtt"_s, u"write"_s, u"suspension"_s},
        reading);
    election::TimingOverrides &overrides = config.timingOverrides;
    // With the shortest failover_within, the heartbeat is twice as long.
    constexpr Unitless kSpan{10ms, 10ms};
    constexpr Unitless kShort{0ms, 0ms};
    overrides.heartbeat = timing.duration(u"heartbeat"_s, kSpan);
    overrides.lease = timing.duration(u"lease"_s, kSpan);
    overrides.fence = timing.duration(u"fence"_s, kSpan);
    overrides.promise = timing.duration(u"promise"_s, kSpan);
    overrides.stagger = timing.duration(u"stagger"_s, kShort);
    overrides.campaign = timing.duration(u"campaign"_s, kSpan);
    overrides.rtt = timing.duration(u"rtt"_s, kShort);
    overrides.write = timing.duration(u"write"_s, kShort);
    overrides.suspension = timing.duration(u"suspension"_s, {1s, 1s});
    config.timing = config.cluster.election == ElectionMode::Quorum
        ? election::Timing::deriveForQuorum(config.timing.failoverWithin, overrides)
        : election::Timing::derive(config.timing.failoverWithin, overrides);
}

} // namespace clustd::config
