#include "drivers/container/container_preflight.h"

#include "drivers/container/blocking_calls.h"
#include "drivers/container/compose_project.h"
#include "drivers/container/container_updates.h"
#include "drivers/container/docker.h"
#include "drivers/container/original_restart_policies.h"
#include "drivers/processes/program_fault.h"
#include "util/clock.h"
#include "util/find_by.h"
#include "util/manual_path.h"

#include <QDir>
#include <QEventLoop>
#include <QFileInfo>
#include <QStandardPaths>

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kComposeCommandTimeout = 20s;

bool isProgramInstalled(const QString &program)
{
    return !QStandardPaths::findExecutable(program).isEmpty();
}

/// Returns true only if the path certainly does not exist. Returns false if clustd cannot tell:
/// - Access to the path is denied.
/// - The path is in /tmp or /var/tmp. clustd's systemd unit has private copies of both, which
///   differ from what Docker sees. Outside systemd, paths in /tmp are checked as usual.
bool isPathDefinitelyMissing(const QString &path)
{
    return !path.startsWith("/var/tmp/"_L1)
        && !(path.startsWith("/tmp/"_L1) && qEnvironmentVariableIsSet("INVOCATION_ID"))
        && ::access(QFile::encodeName(path).constData(), F_OK) != 0 && errno == ENOENT;
}

/// One preflight check of one container driver. Each step records its findings and returns whether
/// the next step can run.
class ContainerPreflight
{
public:
    ContainerPreflight(const DriverConfig &driver, const ProcessScope &scope)
        : m_driver(driver)
        , m_scope(scope)
        , m_settings(driver.own.as<ContainerSettings>())
        , m_docker(m_settings)
        , m_restartPolicies(scope, driver.name)
        , m_serviceHashes(scope, driver.name)
        , m_projectLock(m_settings, scope)
    {
        m_docker.setReplyTimeout(driver.timeouts.check);
    }

    QList<Finding> run()
    {
        if (!checkDockerEngine()
            || (m_settings.isComposeProject() && !checkComposeAndProjectDirectory())
            || !loadContainerList()
            || !(m_settings.isComposeProject() ? loadComposeProject() : checkStandaloneContainer()))
            return m_findings;
        // Check the requirements only if no container is running. Running containers already have
        // their ports and other resources, and must not be disturbed.
        if (runningContainersOf(m_containers).isEmpty()
            && (!m_settings.isComposeProject() || createMissingContainers())
            && areContainersUpToDate())
            checkHostRequirements();
        if (!findBy(m_findings, &Finding::health, Health::Fault))
            m_findings.prepend({u"driver"_s, Health::Ok,
                m_driver.name + u": Docker can start the containers"_s, {}});
        return m_findings;
    }

private:
    Finding &addFault(const QString &what, const QString &remedy)
    {
        m_findings += Finding{u"driver"_s, Health::Fault, m_driver.name + u": "_s + what, remedy};
        return m_findings.last();
    }

    bool recordDockerUnresponsive(const Error &error)
    {
        Finding &silent = addFault(u"Docker does not respond"_s, u"run 'systemctl start docker'"_s);
        silent.isSilence = true;
        silent.programOutput = error.text();
        return false;
    }

    /// Records that a Compose command failed. The fault text omits Compose's output, because
    /// Compose quotes input that it cannot parse, such as a password that contains a $.
    bool recordComposeFailure(
        const QString &what, const QString &command, const Error &error, Instant since)
    {
        Finding &refused = addFault(what,
            u"run '%1' in that directory for details"_s.arg(
                composeCommandLine(m_docker.composeOptions(), command)));
        refused.programOutput = error.text();
        refused.isMissingFile = true;
        refused.isSilence = clusterNow() - since >= kComposeCommandTimeout;
        return false;
    }

    bool checkDockerEngine()
    {
        if (!isProgramInstalled(u"docker"_s)) {
            addFault(u"Docker is not installed"_s, u"run 'apt-get install docker.io'"_s);
            return false;
        }
        const Result<QStringList> versionOutput = runAndWait(
            dockerScriptCommand(u"docker --version; docker info --format '{{.SecurityOptions}} "
                                u"{{.Swarm.LocalNodeState}}' "
                                u"|| true"_s,
                {}),
            m_docker.replyTimeout());
        if (!versionOutput)
            return recordDockerUnresponsive(versionOutput.error());
        // Some releases of `docker info` succeed even if no engine runs. The later call of
        // Docker::listContainers() detects a missing engine.
        const QString text = versionOutput->join(u'\n');
        m_isInSwarm = text.contains(u"] active"_s);
        if (text.contains(u"podman"_s, Qt::CaseInsensitive))
            addFault(u"'docker' is Podman here"_s,
                withManualPath(u"use 'type: systemd' with a Quadlet unit, see "
                               u"/usr/share/doc/clustd/drivers/container.md"_s));
        else if (text.contains(u"name=rootless"_s))
            addFault(
                u"Docker runs in rootless mode here"_s, u"use the system-wide docker.service"_s);
        return m_findings.isEmpty();
    }

