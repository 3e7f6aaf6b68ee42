#include "drivers/checks/preflight_launcher.h"
#include "drivers/contract/builtin_types.h"
#include "drivers/contract/earlier_drivers.h"
#include "drivers/exec/exec_driver.h"
#include "drivers/exec/exec_examination.h"
#include "drivers/exec/replicated_driver.h"
#include "drivers/exec/service_managers.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/fence_command.h"
#include "drivers/processes/read_commands.h"
#include "util/duration_text.h"

#include <limits>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

/// `run`, or `start` with `stop`.
void checkCommands(const yaml::Section &section)
{
    const bool hasStart = section.has(u"start"_s);
    const bool hasStop = section.has(u"stop"_s);
    if (section.has(u"run"_s)) {
        for (const QString &other : {u"start"_s, u"stop"_s}) {
            if (section.has(other))
                section.fault(other, u"cannot be combined with run"_s,
                    u"use either run, or start and stop"_s);
        }
    } else if (section.isInDoubt(u"run"_s) || section.isInDoubt(u"start"_s)
        || section.isInDoubt(u"stop"_s)) {
        return; // What seems to be missing stands under another name.
    } else if (!hasStart && !hasStop) {
        section.fault(u"start"_s, u"is missing"_s,
            u"give start and stop, or run with a long-running program"_s);
    } else if (!hasStop) {
        section.fault(u"stop"_s, u"is missing: start requires stop"_s,
            u"add stop, or use run for a long-running program"_s);
    } else if (!hasStart) {
        section.fault(u"start"_s, u"is missing"_s, u"add start"_s);
    }
}

/// What a service that replicates its data needs, and what needs that.
void checkReplication(const yaml::Section &section)
{
    const QString promote = u"promote"_s;
    const QString demote = u"demote"_s;
    if (section.has(promote) != section.has(demote)) {
        const QString missing = section.has(promote) ? demote : promote;
        if (!section.isInDoubt(missing))
            section.fault(missing, u"is missing: promote and demote require each other"_s,
                u"add the command; use 'true' if there is nothing to do"_s);
    } else if (section.has(u"position"_s) && !section.has(promote)) {
        section.fault(u"position"_s, u"is only for a service with promote and demote"_s,
            u"add both, or remove position"_s);
    }
}

/// The driver that knows the processes which @p program only asks for; empty: there is none.
QString typeFor(QStringView program)
{
    if (program == u"systemctl" || program == u"service")
        return u"use 'type: systemd' with the name of the unit"_s;
    if (program == u"podman")
        return u"use 'type: systemd' with a Quadlet unit"_s;
    return program.startsWith(u"docker") ? u"use 'type: container'"_s : QString();
}

