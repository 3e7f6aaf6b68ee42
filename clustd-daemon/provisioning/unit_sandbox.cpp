#include "provisioning/unit_sandbox.h"

#include "config/instance.h"
#include "drivers/check_only/check_settings.h"
#include "drivers/container/container_settings.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/type_provisioning.h"
#include "drivers/exec/exec_settings.h"
#include "drivers/processes/program_fault.h"
#include "drivers/processes/shell_commands.h"
#include "drivers/systemd/systemd_settings.h"
#include "provisioning/programs.h"
#include "util/manual_path.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using drivers::Command;
using drivers::Finding;
using drivers::Health;

namespace {

bool isBelowAny(const QString &path, const QStringList &directories)
{
    return std::ranges::any_of(directories, [&path](const QString &directory) {
        return path == directory || path.startsWith(directory + u'/');
    });
}

UnitProperties parseProperties(const QString &text)
{
    UnitProperties properties;
    for (const QString &line : text.split(u'\n'))
        properties[line.section(u'=', 0, 0)] = line.section(u'=', 1);
    return properties;
}

/// Returns no properties if no unit runs clustd with this file.
UnitProperties queryUnit(const config::Config &config)
{
    const std::optional<config::Instance> instance = config::Instance::ofFile(config.file);
    if (!instance || !QFileInfo(u"/run/systemd/system"_s).isDir())
        return {};
    const UnitProperties unit
        = parseProperties(systemctl({u"show"_s,
                                        u"--property=Id,LoadState,ProtectHome,PrivateTmp,"
                                        u"BindPaths,BindReadOnlyPaths,CapabilityBoundingSet"_s,
                                        instance->systemdUnitName()})
                              .value_or(QString()));
    return unit.value(u"LoadState"_s) == u"loaded" ? unit : UnitProperties();
}

QStringList pathsIn(const QString &property)
{
    static const QRegularExpression path(uR"(/[^\s:"]*)"_s);
    QStringList paths;
    for (const QRegularExpressionMatch &match : path.globalMatch(property))
        paths += QDir::cleanPath(match.captured());
    return paths;
}

/// Returns the setting that would make @p file visible, or an empty string if it is visible.
QString settingThatReveals(const QString &file, const UnitProperties &unit)
{
    if (isBelowAny(
            file, pathsIn(unit.value(u"BindPaths"_s) + u' ' + unit.value(u"BindReadOnlyPaths"_s))))
        return {};
    const QString home = unit.value(u"ProtectHome"_s);
    if ((home == u"yes" || home == u"tmpfs")
        && isBelowAny(file, {u"/root"_s, u"/home"_s, u"/run/user"_s}))
        return u"ProtectHome=no"_s;
    const bool isPrivate
        = unit.value(u"PrivateTmp"_s) == u"yes" && isBelowAny(file, {u"/tmp"_s, u"/var/tmp"_s});
    return isPrivate ? u"PrivateTmp=no"_s : QString();
}

/// Returns the programs of @p command, and the scripts that it passes to an interpreter.
QStringList filesRunBy(const Command &command, const QString &directory)
{
    static const QRegularExpression interpreter(
        uR"((\A|/)((ba|da)?sh|python[\d.]*|perl|ruby|php)\z)"_s);
    QStringList files = drivers::programFiles(command, directory);
    for (const drivers::SimpleCommand &words : drivers::simpleCommands(command)) {
        const QFileInfo script(QDir(directory), words.value(1));
        if (words.first().contains(interpreter) && script.isFile())
            files += script.absoluteFilePath();
    }
    return files;
}

QString howToAdd(const QString &setting, const UnitProperties &unit)
{
    return u"add %1 under [Service] with 'systemctl edit %2', and restart clustd"_s.arg(
        setting, unit.value(u"Id"_s));
}

