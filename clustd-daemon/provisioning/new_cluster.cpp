#include "provisioning/new_cluster.h"

#include "config/addresses.h"
#include "drivers/systemd/systemd_provisioning.h"
#include "drivers/vip/vip_provisioning.h"
#include "provisioning/driver_hooks.h"
#include "util/duration_text.h"
#include "util/ipv6_brackets.h"
#include "util/words.h"

#include <QRegularExpression>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using drivers::yamlQuoted;

namespace {

const QString kConfigHeaderComment
    = u"# Created by 'clustd%1 init', and the same on every machine: each finds its own entry in\n"
      "# 'machines', which clustd keeps as they join and leave. After a change, 'clustd%1 apply'\n"
      "# brings this file to all of them.\n"_s;

const QString kPreferAndFailbackYaml
    = u"  prefer: [%1]\n"
      "  failback: 5m    # back to the first of them once it has been healthy for so long; delete "
      "this\n"
      "                  # line to move only when the master fails\n"_s;

const QString kRunOnAllYaml
    = u"    run_on: all    # on every machine; delete this line if it must only run on the "
      u"master,\n"
      "                   # after 'systemctl disable --now' on every machine\n"_s;

const QString kVipDriverName = u"address"_s;

QString machineEntryYaml(const Member &member)
{
    const QString uri = yamlQuoted(member.uri.toString());
    return member.id.isEmpty() ? uri : u"{uri: %1, id: %2}"_s.arg(uri, yamlQuoted(member.id));
}

/// Derives a driver name from a unit name, such as "backup" from backup.timer. Appends a number if
/// the name is already in @p taken.
QString uniqueDriverNameForUnit(const QString &unit, const QStringList &taken)
{
    static const QRegularExpression plain(u"^[A-Za-z][A-Za-z0-9._-]{0,47}"_s);
    const bool hasSuffix = unit.endsWith(u".service") || !isServiceUnit(unit);
    const QString begin = plain.match(hasSuffix ? unit.section(u'.', 0, -2) : unit).captured();
    const QString base = begin.isEmpty() || meansNone(begin) ? u"service"_s : begin;
    QString name = base;
    for (int number = 2; taken.contains(name, Qt::CaseInsensitive); ++number)
        name = u"%1-%2"_s.arg(base).arg(number);
    return name;
}

/// Returns the YAML entries for the drivers that were requested with `init` options such as
/// `--postgresql`.
/// @param order selects either the drivers that start first or those that start last
QString driverYamlForInitOptions(const NewCluster &cluster, TypeOption::StartOrder order)
{
    QString text;
    for (const TypeOption &option : typeOptions()) {
        if (option.startOrder == order && cluster.optionValues.contains(option.name))
            text += u"  - name: %1\n    type: %2\n"_s.arg(
                        option.driverName, option.driverType->name())
                + option.driverType->provisioning().driverConfigYaml(
                    cluster.optionValues.value(option.name))
                + cluster.detectedKeys.value(option.name)
                + filesYaml(cluster.files.value(u"--"_s + option.name));
    }
    return text;
}

/// Returns one driver for each combination of interface and label, and adds its name to @p names.
QString driverYamlForVips(const NewCluster &cluster, QStringList &names)
{
    QMap<QStringList, QList<drivers::VirtualIp>> groups;
    for (const drivers::VirtualIp &vip : cluster.vips)
        groups[{vip.interface, vip.label}] += vip;
    QString text;
    for (const QList<drivers::VirtualIp> &group : std::as_const(groups)) {
        names += uniqueDriverNameForUnit(kVipDriverName, names);
        text += drivers::vipDriverYaml(names.last(), group);
        if (cluster.drain > Duration::zero())
            text
                += u"    drain: %1  # after a planned move, connections finish on the old master\n"_s
                       .arg(durationText(cluster.drain));
    }
    return text;
}

QString driverYamlForUnits(const NewCluster &cluster, QStringList &names)
{
    QString text;
    for (const QString &unit : cluster.services) {
        names += uniqueDriverNameForUnit(unit, names);
        text += drivers::systemdDriverYaml(names.last(), unit, cluster.checks.value(unit));
        if (cluster.preflightCommands.contains(unit))
            text += u"    preflight: %1\n"_s.arg(yamlQuoted(cluster.preflightCommands.value(unit)));
        text += filesYaml(cluster.files.value(unit));
        if (cluster.areServicesEverywhere)
            text += kRunOnAllYaml;
        else if (isServiceUnit(unit)) // A timer is suspended by default, and other units cannot be.
            text += drivers::yamlLineAllowingSuspension();
    }
    return text;
}

QString driverYamlForChecks(const NewCluster &cluster, QStringList &names)
{
    QString text;
    for (const QString &check : cluster.machineChecks) {
        names += uniqueDriverNameForUnit(u"health"_s, names);
        text
            += u"  - name: %1\n    type: check  # a machine on which it fails is the last choice as master\n    check: %2\n"_s
                   .arg(names.last(), yamlQuoted(check));
        if (cluster.areChecksOfRedundancy)
            text
                += u"    redundancy: true  # while it fails on one machine, no other may go down\n"_s;
    }
    return text;
}

} // namespace

