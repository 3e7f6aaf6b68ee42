#include "drivers/container/container_examination.h"

#include "drivers/container/compose_project.h"
#include "drivers/container/docker.h"
#include "drivers/container/restart_policies.h"
#include "drivers/processes/program_fault.h"
#include "drivers/processes/tool_run.h"
#include "util/clock.h"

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

constexpr Duration kProjectWithin = 20s;

/// Waits until @p ask has called what it is given, from the event loop.
template <typename Answer, typename Ask> Answer awaited(const Ask &ask)
{
    Answer answer;
    QEventLoop loop;
    ask([&](const Answer &given) {
        answer = given;
        loop.quit();
    });
    loop.exec();
    return answer;
}

Result<QStringList> answerOf(const ChildSpec &command, Duration within)
{
    ToolRun tool;
    return awaited<Result<QStringList>>(
        [&](const auto &then) { tool.start(command, u"docker"_s, within, then); });
}

bool isInstalled(const QString &program)
{
    return !QStandardPaths::findExecutable(program).isEmpty();
}

/// As far as clustd can tell: its unit has temporary folders of its own, and may not look
/// everywhere.
bool isMissing(const QString &path)
{
    return !path.startsWith("/var/tmp/"_L1)
        && !(path.startsWith("/tmp/"_L1) && qEnvironmentVariableIsSet("INVOCATION_ID"))
        && ::access(QFile::encodeName(path).constData(), F_OK) != 0 && errno == ENOENT;
}

/// One look at one driver. Each step adds what it finds, and says whether the next one can follow.
class Examination
{
public:
    Examination(const DriverConfig &driver, const ProcessScope &scope)
        : m_name(driver.name)
        , m_own(driver.own.as<ContainerSettings>())
        , m_docker(m_own)
        , m_policies(scope, driver.name)
        , m_lock(m_own, scope)
        , m_ownPort(scope.port)
        , m_isReadOnly(scope.isReadOnly)
    {
        m_docker.setTimeout(driver.timeouts.check);
    }

    QList<Finding> run()
    {
        if (!hasEngine() || (m_own.isProject() && !hasFolder()) || !list()
            || !(m_own.isProject() ? readProject() : hasContainer()))
            return m_found;
        // What runs has all it needs, its ports among that, and is not to be disturbed.
        if (runningOf(m_containers).isEmpty()
            && (!m_own.isProject() || (complete() && areUpToDate())))
            examineNeeds();
        if (std::none_of(m_found.cbegin(), m_found.cend(),
                [](const Finding &one) { return one.health == Health::Fault; }))
            m_found.prepend({u"driver"_s, Health::Ok, m_name + u": Docker can start it"_s, {}});
        return m_found;
    }

private:
    Finding &fault(const QString &what, const QString &remedy)
    {
        m_found += Finding{u"driver"_s, Health::Fault, m_name + u": "_s + what, remedy};
        return m_found.last();
    }

    bool noteSilence(const Error &error)
    {
        Finding &silent = fault(u"Docker does not respond"_s, u"run 'systemctl start docker'"_s);
        silent.isSilence = true;
        silent.output = error.text();
        return false;
    }

    /// As a person types it here.
    [[nodiscard]] QString typed(const QString &command) const
    {
        const QStringList compose{hasComposePlugin() ? u"docker compose"_s : u"docker-compose"_s};
        return (compose + m_own.options + QStringList{command}).join(u' ');
    }

    /// What Compose says stays out of the fault: it repeats what it cannot read, such as a password
    /// with a $ in it.
    bool noteRefusal(const QString &what, const QString &command, const Error &error, Instant since)
    {
        Finding &refused = fault(what, u"see what '%1' says there"_s.arg(typed(command)));
        refused.output = error.text();
        refused.isOfFile = true;
        refused.isSilence = clusterNow() - since >= kProjectWithin;
        return false;
    }

