#include "drivers/systemd/systemd_examination.h"

#include "drivers/systemd/clean_up.h"
#include "drivers/systemd/docker_unit.h"
#include "drivers/systemd/freeze_obstacle.h"
#include "drivers/systemd/gated_unit.h"
#include "drivers/systemd/systemd_bus.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/unit_names.h"
#include "drivers/systemd/unit_needs.h"
#include "drivers/systemd/unit_state.h"
#include "util/read_file.h"

#include <QEventLoop>
#include <QFile>
#include <QRegularExpression>
#include <QTimer>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

bool hasRelativeTrigger(const UnitState &unit)
{
    static const QRegularExpression trigger(
        QStringLiteral(R"(^\s*On(Boot|Startup|Active|UnitActive|UnitInactive)Sec\s*=[ \t]*\S)"),
        QRegularExpression::MultilineOption);
    if (!unit.unit().endsWith(u".timer"))
        return false;
    QStringList paths = unit.properties().value(QStringLiteral("DropInPaths")).toStringList();
    paths += unit.text(QStringLiteral("FragmentPath"));
    return std::any_of(paths.cbegin(), paths.cend(), [](const QString &path) {
        return trigger.match(QString::fromUtf8(readFileOrEmpty(path))).hasMatch();
    });
}

constexpr std::chrono::milliseconds kWithin = 2s;

/// Podman gives a container a control group of its own unless it is told to split the unit's.
bool isContainerOutside(const UnitState &unit)
{
    const QByteArray text = readFileOrEmpty(unit.text(u"FragmentPath"_s));
    return text.contains("podman ") && !text.contains("--cgroups=split");
}

UnitsExamined examineUnitsAndWait(SystemdBus &bus, const DriverConfig &driver)
{
    const auto &own = driver.own.as<SystemdSettings>();
    UnitsExamined examined;
    QEventLoop loop;
    QObject::connect(&bus, &SystemdBus::ready, &loop, [&] {
        examineUnits(
            bus, {own.unit, own.isOfUser, driver.runOn}, kWithin, [&](const UnitsExamined &answer) {
                examined = answer;
                loop.quit();
            });
    });
    QTimer::singleShot(kWithin, &loop, &QEventLoop::quit);
    bus.open();
    loop.exec();
    return examined;
}

/// Reports the gated units that something other than clustd tries to start.
QList<Finding> examineGatedFaults(
    SystemdBus &bus, const QString &driver, const UnitsExamined &examined)
{
    QList<Finding> findings;
    for (const UnitState &unit : examined.units) {
        const auto fault = examined.gatedFaults.constFind(unit.unit());
        if (fault == examined.gatedFaults.cend())
            continue;
        QStringList ungated = dependenciesOf(unit);
        ungated.removeIf([&](const QString &name) {
            return !escapesStartGate(
                unit, readUnit(bus, {name, {}}, kWithin).value_or(UnitState()));
        });
        const QString effect = ungated.isEmpty()
            ? u"only its start gate keeps it stopped on a non-master"_s
            : u"it pulls in %1 without a start gate, even on a non-master"_s.arg(
                ungated.join(u", "_s));
        findings += {.subject = u"driver"_s,
            .health = ungated.isEmpty() ? Health::Warning : Health::Fault,
            .what = u"%1: %2 is enabled or started by another unit, and %3"_s.arg(
                driver, unit.unit(), effect),
            .remedy = fault->remedy,
            .enabledUnit = fault->enabledUnit};
    }
    return findings;
}

} // namespace

QString inspectFreezeObstacle(const DriverConfig &driver, const QList<ExclusiveResource> &suspended)
{
    const auto &own = driver.own.as<SystemdSettings>();
    // sd_booted(3): without systemd there is no answer to wait for.
    if (!own.unit.endsWith(u".service") || !QFile::exists(u"/run/systemd/system"_s))
        return {};
    SystemdBus bus(own.isOfUser);
    const UnitState unit = examineUnitsAndWait(bus, driver).units.value(0);
    QList<UnitState> dependencies;
    for (const QString &name : dependenciesOf(unit))
        dependencies += readUnit(bus, {name, {}}, kWithin).value_or(UnitState());
    return freezeObstacle(unit, dependencies, suspended);
}

