#include "commands/init_drivers.h"

#include "commands/database_access.h"
#include "commands/init_answers.h"
#include "config/config_loader.h"
#include "config/instance.h"
#include "control/control_api.h"
#include "drivers/systemd/docker_unit.h"
#include "drivers/systemd/unit_names.h"
#include "drivers/systemd/wrapper_unit.h"
#include "output.h"
#include "provisioning/check_choice.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/file_choice.h"
#include "provisioning/preflight_choice.h"
#include "provisioning/service_ports.h"
#include "provisioning/service_review.h"
#include "provisioning/unit_usage.h"
#include "util/shell_quoted.h"

#include <QFileInfo>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

constexpr qsizetype kListedPathsMax = 4;

QStringList masterOnlyUnits(const NewCluster &cluster)
{
    return cluster.areServicesEverywhere ? QStringList() : cluster.services;
}

/// Returns true if @p unit has no process to kill, and a stop action that may be slow.
bool endsOnlyByItsStop(const QString &unit)
{
    const auto property
        = [&unit](const QString &name) { return drivers::unitProperty(unit, name); };
    if (drivers::isMountUnit(unit))
        return property(u"LoadState"_s) == u"loaded";
    if (property(u"RemainAfterExit"_s) != u"yes"
        || property(u"ExecStop,ExecStopPost"_s).trimmed().isEmpty())
        return false;
    return property(u"ActiveState"_s) == u"active" ? processesOfUnit(unit).empty()
                                                   : property(u"Type"_s) == u"oneshot";
}

/// Returns an empty string if a kill can end all master-only units.
QString describeUnkillableUnit(const NewCluster &cluster)
{
    for (const QString &unit : masterOnlyUnits(cluster)) {
        if (endsOnlyByItsStop(unit))
            return u"%1 has no process to kill, so a slow stop can leave it active on two machines "
                   u"at once"_s.arg(unit);
    }
    return {};
}

/// Returns an empty string if no data of the units would stay behind.
QString describeLocalData(const NewCluster &cluster, const config::Config &config)
{
    QStringList units;
    for (const QString &unit : cluster.services) {
        const QStringList paths = selectLocalData(readUnitStorage(unit), config);
        if (!paths.isEmpty())
            units += u"%1 writes to %2%3"_s.arg(unit, paths.mid(0, kListedPathsMax).join(u", "_s),
                paths.size() > kListedPathsMax ? u" and other files"_s : QString());
    }
    return units.isEmpty() ? QString()
                           : units.join(u"; "_s)
            + u". These data stay on this machine, so after a failover or switchover the service "
              u"finds old data or none"_s;
}

/// Returns the entries that the options ask for, for the existing cluster @p config.
Result<QString> entriesForExistingCluster(const config::Config &config, const Arguments &arguments)
{
    Result<NewCluster> cluster = readRequestedCluster(arguments, control::kUsualPort);
    if (!cluster)
        return fail(cluster.error());
    if (driverEntriesOf(*cluster).isEmpty())
        return QString();
    cluster->self.uri = config.server.remoteAddress;
    Result<void> done = detectDriverSettings(*cluster);
    if (done)
        done = checkUnitsCanBeFenced(*cluster);
    if (done)
        done = chooseInterfaces(*cluster, arguments);
    const bool usesExistingVips = cluster->vips.isEmpty();
    if (usesExistingVips)
        cluster->vips = virtualIpsOf(config);
    if (!done)
        return fail(done.error());
    keepDatabaseAddresses(
        *cluster, config::parseConfig(configTextOf(*cluster), config.file).asFarAsRead, arguments);
    // The new service may be a backend, which clients need not reach.
    if (const Result<void> inspected = inspectServices(*cluster, config, arguments); !inspected)
        printNote(u"warning: "_s + inspected.error().text());
    if (const QString data = describeLocalData(*cluster, config); !data.isEmpty())
        printNote(u"warning: "_s + data);
    if (const QString risk = describeUnkillableUnit(*cluster);
        !risk.isEmpty() && config.lastResort != config::LastResort::Reset)
        printNote(u"warning: %1; set last_resort: reset"_s.arg(risk));
    if (usesExistingVips) {
        for (const drivers::VirtualIp &vip : std::as_const(cluster->vips)) {
            if (!vip.ports.isEmpty())
                printNote(
                    u"add %1 to 'ports' of the driver for %2, and list the new units after that driver"_s
                        .arg(vip.ports.join(u", "_s), vip.address));
        }
        cluster->vips.clear();
    }
    QStringList names;
    for (const drivers::DriverConfig &driver : config.drivers)
        names += driver.name;
    return driverEntriesOf(*cluster, names);
}

} // namespace

void resolveServiceUnits(NewCluster &cluster)
{
    QStringList resolved;
    for (const QString &unit : std::as_const(cluster.services)) {
        const QStringList actual = drivers::unitsBehind(unit);
        if (actual != QStringList{unit})
            printNote(u"%1 only stands for %2, which clustd manages instead"_s.arg(
                unit, actual.join(u", "_s)));
        resolved += actual;
    }
    resolved.removeDuplicates();
    cluster.services = resolved;
}

