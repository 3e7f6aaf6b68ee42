#include "config/config_loader.h"

#include "config/config_checks.h"
#include "config/config_keys.h"
#include "config/hidden_secrets.h"
#include "config/host_record.h"
#include "config/instance.h"
#include "config/sections.h"
#include "config/shared_targets.h"
#include "config/stored_machine_id.h"
#include "config/unstated_risks.h"
#include "drivers/driver_types.h"
#include "drivers/read_drivers.h"
#include "util/trusted_file.h"
#include "util/words.h"

#include <QFileInfo>

#include <algorithm>

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr qsizetype kReadBytesMax
    = qsizetype{2} * 1024 * 1024; // parseYaml() refuses less than this

/// Keys that people look for elsewhere than they are, and where they belong; empty: the top level.
QHash<QString, QString> homes()
{
    QHash<QString, QString> known;
    for (const KeyRow &row : keyTable()) {
        const QStringList words = row.key.split(u'`'); // Each second one is a key.
        const QStringList path = words.value(1).split(u'.');
        known.insert(path.front(), {});
        if (path.size() != 2)
            continue;
        known.insert(path.back(), path.front());
        for (qsizetype i = 3; i < words.size(); i += 2)
            known.insert(words[i], path.front());
    }
    return known;
}

void sortByLine(QList<yaml::Finding> &findings)
{
    std::stable_sort(findings.begin(), findings.end(),
        [](const yaml::Finding &a, const yaml::Finding &b) { return a.line < b.line; });
}

Config readAll(const YamlNode &root, const QString &file, const LoadOptions &options,
    const Host &host, Reading &reading)
{
    Config config;
    config.file = file;
    const Section top(&root, QString(),
        {u"server"_s, u"cluster"_s, u"timing"_s, u"last_resort"_s, u"watchdog"_s, u"state_dir"_s,
            u"access"_s, u"drivers"_s, u"notify"_s, u"http"_s, u"log"_s},
        reading);
    if (root.kind == YamlNode::Kind::Null)
        reading.findings.fault({0, {}, u"the file has no keys"_s,
            u"start from one of the examples shipped with clustd (three-machines.yml)"_s});
    if (root.kind != YamlNode::Kind::Map)
        return config;
    readServer(top, options, config, reading);
    readCluster(top, host, config, reading);
    readTiming(top, config, reading);
    if (config.cluster.role != election::MachineRole::Witness && reading.findings.faults.isEmpty())
        reading.servingMachine = QString::fromStdString(config.cluster.id.value());
    config.drivers = drivers::readDrivers(
        top, options.driverTypes.empty() ? drivers::driverTypes() : options.driverTypes, reading);
    warnOfSharedTargets(top, config, reading);
    readOperation(top, config, reading);
    readNotify(top, config, reading);
    readHttp(top, config, reading);
    config.renewed = reading.renewed;
    checkConfig(config, reading.lines, reading.findings);
    warnOfUnstatedRisks(config, reading.lines, reading.findings);
    return config;
}

/// @p loaded, or the same as the machine that ran here before its host was renamed.
Loaded asItWasNamed(Loaded loaded, LoadOptions options)
{
    const QString name = options.host ? QString() : keptName(loaded.asFarAsRead);
    if (name.isEmpty())
        return loaded;
    options.host = loaded.host;
    options.host->id = name;
    Loaded kept = parseConfig(loaded.yaml, loaded.file, options);
    // Another machine may have been given that name since.
    if (kept.asFarAsRead.server.remoteAddress != loaded.asFarAsRead.server.remoteAddress
        || kept.findings.faults.size() > loaded.findings.faults.size())
        return loaded;
    kept.findings.warn({0, u"cluster.id"_s,
        u"this host is now called %1, but is still %2 in the cluster"_s.arg(
            quoted(loaded.host.shortName()), quoted(name)),
        u"this is harmless; to make the name permanent, set an id in cluster.machines"_s});
    return kept;
}

/// If this host matches no entry of @p loaded, reads the file again under the host's recorded id.
Loaded withRecordedId(Loaded loaded, LoadOptions options)
{
    const Cluster &cluster = loaded.asFarAsRead.cluster;
    if (options.host || !cluster.isUnlisted || cluster.id != NodeId())
        return loaded;
    options.host = loaded.host;
    options.host->id = recordedIdOf(loaded.asFarAsRead, loaded.host);
    if (options.host->id.isEmpty())
        return loaded;
    Loaded recorded = parseConfig(loaded.yaml, loaded.file, std::move(options));
    if (!recorded.asFarAsRead.cluster.ownEntry)
        return loaded;
    return recorded;
}

} // namespace

QString Loaded::faultText() const
{
    QStringList texts;
    texts.reserve(findings.faults.size());
    for (const yaml::Finding &fault : findings.faults)
        texts += fault.text(file);
    return texts.join(u'\n');
}

Loaded parseConfig(const QByteArray &text, const QString &file, LoadOptions options)
{
    Loaded loaded;
    loaded.file = file;
    loaded.asFarAsRead.file = QFileInfo(file).absoluteFilePath();
    loaded.yaml = text;
    loaded.host = options.host ? *options.host : Host::ofThisMachine();
    const yaml::YamlDocument document = yaml::parseYaml(text);
    Reading reading;
    reading.directory = QFileInfo(file).absolutePath();
    reading.homes = homes();
    for (const yaml::YamlFault &fault : document.faults)
        reading.findings.fault({fault.line, {}, fault.what, fault.remedy});
    if (document.faults.empty()) {
        Config config = readAll(
            document.root, QFileInfo(file).absoluteFilePath(), options, loaded.host, reading);
        QStringList secrets = secretsOf(document.root);
        if (!config.cluster.secret.isEmpty()) // It may be in a file of its own.
            secrets += QString::fromUtf8(config.cluster.secret);
        reading.findings.dropConsequences(
            [&reading](const QString &path) { return reading.lines.contains(path); });
        hideSecrets(secrets, reading.findings);
        if (reading.findings.faults.isEmpty())
            loaded.config = config;
        loaded.asFarAsRead = std::move(config);
    }
    loaded.findings = std::move(reading.findings);
    loaded.lines = std::move(reading.lines);
    sortByLine(loaded.findings.faults);
    sortByLine(loaded.findings.warnings);
    return withRecordedId(std::move(loaded), std::move(options));
}

Loaded loadConfig(const QString &path, LoadOptions options)
{
    const auto bytes = readTrustedFile(path, kReadBytesMax);
    if (bytes)
        return asItWasNamed(parseConfig(*bytes, path, options), options);
    const Error why = toError(bytes.error(), path, ErrorCode::Config);
    Loaded loaded;
    loaded.file = path;
    loaded.asFarAsRead.file = QFileInfo(path).absoluteFilePath();
    loaded.isOfOthers = bytes.error().isDistrust();
    loaded.findings.fault({0, {}, why.what,
        loaded.isOfOthers
            ? why.remedy
            : u"choose a file that clustd can read, with --config or CLUSTD_CONFIG"_s});
    return loaded;
}

std::vector<Config> otherInstanceConfigs(const QString &file)
{
    std::vector<Config> others;
    const std::optional<Instance> own = Instance::ofFile(file);
    for (const Instance &one : Instance::all()) {
        if (one != own)
            others.push_back(loadConfig(one.file()).asFarAsRead);
    }
    return others;
}

} // namespace clustd::config
