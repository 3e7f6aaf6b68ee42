#include "drivers/container/docker.h"

#include "drivers/container/compose_project.h"
#include "drivers/processes/tool_run.h"

#include <QDir>
#include <QFileInfo>
#include <QHash>
#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kComposeListTimeout = 20s;

/// The Go template that makes `docker inspect` print the fields that parseContainer() parses. The
/// template uses `with` and `range` so that missing values cause no error.
const QString kInspectFormat
    = QStringList{u"{{.ID}}"_s, u"{{.Name}}"_s, u"{{.State.Pid}}"_s, u"{{.State.ExitCode}}"_s,
        u"{{.State.StartedAt}}"_s, u"{{with .State.Health}}{{.Status}}{{end}}"_s,
        u"{{$said := \"\"}}{{with .State.Health}}{{range .Log}}{{$said = .Output}}{{end}}{{end}}"
        u"{{printf \"%q\" $said}}"_s,
        u"{{.HostConfig.RestartPolicy.Name}}"_s, u"{{.HostConfig.AutoRemove}}"_s,
        u"{{index .Config.Labels \"com.docker.compose.oneoff\"}}"_s, u"{{.Created}}"_s,
        u"{{index .Config.Labels \"com.docker.compose.project\"}}"_s,
        u"{{index .Config.Labels \"com.docker.compose.project.working_dir\"}}"_s,
        u"{{index .Config.Labels \"com.docker.compose.service\"}}"_s,
        u"{{index .Config.Labels \"com.docker.compose.project.config_files\"}}"_s,
        u"{{with .Config.StopTimeout}}{{.}}{{end}}"_s, u"{{.Config.StopSignal}}"_s,
        u"{{with .HostConfig}}{{.NetworkMode}} {{.IpcMode}} {{.PidMode}}{{end}}"_s,
        u"{{index .Config.Labels \"com.docker.compose.project.environment_file\"}}"_s,
        u"{{with .State.Health}}{{range .Log}} {{.ExitCode}} {{json .Start}}{{end}}{{end}}"_s,
        u"{{index .Config.Labels \"com.docker.compose.depends_on\"}}"_s, u"{{.State.Paused}}"_s,
        u"{{index .Config.Labels \"com.docker.compose.config-hash\"}}"_s, u"{{.HostnamePath}}"_s}
          .join(u'\t');
constexpr qsizetype kInspectFieldCount = 24;

/// Returns the last line of a text that Go's `%q` has quoted.
QString unquoteLastLine(QString quoted)
{
    quoted = quoted.mid(1, quoted.size() - 2);
    quoted.replace("\\t"_L1, " "_L1).replace("\\r"_L1, ""_L1).replace("\\\""_L1, "\""_L1);
    const QStringList lines = quoted.split("\\n"_L1, Qt::SkipEmptyParts);
    return lines.isEmpty() ? QString() : lines.last().trimmed();
}

/// Parses a timestamp to the millisecond. Docker omits trailing zeros of the fraction.
QDateTime parseDockerTimestamp(const QString &text)
{
    return QDateTime::fromString(text.left(23).remove(u'Z') + u'Z', Qt::ISODateWithMs);
}

/// Parses a stop signal such as "SIGQUIT", "QUIT", "3" or "RTMIN+3". Returns SIGTERM for an empty
/// or unknown name.
int parseStopSignal(const QString &text)
{
    static const QHash<QString, int> names{{u"HUP"_s, SIGHUP}, {u"INT"_s, SIGINT},
        {u"QUIT"_s, SIGQUIT}, {u"ABRT"_s, SIGABRT}, {u"KILL"_s, SIGKILL}, {u"USR1"_s, SIGUSR1},
        {u"USR2"_s, SIGUSR2}, {u"CONT"_s, SIGCONT}, {u"WINCH"_s, SIGWINCH}, {u"PWR"_s, SIGPWR}};
    const QString name = text.startsWith("SIG"_L1) ? text.mid(3) : text;
    if (name.startsWith("RTMIN+"_L1))
        return SIGRTMIN + name.mid(6).toInt();
    const int number = name.toInt();
    return number > 0 ? number : names.value(name, SIGTERM);
}