class ExecType final : public DriverType, public UsesEarlierDrivers, public PreflightLauncher
{
public:
    [[nodiscard]] QString name() const override { return u"exec"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"your own commands, or a long-running program"_s;
    }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        const QString command = u"command"_s;
        return {{u"run"_s, command, u"none"_s,
                    u"a long-running program that stays in the foreground and stops on SIGTERM"_s},
            {u"start"_s, command, u"none"_s,
                u"starts the service and exits. Use it with `stop`, instead of `run`"_s},
            {u"stop"_s, command, u"none"_s,
                u"stops the service. It must succeed if nothing is running, and be quick if "
                u"`CLUSTD_ACTION` is `fence`"_s},
            {u"promote"_s, command, u"none"_s,
                u"makes a replicated service the primary. Runs on the master and requires "
                u"`demote`"_s},
            {u"demote"_s, command, u"none"_s,
                u"makes the service a replica of `CLUSTD_MASTER_HOST`. Requires `promote`"_s},
            {u"position"_s, command, u"none"_s,
                u"prints the replication position as a number. Elections compare the term of the "
                u"data first, then this number. Requires `promote`"_s},
            {u"check"_s, u"command or URL"_s, u"none"_s,
                u"a health check: a command, `http://127.0.0.1:8080/` or "
                u"`tcp://127.0.0.1:5432`"_s},
            {u"user"_s, u"name or number"_s, u"root"_s, u"the user that runs the commands"_s},
            {u"group"_s, u"name or number"_s, u"the user's group"_s,
                u"the group that runs the commands"_s},
            {u"env"_s, u"names with values"_s, u"none"_s,
                u"additional environment variables for the commands"_s},
            {u"fence_addresses"_s, u"list of `{address: 10.0.0.100/24, interface: eth0}`"_s,
                u"none"_s,
                u"IP addresses that `start` adds and that clustd removes if `stop` leaves them "
                u"behind"_s},
            portProbeKey()};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        ExecSettings own;
        own.start = readCommand(section, u"start"_s, reading);
        own.stop = readCommand(section, u"stop"_s, reading);
        own.run = readCommand(section, u"run"_s, reading);
        own.promote = readCommand(section, u"promote"_s, reading);
        own.demote = readCommand(section, u"demote"_s, reading);
        own.position = readCommand(section, u"position"_s, reading);
        own.check = readServiceCheck(section, reading);
        own.env = readEnvironment(section, reading);
        own.account = readAccount(section);
        own.fenceAddresses = readInterfaceAddresses(section, u"fence_addresses"_s, reading);
        own.mayBeJob = !own.run.isEmpty() && own.check.isEmpty() && own.promote.isEmpty()
            && !reading.lines.contains(section.path(u"restarts"_s));
        checkCommands(section);
        checkReplication(section);
        return Settings(own);
    }

    [[nodiscard]] QList<ExclusiveResource> owned(const Settings &settings) const override
    {
        const auto &own = settings.as<ExecSettings>();
        QList<ExclusiveResource> things = ownedAddresses(own.fenceAddresses, u"fence_addresses"_s);
        for (const QString &unit : unitsStartedBy(own.start))
            things += ExclusiveResource{ExclusiveResource::Kind::Unit, unit, u"start"_s};
        return things;
    }

    void check(
        const DriverConfig &driver, const Site &site, const yaml::KeyReport &report) const override
    {
        const auto &own = driver.own.as<ExecSettings>();
        if (const QStringView engine = engineBehind(own.run); !engine.isNull())
            report.warn(u"run"_s,
                u"starts only the %1 client: clustd cannot stop the container itself, so it may "
                u"run on two machines"_s.arg(engine),
                typeFor(engine));
        const AskedManager asked = managerThatIsOnlyAsked(own.stop);
        if (asked.program.isNull())
            return;
        report.warn(u"stop"_s,
            u"makes %1 stop processes that clustd cannot kill itself: if that takes longer than %2 "
            u"while this machine is cut off, the service runs on two machines for that time"_s.arg(
                asked.program, durationText(site.fence / 2)),
            !typeFor(asked.program).isEmpty()
                ? typeFor(asked.program) + u", so that clustd can kill the processes in time"_s
                : u"if CLUSTD_ACTION is 'fence', use '%1' first; or let clustd start the program "
                  u"itself, with run"_s.arg(asked.atOnce));
    }

    [[nodiscard]] bool isSameService(const Settings &running, const Settings &fresh) const override
    {
        ExecSettings own = running.as<ExecSettings>();
        own.check = fresh.as<ExecSettings>().check;
        own.mayBeJob = fresh.as<ExecSettings>().mayBeJob;
        return Settings(own) == fresh;
    }

    [[nodiscard]] bool isPromotable(const Settings &own) const override
    {
        return !own.as<ExecSettings>().promote.isEmpty();
    }
    [[nodiscard]] std::optional<DataKept> data(const Settings &own) const override
    {
        if (own.as<ExecSettings>().position.isEmpty())
            return std::nullopt;
        // Nobody but the service knows how much a step of its position is.
        return DataKept{false, std::numeric_limits<quint64>::max()};
    }

    [[nodiscard]] bool mayBringFiles(const Settings &own) const override
    {
        return own.as<ExecSettings>().run.isEmpty();
    }

    [[nodiscard]] QString suspensionObstacle(const Settings &settings) const override
    {
        const auto &own = settings.as<ExecSettings>();
        if (own.run.isEmpty())
            return u"only a `run` program can be frozen, not a service with start and stop"_s;
        if (!own.fenceAddresses.empty())
            return u"clustd cannot restore fence_addresses on resume; use a vip driver instead"_s;
        return engineBehind(own.run).isNull() ? QString() : u"its container would keep running"_s;
    }

    [[nodiscard]] ChildSpec preflightSpec(const Driver &driver) const override
    {
        const DriverConfig &config = driver.config();
        const auto &own = config.own.as<ExecSettings>();
        ChildSpec spec
            = commandSpec(driver, "preflight", {}, config.timeouts.start, own.env, own.account);
        spec.argv = config.preflight;
        return spec;
    }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        return driver.own.as<ExecSettings>().run.isEmpty() ? u"start and stop"_s : u"run"_s;
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return examineAfter({}, driver, scope);
    }

    [[nodiscard]] QList<Finding> examineAfter(std::span<const DriverConfig> earlier,
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        const auto &own = driver.own.as<ExecSettings>();
        return examineExec(driver.name, own, scope) + examineScript(own, scope, {earlier, driver});
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        if (isPromotable(driver.own))
            return std::make_unique<ReplicatedDriver>(driver, scope);
        return std::make_unique<ExecDriver>(driver, scope);
    }

    [[nodiscard]] bool addFence(guard::FencePlan &plan, const DriverConfig &driver,
        const ProcessScope &scope, const Activation &activation) const override
    {
        const auto &own = driver.own.as<ExecSettings>();
        if (!addCgroup(plan, driver, scope) || !addRemoval(plan, own.fenceAddresses))
            return false;
        return !own.run.isEmpty()
            || addFenceCommand(plan, driver, own.stop, own.env, own.account, scope, activation);
    }
};

} // namespace

const DriverType *execType()
{
    static const ExecType type;
    return &type;
}

} // namespace clustd::drivers
