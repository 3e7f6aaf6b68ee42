#include "drivers/container/container_updates.h"

#include "drivers/container/blocking_calls.h"
#include "drivers/container/compose_project.h"
#include "drivers/container/docker_command.h"
#include "drivers/contract/driver_state_file.h"
#include "util/read_file.h"
#include "util/shell_quoted.h"

#include <QCryptographicHash>
#include <QDir>
#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QMutex>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr Duration kUpdateQueryTimeout = std::chrono::seconds(20);

QString abbreviatedHash(const QString &text)
{
    return QString::fromLatin1(
        QCryptographicHash::hash(text.toUtf8(), QCryptographicHash::Sha256).toHex().left(12));
}

QStringList queryDocker(const ChildSpec &command)
{
    return runAndWait(command, kUpdateQueryTimeout).value_or(QStringList());
}

/// Builds a script in which `compose` is Compose and "$@" are the project's options. If the project
/// allows it, Compose gets no variables, so that the daemon and a user's shell get the same answer.
ChildSpec composeScriptCommand(const ContainerSettings &settings, const QString &script)
{
    const QString prelude = uR"(exec 2>/dev/null; cd "$1" || exit; shift
compose() {
    env -i PATH="$PATH" HOME="$HOME" PWD="$PWD" DOCKER_HOST="$DOCKER_HOST" %1 %2 "$@" || %1 "$@"
}
)"_s.arg(composeCommandLine({}, {}), hasComposeV2OrLater() ? u"--profile '*'"_s : QString());
    return dockerScriptCommand(
        prelude + script, QStringList(settings.projectDirectory) + settings.composeOptions);
}

/// Returns the IDs of the containers whose hash label proves that they match the files.
/// Returns nothing if a query fails.
std::optional<QStringList> idsWithCurrentHash(const ContainerUpdates &project)
{
    const QStringList hashes = queryDocker(serviceHashesCommand(project.settings));
    const QStringList labels = queryDocker(
        dockerCommand(QStringList{u"container"_s, u"inspect"_s, u"--format"_s,
                          uR"({{.ID}} {{index .Config.Labels "com.docker.compose.service"}} )"
                          uR"({{index .Config.Labels "com.docker.compose.config-hash"}})"_s}
            + idsOf(project.containers)));
    if (hashes.isEmpty() || labels.isEmpty())
        return std::nullopt;
    QStringList ids;
    for (const QString &line : labels) {
        if (hashes.contains(line.section(u' ', 1)))
            ids += line.section(u' ', 0, 0);
    }
    return ids;
}

/// Compose cannot list the files that it reads, so every word in a YAML file counts that names a
/// YAML or environment file. Other files, such as a log, may change at any time.
/// A removed file counts as changed just now.
QDateTime lastChangeOfFiles(const Container &container, const ContainerSettings &settings)
{
    static const QRegularExpression word(uR"([\w./@+-]++(?!:))"_s);
    static const QRegularExpression source(uR"(\.ya?ml$|env[^/\s]*$|env_file:([^:]|path:)*$)"_s);
    QStringList files = topLevelComposeFiles(settings)
        + container.source.files.split(u',').filter(settings.projectDirectory + u'/');
    QDateTime last;
    for (qsizetype i = 0; i < files.size(); ++i) {
        const QFileInfo file(files.at(i));
        if (!file.exists())
            return QDateTime::currentDateTimeUtc();
        last = std::max(last, file.metadataChangeTime());
        if (file.suffix() != u"yml" && file.suffix() != u"yaml")
            continue;
        const QString text = QString::fromUtf8(readFileOrEmpty(file.filePath())) + u" .env"_s;
        for (const QRegularExpressionMatch &match : word.globalMatch(text)) {
            const QFileInfo named(file.dir(), match.captured());
            if (named.isFile() && text.left(match.capturedEnd()).contains(source)
                && !files.contains(named.canonicalFilePath()))
                files += named.canonicalFilePath();
        }
    }
    return last;
}

/// The command names the services, because Compose would skip those of an inactive profile. It
/// renews all of them, because one may refer to the container of another.
QString renewalCommandFor(const ContainerUpdates &project)
{
    const ContainerSettings &settings = project.settings;
    if (!settings.isComposeProject())
        return {};
    QStringList words{u"up --no-start --force-recreate"_s};
    for (const Container &one : project.containers)
        words += one.composeService;
    words.removeDuplicates();
    return u"cd %1 && %2"_s.arg(shellQuoted(settings.projectDirectory),
        composeCommandLine(settings.composeOptions, words.join(u' ')));
}

std::optional<Finding> outdatedFinding(
    const ContainerUpdates &project, Health health, QStringList services, const QString &than)
{
    if (services.isEmpty())
        return std::nullopt;
    services.removeDuplicates();
    return Finding{u"driver"_s, health,
        u"the containers of %1 are older than %2"_s.arg(services.join(u", "_s), than),
        renewalAdvice(renewalCommandFor(project))};
}

