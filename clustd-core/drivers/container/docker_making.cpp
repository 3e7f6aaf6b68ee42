#include "drivers/container/compose_project.h"
#include "drivers/container/docker.h"
#include "util/read_file.h"

#include <QDir>
#include <QRegularExpression>

// The part of class Docker that creates containers and restores their networks before a start.

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ChildSpec Docker::containerCreationCommand(ImagePolicy images, const QStringList &services) const
{
    QStringList arguments{u"up"_s, u"--no-start"_s, u"--no-recreate"_s};
    if (images == ImagePolicy::LocalOnly)
        arguments += u"--no-build"_s;
    if (images == ImagePolicy::LocalOnly && hasComposeV2OrLater())
        arguments += u"--pull=never"_s;
    if (!services.isEmpty())
        arguments += QStringList(u"--no-deps"_s) + services;
    return projectComposeCommand(arguments);
}

void Docker::createMissingContainers(
    ImagePolicy images, Duration timeout, const ResultCallback &then)
{
    // Make the next listContainers() ask Compose again which containers belong to the project. The
    // project's name may have changed since Compose was last asked.
    m_containerIdsCheckedForProject.clear();
    runDiscardingOutput(
        containerCreationCommand(images, {}), timeout, [this, then](const Result<void> &created) {
            if (created) {
                then(created);
                return;
            }
            // `compose up` has failed. Compose 2 also fails when it has nothing to create, which is
            // harmless. Detect that case with `compose config`, which lists no services if all of
            // them belong to inactive profiles.
            queryDeclaredServices([created, then](const std::optional<DeclaredServices> &declared) {
                const auto isActive = [](const DeclaredService &one) { return one.replicas > 0; };
                then(declared && std::ranges::none_of(*declared, isActive) ? Result<void>()
                                                                           : created);
            });
        });
}

void Docker::restoreMissing(const Containers &containers, const ServiceHashes &hashes,
    Duration timeout, const ResultCallback &then)
{
    const auto reconnect = [=, this](const Result<void> &created) {
        if (!created)
            return then(created);
        reconnectNetworks(containers, timeout, [then] { then({}); });
    };
    if (!m_settings.isComposeProject())
        return reconnect({});
    verifyVariables(containers, hashes, timeout, [=, this](const Result<bool> &isAnyMissing) {
        if (!isAnyMissing)
            return then(fail(isAnyMissing.error()));
        // With `pull_policy: always`, Compose would ask the registry even for an image that it has.
        // Existing containers need no image at all.
        const bool needsImages = *isAnyMissing || containers.isEmpty();
        createMissingContainers(
            ImagePolicy::LocalOnly, timeout, [=, this](const Result<void> &created) {
                if (created || !needsImages)
                    return reconnect({});
                createMissingContainers(ImagePolicy::PullOrBuild, timeout, reconnect);
            });
    });
}

void Docker::queryRequiredHostResources(
    const Containers &containers, Duration timeout, const RequirementsCallback &then)
{
    runCommand(dockerScriptCommand(
                   u"docker network ls --no-trunc --format 'network {{.Name}} {{.ID}}' || exit\n"
                   u"[ $# = 0 ] || docker container inspect --format '{{json .}}' \"$@\""_s,
                   idsOf(containers)),
        timeout, [then](const Result<QStringList> &lines) {
            if (lines)
                then(ContainerRequirements::parseInspectOutput(*lines));
            else
                then(fail(lines.error()));
        });
}

/// A recreated network has a new ID, but its containers still refer to the old one. This function
/// therefore connects them again. It does not recreate the containers, because they would lose any
/// environment variables that came from the shell in which the operator first ran Compose.
void Docker::reconnectNetworks(
    const Containers &containers, Duration timeout, const std::function<void()> &then)
{
    queryRequiredHostResources(containers, timeout,
        [this, timeout, then](const Result<QList<ContainerRequirements>> &all) {
            QStringList services;
            QList<ChildSpec> commands;
            for (const ContainerRequirements &one : all.value_or(QList<ContainerRequirements>())) {
                for (const ContainerRequirements::MissingNetwork &network : one.missingNetworks) {
                    if (!network.hasBeenRecreated && !services.contains(one.composeService))
                        services += one.composeService;
                    commands += dockerCommand(QStringList{u"network"_s, u"connect"_s}
                        + network.dockerNetworkConnectOptions
                        + QStringList{network.name, one.containerId});
                }
            }
            if (m_settings.isComposeProject() && !services.isEmpty())
                commands.prepend(containerCreationCommand(ImagePolicy::LocalOnly, services));
            runAllIgnoringErrors(commands, timeout, then);
        });
}

void Docker::repairSharedNetworkNamespaces(const Containers &containers,
    const ServiceHashes &hashes, Duration timeout, const ResultCallback &then)
{
    runCommand(projectComposeCommand({u"config"_s}), timeout,
        [=, this](const Result<QStringList> &config) {
            QStringList misplaced;
            QStringList providers;
            const ComposeProject project = ComposeProject::parse(config.value_or(QStringList()));
            for (const ComposeProject::Service &service : project.services) {
                const auto isMisplaced = [&service](const Container &one) {
                    return one.composeService == service.name && !one.isRunning()
                        && one.namespaceOwnerContainerIds.isEmpty();
                };
                if (service.sharesNetworkWith.isEmpty()
                    || std::ranges::none_of(containers, isMisplaced))
                    continue;
                misplaced += service.name;
                providers += service.sharesNetworkWith;
            }
            if (misplaced.isEmpty())
                return then({});
            const Containers kept = containersWhere(containers,
                [&](const Container &one) { return !misplaced.contains(one.composeService); });
            verifyVariables(kept, hashes, timeout, [=, this](const Result<bool> &verified) {
                if (!verified)
                    return then(fail(verified.error()));
                replaceAfterStarting(providers, misplaced, timeout, then);
            });
        });
}

void Docker::replaceAfterStarting(const QStringList &providers, const QStringList &services,
    Duration timeout, const ResultCallback &then)
{
    const QStringList recreate{
        u"up"_s, u"--no-start"_s, u"--no-deps"_s, u"--no-build"_s, u"--force-recreate"_s};
    runDiscardingOutput(projectComposeCommand(QStringList{u"start"_s} + providers), timeout,
        [=, this](const Result<void> &started) {
            if (!started)
                return then(started);
            runDiscardingOutput(projectComposeCommand(recreate + services), timeout, then);
        });
}

bool mayNeedNetworkModeRepair(const QString &directory)
{
    static const QRegularExpression mode(u"network_mode:\\s*[\"']?service:"_s);
    if (hasComposeV2OrLater())
        return false;
    const QFileInfoList files = QDir(directory).entryInfoList({u"*.y*ml"_s}, QDir::Files);
    return std::any_of(files.begin(), files.end(), [](const QFileInfo &info) {
        return mode.match(QString::fromUtf8(readFileOrEmpty(info.filePath()))).hasMatch();
    });
}

void Docker::runAllIgnoringErrors(
    const QList<ChildSpec> &commands, Duration timeout, const std::function<void()> &then)
{
    if (commands.isEmpty())
        then();
    else
        runDiscardingOutput(
            commands.first(), timeout, [this, commands, timeout, then](const Result<void> &) {
                runAllIgnoringErrors(commands.mid(1), timeout, then);
            });
}

} // namespace clustd::drivers