    bool checkComposeAndProjectDirectory()
    {
        const QFileInfo directoryInfo(m_settings.projectDirectory);
        if (!hasComposePlugin() && !isProgramInstalled(u"docker-compose"_s))
            addFault(u"Compose is not installed for the user of clustd"_s,
                u"run 'apt-get install docker-compose'"_s);
        else if (!directoryInfo.isDir() || !directoryInfo.isReadable())
            addFault(u"clustd cannot read the directory %1"_s.arg(m_settings.projectDirectory),
                withManualPath(
                    u"copy the project's files to this machine, and again after each change; if "
                    u"they are there, add container.conf to clustd's unit "
                    u"(/usr/share/doc/clustd/SYSTEMD.md)"_s))
                .isMissingFile
                = true;
        return m_findings.isEmpty();
    }

    bool loadContainerList()
    {
        // Ignore a failure of the version query. If the Compose program does not work,
        // loadComposeProject() reports that later.
        if (m_docker.needsComposeVersionQuery())
            std::ignore = waitForReply<Result<void>>(
                [this](const auto &then) { m_docker.queryComposeVersion(then); });
        const auto found = waitForReply<Result<Containers>>(
            [this](const auto &then) { m_docker.listContainers({}, then); });
        if (!found)
            return recordDockerUnresponsive(found.error());
        m_containers = withoutOneOffContainers(*found);
        return true;
    }

    bool checkStandaloneContainer()
    {
        if (m_containers.isEmpty() || m_containers.constFirst().isAutoRemoved)
            addFault(
                u"there is no container %1 that can be restarted"_s.arg(m_settings.containerName),
                u"create it with 'docker create --name %1 ...', without --rm"_s.arg(
                    m_settings.containerName));
        return m_findings.isEmpty();
    }

    bool loadComposeProject()
    {
        const Instant since = clusterNow();
        const Result<QStringList> config
            = runAndWait(m_docker.projectComposeCommand({u"config"_s}), kComposeCommandTimeout);
        if (!config)
            return recordComposeFailure(u"Compose failed in %1"_s.arg(m_settings.projectDirectory),
                u"config"_s, config.error(), since);
        m_project = ComposeProject::parse(*config);
        // Compose 1 also prints the services of inactive profiles, and does not mark them. With
        // Compose 1, therefore, drop every service that has a profile.
        m_wereProfileServicesOmitted = !hasComposeV2OrLater()
            && m_project.services.removeIf([](const auto &one) { return one.belongsToProfile; })
                > 0;
        return true;
    }

    [[nodiscard]] bool hasContainerForService(const ComposeProject::Service &service) const
    {
        return containersOf(m_containers, service.name).size() >= service.replicas;
    }

    /// This also applies if the containers are created only at the start, which would then fail.
    bool checkVariables()
    {
        const Instant since = clusterNow();
        const auto verified = waitForReply<Result<bool>>([this](const auto &then) {
            m_docker.verifyVariables(m_containers, m_serviceHashes, kComposeCommandTimeout, then);
        });
        if (verified)
            return true;
        if (verified.error().code != ErrorCode::Config)
            return recordComposeFailure(u"Compose failed in %1"_s.arg(m_settings.projectDirectory),
                u"config"_s, verified.error(), since);
        addFault(verified.error().what, verified.error().remedy);
        return false;
    }

    /// Creates the project's missing containers.
    bool createMissingContainers()
    {
        if (!m_containers.isEmpty()
            && std::ranges::all_of(m_project.services,
                [this](const auto &one) { return hasContainerForService(one); }))
            return true;
        if (!checkNamedImagesExist() || !checkVariables())
            return false;
        const bool mayCreate
            = !m_scope.isReadOnly && !m_project.mightUseSharedStorage && m_projectLock.tryLock();
        const Instant since = clusterNow();
        Result<void> created;
        if (mayCreate)
            created = waitForReply<Result<void>>([this](const auto &then) {
                m_docker.createMissingContainers(
                    Docker::ImagePolicy::LocalOnly, kComposeCommandTimeout, then);
            });
        if ((!mayCreate || !created) && !(checkBuiltImagesExist() && checkExternalResourcesExist()))
            return false;
        if (!created)
            return recordComposeFailure(
                u"Compose cannot create the containers of %1"_s.arg(m_settings.projectDirectory),
                u"up --no-start"_s, created.error(), since);
        if (mayCreate && !loadContainerList())
            return false;
        if (m_containers.isEmpty() && m_project.services.isEmpty()
            && (mayCreate || !m_wereProfileServicesOmitted))
            addFault(u"the project in %1 has no service"_s.arg(m_settings.projectDirectory),
                u"if the services use profiles, list those in .env: COMPOSE_PROFILES=..."_s);
        return m_findings.isEmpty();
    }