Container parseContainer(const QStringList &fields)
{
    Container one;
    one.id = fields[0];
    one.name = fields[1].mid(fields[1].startsWith(u'/') ? 1 : 0);
    one.pid = fields[2].toInt();
    one.exitCode = fields[3].toInt();
    one.isPaused = fields[21] == u"true";
    if (!fields[4].startsWith(u"0001-"))
        one.startedAt = parseDockerTimestamp(fields[4]);
    one.healthStatus = fields[5];
    one.healthCheckOutput = unquoteLastLine(fields[6]);
    one.healthCheckStartedAt
        = QDateTime::fromString(fields[19].section(u' ', -1).remove(u'"'), Qt::ISODateWithMs);
    one.hasLastHealthCheckFailed = fields[19].section(u' ', -2, -2).toInt() != 0;
    one.restartPolicy = fields[7].isEmpty() ? u"no"_s : fields[7];
    one.isAutoRemoved = fields[8] == u"true";
    one.isOneOff = fields[9].compare(u"true", Qt::CaseInsensitive) == 0;
    one.createdAt = parseDockerTimestamp(fields[10]);
    one.source.project = fields[11];
    one.source.directory = fields[12];
    one.source.envFiles = fields[18];
    one.source.configHash = fields[22];
    one.composeService = fields[13];
    one.source.files = fields[14];
    if (const int seconds = fields[15].toInt(); !fields[15].isEmpty() && seconds >= 0)
        one.stopGracePeriod = std::chrono::seconds(seconds);
    one.stopSignal = parseStopSignal(fields[16]);
    const QStringList dependencies = fields[20].split(u',', Qt::SkipEmptyParts);
    for (const QString &dependency : dependencies)
        one.source.dependsOn[dependency.section(u':', 0, 0)] = dependency.section(u':', 1, 1);
    const QStringList modes = fields[17].split(u' ');
    for (const QString &mode : modes) {
        if (mode.startsWith("container:"_L1))
            one.namespaceOwnerContainerIds += mode.section(u':', 1);
    }
    return one;
}

bool isSameDirectory(const QString &one, const QString &other)
{
    const QString canonical = QFileInfo(one).canonicalFilePath();
    return one == other
        || (!canonical.isEmpty() && canonical == QFileInfo(other).canonicalFilePath());
}

Containers parseContainers(const QStringList &lines)
{
    Containers all;
    for (const QString &line : lines) {
        if (const QStringList fields = line.split(u'\t'); fields.size() == kInspectFieldCount)
            all += parseContainer(fields);
    }
    std::stable_sort(all.begin(), all.end(),
        [](const Container &a, const Container &b) { return a.createdAt < b.createdAt; });
    return all;
}

/// Builds the command that lists and inspects all containers. The command tolerates a container
/// that is removed in the meantime, but fails if the Docker engine does not respond.
ChildSpec inspectAllContainersCommand()
{
    return dockerScriptCommand(
        u"ids=$(docker ps -aq --no-trunc) || exit\n"
        u"[ -z \"$ids\" ] || docker inspect --format \"$1\" $ids || docker ps -q"_s,
        {kInspectFormat});
}

/// Splits the value of a container's label into file names. The names are made relative to the
/// project's directory, because the directory may have moved since the container was created.
QStringList projectRelativePaths(const Container &one, const QString &named)
{
    QStringList files = named.split(u',', Qt::SkipEmptyParts);
    for (QString &file : files) {
        if (file.startsWith(one.source.directory + u'/'))
            file.remove(0, one.source.directory.size() + 1);
    }
    return files;
}

/// Returns the Compose options that select the project name and the files with which the given
/// container was created.
QStringList composeOptionsFromLabels(const Container &one)
{
    QStringList options{u"-p"_s, one.source.project};
    for (const QString &file : projectRelativePaths(one, one.source.files))
        options += {u"-f"_s, file};
    for (const QString &file : projectRelativePaths(one, one.source.envFiles))
        options += {u"--env-file"_s, file};
    return options;
}

