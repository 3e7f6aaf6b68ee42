#include "drivers/container/docker_command.h"

#include "drivers/processes/command_environment.h"

#include <QDateTime>
#include <QFileInfo>
#include <QMutex>
#include <QRegularExpression>
#include <QStandardPaths>

#include <algorithm>
#include <array>
#include <optional>

#include <pwd.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns the home directory for Docker commands. systemd does not set HOME for its services, but
/// Docker needs it for plugins, credentials and `~` in Compose files.
QString homeDirectory()
{
    if (QString home = qEnvironmentVariable("HOME"); !home.isEmpty())
        return home;
    const passwd *user = ::getpwuid(::getuid());
    return user ? QFile::decodeName(user->pw_dir) : u"/"_s;
}

/// Returns true if systemd manages the Docker engine and the engine has started at least once since
/// boot. An operator may have stopped it since then. The caller must check for that, because a
/// Docker command would start the engine again through socket activation.
bool hasEngineRunUnderSystemd(const QByteArray &host)
{
    return (host == "unix:///var/run/docker.sock" || host == "unix:///run/docker.sock")
        && QFileInfo::exists(u"/run/systemd/system"_s) && QFileInfo::exists(u"/run/docker"_s);
}

ChildSpec localEngineCommand(const QStringList &argv)
{
    const QByteArray host = localDockerHost();
    ChildSpec spec;
    if (hasEngineRunUnderSystemd(host))
        spec.argv = QStringList{u"/bin/sh"_s, u"-c"_s,
            u"case $(timeout 1 systemctl is-active docker.socket docker.service 2>&-) in\n"
            u"active?inactive | active?deactivating) echo docker.service was stopped; exit 1 ;;\n"
            // If systemd does not answer in time, the PID file shows whether the engine runs.
            u"'') [ -e /run/docker.pid ] || { echo docker.service is not running; exit 1; } ;;\n"
            u"esac\n"
            u"exec \"$@\""_s,
            u"sh"_s};
    spec.argv += argv;
    spec.environment = withEnvironment(inheritedEnvironment(),
        {"DOCKER_HOST=" + host, "HOME=" + QFile::encodeName(homeDirectory())});
    spec.folder = "/";
    return spec;
}

struct ComposeVersionCache
{
    QMutex mutex;
    /// The path and change time of the `docker-compose` executable that `majorVersion` belongs to.
    QString executableFingerprint;
    std::optional<int> majorVersion;
};

ComposeVersionCache &composeVersionCache()
{
    static ComposeVersionCache version;
    return version;
}

/// Identifies the installed `docker-compose` by its path and the time of its last change.
QString standaloneComposeFingerprint()
{
    const QFileInfo file(QStandardPaths::findExecutable(u"docker-compose"_s));
    return file.filePath() + u' '
        + QString::number(file.fileTime(QFile::FileMetadataChangeTime).toMSecsSinceEpoch());
}

std::optional<int> standaloneComposeVersion()
{
    const QString program = standaloneComposeFingerprint();
    ComposeVersionCache &version = composeVersionCache();
    const QMutexLocker lock(&version.mutex);
    return version.executableFingerprint == program ? version.majorVersion : std::nullopt;
}

} // namespace

QByteArray localDockerHost()
{
    const QByteArray host = qgetenv("DOCKER_HOST");
    return host.startsWith("unix:") ? host : "unix:///var/run/docker.sock";
}

QString dockerStopScript()
{
    return u"errors=$(docker stop \"$@\" 2>&1 >/dev/null) ||\n"
           u"! echo \"$errors\" | grep -iv -e 'No such container' -e ^warning"_s;
}

bool isComposeVersionKnown()
{
    return hasComposePlugin() || standaloneComposeVersion().has_value();
}

void recordComposeVersion(const QStringList &lines)
{
    static const QRegularExpression form(uR"(^v?(\d+)\.\d)"_s, QRegularExpression::MultilineOption);
    const QRegularExpressionMatch match = form.match(lines.join(u'\n'));
    const QString program = standaloneComposeFingerprint();
    ComposeVersionCache &version = composeVersionCache();
    const QMutexLocker lock(&version.mutex);
    version.executableFingerprint = program;
    version.majorVersion = match.hasMatch() ? match.captured(1).toInt() : 1;
}

bool hasComposeV2OrLater()
{
    return hasComposePlugin() || standaloneComposeVersion().value_or(1) >= 2;
}

bool hasComposePlugin()
{
    const std::array directories{u"/usr/local/lib/docker/cli-plugins"_s,
        u"/usr/local/libexec/docker/cli-plugins"_s, u"/usr/lib/docker/cli-plugins"_s,
        u"/usr/libexec/docker/cli-plugins"_s, homeDirectory() + u"/.docker/cli-plugins"_s};
    return std::any_of(directories.begin(), directories.end(), [](const QString &directory) {
        return QFileInfo(directory + u"/docker-compose"_s).isExecutable();
    });
}

ChildSpec dockerCommand(const QStringList &arguments)
{
    return localEngineCommand(QStringList(u"docker"_s) + arguments);
}

ChildSpec dockerScriptCommand(const QString &script, const QStringList &arguments)
{
    return localEngineCommand(QStringList{u"/bin/sh"_s, u"-c"_s, script, u"sh"_s} + arguments);
}

ChildSpec composeCommand(const QString &directory, const QStringList &arguments)
{
    const QStringList compose = hasComposePlugin() ? QStringList{u"docker"_s, u"compose"_s}
                                                   : QStringList{u"docker-compose"_s};
    ChildSpec spec = localEngineCommand(compose + arguments);
    spec.folder = QFile::encodeName(directory);
    spec.environment = withEnvironment(spec.environment, {"PWD=" + spec.folder});
    return spec;
}

/// Builds a command that lists a project's container IDs in all profiles. A plain `ps` does this in
/// Compose 1. For Compose 2, the command first tries `ps` with `--profile` and `--orphans`. If that
/// fails, as it does before version 2.21, the command runs a plain `ps`.
ChildSpec composeContainerIdsCommand(const QString &directory, const QStringList &options)
{
    if (!hasComposeV2OrLater())
        return composeCommand(directory, options + QStringList{u"ps"_s, u"-aq"_s});
    const QString compose = hasComposePlugin() ? u"docker compose"_s : u"docker-compose"_s;
    ChildSpec spec = dockerScriptCommand(
        u"%1 \"$@\" --profile '*' ps -aq --orphans=false || %1 \"$@\" ps -aq"_s.arg(compose),
        options);
    spec.folder = QFile::encodeName(directory);
    return spec;
}

} // namespace clustd::drivers