Result<void> checkUnitsCanBeFenced(const NewCluster &cluster)
{
    for (const QString &unit : masterOnlyUnits(cluster)) {
        if (const auto found = drivers::findDockerUnit(drivers::UnitCommands::query(unit)))
            return fail(ErrorCode::Refused, u"--service"_s, found->what,
                u"disable the unit and use --compose DIRECTORY instead. If the containers may run "
                u"on all machines at once, add --everywhere"_s);
    }
    return {};
}

Result<void> checkLastResort(const NewCluster &cluster, const Arguments &arguments)
{
    const bool canReset = QFileInfo(u"/proc/sysrq-trigger"_s).isWritable();
    const QString alarmRemedy
        = u"this machine cannot reset itself, because /proc/sysrq-trigger is not writable. To "
          u"accept the risk of split brain, use --last-resort alarm"_s;
    const bool resets = cluster.lastResort == u"reset";
    if (resets && !canReset && !arguments.isSet(u"no-start"_s))
        return fail(ErrorCode::Refused, u"--last-resort"_s, u"clustd would not start with reset"_s,
            alarmRemedy);
    const QString risk = describeUnkillableUnit(cluster);
    if (!risk.isEmpty() && cluster.lastResort.isEmpty())
        return fail(ErrorCode::Refused, u"--service"_s, risk,
            canReset ? u"add --last-resort reset, which reboots a master that has lost its lease "
                       u"and cannot stop the unit in time"_s
                     : alarmRemedy);
    if (!risk.isEmpty() && resets)
        printNote(u"set failover_within to eight times the duration of the units' stops, or a "
                  u"network outage reboots the master"_s);
    return {};
}

Result<void> checkLocalData(const NewCluster &cluster, const config::Config &config,
    const QList<drivers::Finding> &ofDrivers, const Arguments &arguments)
{
    const QString ofUnits = describeLocalData(cluster, config);
    if (arguments.isSet(u"accept-local-data"_s)) {
        if (!ofUnits.isEmpty())
            printNote(ofUnits);
        return {};
    }
    QStringList data{ofUnits};
    for (const drivers::Finding &one : ofDrivers)
        data += one.what;
    data.removeAll(QString());
    if (data.isEmpty())
        return {};
    return fail(ErrorCode::Refused, ofUnits.isEmpty() ? QString() : u"--service"_s,
        data.join(u". "_s),
        u"keep the data on shared storage, or replicate them. If the service can do without "
        u"them, add --accept-local-data"_s);
}

Result<void> inspectServices(
    NewCluster &cluster, const config::Config &config, const Arguments &arguments)
{
    if (arguments.isSet(u"files"_s) && driverEntriesOf(cluster).isEmpty())
        return fail(ErrorCode::Usage, u"--files"_s, u"needs a service or a virtual IP"_s,
            u"add --service or --vip"_s);
    for (const QString &note : addListedFiles(cluster, arguments.values(u"files"_s), config))
        printNote(note);
    if (arguments.isSet(u"no-check"_s))
        return {};
    PortReview review = cluster.vips.isEmpty()
        ? PortReview()
        : addServicePorts(cluster, readServiceSockets(cluster.services));
    for (const QString &note : addHealthChecks(cluster))
        printNote(note);
    for (const QString &note : addPreflightCommands(cluster))
        printNote(note);
    for (const QString &warning : std::as_const(review.warnings))
        printNote(u"warning: "_s + warning);
    if (review.obstacles.isEmpty())
        return {};
    Error last = review.obstacles.takeLast();
    for (const Error &obstacle : std::as_const(review.obstacles))
        printNote(obstacle.text());
    last.remedy += u". If the service is right as it is, add --no-check"_s;
    return fail(last);
}

ExitCode suggestDrivers(const QString &file, const Error &refusal, const Arguments &arguments)
{
    const config::Loaded loaded = config::loadConfig(file);
    const Result<QString> entries
        = loaded.config ? entriesForExistingCluster(*loaded.config, arguments) : QString();
    if (!entries)
        printNote(entries.error().text());
    if (!entries || entries->isEmpty())
        return report(refusal, arguments);
    const ExitCode code = report(refusal);
    const std::optional<config::Instance> instance = config::Instance::ofFile(file);
    printNote(u"to extend this cluster, add those of the following entries that it lacks to "
              u"'drivers' in %1, "
              u"and run 'clustd%2 apply'"_s.arg(
                  file, instance ? instance->option() : u" --config "_s + shellQuoted(file)));
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, false}, {u"code"_s, u"refused"_s},
            {u"error"_s, refusal.text()}, {u"drivers_yaml"_s, *entries}});
    else
        printOut(*entries);
    return code;
}

} // namespace clustd::daemon