/// Returns true if the container was created from Compose files with non-default names, and those
/// files still exist.
bool usesNonDefaultComposeFiles(const Container &one, const QString &directory)
{
    static const QRegularExpression usual(
        u"^(\\./)?((docker-)?compose(\\.override)?\\.ya?ml|\\.env)$"_s);
    const QStringList files = projectRelativePaths(one, one.source.files)
        + projectRelativePaths(one, one.source.envFiles);
    return isSameDirectory(one.source.directory, directory) && files.filter(usual) != files
        && std::all_of(files.begin(), files.end(),
            [&directory](const QString &file) { return QDir(directory).exists(file); });
}

} // namespace

Docker::Docker(const ContainerSettings &settings, QObject *parent)
    : QObject(parent)
    , m_settings(settings)
    , m_pendingCallbackTracker(this)
{
    m_pendingCallbackTracker.forget();
    if (!settings.isComposeProject())
        m_records.selectContainer(settings.containerName);
}

void Docker::cancelPendingCalls()
{
    m_pendingCallbackTracker.forget();
    for (ToolRun *tool : findChildren<ToolRun *>(Qt::FindDirectChildrenOnly))
        tool->cancel();
}

void Docker::runCommand(
    ChildSpec spec, Duration timeout, const std::function<void(const Result<QStringList> &)> &then)
{
    auto *tool = new ToolRun(this);
    tool->start(std::move(spec), u"docker"_s, timeout,
        [tool, then = m_pendingCallbackTracker.whileOn(then)](const Result<QStringList> &lines) {
            tool->deleteLater();
            then(lines);
        });
}

void Docker::runDiscardingOutput(ChildSpec spec, Duration timeout, const ResultCallback &then)
{
    runCommand(std::move(spec), timeout, [then](const Result<QStringList> &lines) {
        then(lines ? Result<void>() : fail(lines.error()));
    });
}

/// Returns true if the containers should be started and stopped with Compose instead of plain
/// Docker. Compose 2 or later is always used for a project, because it may also copy files and
/// secrets into a container and run hooks. Compose 1 is used only for several containers: for a
/// single one, it would do the same as Docker, but more slowly.
bool Docker::shouldUseCompose(qsizetype containerCount) const
{
    return m_settings.isComposeProject() && (containerCount > 1 || hasComposeV2OrLater());
}

bool Docker::belongsToDriver(const Container &one, const QStringList &known) const
{
    return (one.isRunning() && known.contains(one.id))
        || (m_settings.isComposeProject() ? m_declaredContainerIds.contains(one.id)
                    || isComposeOrphan(one) || runsComposePreStartHook(one)
                                          : one.name == m_settings.containerName);
}

/// Returns true if the container belongs to the Compose project, but the default Compose files do
/// not declare its service.
bool Docker::isComposeOrphan(const Container &one) const
{
    return !m_composeProjectName.isEmpty() && one.source.project == m_composeProjectName
        && !m_declaredContainerIds.contains(one.id)
        && isSameDirectory(one.source.directory, m_settings.projectDirectory);
}

/// Returns true if the container runs a `pre_start` hook of this project. Compose 5.3 omits such
/// containers from `compose ps`, so they are recognised by their labels: they have project and
/// service labels, but no directory label.
bool Docker::runsComposePreStartHook(const Container &one) const
{
    return !m_composeProjectName.isEmpty() && one.source.project == m_composeProjectName
        && !m_declaredContainerIds.contains(one.id) && one.source.directory.isEmpty()
        && m_declaredServiceNames.contains(one.composeService);
}

bool Docker::needsComposeVersionQuery() const
{
    return m_settings.isComposeProject() && !isComposeVersionKnown();
}

void Docker::queryComposeVersion(const ResultCallback &then)
{
    runCommand(composeCommand(m_settings.projectDirectory, {u"version"_s, u"--short"_s}),
        m_replyTimeout, [then](const Result<QStringList> &lines) {
            if (lines)
                recordComposeVersion(*lines);
            then(lines ? Result<void>() : fail(lines.error()));
        });
}

void Docker::findComposeOptionsFromLabels(const std::function<void(const QStringList &)> &then)
{
    runCommand(inspectAllContainersCommand(), m_replyTimeout,
        [this, then](const Result<QStringList> &lines) {
            Containers candidates
                = withoutOneOffContainers(parseContainers(lines.value_or(QStringList())));
            candidates.removeIf([this](const Container &one) {
                return !isSameDirectory(one.source.directory, m_settings.projectDirectory);
            });
            if (const Containers running = runningContainersOf(candidates); !running.isEmpty())
                candidates = running;
            const bool hasAny = !candidates.isEmpty()
                && usesNonDefaultComposeFiles(candidates.constLast(), m_settings.projectDirectory);
            then(hasAny ? composeOptionsFromLabels(candidates.constLast()) : QStringList());
        });
}