QString imageContentOf(const QJsonDocument &image)
{
    const QJsonArray parts{image[u"Created"], image[u"RootFS"][u"Layers"],
        image[u"Config"][u"Env"].toArray(), image[u"Config"][u"Cmd"].toArray()};
    return image.isObject() ? abbreviatedHash(QString::fromUtf8(QJsonDocument(parts).toJson()))
                            : QString();
}

/// The containerd image store also lists a digest for an image that was built or imported here.
QStringList registryDigestsOf(const QJsonDocument &image)
{
    static const QRegularExpression registry(u"^[^/]*[.:][^/]*/"_s);
    const bool looksLocal = image[u"Comment"].toString().startsWith(u"Imported from")
        || image[u"Config"][u"Labels"][u"com.docker.compose.project"].isString()
        || image[u"Config"][u"Labels"][u"com.docker.compose.image.builder"].isString();
    const bool isBuiltHere
        = image[u"Identity"][u"Build"].isArray() || !image[u"Parent"].toString().isEmpty();
    const QStringList names = image[u"RepoDigests"].toVariant().toStringList();
    QStringList digests;
    for (const QString &name : names) {
        if (!name.endsWith(image[u"Id"].toString())
            || !(isBuiltHere || (looksLocal && !name.contains(registry))))
            digests += name.section(u':', -1).left(12);
    }
    return digests;
}

} // namespace

ContainerUpdates ContainerUpdates::of(const DriverConfig &config, const ProcessScope &processScope,
    const QStringList &composeOptions, Containers all)
{
    all.removeIf([](const Container &one) { return one.isOneOff || !one.source.isDeclared; });
    ContainerUpdates project{config.name, processScope, config.own.as<ContainerSettings>(), all};
    project.settings.composeOptions = composeOptions;
    return project;
}

/// Compose's hash alone proves no change, because it also depends on the variables of the shell in
/// which the container was created. So the service's definition is compared with the recorded one.
/// Without a record from the same release of Compose, the times of the files decide.
std::optional<Finding> ContainerUpdates::compareFiles(const QStringList &relevantIds) const
{
    if (!settings.isComposeProject() || containers.isEmpty())
        return std::nullopt;
    const QString config
        = queryDocker(composeScriptCommand(settings,
                          (hasComposeV2OrLater() ? u"compose version --short"_s : u"echo 1"_s)
                              + uR"( && compose "$@" config)"_s))
              .join(u'\n');
    if (!config.contains(u"\nservices:"))
        return std::nullopt;
    const DriverStateFile file(scope, driver, u"definitions"_s);
    const QStringList before = QString::fromUtf8(file.readAll()).split(u'\n');
    QStringList records;
    QStringList outdated;
    std::optional<QStringList> provenIds;
    bool hasQueriedHashes = false;
    QDateTime startedAt;
    for (const Container &one : containers) {
        const QString definition = composeServiceText(config, one.composeService);
        const QString key = u"%1 %2 "_s.arg(one.id, config.section(u'\n', 0, 0));
        const QString record = key + abbreviatedHash(definition);
        const QStringList known = before.filter(key);
        const bool mayDiffer = known.isEmpty() ? lastChangeOfFiles(one, settings) > one.createdAt
                                               : !known.contains(record);
        if (mayDiffer && !std::exchange(hasQueriedHashes, true))
            provenIds = idsWithCurrentHash(*this);
        const bool isCurrent = !mayDiffer || (provenIds && provenIds->contains(one.id));
        records += isCurrent && !definition.isEmpty() ? QStringList(record) : known;
        const bool isCertain = !definition.isEmpty() && (provenIds || !known.isEmpty());
        if (!isCurrent && isCertain && relevantIds.contains(one.id))
            outdated += one.composeService;
        if (one.startedAt > one.createdAt)
            startedAt = std::max(startedAt, one.startedAt);
    }
    if (!scope.isReadOnly && records != before && QFileInfo(scope.place).isWritable()) {
        static QMutex mutex; // The preflight check and UpdateWatch both write the file.
        const QMutexLocker lock(&mutex);
        file.writeOrWarn(records.join(u'\n').toUtf8());
    }
    // The daemon ignores a fault in spite of which the service has run, until its text changes.
    const QString lastStart = startedAt.isValid()
        ? u", and were last started at %1"_s.arg(startedAt.toString(Qt::ISODate))
        : u""_s;
    return outdatedFinding(
        *this, Health::Fault, outdated, u"the files in "_s + settings.projectDirectory + lastStart);
}