QList<Command> commandsOf(const drivers::DriverConfig &driver)
{
    QList<Command> commands{{driver.preflight}};
    const QString type = driver.type->name();
    if (type == u"exec") {
        const auto &own = driver.own.as<drivers::ExecSettings>();
        commands += {
            own.start, own.stop, own.run, own.promote, own.demote, own.position, own.check.command};
    } else if (type == u"check") {
        commands += driver.own.as<drivers::CheckSettings>().check.command;
    } else if (type == u"systemd") {
        commands += driver.own.as<drivers::SystemdSettings>().check.command;
    } else if (type == u"container") {
        commands += driver.own.as<drivers::ContainerSettings>().healthCheck.command;
    }
    return commands;
}

std::vector<drivers::DriverConfig> driversRunningHere(const config::Config &config)
{
    return config.cluster.role == election::MachineRole::Witness
        ? drivers::checksAmong(config.drivers, true)
        : config.drivers;
}

} // namespace

QList<Finding> examineCommandInSandbox(const QString &owner, const Command &command,
    const QString &directory, const UnitProperties &unit)
{
    QList<Finding> findings;
    for (const QString &file : filesRunBy(command, directory)) {
        QString setting = settingThatReveals(file, unit);
        if (setting.isEmpty())
            setting = settingThatReveals(QFileInfo(file).canonicalFilePath(), unit);
        // The fault is uncertain, because clustd may be running outside its unit.
        if (!setting.isEmpty())
            findings += Finding{u"driver"_s, Health::Fault,
                u"%1: the sandbox of clustd's unit hides %2"_s.arg(owner, file),
                u"copy it to /usr/local/bin and use that path, or "_s + howToAdd(setting, unit),
                true};
    }
    return findings;
}

QList<Finding> examineSandbox(const config::Config &config)
{
    UnitProperties unit = queryUnit(config);
    if (unit.isEmpty())
        return {};
    const std::vector<drivers::DriverConfig> running = driversRunningHere(config);
    for (const drivers::DriverConfig &driver : running) {
        const auto dropIn = driver.type->provisioning().systemdDropIn();
        const UnitProperties added
            = dropIn ? parseProperties(QString::fromUtf8(dropIn->content)) : UnitProperties();
        for (const QString &name : {u"ProtectHome"_s, u"PrivateTmp"_s})
            unit[name] = added.value(name, unit.value(name));
    }
    const QString directory = QFileInfo(config.file).absolutePath();
    QList<Finding> findings
        = examineCommandInSandbox(u"notify.command"_s, config.notify.command, directory, unit);
    for (Finding &finding : findings)
        finding.health = Health::Warning; // The service does not need it.
    for (const drivers::DriverConfig &driver : running) {
        for (const Command &command : commandsOf(driver)) {
            for (const Finding &one :
                examineCommandInSandbox(driver.name, command, directory, unit)) {
                if (std::ranges::count(findings, one.what, &Finding::what) == 0)
                    findings += one;
            }
        }
    }
    return findings;
}

QList<Finding> examineDropIns(const config::Config &config)
{
    const UnitProperties unit = queryUnit(config);
    const auto isGranted = [granted = unit.value(u"CapabilityBoundingSet"_s)](
                               const QString &capability) { return granted.contains(capability); };
    QList<Finding> findings;
    for (const drivers::DriverConfig &driver : driversRunningHere(config)) {
        const auto dropIn = driver.type->provisioning().systemdDropIn();
        if (!unit.isEmpty() && dropIn
            && !std::ranges::all_of(dropIn->requiredCapabilities, isGranted))
            findings += Finding::faultOf(driver.name,
                u"%1 lacks the privileges that this driver needs"_s.arg(unit.value(u"Id"_s)),
                withManualPath(
                    u"add the drop-in %1 to that unit (/usr/share/doc/clustd/SYSTEMD.md)"_s.arg(
                        QFileInfo(dropIn->pathInClustdRepository).fileName())));
    }
    return findings;
}

} // namespace clustd::provisioning
