#include "drivers/contract/builtin_types.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/contract/service_validation.h"
#include "drivers/contract/unstated_risk.h"
#include "drivers/ocf/ocf_driver.h"
#include "drivers/processes/fence_command.h"
#include "util/manual_path.h"
#include "util/shell_quoted.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>
#include <optional>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

struct AgentWarning
{
    QString what;
    QString remedy;
};

QString parameterOf(const OcfSettings &own, const QString &name)
{
    const auto found = std::ranges::find(
        own.parameters, u"OCF_RESKEY_"_s + name, &Environment::value_type::first);
    return found == own.parameters.end() ? QString() : found->second;
}

/// Returns how this use of the agent damages the machine, if it does.
std::optional<AgentWarning> findHarm(const OcfSettings &own)
{
    const QString agent = own.agent.name();
    const auto has = [&own](const QString &name) { return !parameterOf(own, name).isEmpty(); };
    if (agent == u"ocf:heartbeat:IPsrcaddr")
        return AgentWarning{
            u"can leave this machine without any route, and reachable only from its console: "
            u"the kernel deletes the routes if their source address is removed first, as in a "
            u"fence or a reload"_s,
            u"do not use this agent; use 'type: vip' with 'routes' instead"_s};
    if (agent == u"ocf:heartbeat:anything" && has(u"user"_s) && !has(u"pidfile"_s))
        return AgentWarning{
            u"makes its user the owner of /run, after which clustd refuses to start"_s,
            u"set 'pidfile' to a file in a directory of its own, or use 'type: exec'"_s};
    return std::nullopt;
}

AgentWarning warningForUntested(const OcfSettings &own)
{
    if (const std::optional<AgentWarning> harm = findHarm(own))
        return *harm;
    if (own.agent.name() == u"ocf:heartbeat:ethmonitor")
        return {u"cannot start without Pacemaker"_s,
            u"remove it; 'type: vip' watches the link of its interface"_s};
    return {u"has not been tested with clustd"_s,
        withManualPath(u"test a switchover and a partition before you rely on it; see 'Tested "
                       u"agents' in /usr/share/doc/clustd/drivers/ocf.md"_s)};
}