QList<Finding> examineSystemd(std::span<const DriverConfig> earlier, const DriverConfig &driver)
{
    const auto &own = driver.own.as<SystemdSettings>();
    const QString name = driver.name;
    const QString subject = u"driver"_s;
    SystemdBus bus(own.isOfUser);
    const UnitsExamined examined = examineUnitsAndWait(bus, driver);
    if (examined.units.isEmpty())
        return {{.subject = subject,
            .health = Health::Fault,
            .what = u"%1: cannot reach systemd: %2"_s.arg(name, bus.trouble()),
            .remedy = own.isOfUser
                ? u"run clustd in a user session ('loginctl enable-linger'), or use 'bus: system'"_s
                : u"install dbus, and see 'systemctl status dbus'"_s,
            .isSilence = true}};
    if (examined.fault)
        return {{.subject = subject,
            .health = Health::Fault,
            .what = name + u": "_s + examined.fault->what,
            .remedy = examined.fault->remedy,
            .enabledUnit = examined.fault->enabledUnit}};
    QList<Finding> list = examineGatedFaults(bus, name, examined);
    const QList<Finding> missing
        = examineUnitNeeds(bus, driver, examined.units, {earlier, driver}, kWithin);
    list += missing;
    const UnitState &unit = examined.units.first();
    if (isMountUnit(unit.unit()) || unit.remainsAfterExit())
        list += {.subject = subject,
            .health = Health::Warning,
            .what
            = u"%1: %2 has no process to kill, so clustd cannot fence the unit if its stop fails "
              u"or hangs"_s.arg(name, unit.unit()),
            .remedy = u"set last_resort: reset"_s,
            .isForLastResort = true};
    if (const std::optional<Finding> docker = findDockerUnit(UnitCommands::of(examined.units));
        docker && driver.runOn == RunOn::Master)
        list += *docker;
    else if (!isContainerOutside(examined.units.last())) // A clean-up may end the container.
        list += examineCleanUp(driver, examined.units);
    if (isContainerOutside(examined.units.last()))
        list += {subject, Health::Warning,
            u"%1: the container runs outside %2, so it would survive a kill"_s.arg(
                name, examined.units.last().unit()),
            u"add --cgroups=split to its 'podman run'"_s};
    if (driver.runOn != RunOn::All && hasRelativeTrigger(unit))
        list += {subject, Health::Warning,
            u"%1: %2 is scheduled relative to the boot or its last run on the same machine, so its "
            u"job may run again after every move"_s.arg(name, unit.unit()),
            u"on every machine, replace OnBootSec=, OnUnitActiveSec= and the like with a calendar "
            u"time, such as 'OnCalendar=daily' or 'OnCalendar=*:0/15' (every 15 minutes)"_s};
    const QString restart = examined.units.last().text(u"Restart"_s);
    const bool restartsAfterKill = !restart.isEmpty() && restart != u"no"
        && restart != u"on-success" && restart != u"on-watchdog";
    // For a system unit, `clustd doctor` reports this with the start gate.
    if (driver.runOn == RunOn::Master && restartsAfterKill && own.isOfUser)
        list += {subject, Health::Warning,
            u"%1: if clustd crashes and its guard kills %2, Restart=%3 can bring the unit "
            u"back for a moment"_s.arg(name, examined.units.last().unit(), restart),
            u"run 'systemctl --user edit %1' and add the lines '[Service]' and 'Restart=no', on "
            u"every machine"_s.arg(examined.units.last().unit())};
    else if (missing.isEmpty())
        list += {subject, Health::Ok,
            u"%1: %2 is installed, and clustd may start it (its own configuration is not checked)"_s
                .arg(name, own.unit),
            {}};
    return list;
}

} // namespace clustd::drivers
