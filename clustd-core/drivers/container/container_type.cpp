#include "drivers/container/container_driver.h"
#include "drivers/container/container_preflight.h"
#include "drivers/container/container_provisioning.h"
#include "drivers/contract/builtin_types.h"

#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class ContainerType final : public DriverType
{
public:
    [[nodiscard]] QString name() const override { return u"container"_s; }
    [[nodiscard]] QString summary() const override
    {
        return u"a Docker Compose project, or one container"_s;
    }

    [[nodiscard]] bool isAlsoStartedByOthers() const override { return true; }

    [[nodiscard]] QList<KeyText> keys() const override
    {
        return {{u"compose"_s, u"directory"_s, u"required unless `container` is set"_s,
                    u"the directory in which you run `docker compose up`"_s},
            {u"options"_s, u"list"_s, u"none"_s,
                u"Compose options that come before `up`, such as `[--env-file, prod.env, "
                u"--profile, web]`"_s},
            {u"container"_s, u"name"_s, u"none"_s,
                u"a single container instead of a project, named as in `docker ps -a`"_s},
            {u"check"_s, u"command or URL"_s, u"none"_s,
                u"a health check: a command, `http://127.0.0.1/` or `tcp://127.0.0.1:5432`"_s},
            portProbeKey()};
    }

    [[nodiscard]] Settings read(const yaml::Section &section, yaml::Reading &reading) const override
    {
        ContainerSettings containerSettings;
        if (const std::optional<QString> directory = section.text(u"compose"_s))
            containerSettings.projectDirectory = parseProjectDirectory(section, *directory);
        containerSettings.composeOptions = readComposeOptions(section, reading);
        if (const std::optional<QString> container = section.text(u"container"_s)) {
            static const QRegularExpression form(u"^[a-zA-Z0-9][a-zA-Z0-9_.-]*$"_s);
            containerSettings.containerName = *container;
            if (!form.match(*container).hasMatch())
                section.fault(u"container"_s,
                    u"'%1' is not a valid container name"_s.arg(*container),
                    u"use a name that 'docker ps -a' shows"_s);
        }
        if (!section.has(u"compose"_s) && !section.has(u"container"_s))
            section.fault(u"compose"_s, u"is missing"_s,
                u"set 'compose: /srv/web' for a project, or 'container: bot' for one container"_s);
        else if (section.has(u"compose"_s) && section.has(u"container"_s))
            section.fault(u"container"_s, u"cannot be combined with compose"_s,
                u"use two drivers, or remove one of the keys"_s);
        containerSettings.healthCheck = readServiceCheck(section, reading);
        containerSettings.isStopTimeoutConfigured
            = reading.lines.contains(section.path(u"timeouts.stop"_s));
        return Settings(containerSettings);
    }

    /// Returns the timeouts and check settings that this driver type advises as defaults. The start
    /// timeout is long, because Compose may wait for containers to become healthy.
    [[nodiscard]] Advice advice(const Settings & /*own*/) const override
    {
        Advice advice;
        advice.timeouts.start = 2min;
        advice.checkInterval = 10s;
        advice.retries = 0;
        return advice;
    }

    [[nodiscard]] bool isSameService(
        const Settings &running, const Settings &reloaded) const override
    {
        const auto &before = running.as<ContainerSettings>();
        const auto &after = reloaded.as<ContainerSettings>();
        return before.projectDirectory == after.projectDirectory
            && before.composeOptions == after.composeOptions
            && before.containerName == after.containerName;
    }

    [[nodiscard]] QList<ExclusiveResource> owned(const Settings &settings) const override
    {
        const auto &containerSettings = settings.as<ContainerSettings>();
        if (containerSettings.isComposeProject())
            return {ownedPath(containerSettings.projectDirectory, u"compose"_s)};
        return {{ExclusiveResource::Kind::Unit, u"container "_s + containerSettings.containerName,
            u"container"_s}};
    }

    [[nodiscard]] QString suspensionObstacle(const Settings & /*own*/) const override { return {}; }

    [[nodiscard]] QString describe(const DriverConfig &driver) const override
    {
        const auto &containerSettings = driver.own.as<ContainerSettings>();
        return containerSettings.isComposeProject() ? containerSettings.projectDirectory
                                                    : containerSettings.containerName;
    }

    [[nodiscard]] QList<Finding> examine(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return runContainerPreflight(driver, scope);
    }

    [[nodiscard]] const TypeProvisioning &provisioning() const override
    {
        return containerProvisioning();
    }

    [[nodiscard]] std::unique_ptr<Driver> make(
        const DriverConfig &driver, const ProcessScope &scope) const override
    {
        return std::make_unique<ContainerDriver>(driver, scope);
    }

    /// Leaves the fence plan unchanged, because the container IDs are not known yet.
    /// ContainerDriver adds the IDs to the plan later, before it starts the containers.
    [[nodiscard]] bool addFence(guard::FencePlan & /*plan*/, const DriverConfig & /*driver*/,
        const ProcessScope & /*scope*/, const Activation & /*activation*/) const override
    {
        return true;
    }

private:
    static QStringList readComposeOptions(const yaml::Section &section, yaml::Reading &reading)
    {
        const QString key = u"options"_s;
        const QString remedy = u"list each argument separately: [--env-file, prod.env]"_s;
        QStringList words;
        for (const yaml::YamlNode &element : section.list(key)) {
            if (const auto word
                = yaml::elementText(element, section.path(key), u"a word"_s, reading))
                words += *word;
        }
        static const QRegularExpression option(u"^-[^ =]+(=.*)?$"_s);
        if (!words.isEmpty() && !section.has(u"compose"_s))
            section.fault(key, u"apply only to Compose"_s, u"remove them, or set 'compose'"_s);
        else if (!words.isEmpty() && !option.match(words.constFirst()).hasMatch())
            section.fault(key, u"'%1' is not an option"_s.arg(words.constFirst()), remedy);
        return words;
    }

    static QString parseProjectDirectory(const yaml::Section &section, const QString &text)
    {
        const QFileInfo file(text);
        if (text.endsWith(u".yml"_s) || text.endsWith(u".yaml"_s) || file.isFile())
            section.fault(u"compose"_s, u"is a file: '%1'"_s.arg(text),
                u"name its directory, %1; set other file names with COMPOSE_FILE in .env"_s.arg(
                    file.path()));
        else if (!file.isAbsolute())
            section.fault(u"compose"_s, u"'%1' is not an absolute path"_s.arg(text),
                u"write the whole path, such as /srv/web"_s);
        return QDir::cleanPath(text);
    }
};

} // namespace

const DriverType *containerType()
{
    static const ContainerType type;
    return &type;
}

} // namespace clustd::drivers
