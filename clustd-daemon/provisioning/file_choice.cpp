#include "provisioning/file_choice.h"

#include "control/row_codec.h"
#include "drivers/container/container_settings.h"
#include "drivers/contract/driver_type.h"
#include "drivers/exec/exec_settings.h"
#include "drivers/processes/shell_commands.h"
#include "drivers/processes/start_needs.h"
#include "drivers/systemd/docker_unit.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/unit_names.h"
#include "files/file_digests.h"
#include "provisioning/programs.h"
#include "util/mount_table.h"

#include <QDir>
#include <QRegularExpression>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns the configuration of a tested service, without what it generates for each machine.
QStringList packagedConfiguration(const QString &unit)
{
    static const QMap<QString, QStringList> known{{u"nginx.service"_s, {u"/etc/nginx"_s}},
        {u"haproxy.service"_s, {u"/etc/haproxy"_s}},
        {u"dnsmasq.service"_s, {u"/etc/dnsmasq.conf"_s, u"/etc/dnsmasq.d"_s}},
        {u"unbound.service"_s,
            {u"/etc/unbound"_s, u"!unbound_control.*"_s, u"!unbound_server.*"_s}},
        {u"mosquitto.service"_s, {u"/etc/mosquitto"_s}}};
    return known.value(unit);
}

/// Returns the command that succeeds for a file of a package, or an empty list if none works here.
QStringList findPackageQuery()
{
    for (const QString &query : {u"dpkg-query -S"_s, u"rpm -qf"_s, u"pacman -Qo"_s}) {
        if (runProgram(query.split(u' ') << u"/usr/bin/env"_s))
            return query.split(u' ');
    }
    return {};
}

QStringList ownProgramsOf(const QStringList &command, const QString &directory)
{
    const QString script = drivers::scriptArgument(command);
    QStringList paths{
        command.value(0), script.isEmpty() ? script : QDir(directory).filePath(script)};
    paths.removeIf([](const QString &path) { return !isInstalledByHand(path); });
    return paths;
}

struct ServiceFiles
{
    QStringList settings; ///< These are safe to copy alone.
    QStringList programs = {}; ///< Each may need the other files of its release.
};

ServiceFiles filesOfUnit(const QString &name)
{
    QStringList paths;
    QStringList programs;
    for (const drivers::UnitCommands &commands : drivers::UnitCommands::query(name)) {
        const QString shown
            = systemctl({u"show"_s, u"--property=FragmentPath,EnvironmentFiles,WorkingDirectory"_s,
                            u"--"_s, commands.unit})
                  .value_or(QString());
        const auto valuesOf = [&shown](const QString &key) {
            const QRegularExpression line(
                uR"((?m)^%1=!?(/.*?)( \(ignore_errors=\w+\))?$)"_s.arg(key));
            QStringList values;
            for (auto matches = line.globalMatch(shown); matches.hasNext();)
                values += matches.next().captured(1);
            return values;
        };
        const QString fragment = valuesOf(u"FragmentPath"_s).value(0);
        if (fragment.isEmpty())
            continue;
        paths += packagedConfiguration(commands.unit) + ownProgramsOf({fragment}, {});
        paths += u"/etc/systemd/system/%1.d"_s.arg(commands.unit); // Drop-ins may come later.
        paths += valuesOf(u"EnvironmentFiles"_s);
        for (const QString &line : commands.lines)
            programs += ownProgramsOf(
                line.split(u' '), valuesOf(u"WorkingDirectory"_s).value(0, u"/"_s));
    }
    return {paths, programs};
}

QStringList filesOfComposeProject(const QString &directory)
{
    QStringList paths;
    if (directory.isEmpty())
        return paths;
    for (const QFileInfo &file : QDir(directory).entryInfoList(
             {u"*compose*.y*ml"_s, u"*.env"_s}, QDir::Files | QDir::Hidden))
        paths += file.absoluteFilePath();
    return paths;
}