void Docker::listContainers(const QStringList &known, const ListCallback &then)
{
    runCommand(inspectAllContainersCommand(), m_replyTimeout,
        [this, known, then](const Result<QStringList> &lines) {
            if (!lines) {
                then(fail(lines.error()));
                return;
            }
            for (const QString &line : *lines)
                m_records.locate(line.section(u'\t', kInspectFieldCount - 1));
            const Containers all = parseContainers(*lines);
            const auto answer = [this, known, then, all] {
                Containers managed = all;
                managed.removeIf(
                    [&](const Container &one) { return !belongsToDriver(one, known); });
                m_composeOptionsFromLabels.clear();
                for (Container &one : managed) {
                    one.isOneOff = one.isOneOff || runsComposePreStartHook(one);
                    one.source.isDeclared
                        = !m_settings.isComposeProject() || m_declaredContainerIds.contains(one.id);
                    // Take the Compose options from the newest declared container that is not a
                    // one-off. The loop runs from oldest to newest, so each match overwrites the
                    // older options.
                    if (m_declaredContainerIds.contains(one.id) && !one.isOneOff)
                        m_composeOptionsFromLabels
                            = usesNonDefaultComposeFiles(one, m_settings.projectDirectory)
                            ? composeOptionsFromLabels(one)
                            : QStringList();
                }
                then(managed);
            };
            const bool isAnyNew = std::any_of(all.begin(), all.end(), [this](const Container &one) {
                return !one.source.project.isEmpty()
                    && !m_containerIdsCheckedForProject.contains(one.id);
            });
            if (m_settings.isComposeProject() && isAnyNew)
                queryComposeFileContainerIds(all, answer);
            else
                answer();
        });
}

void Docker::locateRecords(const QString &containerId)
{
    if (m_records.isUsable() || m_hasQueriedDataDirectory)
        return;
    runCommand(dockerCommand({u"info"_s, u"--format"_s, u"{{.DockerRootDir}}"_s}), m_replyTimeout,
        [this, containerId](const Result<QStringList> &lines) {
            m_hasQueriedDataDirectory = lines.has_value();
            for (const QString &line : lines.value_or(QStringList()))
                m_records.locate(u"%1/containers/%2/hostname"_s.arg(line, containerId));
        });
}

/// Asks Compose which containers belong to the project. The containers' labels are not enough, for
/// two reasons. Only Compose knows the project's name, which may come from the directory, the files
/// or `.env`. Also, a project in another directory may have the same name.
void Docker::queryComposeFileContainerIds(const Containers &all, const std::function<void()> &then)
{
    runCommand(composeContainerIdsCommand(m_settings.projectDirectory, m_settings.composeOptions),
        kComposeListTimeout, [this, all, then](const Result<QStringList> &ids) {
            if (!ids) {
                then();
                return;
            }
            m_declaredContainerIds = idSet(*ids);
            m_containerIdsCheckedForProject.clear();
            m_composeProjectName.clear();
            m_declaredServiceNames.clear();
            for (const Container &one : all) {
                m_containerIdsCheckedForProject += one.id;
                if (m_declaredContainerIds.contains(one.id)) {
                    m_composeProjectName = one.source.project;
                    m_declaredServiceNames += one.composeService;
                }
            }
            if (!m_composeProjectName.isEmpty())
                m_records.selectProject(
                    m_composeProjectName, m_settings.projectDirectory, m_declaredServiceNames);
            queryIdsFromExtraComposeFiles(all, then);
        });
}

