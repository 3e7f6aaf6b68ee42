#include "drivers/container/container_examination.h"

#include "drivers/container/docker.h"
#include "drivers/processes/program_fault.h"
#include "drivers/processes/tool_run.h"

#include <QDir>
#include <QEventLoop>
#include <QFileInfo>
#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kExaminedWithin = 5s;

Result<QStringList> answerOf(ChildSpec command)
{
    Result<QStringList> answer;
    QEventLoop loop;
    ToolRun tool;
    const QString name = command.argv.first();
    tool.start(std::move(command), name, kExaminedWithin, [&](const Result<QStringList> &lines) {
        answer = lines;
        loop.quit();
    });
    loop.exec();
    return answer;
}

std::optional<Finding> faultOfEngine(const QString &name)
{
    const auto fault = [&name](const QString &what, const QString &remedy,
                           const Result<QStringList> &answer = {}) {
        return Finding{.subject = u"driver"_s,
            .health = Health::Fault,
            .what = name + u": "_s + what,
            .remedy = remedy,
            .output = answer ? QString() : answer.error().text()};
    };
    const Result<QStringList> version = answerOf(dockerCommand({u"--version"_s}));
    if (!version)
        return fault(u"Docker is not installed"_s,
            u"install it, such as with apt-get install docker.io"_s, version);
    if (version->join(u' ').contains(u"podman"_s, Qt::CaseInsensitive))
        return fault(u"'docker' is Podman here"_s,
            u"use 'type: systemd' with a Quadlet unit, see docs/drivers/podman.md"_s);
    const Result<QStringList> options
        = answerOf(dockerCommand({u"info"_s, u"--format"_s, u"{{.SecurityOptions}}"_s}));
    if (!options) {
        Finding silent
            = fault(u"Docker does not respond"_s, u"run 'systemctl start docker'"_s, options);
        silent.isSilence = true;
        return silent;
    }
    if (options->join(u' ').contains(u"name=rootless"_s))
        return fault(u"Docker runs as an ordinary user here"_s,
            u"clustd needs the system's (docker.service)"_s);
    return std::nullopt;
}

std::optional<Finding> faultOfProject(const QString &name, const QString &folder)
{
    const auto fault = [&name](const QString &what, const QString &remedy) {
        return Finding{.subject = u"driver"_s,
            .health = Health::Fault,
            .what = name + u": "_s + what,
            .remedy = remedy,
            .isOfFile = true};
    };
    const QFileInfo there(folder);
    if (!there.isDir() || !there.isReadable())
        return fault(u"clustd cannot read the folder %1"_s.arg(folder),
            u"copy it to this machine; if it is there, add container.conf to clustd's unit (docs/"
            u"drivers/container.md)"_s);
    const Result<QStringList> config = answerOf(composeCommand(folder, {u"config"_s}));
    if (!config) {
        // It repeats what it cannot read, such as a password with a $ in it.
        Finding refused = fault(
            u"Compose refuses %1"_s.arg(folder), u"see what 'docker compose config' says there"_s);
        refused.output = config.error().text();
        return refused;
    }
    // What Compose prints has one form: two spaces before a service, four before its keys.
    static const QRegularExpression form(u"^    image: [\"']?(.+?)[\"']?$"_s);
    for (const QString &line : *config) {
        const QRegularExpressionMatch match = form.match(line);
        if (!match.hasMatch())
            continue;
        const QString image = match.captured(1);
        if (!answerOf(dockerCommand({u"image"_s, u"inspect"_s, u"--format"_s, u"there"_s, image})))
            return fault(u"image %1 is missing"_s.arg(image),
                u"run 'docker compose pull' in %1, or bring it with 'docker save'"_s.arg(folder));
    }
    return std::nullopt;
}

std::optional<Finding> faultOfContainer(const QString &name, const QString &container)
{
    const Result<QStringList> found = answerOf(dockerCommand({u"container"_s, u"inspect"_s,
        u"--format"_s, u"removed={{.HostConfig.AutoRemove}}"_s, container}));
    if (found && !found->contains(u"removed=true"_s))
        return std::nullopt;
    return Finding{u"driver"_s, Health::Fault,
        u"%1: there is no container %2 that can be started again"_s.arg(name, container),
        u"make it with 'docker create --name %1 ...', without --rm"_s.arg(container)};
}

} // namespace

QList<Finding> examineContainers(const DriverConfig &driver)
{
    const auto &own = driver.own.as<ContainerSettings>();
    std::optional<Finding> fault = faultOfEngine(driver.name);
    if (!fault)
        fault = own.isProject() ? faultOfProject(driver.name, own.folder)
                                : faultOfContainer(driver.name, own.container);
    if (fault)
        return {*fault};
    QStringList files;
    const QDir folder(own.folder);
    for (const QString &name : own.isProject()
            ? folder.entryList({u"*compose*.y*ml"_s, u".env"_s}, QDir::Files | QDir::Hidden)
            : QStringList())
        files += folder.filePath(name);
    return QList<Finding>{{u"driver"_s, Health::Ok, driver.name + u": Docker can start it"_s, {}}}
    + changeableByOthers(u"driver"_s, driver.name, files);
}

} // namespace clustd::drivers