    bool areContainersUpToDate()
    {
        const auto updates
            = ContainerUpdates::of(m_driver, m_scope, m_docker.composeOptions(), m_containers);
        std::optional<Finding> found = updates.compareFiles(idsOf(containersToStart()));
        if (!found && !m_scope.isInRunner) // In the runner, UpdateWatch compares the images.
            found = updates.compareImages().warning;
        if (!found)
            return true;
        Finding &added = addFault(found->what, found->remedy);
        added.health = found->health;
        // This lets `clustd apply` proceed. An earlier driver's mount must not hide the alarm.
        added.isMissingFile = m_scope.isReadOnly;
        return added.health != Health::Fault;
    }

    [[nodiscard]] bool dockerObjectExists(const QString &kind, const QString &name) const
    {
        return runAndWait(dockerCommand({kind, u"inspect"_s, u"--format"_s, u"there"_s, name}),
            m_docker.replyTimeout())
            .has_value();
    }

    [[nodiscard]] QString missingImageRemedy() const
    {
        return u"run '%1' in %2, or copy the image with 'docker save'"_s.arg(
            composeCommandLine(m_docker.composeOptions(), u"up --no-start"_s),
            m_settings.projectDirectory);
    }

    /// Checks that the images exist locally, because Compose 1 has no option to forbid pulling
    /// them.
    bool checkNamedImagesExist()
    {
        for (const ComposeProject::Service &one : std::as_const(m_project.services)) {
            if (!one.image.isEmpty() && !dockerObjectExists(u"image"_s, one.image)) {
                addFault(u"image %1 is missing"_s.arg(one.image), missingImageRemedy());
                return false;
            }
        }
        return true;
    }

    /// Checks that the images that Compose builds exist locally. Compose names such an image
    /// PROJECT_SERVICE or PROJECT-SERVICE.
    bool checkBuiltImagesExist()
    {
        for (const ComposeProject::Service &one : std::as_const(m_project.services)) {
            if (!one.hasBuildSection || !one.image.isEmpty() || hasContainerForService(one))
                continue;
            const Result<QStringList> ids = runAndWait(
                dockerCommand({u"images"_s, u"-q"_s, u"*[_\\-]"_s + one.name.toLower()}),
                m_docker.replyTimeout());
            if (ids && ids->isEmpty()) {
                addFault(
                    u"the image of %1 has not been built"_s.arg(one.name), missingImageRemedy());
                return false;
            }
        }
        return true;
    }

    bool checkExternalResourcesExist()
    {
        for (const ComposeProject::ExternalResource &one :
            std::as_const(m_project.externalResources)) {
            if (!dockerObjectExists(one.kind, one.name))
                recordMissingDockerObject(one.kind, one.name);
        }
        return m_findings.isEmpty();
    }

    void recordMissingDockerObject(const QString &kind, const QString &name)
    {
        // On a Docker Swarm node, a network that seems to be missing may still exist in the swarm.
        // The node learns of it only when a container needs it, so mark the fault as uncertain.
        addFault(u"%1 %2 is missing"_s.arg(kind, name),
            u"create it as on the other machines: 'docker %1 create %2 ...'"_s.arg(kind, name))
            .isFaultUncertain
            = m_isInSwarm && kind == u"network";
    }

    /// Returns the containers that the driver would start on becoming master. The selection matches
    /// that of container_rules::decide().
    [[nodiscard]] Containers containersToStart() const
    {
        Containers declared = m_containers;
        declared.removeIf([](const Container &one) { return !one.source.isDeclared; });
        Containers selected = declared;
        selected.removeIf([this](Container one) {
            one.originalRestartPolicy = m_restartPolicies.policyOf(one);
            return !one.isPermanent()
                && !findBy(m_project.services, &ComposeProject::Service::name, one.composeService);
        });
        return selected.isEmpty() ? declared : selected;
    }

