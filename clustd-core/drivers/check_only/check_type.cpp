#include "drivers/check_only/check_settings.h"
#include "drivers/checks/service_probe.h"
#include "drivers/contract/builtin_types.h"
#include "drivers/exec/exec_examination.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/read_commands.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Runs the check on request. It has no service, so all other actions succeed at once.
class CheckOnlyDriver final : public Driver
{
public:
    CheckOnlyDriver(const DriverConfig &driver, const ProcessScope &processScope)
        : Driver(driver, processScope)
        , m_probe(this)
    {
        connect(&m_probe, &ServiceProbe::output, this, &Driver::checkOutput);
    }

    void check(const Activation &activation, Done done) override
    {
        const auto &own = config().own.as<CheckSettings>();
        const Duration timeout = config().timeouts.check;
        ChildSpec spec = commandSpec(*this, "check", activation, timeout, own.env, own.account);
        m_probe.start(own.check, std::move(spec), timeout, std::move(done));
    }
    void cutShort() override { m_probe.cutShort(); }
    void killNow() override { m_probe.cutShort(); }

    void start(const Activation &, Done done) override { reportLater(done); }
    void stop(const Activation &, Done done) override { reportLater(done); }
    void fence(const Activation &, Duration, Duration, Done done) override { reportLater(done); }
    void sweep(Duration, Done done) override { reportLater(done); }

private:
    ServiceProbe m_probe;
};

class CheckType final : public DriverType
{
public:
    [[nodiscard]] QString name() const override { return u"check"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"nothing; it checks a service that clustd does not manage"_s;
    }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        const QString flag = u"`true`, `false`"_s;
        return {{u"check"_s, u"command or URL"_s, u"required"_s,
                    u"a command, `http://127.0.0.1:8080/` or `tcp://127.0.0.1:3306`"_s},
            {u"redundancy"_s, flag, u"false"_s,
                u"whether the cluster can lose a machine only while the check passes everywhere"_s},
            {u"on_witness"_s, flag, u"false"_s, u"whether witnesses run the check too"_s},
            {u"user"_s, u"name or number"_s, u"root"_s, u"the user that runs the command"_s},
            {u"group"_s, u"name or number"_s, u"the user's group"_s,
                u"the group that runs the command"_s},
            {u"env"_s, u"names with values"_s, u"none"_s,
                u"additional environment variables for the command"_s}};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        const auto readFlag = [&section](const QString &key) {
            return section.choice<bool>(key, {{u"true"_s, true}, {u"false"_s, false}})
                .value_or(false);
        };
        const qsizetype faultCount = reading.findings.faults.size();
        const ServiceCheck probe = readServiceCheck(section, reading);
        if (probe.isEmpty() && reading.findings.faults.size() == faultCount
            && !section.isInDoubt(u"check"_s))
            section.fault(u"check"_s, u"is missing"_s, u"give a command or a URL"_s);
        for (const QString &key : {u"wait_for"_s, u"restarts"_s, u"preflight"_s}) {
            if (section.has(key))
                section.fault(key, u"does not apply, because 'type: check' starts nothing"_s,
                    u"remove the key"_s);
        }
        return Settings(CheckSettings{probe, readEnvironment(section, reading),
            readAccount(section), readFlag(u"redundancy"_s), readFlag(u"on_witness"_s)});
    }

    [[nodiscard]] Advice advice(const Settings & /*own*/) const override
    {
        return {.timeouts = {}, .runOn = RunOn::All};
    }

    void check(const DriverConfig &driver, const Site & /*site*/,
        const yaml::KeyReport &report) const override
    {
        if (driver.runOn != RunOn::All)
            report.fault(u"run_on"_s,
                u"must be 'all', because 'type: check' compares the machines"_s,
                u"remove the key. To check the master's service, set 'check' on that service's driver"_s);
    }

    [[nodiscard]] bool isSameService(const Settings &, const Settings &) const override
    {
        return true;
    }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        return driver.own.as<CheckSettings>().isRedundancy ? u"redundancy check"_s
                                                           : u"health check"_s;
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        const auto &own = driver.own.as<CheckSettings>();
        ExecSettings commands;
        commands.check = own.check;
        commands.env = own.env;
        commands.account = own.account;
        return examineExec(driver.name, commands, scope);
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<CheckOnlyDriver>(driver, scope);
    }

    [[nodiscard]] bool addFence(guard::FencePlan &, const DriverConfig &, const ProcessScope &,
        const Activation &) const override
    {
        return true;
    }
};

} // namespace

const DriverType *checkType()
{
    static const CheckType type;
    return &type;
}

bool isCheckOnly(const DriverConfig &driver)
{
    return driver.type == checkType();
}

std::vector<DriverConfig> checksAmong(std::vector<DriverConfig> drivers, bool isWitness)
{
    std::erase_if(drivers, [isWitness](const DriverConfig &driver) {
        return !isCheckOnly(driver) || (isWitness && !driver.own.as<CheckSettings>().runsOnWitness);
    });
    return drivers;
}

std::vector<DriverConfig> withoutChecks(std::vector<DriverConfig> drivers)
{
    std::erase_if(drivers, isCheckOnly);
    return drivers;
}

} // namespace clustd::drivers