ServiceFiles filesOfDriver(const drivers::DriverConfig &driver, const QString &directory)
{
    const QString type = driver.type->name();
    if (type == u"systemd" && !driver.own.as<drivers::SystemdSettings>().isOfUser)
        return filesOfUnit(driver.own.as<drivers::SystemdSettings>().unit);
    if (type == u"container")
        return {
            filesOfComposeProject(driver.own.as<drivers::ContainerSettings>().projectDirectory)};
    QStringList paths;
    if (type == u"exec") {
        const auto &own = driver.own.as<drivers::ExecSettings>();
        for (const drivers::SimpleCommand &command :
            drivers::simpleCommands(own.run.isEmpty() ? own.start : own.run))
            paths += ownProgramsOf(command, directory);
    }
    return {{}, paths};
}

/// Drops the paths that the key would refuse, or that the machines share anyway.
QStringList usablePaths(QStringList paths, const config::Config &config)
{
    const QByteArrayList mounts = files::barredMounts(config);
    for (QString &path : paths)
        path = QDir::cleanPath(path);
    paths.removeDuplicates();
    paths.removeIf([&](const QString &path) {
        const QByteArray name = QFile::encodeName(path);
        return !path.startsWith(u'!')
            && (path.contains(u'*') || !config::whyNotSynchronized(name, config).isEmpty()
                || leadsThrough(name, mounts) || !files::locate(name, name));
    });
    return paths;
}

} // namespace

bool isInstalledByHand(const QString &path)
{
    if (!path.startsWith(u'/') || crossesRemoteMount(QFile::encodeName(path), readMountTable()))
        return false;
    const QString real = QFileInfo(path).canonicalFilePath();
    if (real.isEmpty())
        return false;
    static const QStringList query = findPackageQuery();
    const bool isInUsr = real.startsWith(u"/usr/") && !real.startsWith(u"/usr/local/");
    if (query.isEmpty())
        return !isInUsr;
    // dpkg may know a file of /usr/bin by its former place in /bin.
    return !runProgram(query + QStringList{real})
        && !(isInUsr && runProgram(query + QStringList{real.mid(4)}));
}

QStringList addListedFiles(
    NewCluster &cluster, const QStringList &requested, const config::Config &config)
{
    for (const QString &unit : std::as_const(cluster.services))
        cluster.files[unit] = usablePaths(filesOfUnit(unit).settings, config);
    cluster.files[u"--compose"_s]
        = usablePaths(filesOfComposeProject(cluster.optionValues.value(u"compose"_s)), config);
    if (!requested.isEmpty()) {
        const auto service = std::ranges::find_if(cluster.services, isServiceUnit);
        QString owner = service != cluster.services.end() ? *service : cluster.services.value(0);
        if (owner.isEmpty() && !cluster.optionValues.isEmpty())
            owner = u"--"_s + cluster.optionValues.firstKey();
        QStringList &paths = cluster.files[owner];
        for (const QString &entry : requested) {
            const QString path = entry.isEmpty() || entry.startsWith(u'!')
                ? entry
                : QDir::cleanPath(QDir().absoluteFilePath(entry));
            paths.removeIf([&path](const QString &found) {
                return config::isAtOrBelow(QFile::encodeName(found), QFile::encodeName(path));
            });
            paths += path;
        }
        paths += QStringList{u"!*.log"_s, u"!*.pid"_s, u"!.cache"_s, u"!.git"_s, u"!__pycache__"_s};
        paths.removeDuplicates();
    }
    QStringList notes;
    for (const QStringList &paths : std::as_const(cluster.files)) {
        if (!paths.isEmpty())
            notes += u"the machines compare these files, and 'clustd sync' copies them: "_s
                + paths.join(u", "_s);
    }
    QStringList unknown = cluster.services;
    unknown.removeIf([](const QString &unit) {
        return !isServiceUnit(unit)
            || !packagedConfiguration(drivers::fullUnitName(unit)).isEmpty();
    });
    if (!cluster.services.isEmpty() || cluster.optionValues.contains(u"compose"_s))
        notes += u"init does not look for programs, content or certificates%1. To compare them, "
                 u"add --files DIRECTORY, or extend 'files' later"_s.arg(unknown.isEmpty()
                         ? QString()
                         : u", nor for the configuration of "_s + unknown.join(u", "_s));
    return notes;
}

