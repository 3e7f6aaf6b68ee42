#include "drivers/systemd/unit_needs.h"

#include "drivers/systemd/freeze_obstacle.h"
#include "drivers/systemd/gate_drop_in.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/unit_names.h"
#include "util/read_file.h"

#include <QDBusArgument>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns the fields of each structure in a D-Bus array.
QList<QVariantList> structuresIn(const QVariant &array)
{
    const auto argument = array.value<QDBusArgument>();
    if (!array.canConvert<QDBusArgument>() || !argument.currentSignature().startsWith(u"a("))
        return {};
    QList<QVariantList> structures;
    argument.beginArray();
    while (!argument.atEnd()) {
        QVariantList &fields = structures.emplace_back();
        argument.beginStructure();
        while (!argument.atEnd())
            fields += argument.asVariant();
        argument.endStructure();
    }
    argument.endArray();
    return structures;
}

bool maySeeOtherFiles(const UnitState &unit)
{
    const QStringList settings{u"RootDirectory"_s, u"RootImage"_s, u"BindPaths"_s,
        u"BindReadOnlyPaths"_s, u"TemporaryFileSystem"_s, u"MountImages"_s, u"ExtensionImages"_s,
        u"ExtensionDirectories"_s, u"ExecPaths"_s, u"PAMName"_s};
    return std::ranges::any_of(settings, [&unit](const QString &setting) {
        const QVariant value = unit.properties().value(setting);
        return !value.toStringList().join(QString()).isEmpty() || !structuresIn(value).isEmpty();
    });
}

void provideManagedDirectories(const UnitState &unit, bool isOfUser, StartNeeds &needs)
{
    for (const auto &[setting, parent] : {std::pair(u"StateDirectory"_s, u"/var/lib/"_s),
             std::pair(u"CacheDirectory"_s, u"/var/cache/"_s),
             std::pair(u"LogsDirectory"_s, u"/var/log/"_s),
             std::pair(u"ConfigurationDirectory"_s, u"/etc/"_s)}) {
        for (const QString &name : unit.list(setting)) {
            needs.provideDirectory(parent + name.section(u'/', 0, 0));
            needs.provideDirectory(parent + u"private"_s); // DynamicUser= puts the directory there.
            if (isOfUser) // The parent then depends on the user's environment.
                needs.provideAnything();
        }
        for (const QVariantList &link :
            structuresIn(unit.properties().value(setting + u"Symlink"_s)))
            needs.provideDirectory(parent + link.value(1).toString().section(u'/', 0, 0));
    }
}

/// Adds the paths whose absence makes systemd skip or refuse the start.
void addConditionNeeds(const UnitState &unit, StartNeeds &needs)
{
    // The fields are the type, whether it is one of several alternatives, its negation and the
    // path.
    for (const QVariantList &test : structuresIn(unit.properties().value(u"Conditions"_s))
            + structuresIn(unit.properties().value(u"Asserts"_s))) {
        const QString type = test.value(0).toString();
        if ((type.endsWith(u"PathExists") || type.endsWith(u"FileNotEmpty"))
            && !test.value(1).toBool() && !test.value(2).toBool())
            needs.needPath(type + u" path"_s, test.value(3).toString());
    }
}

/// Adds what systemd needs before it can run a command, even one with the prefix "+".
void addProcessNeeds(const UnitState &unit, StartNeeds &needs)
{
    // An optional directory begins with "!", so it is no absolute path.
    needs.needPath(u"working directory"_s, unit.text(u"WorkingDirectory"_s));
    const QStringList own{unit.text(u"User"_s), unit.text(u"Group"_s)};
    if (!unit.properties().value(u"DynamicUser"_s).toBool()) {
        needs.needUser(own.first());
        needs.needGroup(own.last());
    }
    for (const QString &group : unit.list(u"SupplementaryGroups"_s)) {
        if (!own.contains(group))
            needs.needGroup(group);
    }
}