    void checkHostRequirements()
    {
        const Containers containers = containersToStart();
        const auto describe = [&] {
            return waitForReply<Result<QList<ContainerRequirements>>>([&](const auto &then) {
                m_docker.queryRequiredHostResources(containers, m_docker.replyTimeout(), then);
            });
        };
        Result<QList<ContainerRequirements>> all = describe();
        const bool isAnyLost = all
            && std::any_of(all->cbegin(), all->cend(),
                [](const ContainerRequirements &one) { return !one.missingNetworks.isEmpty(); });
        const bool isReconnecting = isAnyLost && !m_scope.isReadOnly && m_projectLock.tryLock();
        if (isReconnecting) {
            QEventLoop loop;
            m_docker.reconnectNetworks(
                containers, kComposeCommandTimeout, [&loop] { loop.quit(); });
            loop.exec();
            all = describe();
        }
        if (!all) {
            recordDockerUnresponsive(all.error());
            return;
        }
        for (const ContainerRequirements &one : std::as_const(*all)) {
            for (const ContainerRequirements::MissingNetwork &network : one.missingNetworks) {
                if (isReconnecting && !network.hasBeenRecreated)
                    recordMissingDockerObject(u"network"_s, network.name);
            }
            checkHostRequirements(one);
        }
    }

    void checkHostRequirements(const ContainerRequirements &requirements)
    {
        for (const ContainerRequirements::PublishedPort &port : requirements.publishedPorts) {
            if (port.protocol == u"tcp" && port.number == m_scope.port)
                addFault(u"port %1/tcp is used by clustd itself"_s.arg(port.number),
                    u"publish another port, or change the port in cluster.machines"_s);
            else if (port.isInUse())
                addFault(u"port %1/%2 is already in use"_s.arg(port.number).arg(port.protocol),
                    u"stop the process that 'ss -lp --%1 sport = %2' shows"_s.arg(port.protocol)
                        .arg(port.number))
                    .isRequiredResourceBusy
                    = true;
        }
        for (const QString &file : requirements.requiredHostPaths) {
            if (isPathDefinitelyMissing(file))
                addFault(u"%1 is missing"_s.arg(file), u"a container needs this device or mount"_s)
                    .isMissingFile
                    = true;
        }
        for (const QString &directory : requirements.autoCreatedMountSources) {
            if (isPathDefinitelyMissing(directory))
                addFault(u"%1 is missing, so Docker will mount an empty directory"_s.arg(directory),
                    u"copy static files to this machine, and again after each change. Data that "
                    u"the "
                    u"service writes need shared storage, because clustd does not replicate them"_s)
                    .health
                    = Health::Warning;
        }
        if (requirements.needsNvidia && !isProgramInstalled(u"nvidia-container-runtime-hook"_s)
            && !isProgramInstalled(u"nvidia-cdi-hook"_s))
            addFault(u"Docker cannot give a container a GPU here"_s,
                u"install nvidia-container-toolkit"_s);
    }

    const DriverConfig &m_driver;
    const ProcessScope &m_scope;
    const ContainerSettings m_settings;
    Docker m_docker;
    const OriginalRestartPolicies m_restartPolicies;
    const ServiceHashes m_serviceHashes;
    ComposeProjectLock m_projectLock;
    bool m_isInSwarm = false;
    /// The Compose project. With Compose 1, it omits all services that have a profile.
    ComposeProject m_project;
    /// True if services with profiles were removed from m_project, because Compose 1 does not say
    /// which profiles are active.
    bool m_wereProfileServicesOmitted = false;
    Containers m_containers;
    QList<Finding> m_findings;
};

} // namespace

QStringList detectComposeOptions(const QString &directory)
{
    ContainerSettings settings;
    settings.projectDirectory = QDir::cleanPath(directory);
    Docker docker(settings);
    return waitForReply<QStringList>(
        [&docker](const auto &then) { docker.findComposeOptionsFromLabels(then); });
}

Result<QStringList> runningContainerNames(const DriverConfig &driver)
{
    Docker docker(driver.own.as<ContainerSettings>());
    const Result<Containers> found = listServiceContainers(docker);
    if (!found)
        return fail(found.error());
    Containers running = runningContainersOf(*found);
    std::sort(running.begin(), running.end(),
        [](const Container &a, const Container &b) { return a.startedAt < b.startedAt; });
    QStringList names;
    for (const Container &one : std::as_const(running))
        names += one.name;
    return names;
}

QList<Finding> runContainerPreflight(const DriverConfig &driver, const ProcessScope &scope)
{
    QList<Finding> found;
    // Several containers may produce the same finding; report it once.
    for (const Finding &one : ContainerPreflight(driver, scope).run()) {
        if (!findBy(found, &Finding::what, one.what))
            found += one;
    }
    const QStringList files = topLevelComposeFiles(driver.own.as<ContainerSettings>());
    return found + changeableByOthers(u"driver"_s, driver.name, files);
}

} // namespace clustd::drivers