/// Finds containers that were created with extra Compose files (`docker compose -f`). Reads the
/// file names from the labels of the newest orphan container, and asks Compose which containers
/// those files declare. Adds their ids to m_declaredContainerIds, so that the driver starts them.
void Docker::queryIdsFromExtraComposeFiles(const Containers &all, const std::function<void()> &then)
{
    const auto last = std::find_if(
        all.rbegin(), all.rend(), [this](const Container &one) { return isComposeOrphan(one); });
    if (last == all.rend()) {
        then();
        return;
    }
    runCommand(
        composeContainerIdsCommand(m_settings.projectDirectory, composeOptionsFromLabels(*last)),
        kComposeListTimeout, [this, then](const Result<QStringList> &ids) {
            if (ids)
                m_declaredContainerIds += idSet(*ids);
            then();
        });
}

ChildSpec Docker::projectComposeCommand(const QStringList &arguments) const
{
    return composeCommand(m_settings.projectDirectory, composeOptions() + arguments);
}

void Docker::start(const Containers &containers, Duration timeout, const ResultCallback &then)
{
    // Prefer Compose for the start, because it waits until dependencies are healthy and skips the
    // services of inactive profiles.
    runDiscardingOutput(shouldUseCompose(containers.size())
            ? projectComposeCommand({u"start"_s})
            : dockerCommand(QStringList(u"start"_s) + idsOf(containers)),
        timeout, then);
}

void Docker::startComposeServices(
    const Containers &containers, Duration timeout, const ResultCallback &then)
{
    QStringList arguments{u"start"_s};
    for (const Container &one : containers)
        arguments += one.composeService;
    runDiscardingOutput(
        projectComposeCommand(arguments), timeout, [=, this](const Result<void> &started) {
            const QString &directory = m_settings.projectDirectory;
            if (started || !usesNonDefaultComposeFiles(containers.last(), directory))
                return then(started);
            // Only the files from which the container was created may declare its service.
            const QStringList options = composeOptionsFromLabels(containers.last());
            runDiscardingOutput(composeCommand(directory, options + arguments), timeout, then);
        });
}

void Docker::queryDeclaredServices(
    const std::function<void(const std::optional<DeclaredServices> &)> &then)
{
    runCommand(projectComposeCommand({u"config"_s}), kComposeListTimeout,
        [then](const Result<QStringList> &config) {
            const ComposeProject project = ComposeProject::parse(config.value_or(QStringList()));
            DeclaredServices declared;
            for (const ComposeProject::Service &service : project.services) {
                const bool isActive = !service.belongsToProfile || hasComposeV2OrLater();
                declared[service.name] = {isActive ? std::max(service.replicas, 0) : 0,
                    service.restartPolicy, service.isJob};
            }
            then(config ? std::optional(declared) : std::nullopt);
        });
}

void Docker::restart(const Containers &containers, Duration timeout, const ResultCallback &then)
{
    const QString verb = containers.first().isRunning() ? u"restart"_s : u"start"_s;
    runDiscardingOutput(dockerCommand(QStringList(verb) + idsOf(containers)), timeout, then);
}

void Docker::stop(
    const QStringList &ids, bool isForced, Duration timeout, const ResultCallback &then)
{
    const QStringList arguments = isForced ? QStringList{u"-t"_s, u"0"_s} + ids : ids;
    const auto stopAll = [this, arguments, timeout, then](const Result<void> &) {
        runDiscardingOutput(dockerScriptCommand(dockerStopScript(), arguments), timeout, then);
    };
    // Compose stops the containers in dependency order. `docker stop` then stops any that Compose
    // skipped, or all of them if the Compose file is broken.
    if (!isForced && shouldUseCompose(ids.size()))
        runDiscardingOutput(projectComposeCommand({u"stop"_s}), timeout, stopAll);
    else
        stopAll({});
}

void Docker::disableRestartPolicy(const Containers &containers, const ResultCallback &then)
{
    runDiscardingOutput(
        dockerCommand(QStringList{u"update"_s, u"--restart=no"_s} + idsOf(containers)),
        m_replyTimeout, then);
}

bool areComposeFilesNewerThan(const QString &directory, const Containers &containers)
{
    const QFileInfoList files = QDir(directory).entryInfoList(
        {u"compose*.y*ml"_s, u"docker-compose*.y*ml"_s, u".env"_s}, QDir::Files | QDir::Hidden);
    return std::any_of(files.begin(), files.end(), [&](const QFileInfo &file) {
        return file.fileTime(QFile::FileMetadataChangeTime)
            > containers.last().createdAt.addSecs(1);
    });
}

} // namespace clustd::drivers