    bool hasEngine()
    {
        if (!isInstalled(u"docker"_s)) {
            fault(u"Docker is not installed"_s,
                u"install it, such as with apt-get install docker.io"_s);
            return false;
        }
        const Result<QStringList> said
            = answerOf(dockerScript(u"docker --version; docker info --format '{{.SecurityOptions}} "
                                    u"{{.Swarm.LocalNodeState}}' "
                                    u"|| true"_s,
                           {}),
                m_docker.timeout());
        if (!said)
            return noteSilence(said.error());
        // Some releases of `docker info` succeed without an engine: list() finds that out.
        const QString text = said->join(u'\n');
        m_isInSwarm = text.contains(u"] active"_s);
        if (text.contains(u"podman"_s, Qt::CaseInsensitive))
            fault(u"'docker' is Podman here"_s,
                u"use 'type: systemd' with a Quadlet unit, see /usr/share/doc/clustd/drivers/container.md"_s);
        else if (text.contains(u"name=rootless"_s))
            fault(u"Docker runs as an ordinary user here"_s,
                u"clustd needs the system's (docker.service)"_s);
        return m_found.isEmpty();
    }

    bool hasFolder()
    {
        const QFileInfo there(m_own.folder);
        if (!hasComposePlugin() && !isInstalled(u"docker-compose"_s))
            fault(u"Compose is not installed for the user of clustd"_s,
                u"install it, such as with apt-get install docker-compose"_s);
        else if (!there.isDir() || !there.isReadable())
            fault(u"clustd cannot read the folder %1"_s.arg(m_own.folder),
                u"copy it to this machine; if it is there, add container.conf to clustd's unit "
                u"(/usr/share/doc/clustd/SYSTEMD.md)"_s)
                .isOfFile
                = true;
        return m_found.isEmpty();
    }

    bool list()
    {
        // If Compose does not work, readProject() reports that.
        if (m_docker.needsComposeVersion())
            std::ignore = awaited<Result<void>>(
                [this](const auto &then) { m_docker.askComposeVersion(then); });
        const auto found
            = awaited<Result<Containers>>([this](const auto &then) { m_docker.list({}, then); });
        if (!found)
            return noteSilence(found.error());
        m_containers = servicesOf(*found);
        return true;
    }

    bool hasContainer()
    {
        if (m_containers.isEmpty() || m_containers.constFirst().isRemovedAtEnd)
            fault(u"there is no container %1 that can be started again"_s.arg(m_own.container),
                u"make it with 'docker create --name %1 ...', without --rm"_s.arg(m_own.container));
        return m_found.isEmpty();
    }

    bool readProject()
    {
        const Instant since = clusterNow();
        const Result<QStringList> config
            = answerOf(m_docker.compose({u"config"_s}), kProjectWithin);
        if (!config)
            return noteRefusal(
                u"Compose refuses %1"_s.arg(m_own.folder), u"config"_s, config.error(), since);
        m_project = ComposeProject::read(*config);
        // Compose 1 prints those of all profiles.
        m_hasProfiles = !hasCompose2()
            && m_project.services.removeIf([](const auto &one) { return one.hasProfiles; }) > 0;
        return true;
    }

    [[nodiscard]] bool isMade(const ComposeProject::Service &service) const
    {
        return std::any_of(m_containers.begin(), m_containers.end(),
            [&service](const Container &one) { return one.service == service.name; });
    }

    /// Makes the containers that the project lacks.
    bool complete()
    {
        const QList<ComposeProject::Service> &services = m_project.services;
        if (!m_containers.isEmpty()
            && std::all_of(
                services.begin(), services.end(), [this](const auto &one) { return isMade(one); }))
            return true;
        if (!hasImages())
            return false;
        const bool mayMake = !m_isReadOnly && !m_project.mayShareVolumes && m_lock.take();
        const Instant since = clusterNow();
        Result<void> made;
        if (mayMake)
            made = awaited<Result<void>>([this](const auto &then) {
                m_docker.create(Docker::Images::AsTheyAre, kProjectWithin, then);
            });
        if ((!mayMake || !made) && !(areImagesBuilt() && hasExternals()))
            return false;
        if (!made)
            return noteRefusal(u"Compose cannot make the containers of %1"_s.arg(m_own.folder),
                u"up --no-start"_s, made.error(), since);
        if (mayMake && !list())
            return false;
        if (m_containers.isEmpty() && services.isEmpty() && (mayMake || !m_hasProfiles))
            fault(u"the project in %1 has no service"_s.arg(m_own.folder),
                u"if they belong to profiles, name those in its .env: COMPOSE_PROFILES=..."_s);
        return m_found.isEmpty();
    }

