#include "drivers/container/compose_project.h"

#include <QCryptographicHash>
#include <QFile>
#include <QMap>
#include <QRegularExpression>

#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <sys/file.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

using ComposeEntryProperties = QMap<QString, QString>;

/// Returns the entries of one top-level section of the `docker compose config` output, each with
/// its keys. A nested key is a path such as "deploy/replicas". Compose indents by two spaces.
QMap<QString, ComposeEntryProperties> parseComposeSection(
    const QString &section, const QStringList &lines)
{
    static const QRegularExpression form(u"^( *)[\"']?([\\w.-]+)[\"']?:(?: [\"']?(.*?)[\"']?)?$"_s);
    QMap<QString, ComposeEntryProperties> entries;
    QStringList path;
    for (const QString &line : lines) {
        const QRegularExpressionMatch match = form.match(line);
        if (!match.hasMatch())
            continue;
        path.resize(match.capturedLength(1) / 2);
        path += match.captured(2);
        if (path.size() < 2 || path.first() != section)
            continue;
        ComposeEntryProperties &entry = entries[path.at(1)];
        if (path.size() > 2)
            entry.insert(path.mid(2).join(u'/'), match.captured(3));
    }
    return entries;
}

/// Returns Docker's name for the policy, without a number of attempts, or an empty text for "no".
/// As in Compose, `deploy.restart_policy` overrides `restart`.
QString restartPolicyOf(const ComposeEntryProperties &keys)
{
    const QString condition = keys.value(u"deploy/restart_policy/condition"_s);
    const QString policy = condition.isEmpty() ? keys.value(u"restart"_s) : condition;
    if (policy == u"any" || policy == u"always")
        return u"always"_s;
    if (policy.startsWith(u"on-failure"))
        return u"on-failure"_s;
    return policy == u"unless-stopped" ? policy : QString();
}

bool isAwaitedAsJob(const QString &name, const QMap<QString, ComposeEntryProperties> &services)
{
    return std::ranges::any_of(services, [&](const ComposeEntryProperties &keys) {
        return keys.value(u"depends_on/%1/condition"_s.arg(name))
            == u"service_completed_successfully";
    });
}

QStringList valuelessEnvironmentOf(const ComposeEntryProperties &keys)
{
    QStringList names;
    for (const auto &[key, value] : keys.asKeyValueRange()) {
        if (key.startsWith(u"environment/") && value == u"null")
            names += key.section(u'/', 1);
    }
    return names;
}

} // namespace

ComposeProject ComposeProject::parse(const QStringList &lines)
{
    ComposeProject project;
    const QMap<QString, ComposeEntryProperties> services
        = parseComposeSection(u"services"_s, lines);
    for (const auto &[name, keys] : services.asKeyValueRange()) {
        project.services += Service{
            name, keys.value(u"image"_s), keys.contains(u"build"_s), keys.contains(u"profiles"_s)};
        if (const QString mode = keys.value(u"network_mode"_s); mode.startsWith(u"service:"))
            project.services.last().sharesNetworkWith = mode.section(u':', 1);
        project.services.last().replicas
            = keys.value(u"scale"_s, keys.value(u"deploy/replicas"_s, u"1"_s)).toInt();
        project.services.last().restartPolicy = restartPolicyOf(keys);
        project.services.last().isJob = isAwaitedAsJob(name, services);
        project.services.last().valuelessEnvironment = valuelessEnvironmentOf(keys);
        project.mightUseSharedStorage |= keys.contains(u"volume_driver"_s);
    }
    for (const QString &kind : {u"network"_s, u"volume"_s}) {
        const QMap<QString, ComposeEntryProperties> entries
            = parseComposeSection(kind + u's', lines);
        for (const auto &[name, keys] : entries.asKeyValueRange()) {
            const bool isExternal = keys.value(u"external"_s, u"false"_s) != u"false";
            if (isExternal)
                project.externalResources += ExternalResource{kind, keys.value(u"name"_s, name)};
            project.mightUseSharedStorage |= kind == u"volume"
                && (isExternal || keys.contains(u"driver_opts"_s)
                    || keys.value(u"driver"_s, u"local"_s) != u"local");
        }
    }
    static const QRegularExpression warning(uR"(The [\\"]*(\w+)[\\"]* variable is not set)"_s);
    for (const QRegularExpressionMatch &match : warning.globalMatch(lines.join(u'\n')))
        project.blankVariables += match.captured(1);
    return project;
}

QString composeServiceText(const QString &config, const QString &service)
{
    const QRegularExpression block(
        uR"(\n  ["']?%1["']?:(\n   .*)+)"_s.arg(QRegularExpression::escape(service)));
    return block.match(config, config.indexOf(u"\nservices:")).captured();
}

ComposeProjectLock::ComposeProjectLock(const ContainerSettings &settings, const ProcessScope &scope)
{
    const QByteArray hash = QCryptographicHash::hash(
        (settings.projectDirectory + settings.containerName).toUtf8(), QCryptographicHash::Sha256);
    if (!scope.place.isEmpty())
        m_path = QFile::encodeName(scope.place) + "/compose-" + hash.toHex().left(16) + ".lock";
}

/// Locks a file in clustd's state directory, where no other user can take the lock. Returns true
/// without locking if the file cannot be opened. For example, the directory may not exist before
/// the daemon's first start, when there is no daemon to compete with.
bool ComposeProjectLock::tryLock()
{
    if (m_file.isOpen())
        return true;
    Descriptor file(::open(m_path.constData(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0)
        return errno != EWOULDBLOCK;
    m_file = std::move(file);
    return true;
}

} // namespace clustd::drivers