/// The first command may create what the later ones need, except for packaged programs.
void addCommandNeeds(const UnitState &unit, StartNeeds &needs)
{
    QList<QVariantList> commands;
    for (const QString &setting : {u"ExecConditionEx"_s, u"ExecStartPreEx"_s, u"ExecStartEx"_s})
        commands += structuresIn(unit.properties().value(setting));
    // The fields are the program, its arguments, and flags for prefixes such as "-" and "+".
    commands.removeIf([](const QVariantList &command) {
        return command.value(1).toStringList().join(u' ').contains(kStartPermitName); // The gate
    });
    for (const QVariantList &file : structuresIn(unit.properties().value(u"EnvironmentFiles"_s))) {
        const QString path = file.value(0).toString();
        const bool isOptional = file.value(1).toBool();
        const bool isPattern = path.contains(u'*') || path.contains(u'?') || path.contains(u'[');
        if (!isOptional && !isPattern)
            needs.needPath(u"environment file"_s, path);
    }
    const QStringList searchPath = unit.list(u"ExecSearchPath"_s)
        + u"/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"_s.split(u':');
    QString earlierArguments; // A command that names a program may install it.
    for (const QVariantList &command : std::as_const(commands)) {
        const QString program = command.value(0).toString();
        const QStringList arguments = command.value(1).toStringList().mid(1);
        if (!command.value(2).toStringList().contains(u"ignore-failure")) {
            if (!earlierArguments.contains(program))
                needs.needProgram(program, searchPath);
            needs.needScript(QStringList{program} + arguments, unit.text(u"WorkingDirectory"_s));
            addProcessNeeds(unit, needs);
        }
        // A prefix may lift the sandbox. An optional path begins with "-", so it is not absolute.
        if (commands.size() == 1 && command.value(2).toStringList().isEmpty()) {
            for (const QString &path : unit.list(u"ReadWritePaths"_s))
                needs.needPath(u"writable path"_s, path);
            for (const QVariantList &file :
                structuresIn(unit.properties().value(u"LoadCredential"_s))) {
                if (structuresIn(unit.properties().value(u"SetCredential"_s))
                        .isEmpty()) // A fallback
                    needs.needPath(u"credential"_s, file.value(1).toString());
            }
        }
        earlierArguments += arguments.join(u' ');
        needs.provideAnything();
    }
    if (const QString script = unit.text(u"SourcePath"_s); script.startsWith(u"/etc/init.d/")) {
        const QString daemon = daemonOfInitScript(QString::fromUtf8(readFileOrEmpty(script) + '\n'
            + readFileOrEmpty(u"/etc/default/"_s + script.section(u'/', -1))));
        if (!daemon.isEmpty())
            needs.needProgram(daemon, {});
    }
}

} // namespace

QList<Finding> examineUnitNeeds(SystemdBus &bus, const DriverConfig &driver,
    const QList<UnitState> &units, StartNeeds needs, Duration within)
{
    const UnitState &unit = units.last();
    if (!unit.isDown())
        return {};
    const QStringList required
        = unit.list(u"Requires"_s) + unit.list(u"Requisite"_s) + unit.list(u"BindsTo"_s);
    QStringList names = required + dependenciesOf(unit) + dependenciesOf(units.first());
    // A job may require the socket or timer that starts it.
    names.removeAll(units.first().unit());
    names.removeDuplicates();
    const QDBusMessage reply = bus.callManagerAndWait(u"ListUnitsByNames"_s, {names}, within);
    if (reply.type() != QDBusMessage::ReplyMessage)
        return {};
    // These targets only mark a point in the boot, and their start creates nothing.
    const QStringList passive{u"network.target"_s, u"network-online.target"_s,
        u"nss-lookup.target"_s, u"time-sync.target"_s};
    QList<Finding> findings;
    // The fields are the name, the description, the load state and the active state.
    for (const QVariantList &dependency : structuresIn(reply.arguments().value(0))) {
        const QString name = dependency.value(0).toString();
        const QString loadState = dependency.value(2).toString();
        if (dependency.value(3).toString() == u"active" || name.endsWith(u".slice"))
            continue;
        const bool isMasked = loadState == u"masked";
        const bool canStart = !isMasked && loadState != u"not-found";
        // A mount by an earlier driver creates its unit without a file.
        if (isMountUnit(name) && (canStart || needs.mayAppear(mountPointOfUnit(name))))
            needs.provideDirectory(mountPointOfUnit(name));
        else if (canStart && !passive.contains(name))
            needs.provideAnything();
        else if (!canStart && required.contains(name))
            findings += {u"driver"_s, Health::Fault,
                u"%1: %2 requires %3, which is %4"_s.arg(
                    driver.name, unit.unit(), name, isMasked ? u"masked"_s : u"not installed"_s),
                u"%1 %2 on that machine"_s.arg(isMasked ? u"unmask"_s : u"install"_s, name)};
    }
    if (maySeeOtherFiles(unit))
        needs.provideEverything();
    provideManagedDirectories(unit, driver.own.as<SystemdSettings>().isOfUser, needs);
    needs.lookAlsoAs(unit.text(u"User"_s));
    if (units.size() == 1) // A timer's job may be meant to be skipped.
        addConditionNeeds(unit, needs);
    addCommandNeeds(unit, needs);
    return findings + needs.findings();
}

} // namespace clustd::drivers
