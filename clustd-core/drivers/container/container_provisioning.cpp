#include "drivers/container/container_provisioning.h"

#include "drivers/container/container_preflight.h"
#include "drivers/container/container_settings.h"
#include "drivers/contract/driver_state_file.h"
#include "drivers/contract/system_programs.h"
#include "drop_in.h"

#include <QDir>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

class ContainerProvisioning final : public TypeProvisioning
{
public:
    [[nodiscard]] std::optional<InitOption> initCommandOption() const override
    {
        return InitOption{.name = u"compose"_s,
            .description
            = u"The directory of a Docker Compose project to manage, e.g. /srv/web. clustd "
              u"does not replicate its data."_s,
            .valueName = u"FOLDER"_s,
            .serviceKindLabel = u"Compose project"_s,
            .driverName = u"containers"_s,
            .startOrder = InitOption::StartOrder::Last};
    }

    [[nodiscard]] bool isValidInitOptionValue(const QString &word) const override
    {
        return word.startsWith(u'/');
    }

    [[nodiscard]] QString driverConfigYaml(const QString &value) const override
    {
        return u"    compose: %1\n"_s.arg(yamlQuoted(value)) + yamlLineAllowingSuspension();
    }

    [[nodiscard]] QString configYamlFromRunningService(const QString &value) const override
    {
        QStringList options = detectComposeOptions(value);
        for (QString &option : options)
            option = yamlQuoted(option);
        return options.isEmpty() ? QString() : u"    options: [%1]\n"_s.arg(options.join(u", "_s));
    }

    [[nodiscard]] bool runsServiceNamedByInitOption(
        const DriverConfig &driver, const QString &value) const override
    {
        return driver.own.as<ContainerSettings>().projectDirectory == QDir::cleanPath(value);
    }

    [[nodiscard]] bool mayServeHttp() const override { return true; }

    [[nodiscard]] std::optional<SystemdDropIn> systemdDropIn() const override
    {
        return SystemdDropIn{
            QString::fromLatin1(kDropInSource), kDropInText, {u"cap_dac_read_search"_s}};
    }

    /// Returns control of the containers to Docker by restoring their original restart policies.
    /// clustd had disabled those policies and saved them in a file (OriginalRestartPolicies).
    [[nodiscard]] Result<QString> handServiceBackToOs(
        const DriverConfig &driver, const HandBackContext &context) const override
    {
        const DriverStateFile policies(context.processScope, driver.name, u"containers"_s);
        const QStringList lines
            = QString::fromUtf8(policies.readAll()).split(u'\n', Qt::SkipEmptyParts);
        for (const QString &line : lines) {
            const QString id = line.section(u' ', 0, 0);
            const QString policy = line.section(u' ', 1, 1);
            if (policy == u"no")
                continue;
            Result<QString> done
                = runProgram({u"docker"_s, u"update"_s, u"--restart"_s, policy, id});
            if (done && policy != u"on-failure")
                done = runProgram({u"docker"_s, u"start"_s, id});
            if (!done)
                return done;
        }
        return u"keeps running, and Docker restarts it as its Compose file says"_s;
    }
};

} // namespace

const TypeProvisioning &containerProvisioning()
{
    static const ContainerProvisioning hooks;
    return hooks;
}

} // namespace clustd::drivers
