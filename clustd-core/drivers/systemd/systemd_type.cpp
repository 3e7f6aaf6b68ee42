#include "drivers/checks/preflight_launcher.h"
#include "drivers/contract/builtin_types.h"
#include "drivers/contract/earlier_drivers.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/processes/command_environment.h"
#include "drivers/systemd/stop_command.h"
#include "drivers/systemd/systemd_driver.h"
#include "drivers/systemd/systemd_examination.h"
#include "drivers/systemd/systemd_provisioning.h"
#include "drivers/systemd/unit_names.h"

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

QString preflightUnitOf(const Driver &driver)
{
    return u"preflight-%1-%2"_s.arg(driver.scope().cluster, driver.config().name);
}

class SystemdType final : public DriverType,
                          public UsesEarlierDrivers,
                          public MountProvider,
                          public PreflightLauncher
{
public:
    [[nodiscard]] QString name() const override { return u"systemd"_s; }
    [[nodiscard]] QString summary() const override { return u"a systemd unit"_s; }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        return {{u"unit"_s, u"name"_s, u"required"_s,
                    u"a service (`nginx`, `nginx.service`, `name@instance`), or a `.mount`, "
                    u"`.timer`, `.socket` or `.path` unit"_s},
            {u"bus"_s, u"`system`, `user`"_s, u"system"_s,
                u"`system` for a system unit, or `user` for a unit of clustd's own user "
                u"(`systemctl --user`)"_s},
            {u"cleanup"_s, u"`essential`, `dispensable`"_s, u"essential"_s,
                u"whether a forced stop waits for the unit's `ExecStopPost=`, or kills it"_s},
            {u"check"_s, u"command or URL"_s, u"none"_s,
                u"a health check: a command, `http://127.0.0.1/` or `tcp://127.0.0.1:5432`"_s},
            portProbeKey()};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        SystemdSettings own;
        const std::optional<QString> unit = section.text(u"unit"_s);
        if (unit) {
            own.unit = fullUnitName(*unit);
            if (const std::optional<NameFault> fault = unitNameFault(own.unit))
                section.fault(u"unit"_s, fault->what, fault->remedy);
        } else if (!section.has(u"unit"_s)) {
            section.fault(u"unit"_s, u"is missing"_s, u"name the unit: nginx.service"_s);
        }
        own.isOfUser = section.choice<bool>(u"bus"_s, {{u"system"_s, false}, {u"user"_s, true}})
                           .value_or(false);
        own.isCleanUpDispensable
            = section
                  .choice<bool>(u"cleanup"_s, {{u"essential"_s, false}, {u"dispensable"_s, true}})
                  .value_or(false);
        own.check = readServiceCheck(section, reading);
        own.isStartTimeGiven = reading.lines.contains(section.path(u"timeouts.start"_s));
        own.isStopTimeGiven = reading.lines.contains(section.path(u"timeouts.stop"_s));
        return Settings(own);
    }

    [[nodiscard]] bool isAlsoStartedByOthers() const override { return true; }

    [[nodiscard]] bool isSameService(const Settings &running, const Settings &fresh) const override
    {
        SystemdSettings own = fresh.as<SystemdSettings>();
        own.unit = running.as<SystemdSettings>().unit;
        own.isOfUser = running.as<SystemdSettings>().isOfUser;
        return Settings(own) == fresh;
    }

    [[nodiscard]] QList<ExclusiveResource> owned(const Settings &settings) const override
    {
        const auto &own = settings.as<SystemdSettings>();
        QList<ExclusiveResource> units;
        for (const QString &unit : unitsOf(own.unit))
            units += ExclusiveResource{ExclusiveResource::Kind::Unit,
                own.isOfUser ? unit + u" of the user"_s : installedName(unit), u"unit"_s};
        return units;
    }

    [[nodiscard]] QString mountPoint(const Settings &own) const override
    {
        return mountPointOfUnit(own.as<SystemdSettings>().unit);
    }

    /// Mounts stop one after the other, each in 30 ms on an idle machine. Other units stop
    /// together.
    [[nodiscard]] Duration fenceTime(const Settings &own) const override
    {
        return std::chrono::milliseconds(isMountUnit(own.as<SystemdSettings>().unit) ? 70 : 0);
    }
    [[nodiscard]] bool mayBringFiles(const Settings & /*own*/) const override { return true; }

    [[nodiscard]] QString suspensionObstacle(const Settings &settings) const override
    {
        const QString &unit = settings.as<SystemdSettings>().unit;
        return unit.endsWith(u".service") || unit.endsWith(u".timer")
            ? QString()
            : u"only a .service or .timer unit can be suspended"_s;
    }

    [[nodiscard]] QString inspectSuspensionObstacle(
        const DriverConfig &driver, const QList<ExclusiveResource> &suspended) const override
    {
        return inspectFreezeObstacle(driver, suspended);
    }

    [[nodiscard]] Advice advice(const Settings &settings) const override
    {
        Advice advice = DriverType::advice(settings);
        advice.suspends = settings.as<SystemdSettings>().unit.endsWith(u".timer");
        return advice;
    }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        const auto &own = driver.own.as<SystemdSettings>();
        return own.isOfUser ? own.unit + u" (user unit)"_s : own.unit;
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return examineAfter({}, driver, scope);
    }

    /// The command gets a transient unit, because clustd's own unit hides or protects the files
    /// that a test opens. The fixed name keeps hung runs from piling up.
    [[nodiscard]] ChildSpec preflightSpec(const Driver &driver) const override
    {
        const DriverConfig &config = driver.config();
        ChildSpec spec = commandSpec(driver, "preflight", {}, config.timeouts.start);
        spec.argv = {u"systemd-run"_s,
            config.own.as<SystemdSettings>().isOfUser ? u"--user"_s : u"--system"_s, u"--quiet"_s,
            u"--collect"_s, u"--no-ask-password"_s, u"--service-type=oneshot"_s, u"--same-dir"_s,
            u"--unit=%1.service"_s.arg(preflightUnitOf(driver)),
            u"--description=Preflight test for clustd"_s,
            u"--property=TimeoutStartSec=%1ms"_s.arg(timerSpan(config.timeouts.start).count()),
            u"--property=DefaultDependencies=no"_s, u"--property=KillSignal=SIGKILL"_s,
            u"--property=LogLevelMax=warning"_s, u"--property=SyslogLevel=warning"_s,
            u"--property=StandardOutput=null"_s, u"--property=StandardError=journal"_s, u"--"_s,
            u"env"_s};
        for (QString word : config.preflight)
            spec.argv += word.replace(u'$', u"$$"_s); // systemd would expand variables.
        return spec;
    }

    [[nodiscard]] QString preflightLog(const Driver &driver) const override
    {
        const bool isOfUser = driver.config().own.as<SystemdSettings>().isOfUser;
        return u"'journalctl %1-u %2'"_s.arg(
            isOfUser ? u"--user "_s : QString(), preflightUnitOf(driver));
    }

    [[nodiscard]] bool isLaunchFailure(const Outcome &failure) const override
    {
        // If the unit still exists, the previous run hangs.
        return failure.output.contains(u"Failed to ") && !failure.output.contains(u" already ");
    }

    [[nodiscard]] bool defersWork(const DriverConfig &driver) const override
    {
        return unitsOf(driver.own.as<SystemdSettings>().unit).size() > 1;
    }

    [[nodiscard]] QList<Finding> examineAfter(std::span<const DriverConfig> earlier,
        const DriverConfig &driver, const ProcessScope & /*scope*/) const override
    {
        return examineSystemd(earlier, driver);
    }

    [[nodiscard]] const TypeProvisioning &provisioning() const override
    {
        return systemdProvisioning();
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<SystemdDriver>(driver, scope);
    }

    [[nodiscard]] bool addFence(guard::FencePlan &plan, const DriverConfig &driver,
        const ProcessScope &, const Activation &) const override
    {
        const auto &own = driver.own.as<SystemdSettings>();
        return addUnitFence(plan, driver, unitsToStop(own.unit, own.isOfUser));
    }
};

} // namespace

const DriverType *systemdType()
{
    static const SystemdType type;
    return &type;
}

} // namespace clustd::drivers
