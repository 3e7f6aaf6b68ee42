// The part of class Docker that keeps a container from being created without its variables.
//
// clustd does not have the variables of the operator's shell. A service that uses such a variable
// is created only if Compose's hash proves that its last container had no value for it either.

#include "drivers/container/compose_project.h"
#include "drivers/container/container_updates.h"
#include "drivers/container/docker.h"
#include "util/read_file.h"

#include <QDir>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// The variables that clustd has no value for, by service name.
using UnsetVariables = QMap<QString, QStringList>;

QStringList firstCaptures(const QRegularExpression &pattern, const QString &text)
{
    QStringList captures;
    for (const QRegularExpressionMatch &match : pattern.globalMatch(text))
        captures += match.captured(1);
    return captures;
}

QString concatenatedFiles(const QStringList &paths)
{
    QString text;
    for (const QString &path : paths)
        text += QString::fromUtf8(readFileOrEmpty(path)) + u'\n';
    return text;
}

/// Returns the variables that have a value in the files of `--env-file`, or else in `.env`.
QStringList variablesOfEnvFiles(const ContainerSettings &settings)
{
    static const QRegularExpression option(
        u"^--env-file[=\n](.+)$"_s, QRegularExpression::MultilineOption);
    static const QRegularExpression assignment(
        uR"(^\h*(?:export\h+)?(\w+)\h*[=:]\h*(?!""|'')\S)"_s, QRegularExpression::MultilineOption);
    QStringList files = firstCaptures(option, settings.composeOptions.join(u'\n'));
    if (files.isEmpty())
        files += u".env"_s;
    for (QString &file : files)
        file = QDir(settings.projectDirectory).filePath(file);
    return firstCaptures(assignment, concatenatedFiles(files));
}

/// Returns the text of a service before interpolation. Older releases of Compose cannot print it if
/// a variable stands for a port or a number. The whole of the files is returned in that case.
QString uninterpolatedText(
    const QString &service, const Result<QStringList> &config, const ContainerSettings &settings)
{
    if (!config)
        return concatenatedFiles(topLevelComposeFiles(settings));
    return composeServiceText(u'\n' + config->join(u'\n'), service);
}

/// Without a hash, an optional variable cannot be told from one that had a value. Only the
/// variables without a default count then.
UnsetVariables findUnsetVariables(const ComposeProject &missing,
    const Result<QStringList> &uninterpolated, const ContainerSettings &settings,
    const ServiceHashes &hashes)
{
    static const QRegularExpression reference(uR"(\$\$(*SKIP)(*FAIL)|\$\{?([A-Za-z_]\w*))"_s);
    const QStringList defined
        = variablesOfEnvFiles(settings) + QStringList{u"PWD"_s, u"COMPOSE_PROJECT_NAME"_s};
    UnsetVariables unset;
    for (const ComposeProject::Service &service : missing.services) {
        QStringList names
            = firstCaptures(reference, uninterpolatedText(service.name, uninterpolated, settings))
            + service.valuelessEnvironment;
        const bool hasHash = !hashes.of(service.name).isEmpty();
        names.removeIf([&](const QString &name) {
            return hasHash ? defined.contains(name) : !missing.blankVariables.contains(name);
        });
        // An `env_file`, or a value in `.env`, may also refer to a variable.
        if (names.isEmpty() && hasHash)
            names = missing.blankVariables;
        if (!names.isEmpty() && !hashes.isReproducible(service.name))
            unset[service.name] = names;
    }
    return unset;
}

Error refusalFor(const UnsetVariables &unset, const ContainerSettings &settings)
{
    QStringList names;
    for (const QStringList &ofService : unset)
        names += ofService;
    names.removeDuplicates();
    const QStringList services = unset.keys();
    return {ErrorCode::Config, {},
        u"clustd does not create the containers of %1, because it has no value for %2"_s.arg(
            services.join(u", "_s), names.join(u", "_s)),
        u"set your usual variables and run '%1' in %2, or put their values in .env"_s.arg(
            composeCommandLine(settings.composeOptions, u"up --no-start"_s),
            settings.projectDirectory)};
}

} // namespace

void Docker::verifyVariables(const Containers &kept, const ServiceHashes &hashes, Duration timeout,
    const std::function<void(const Result<bool> &)> &then)
{
    ContainerSettings settings = m_settings;
    settings.composeOptions = composeOptions();
    const auto compareHashes = [=, this](const UnsetVariables &unset) {
        if (unset.isEmpty())
            return then(true);
        runCommand(serviceHashesCommand(settings), timeout, [=](const Result<QStringList> &lines) {
            UnsetVariables lost;
            for (const auto &[service, names] : unset.asKeyValueRange()) {
                if (!lines || !lines->contains(service + u' ' + hashes.of(service)))
                    lost[service] = names;
            }
            then(lost.isEmpty() ? Result<bool>(true) : fail(refusalFor(lost, settings)));
        });
    };
    runCommand(projectComposeCommand({u"config"_s}), timeout,
        [=, this](const Result<QStringList> &config) {
            if (!config)
                return then(fail(config.error()));
            ComposeProject missing = ComposeProject::parse(*config);
            missing.services.removeIf([&](const ComposeProject::Service &service) {
                // Compose 1 also prints the services of inactive profiles.
                const bool isInactive = service.belongsToProfile && !hasComposeV2OrLater()
                    && !variablesOfEnvFiles(settings).contains(u"COMPOSE_PROFILES"_s)
                    && settings.composeOptions.filter(u"--profile"_s).isEmpty();
                return isInactive || containersOf(kept, service.name).size() >= service.replicas;
            });
            if (missing.services.isEmpty())
                return then(false);
            runCommand(projectComposeCommand({u"config"_s, u"--no-interpolate"_s}), timeout,
                [=](const Result<QStringList> &uninterpolated) {
                    compareHashes(findUnsetVariables(missing, uninterpolated, settings, hashes));
                });
        });
}

} // namespace clustd::drivers