    /// Compose keeps a hash of each service's configuration in a label. The hash alone could also
    /// differ for a variable that was set only in somebody's shell, so the files must be newer too.
    bool areUpToDate()
    {
        if (m_containers.isEmpty() || !isProjectNewer(m_own.folder, m_containers))
            return true;
        const Result<QStringList> wanted
            = answerOf(m_docker.compose({u"config"_s, u"--hash=*"_s}), kProjectWithin);
        const QString format = u"{{index .Config.Labels \"com.docker.compose.service\"}} "
                               u"{{index .Config.Labels \"com.docker.compose.config-hash\"}}"_s;
        const QStringList inspect{u"container"_s, u"inspect"_s, u"--format"_s, format};
        const QStringList present
            = answerOf(dockerCommand(inspect + idsOf(servicesOf(m_containers))), m_docker.timeout())
                  .value_or(QStringList());
        QStringList outdated;
        for (const QString &line : wanted.value_or(QStringList())) {
            const QString service = line.section(u' ', 0, 0);
            const auto isOutdated = [&](const QString &one) {
                return one.section(u' ', 0, 0) == service && one != line;
            };
            if (std::ranges::any_of(present, isOutdated))
                outdated += service;
        }
        if (!outdated.isEmpty())
            fault(u"the containers of %1 are older than the files in %2"_s.arg(
                      outdated.join(u", "_s), m_own.folder),
                u"run '%1' there"_s.arg(typed(u"up --no-start --force-recreate"_s)))
                .isOfFile
                = true;
        return outdated.isEmpty();
    }

    [[nodiscard]] bool isThere(const QString &kind, const QString &name) const
    {
        return answerOf(dockerCommand({kind, u"inspect"_s, u"--format"_s, u"there"_s, name}),
            m_docker.timeout())
            .has_value();
    }

    [[nodiscard]] QString howToGetImages() const
    {
        return u"run '%1' in %2, or bring it with 'docker save'"_s.arg(
            typed(u"up --no-start"_s), m_own.folder);
    }

    /// Compose 1 cannot be told to fetch none.
    bool hasImages()
    {
        for (const ComposeProject::Service &one : std::as_const(m_project.services)) {
            if (!one.image.isEmpty() && !isThere(u"image"_s, one.image)) {
                fault(u"image %1 is missing"_s.arg(one.image), howToGetImages());
                return false;
            }
        }
        return true;
    }

    /// Compose calls them project_service or project-service.
    bool areImagesBuilt()
    {
        for (const ComposeProject::Service &one : std::as_const(m_project.services)) {
            if (!one.isBuilt || !one.image.isEmpty() || isMade(one))
                continue;
            const Result<QStringList> ids
                = answerOf(dockerCommand({u"images"_s, u"-q"_s, u"*[_\\-]"_s + one.name.toLower()}),
                    m_docker.timeout());
            if (ids && ids->isEmpty()) {
                fault(u"the image of %1 has not been built"_s.arg(one.name), howToGetImages());
                return false;
            }
        }
        return true;
    }

    bool hasExternals()
    {
        for (const ComposeProject::External &one : std::as_const(m_project.externals)) {
            if (!isThere(one.kind, one.name))
                noteMissing(one.kind, one.name);
        }
        return m_found.isEmpty();
    }

    void noteMissing(const QString &kind, const QString &name)
    {
        // A machine of a swarm hears of a network when it needs it.
        fault(u"%1 %2 is missing"_s.arg(kind, name),
            u"make it as on the other machines: 'docker %1 create %2 ...'"_s.arg(kind, name))
            .isGuess
            = m_isInSwarm && kind == u"network";
    }

    /// Those that a start is about: see ContainerDriver::startOthers().
    [[nodiscard]] Containers toBeStarted() const
    {
        Containers declared = m_containers;
        declared.removeIf([](const Container &one) { return !one.isDeclared; });
        Containers meant = declared;
        meant.removeIf([this](const Container &one) {
            return !m_policies.isRestarted(one)
                && std::none_of(m_project.services.begin(), m_project.services.end(),
                    [&one](const auto &service) { return service.name == one.service; });
        });
        return meant.isEmpty() ? declared : meant;
    }