class OcfType final : public DriverType,
                      public MountProvider,
                      public ValidatedByService,
                      public HasKnownRisks
{
public:
    [[nodiscard]] QString name() const override { return u"ocf"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"an OCF resource agent, as used by Pacemaker"_s;
    }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        return {
            {u"agent"_s, u"`ocf:PROVIDER:TYPE`"_s, u"required"_s,
                u"the resource agent. `clustd driver list-agents` lists the installed agents"_s},
            {u"parameters"_s, u"names with values"_s, u"none"_s,
                u"the agent's parameters. `clustd driver describe AGENT` lists them"_s},
            {u"promotable"_s, u"`true`, `false`"_s, u"false"_s,
                u"whether the agent runs on every machine and is promoted on the master"_s},
            {u"accept_stale_replica"_s, u"`true`, `false`"_s, u"false"_s,
                u"whether clustd may run a DRBD agent, which can promote a stale replica"_s}};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        return Settings(readOcf(section, reading));
    }

    [[nodiscard]] Advice advice(const Settings &own) const override
    {
        Advice advice = own.as<OcfSettings>().advice;
        advice.retries = 0; // As under Pacemaker; the intervals are long.
        return advice;
    }

    /// Shell scripts that read libraries of their own first. The agent of a server also runs that
    /// server's tools, even if nothing is running.
    [[nodiscard]] Duration fenceTime(const Settings &own) const override
    {
        const bool isServer = virtualIps(own).isEmpty() && mountPoint(own).isEmpty();
        return std::chrono::milliseconds(isServer ? 600 : 300);
    }

    [[nodiscard]] bool isPromotable(const Settings &own) const override
    {
        return own.as<OcfSettings>().isPromotable;
    }

    /// By the names that the agents of the project ClusterLabs have for these.
    [[nodiscard]] QList<ExclusiveResource> owned(const Settings &own) const override
    {
        static const QStringList paths{u"device"_s, u"directory"_s, u"datadir"_s, u"pgdata"_s,
            u"pidfile"_s, u"pid"_s, u"socket"_s};
        QList<ExclusiveResource> things;
        for (const auto &[variable, value] : own.as<OcfSettings>().parameters) {
            const QString name = variable.section(u'_', 2);
            const QString key = u"parameters."_s + name;
            if (name == u"ip")
                things += ownedAddress(value, key);
            else if (paths.contains(name) && value.startsWith(u'/'))
                things += ownedPath(value, key);
        }
        return things;
    }

    [[nodiscard]] QStringList virtualIps(const Settings &own) const override
    {
        for (const auto &[variable, value] : own.as<OcfSettings>().parameters) {
            if (variable.section(u'_', 2) == u"ip")
                return {value};
        }
        return {};
    }

    [[nodiscard]] QString mountPoint(const Settings &settings) const override
    {
        const auto &own = settings.as<OcfSettings>();
        for (const auto &[variable, value] : own.parameters) {
            if (variable == u"OCF_RESKEY_directory" && value.startsWith(u'/')
                && own.agent.name().endsWith(u":Filesystem"))
                return QDir::cleanPath(value);
        }
        return {};
    }

    [[nodiscard]] bool mayBringFiles(const Settings & /*own*/) const override { return true; }

    void check(const DriverConfig &driver, const Site & /*site*/,
        const yaml::KeyReport &report) const override
    {
        const auto &own = driver.own.as<OcfSettings>();
        if (own.agent.type.isEmpty() || own.agent.isTested() || report.isInDoubt(u"agent"_s))
            return;
        const AgentWarning warning = warningForUntested(own);
        report.warn(u"agent"_s, own.agent.name() + u' ' + warning.what, warning.remedy);
    }

    [[nodiscard]] QList<UnstatedRisk> unstatedRisks(
        const DriverConfig &driver, const StatedChoices &stated) const override
    {
        const auto &own = driver.own.as<OcfSettings>();
        if (own.agent.type == u"Filesystem" && driver.needsLease() && !stated.hasLastResort)
            return {{.key = u"last_resort"_s,
                .subject = parameterOf(own, u"device"_s),
                .what = u"mounts a file system, and 'last_resort' is not set: if a master cannot "
                        u"unmount a shared disk, two machines mount it and corrupt it"_s,
                .choice = u"add 'last_resort: reset' at the top level of the file, which reboots "
                          u"such a master, or 'last_resort: alarm' to accept the risk"_s,
                .safeSteps = u"make sure that failover_within leaves the agents time to stop, "
                             u"apply 'last_resort: reset', and restart clustd on one machine at a "
                             u"time, the master last"_s}};
        if ((own.agent.type == u"drbd" || own.agent.type == u"drbd.sh") && !own.acceptsStaleReplica)
            return {{.key = u"accept_stale_replica"_s,
                .subject = parameterOf(own, u"drbd_resource"_s),
                .what = u"uses DRBD, and clustd does not know which replica is up to date: unless "
                        u"DRBD's own quorum prevents it, a failover can promote a stale replica "
                        u"and lose writes"_s,
                .choice = u"add 'accept_stale_replica: true' to the driver"_s,
                .safeSteps = withManualPath(
                    u"enable DRBD's quorum, upgrade all machines, and then apply "
                    u"'accept_stale_replica: true', which restarts nothing (see 'DRBD and shared "
                    u"disks' in /usr/share/doc/clustd/drivers/ocf.md)"_s)}};
        return {};
    }

    /// check() only warns of these, so that a cluster that has them keeps running.
    [[nodiscard]] QList<Error> findRejectedValues(const DriverConfig &driver) const override
    {
        const auto &own = driver.own.as<OcfSettings>();
        if (const std::optional<AgentWarning> harm = findHarm(own))
            return {{ErrorCode::Config, u"agent"_s, own.agent.name() + u' ' + harm->what,
                harm->remedy}};
        return {};
    }

    [[nodiscard]] const TypeProvisioning &provisioning() const override
    {
        return ocfProvisioning();
    }

    /// Another release of the agent may advise other times: no reason to stop what runs.
    [[nodiscard]] bool isSameService(const Settings &running, const Settings &fresh) const override
    {
        OcfSettings own = running.as<OcfSettings>();
        own.advice = fresh.as<OcfSettings>().advice;
        own.checkLevel = fresh.as<OcfSettings>().checkLevel;
        own.acceptsStaleReplica = fresh.as<OcfSettings>().acceptsStaleReplica;
        return Settings(own) == fresh;
    }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        const auto &own = driver.own.as<OcfSettings>();
        return own.isPromotable ? own.agent.name() + u", promoted on the master"_s
                                : own.agent.name();
    }

    /// What the agent itself finds out about this machine and its parameters.
    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        const auto &own = driver.own.as<OcfSettings>();
        // Only a reload is refused, so that a cluster that already has this driver keeps serving.
        const bool isReload = scope.isInRunner && scope.isReadOnly;
        if (isReload && !mountPoint(driver.own).isEmpty() && isInUnitSandbox())
            return {{u"driver"_s, Health::Fault,
                driver.name
                    + u": other units would not see a mount in the sandbox of clustd's unit"_s,
                withManualPath(u"install the drop-in for resource agents and restart clustd; see "
                               u"/usr/share/doc/clustd/drivers/ocf.md"_s)}};
        const QString action = u"validate-all"_s;
        const std::optional<OcfMetadata> told = findOcfMetadata(own.agent);
        const OcfMetadata::Action *known = told ? told->action(action) : nullptr;
        const Duration within = std::max(kOcfAnswerWithin,
            known != nullptr ? known->timeout.value_or(Duration::zero()) : Duration::zero());
        Environment environment = own.commands.env;
        const Environment added
            = ocfActionEnvironment(action, scope.node, within, Duration::zero());
        environment.insert(environment.end(), added.begin(), added.end());
        const Result<OcfAnswer> answer = askOcfAgent(own.agent, action, environment, within);
        const auto say = [&](Health health, const QString &what, const QString &remedy) {
            return QList<Finding>{{u"driver"_s, health, driver.name + u": "_s + what, remedy}};
        };
        constexpr int kUnimplemented = 3;
        if (!answer) {
            QList<Finding> list = say(Health::Fault, answer.error().what, answer.error().remedy);
            list.front().isSilence = answer.error().code == ErrorCode::System;
            return list;
        }
        const QString details = u"see 'clustd driver describe %1'"_s.arg(own.agent.name());
        const Result<OcfMetadata> metadata = readOcfMetadata(own.agent);
        if (!metadata)
            return say(Health::Fault,
                u"%1 does not describe its parameters: %2"_s.arg(
                    own.agent.name(), metadata.error().what),
                u"try '%1 meta-data'"_s.arg(shellQuoted(own.agent.path())));
        // Of agents that readOcf() could not read.
        if (own.isPromotable && !metadata->canBePromoted())
            return say(Health::Fault,
                u"%1 does not support promote and demote"_s.arg(own.agent.name()),
                u"remove 'promotable'"_s);
        const std::vector<OcfParameterFault> faults = parameterFaults(*metadata, own.parameters);
        if (!faults.empty())
            return say(Health::Fault,
                u"parameter %1: %2"_s.arg(faults.front().name, faults.front().what), details);
        if (answer->code == 0 || answer->code == kUnimplemented)
            return say(Health::Ok, u"%1 accepts the parameters"_s.arg(own.agent.name()), {});
        // This is the message of check_binary in the agents' shell library.
        if (const QString program = answer->lastLine.section(u"couldn't find command: "_s, 1);
            !program.isEmpty()) {
            QList<Finding> list
                = say(Health::Fault, u"%1 lacks the program %2"_s.arg(own.agent.name(), program),
                    u"install it on that machine"_s);
            list.front().isMissingFile = true;
            return list;
        }
        // Some find fault with what works: nginx does with Debian's own configuration.
        return say(Health::Warning,
            u"%1 says: %2 (exit code %3)"_s.arg(own.agent.name(),
                answer->lastLine.isEmpty() ? ocfMeaning(answer->code) : answer->lastLine,
                QString::number(answer->code)),
            details + u"; harmless if 'clustd driver test %1 start' succeeds"_s.arg(driver.name));
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<OcfDriver>(driver, scope);
    }

    [[nodiscard]] bool addFence(guard::FencePlan &plan, const DriverConfig &driver,
        const ProcessScope &scope, const Activation &activation) const override
    {
        const auto &own = driver.own.as<OcfSettings>();
        const auto add = [&](const QString &action, bool isRequired) {
            Environment environment = own.commands.env;
            const Environment added
                = ocfActionEnvironment(action, scope.node, driver.timeouts.stop, Duration::zero());
            environment.insert(environment.end(), added.begin(), added.end());
            return addFenceCommand(plan, driver, {{own.agent.path(), action}}, environment,
                own.commands.account, scope, activation, isRequired);
        };
        // Some refuse to stop what is promoted; of most nothing is left by now that could be
        // demoted.
        return addCgroup(plan, driver, scope) && addRemoval(plan, addressOfAgent(own))
            && (!own.isPromotable || add(u"demote"_s, false)) && add(u"stop"_s, true);
    }
};

} // namespace

const DriverType *ocfType()
{
    static const OcfType type;
    return &type;
}

} // namespace clustd::drivers