QList<drivers::Finding> suggestListedFiles(const config::Config &config)
{
    QList<drivers::Finding> findings;
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (config.cluster.role == election::MachineRole::Witness)
            continue;
        const ServiceFiles found = filesOfDriver(driver, QFileInfo(config.file).absolutePath());
        for (const QString &program : usablePaths(found.programs, config)) {
            if (driver.files.contains(program))
                findings += drivers::Finding{u"files"_s, drivers::Health::Warning,
                    u"%1: 'clustd sync' would copy the program %2 without the rest of its release"_s
                        .arg(driver.name, program),
                    u"unless it needs no other file, remove it from 'files', or list the directory "
                    u"that contains all of its files instead"_s};
        }
        if (driver.files.contains(u"/etc/postfix") && !driver.files.contains(u"!*.db"))
            findings += drivers::Finding{u"files"_s, drivers::Health::Warning,
                u"%1: the tables that postmap generates in /etc/postfix differ on every machine"_s
                    .arg(driver.name),
                u"remove the directory from 'files', or add '!*.db' and '!*.lmdb', and run postmap "
                u"on every machine after a copy"_s};
        const QStringList paths = usablePaths(found.settings, config);
        if (!paths.isEmpty() && !driver.written.contains(u"files"_s))
            findings += drivers::Finding{u"files"_s, drivers::Health::Warning,
                u"%1: its files are not compared between the machines"_s.arg(driver.name),
                u"once all machines are fully upgraded, give the driver 'files: none' or this line: "_s
                    + filesYaml(paths).trimmed()};
    }
    return findings;
}

QList<drivers::Finding> examineListedFiles(
    const config::Config &config, DaemonAccess *daemon, const std::optional<QString> &model)
{
    QList<drivers::Finding> findings;
    const auto warn = [&findings](const QString &what, const QString &remedy) {
        findings += drivers::Finding{u"files"_s, drivers::Health::Warning, what, remedy};
    };
    const std::vector<files::ScannedTree> trees = files::FileScanner().scan(config);
    for (const auto &[listed, entries] : trees) {
        const QString path = files::shownPath(listed.path);
        if (!entries)
            warn(u"%1 is not compared, because %2 %3"_s.arg(
                     path, entries.error().where, entries.error().what),
                entries.error().remedy);
        else if (files::stateIn(*entries, listed.path).kind == files::FileState::Kind::Link)
            warn(path + u" is a link, so its content is neither compared nor copied"_s,
                u"list its target too"_s);
    }
    if (trees.empty() || daemon == nullptr)
        return findings;
    const Result<files::DigestKey> key = files::DigestKey::of(config.cluster);
    const QCborArray machines
        = daemon->request(u"file_digests"_s).value_or(QCborMap()).value(u"machines"_s).toArray();
    if (!key || machines.isEmpty())
        return findings;
    auto own = control::fromCbor<files::MachineDigests>(machines.first().toMap());
    own.rows = files::digestsOf(trees, *key, own.rows);
    for (qsizetype i = 1; i < machines.size(); ++i) {
        const auto other = control::fromCbor<files::MachineDigests>(machines.at(i).toMap());
        if (const auto differences = files::differencesBetween(other, own);
            !differences.empty() && (!model || model == other.machine)) {
            const Error advice
                = files::describeDifferences(differences, other.machine, own.machine);
            warn(advice.what, advice.remedy);
        }
    }
    return findings;
}

} // namespace clustd::provisioning