    void examineNeeds()
    {
        const Containers containers = toBeStarted();
        const auto describe = [&] {
            return awaited<Result<QList<ContainerNeeds>>>(
                [&](const auto &then) { m_docker.describe(containers, m_docker.timeout(), then); });
        };
        Result<QList<ContainerNeeds>> all = describe();
        const bool isAnyLost = all
            && std::any_of(all->cbegin(), all->cend(),
                [](const ContainerNeeds &one) { return !one.lostNetworks.isEmpty(); });
        const bool isMended = isAnyLost && !m_isReadOnly && m_lock.take();
        if (isMended) {
            QEventLoop loop;
            m_docker.rejoin(containers, kProjectWithin, [&loop] { loop.quit(); });
            loop.exec();
            all = describe();
        }
        if (!all) {
            noteSilence(all.error());
            return;
        }
        for (const ContainerNeeds &one : std::as_const(*all)) {
            for (const ContainerNeeds::LostNetwork &network : one.lostNetworks) {
                if (isMended && !network.isBack)
                    noteMissing(u"network"_s, network.name);
            }
            examineNeeds(one);
        }
    }

    void examineNeeds(const ContainerNeeds &needs)
    {
        for (const ContainerNeeds::Port &port : needs.ports) {
            if (port.protocol == u"tcp" && port.number == m_ownPort)
                fault(u"port %1/tcp is that of clustd itself"_s.arg(port.number),
                    u"publish another one, or change the port in cluster.machines"_s);
            else if (port.isInUse())
                fault(u"port %1/%2 is already in use"_s.arg(port.number).arg(port.protocol),
                    u"stop what 'ss -lp --%1 sport = %2' shows"_s.arg(port.protocol)
                        .arg(port.number))
                    .isInUse
                    = true;
        }
        for (const QString &file : needs.files) {
            if (isMissing(file))
                fault(u"%1 is missing"_s.arg(file), u"a container has it as a device or mount"_s)
                    .isOfFile
                    = true;
        }
        for (const QString &folder : needs.folders) {
            if (isMissing(folder))
                fault(u"%1 is missing, so Docker will mount an empty folder"_s.arg(folder),
                    u"copy it to this machine"_s)
                    .health
                    = Health::Warning;
        }
        if (needs.needsNvidia && !isInstalled(u"nvidia-container-runtime-hook"_s)
            && !isInstalled(u"nvidia-cdi-hook"_s))
            fault(u"Docker cannot give a container a GPU here"_s,
                u"install nvidia-container-toolkit"_s);
    }

    const QString m_name;
    const ContainerSettings m_own;
    Docker m_docker;
    const RestartPolicies m_policies;
    ProjectLock m_lock;
    const quint16 m_ownPort;
    const bool m_isReadOnly;
    bool m_isInSwarm = false;
    ComposeProject m_project; ///< Without services that are not known to be started
    bool m_hasProfiles = false; ///< Some were left out, whose profile may be on
    Containers m_containers;
    QList<Finding> m_found;
};

} // namespace

QStringList composeOptionsIn(const QString &folder)
{
    ContainerSettings settings;
    settings.folder = QDir::cleanPath(folder);
    Docker docker(settings);
    return awaited<QStringList>([&docker](const auto &then) { docker.findOptions(then); });
}

QList<Finding> examineContainers(const DriverConfig &driver, const ProcessScope &scope)
{
    QList<Finding> found;
    // Several containers may lack the same.
    for (const Finding &one : Examination(driver, scope).run()) {
        if (std::none_of(found.cbegin(), found.cend(),
                [&one](const Finding &other) { return other.what == one.what; }))
            found += one;
    }
    const auto &own = driver.own.as<ContainerSettings>();
    QStringList files;
    const QDir folder(own.folder);
    for (const QString &name : own.isProject()
            ? folder.entryList({u"*compose*.y*ml"_s, u".env"_s}, QDir::Files | QDir::Hidden)
            : QStringList())
        files += folder.filePath(name);
    for (const QString &option : own.options) {
        if (const QFileInfo named(folder, option.section(u'=', -1)); named.isFile())
            files += named.filePath();
    }
    files.removeDuplicates();
    return found + changeableByOthers(u"driver"_s, driver.name, files);
}

} // namespace clustd::drivers