ContainerUpdates::Files ContainerUpdates::followFiles(const Files &before) const
{
    const QDateTime changedAt = lastChangeOfFiles(containers.value(0), settings);
    const bool isUp = !runningContainersOf(containers).isEmpty();
    const QStringList relevantIds = idsOf(containersWhere(containers, [&](const Container &one) {
        return !isUp || (one.isRunning() && one.startedAt > changedAt);
    }));
    const QStringList inputs
        = idsOf(containers) + QStringList(changedAt.toString(Qt::ISODateWithMs)) + relevantIds;
    if (inputs == before.inputs && !before.warning)
        return before;
    Files files{inputs, compareFiles(relevantIds), isUp};
    if (files.warning && isUp)
        files.warning->remedy
            = u"run 'cd %1 && %2' on this machine"_s.arg(shellQuoted(settings.projectDirectory),
                composeCommandLine(settings.composeOptions, u"up -d"_s));
    return files;
}

ContainerUpdates::Images ContainerUpdates::compareImages() const
{
    // The output has a line "CONTAINER IMAGE-ID NAME" per container, and JSON for each image.
    const QStringList lines = queryDocker(dockerScriptCommand(uR"(
used=$(docker container inspect --format '{{.ID}} {{.Image}} {{.Config.Image}}' "$@") || exit
echo "$used"
docker image inspect --format '{{json .}}' $(echo "$used" | cut -d ' ' -f 2- | sort -u) 2>/dev/null
true)"_s,
        idsOf(containers)));
    QHash<QString, QJsonDocument> imagesByIdOrTag;
    for (const QString &line : lines) {
        const QJsonDocument image = QJsonDocument::fromJson(line.toUtf8());
        const QStringList keys
            = image[u"RepoTags"].toVariant().toStringList() + QStringList(image[u"Id"].toString());
        for (const QString &key : keys)
            imagesByIdOrTag[key] = image;
    }
    static const QRegularExpression implied(uR"(^((index\.)?docker\.io/)?(library/)?)"_s);
    ImageReport report{renewalCommandFor(*this), {}};
    QStringList outdated;
    for (const Container &one : containers) {
        const QStringList used = lines.filter(one.id + u" sha256:"_s).value(0).split(u' ');
        if (used.size() != 3)
            continue;
        const QString service = settings.isComposeProject() ? one.composeService : one.name;
        const QString name = used.value(2).remove(implied);
        const QJsonDocument image = imagesByIdOrTag.value(used[1]);
        const QJsonDocument newest
            = imagesByIdOrTag.value(name, imagesByIdOrTag.value(name + u":latest"_s));
        if (newest.isObject() && imageContentOf(newest) != imageContentOf(image))
            outdated += service;
        report.images
            += ServiceImage{driver, service, name, imageContentOf(image), registryDigestsOf(image)}
                   .toLine();
    }
    report.images.removeDuplicates();
    return {report, outdatedFinding(*this, Health::Warning, outdated, u"their images"_s)};
}

void ContainerUpdates::recordReproducibleServices() const
{
    const ServiceHashes hashes(scope, driver);
    const auto isUnproven = [&](const Container &one) {
        return !hashes.of(one.composeService).isEmpty()
            && !hashes.isReproducible(one.composeService);
    };
    // The query runs Compose three times, so it is skipped if the files use no variables.
    const auto mayUseVariables = [](const QString &file) {
        static const QRegularExpression hint(uR"(\$|env|include|extends)"_s);
        return QString::fromUtf8(readFileOrEmpty(file)).contains(hint);
    };
    if (std::ranges::any_of(containers, isUnproven)
        && std::ranges::any_of(topLevelComposeFiles(settings), mayUseVariables))
        hashes.recordReproducible(queryDocker(serviceHashesCommand(settings)));
}

/// Compose 2.22 and many later releases omit `env_file` from the hash, unless they read their own
/// output. The command therefore prints both forms.
ChildSpec serviceHashesCommand(const ContainerSettings &settings)
{
    return composeScriptCommand(settings, uR"(compose "$@" config '--hash=*' || exit
compose "$@" config | compose -f - config '--hash=*' || true)"_s);
}

QString composeCommandLine(const QStringList &options, const QString &command)
{
    QStringList words{hasComposePlugin() ? u"docker compose"_s : u"docker-compose"_s};
    for (const QString &option : options)
        words += shellQuoted(option);
    return words.join(u' ') + u' ' + command;
}

QStringList topLevelComposeFiles(const ContainerSettings &settings)
{
    if (!settings.isComposeProject())
        return {};
    const QDir directory(settings.projectDirectory);
    const QStringList names = settings.composeOptions
        + directory.entryList({u"*compose*.y*ml"_s, u".env"_s}, QDir::Files | QDir::Hidden);
    QStringList files;
    for (const QString &name : names) {
        if (const QFileInfo file(directory, name.section(u'=', -1)); file.isFile())
            files += file.filePath();
    }
    files.removeDuplicates();
    return files;
}

} // namespace clustd::drivers