QString filesYaml(QStringList paths)
{
    for (QString &path : paths)
        path = yamlQuoted(path);
    return paths.isEmpty() ? QString() : u"    files: [%1]\n"_s.arg(paths.join(u", "_s));
}

bool isServiceUnit(const QString &unit)
{
    static const QStringList otherTypes{
        u"timer"_s, u"socket"_s, u"path"_s, u"mount"_s, u"automount"_s, u"target"_s, u"swap"_s};
    return !unit.contains(u'.') || !otherTypes.contains(unit.section(u'.', -1));
}

Result<Member> readMember(const QString &text, int usualPort)
{
    const auto refuse = [&text] {
        return fail(ErrorCode::Usage, {}, quoted(text) + u" is not the address of a machine"_s,
            u"use 10.0.0.2, 10.0.0.2:3001 or NAME=10.0.0.2"_s);
    };
    Member member;
    QString host = text.trimmed();
    if (const qsizetype equals = host.indexOf(u'='); equals >= 0) {
        member.id = host.first(equals);
        host = host.sliced(equals + 1);
        if (!isName(member.id))
            return refuse();
    }
    const Result<QUrl> uri = control::readUri(host, usualPort);
    if (!uri && !bracketed(host).isEmpty())
        return fail(uri.error());
    if (!uri || uri->path().size() > 1 || !uri->userInfo().isEmpty())
        return refuse();
    member.uri = *uri;
    member.uri.setPath({});
    return member;
}

std::optional<Error> conflictIn(const NewCluster &cluster)
{
    QList<Member> seen;
    for (const Member &other : cluster.others) {
        const QString uri = other.uri.toString();
        const auto refuse = [](const QString &what, const QString &remedy) {
            return Error{ErrorCode::Usage, u"--machine"_s, what, remedy};
        };
        if (other.uri == cluster.self.uri)
            return refuse(uri + u" is this machine"_s, u"list only the other machines"_s);
        if (config::isOnLoopback(other.uri) && !config::isOnLoopback(cluster.self.uri))
            return refuse(uri + u" is a loopback address, which other machines cannot reach"_s,
                u"use the address at which the other machines reach it"_s);
        if (config::isOnLoopback(cluster.self.uri) && !config::isOnLoopback(other.uri))
            return Error{ErrorCode::Usage, u"--address"_s,
                cluster.self.uri.toString()
                    + u" is a loopback address, which other machines cannot reach"_s,
                u"use the address at which the others reach this machine"_s};
        for (const Member &one : seen + QList<Member>{cluster.self}) {
            if (one.uri == other.uri)
                return refuse(uri + u" is given twice"_s, u"name each machine once"_s);
            if (!other.id.isEmpty() && one.id == other.id)
                return refuse(u"two machines have the name "_s + other.id,
                    u"give each machine its own name"_s);
        }
        seen += other;
    }
    return std::nullopt;
}

QString driverEntriesOf(const NewCluster &cluster, QStringList takenNames)
{
    for (const TypeOption &option : typeOptions())
        takenNames += option.driverName;
    const QString vips = driverYamlForVips(cluster, takenNames);
    const QString units = driverYamlForUnits(cluster, takenNames);
    // A unit on the master may bind to the virtual IP when it starts, and needs the address to
    // close its connections when it stops. Units that run everywhere have started long before.
    return driverYamlForInitOptions(cluster, TypeOption::StartOrder::First)
        + (cluster.areServicesEverywhere ? units + vips : vips + units)
        + driverYamlForInitOptions(cluster, TypeOption::StartOrder::Last)
        + driverYamlForChecks(cluster, takenNames) + filesYaml(cluster.files.value({}));
}

QByteArray configTextOf(const NewCluster &cluster)
{
    QString text = kConfigHeaderComment.arg(
        cluster.instance.isEmpty() ? QString() : u" -i "_s + cluster.instance);
    text += u"cluster:\n"_s;
    if (!cluster.name.isEmpty())
        text += u"  name: %1\n"_s.arg(yamlQuoted(cluster.name));
    else if (!cluster.instance.isEmpty())
        text += u"  name: %1\n"_s.arg(cluster.instance);
    text += u"  secret: %1\n  machines:\n"_s.arg(yamlQuoted(QString::fromLatin1(cluster.secret)));
    for (const Member &member : QList<Member>{cluster.self} + cluster.others)
        text += u"    - %1\n"_s.arg(machineEntryYaml(member));
    if (!cluster.preferred.isEmpty())
        text += kPreferAndFailbackYaml.arg(cluster.preferred.join(u", "_s));
    if (!cluster.stateDir.isEmpty())
        text += u"state_dir: %1\n"_s.arg(cluster.stateDir);
    if (!cluster.lastResort.isEmpty())
        text += u"last_resort: %1\n"_s.arg(cluster.lastResort);
    const QString entries = driverEntriesOf(cluster);
    if (!entries.isEmpty())
        text += u"drivers:\n"_s + entries;
    return text.toUtf8();
}

} // namespace clustd::provisioning
