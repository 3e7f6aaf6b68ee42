#include "runner/control_socket.h"

#include "drivers/processes/account.h"
#include "former_state.h"
#include "guard/guard_process.h"
#include "guard/process_scan.h"
#include "link/local_channel.h"
#include "plan_directory.h"
#include "process_tree.h"
#include "util/log_categories.h"

#include <QCryptographicHash>
#include <QDir>
#include <QFile>
#include <QFileInfo>

#include <algorithm>

#include <sys/fsuid.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kListenBacklog = 64;
const QString kControlSocketGroupName = u"clustd"_s;

/// Returns the prefix of the socket name for a configuration file, such as "control-1f2e3d4c-".
QString socketNamePrefix(const QString &file)
{
    return u"control-%1-"_s.arg(ControlSocket::digestOfPath(file));
}

/// While this object exists, new files are created with the given group. This avoids a later
/// chown(), for which the process may lack the privilege.
class ScopedFilesystemGroup
{
public:
    explicit ScopedFilesystemGroup(const QString &group)
    {
        if (const Result<drivers::Account> account = drivers::findAccount({}, group))
            m_previousGid = ::setfsgid(account->gid);
    }
    ~ScopedFilesystemGroup()
    {
        if (m_previousGid >= 0)
            ::setfsgid(gid_t(m_previousGid));
    }
    ScopedFilesystemGroup(const ScopedFilesystemGroup &) = delete;
    ScopedFilesystemGroup &operator=(const ScopedFilesystemGroup &) = delete;

private:
    int m_previousGid = -1;
};

/// Returns the pid of the guard, which is the parent of the process that listens on @p path.
/// Returns 0 if the guard has exited, and nullopt if there is no trusted listener.
///
/// A listener is trusted if it runs as root, as this user or as @p directoryOwner. This check keeps
/// other users from passing off an arbitrary process as the guard.
std::optional<pid_t> guardPidOfSocket(const QString &path, uid_t directoryOwner)
{
    const Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    ucred runner{};
    socklen_t size = sizeof runner;
    if (!link::LocalAddress(path).connect(socket.get())
        || ::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &runner, &size) != 0
        || (runner.uid != 0 && runner.uid != ::geteuid() && runner.uid != directoryOwner))
        return std::nullopt;
    const std::optional<guard::ProcessStat> stat = guard::readProcessStat(runner.pid);
    return stat && nameOf(stat->parent) == guard::kGuardName ? stat->parent : 0;
}

/// Returns the uid of the owner of @p directory, or 0 on failure. The owner of a systemd runtime
/// directory is the user that the unit runs as.
uid_t ownerUidOfDirectory(const QString &directory)
{
    struct stat info
    {
    };
    return ::stat(QFile::encodeName(directory).constData(), &info) == 0 ? info.st_uid : 0;
}

QStringList listSocketsWithPrefix(const QString &directory, const QString &begin)
{
    QStringList found;
    for (const QString &name : QDir(directory).entryList({begin + u'*'}, QDir::System))
        found += directory + u'/' + name;
    return found;
}

} // namespace

ControlSocket::~ControlSocket()
{
    if (m_socket.isOpen())
        QFile::remove(m_socketPath);
}

void ControlSocket::open(const config::Config &config)
{
    const QString runtime = runtimeDirectory();
    m_socketPath = (runtime.isEmpty() ? config.stateDir : runtime) + u'/'
        + socketNamePrefix(config.file) + QString::fromStdString(config.cluster.id.value());
    QFile::remove(m_socketPath); // A runner that was killed leaves its socket behind.
    const ScopedFilesystemGroup group(runtime.isEmpty() ? QString() : kControlSocketGroupName);
    Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    // Set the permissions between bind() and listen(). No client can connect before listen(), so
    // there is no race.
    if (link::LocalAddress(m_socketPath).bind(socket.get())
        && ::chmod(QFile::encodeName(m_socketPath).constData(), 0660) == 0
        && ::listen(socket.get(), kListenBacklog) == 0)
        m_socket = std::move(socket);
    else
        qCWarning(lcDaemon).noquote()
            << "cannot listen on" << errnoText(m_socketPath, errno) << "-> commands use TCP";
}

QString ControlSocket::digestOfPath(const QString &file)
{
    const QFileInfo info(file);
    const QString path = info.dir().canonicalPath() + u'/' + info.fileName();
    const QByteArray sum = QCryptographicHash::hash(path.toUtf8(), QCryptographicHash::Sha256);
    return QString::fromLatin1(sum.toHex().first(8));
}

Descriptor ControlSocket::takeFrom(std::vector<Descriptor> &files)
{
    const auto hasOption = [](const Descriptor &file, int option, int value) {
        int answer = -1;
        socklen_t size = sizeof answer;
        return ::getsockopt(file.get(), SOL_SOCKET, option, &answer, &size) == 0 && answer == value;
    };
    const auto found = std::find_if(files.begin(), files.end(), [&](const Descriptor &file) {
        return hasOption(file, SO_DOMAIN, AF_UNIX) && hasOption(file, SO_ACCEPTCONN, 1);
    });
    if (found == files.end())
        return {};
    Descriptor socket = std::move(*found);
    files.erase(found);
    return socket;
}

std::optional<ControlSocket::Running> ControlSocket::find(const config::Config &config)
{
    // A socket's name begins with a prefix that is derived from the configuration file's path. If
    // the path is unknown, for example because this user cannot see the file, match every control
    // socket.
    const QString begin = config.file.isEmpty() ? u"control-"_s : socketNamePrefix(config.file);
    const QString unitRuntimeDirectory = unitsRuntimeDirectory(config.file);
    QStringList directories{
        runtimeDirectory(), unitRuntimeDirectory, config.stateDir, formerStateFolder(config)};
    // Also search the default state directories, in case state_dir has changed.
    if (!config.file.isEmpty()) {
        const QDir configDirectory = QFileInfo(config.file).absoluteDir();
        for (const QString &state : configDirectory.entryList({u"state-*"_s}, QDir::Dirs))
            directories += configDirectory.filePath(state);
    }
    directories.removeAll(QString());
    directories.removeDuplicates();

    const QString idFromEnvironment = qEnvironmentVariable("CLUSTD_ID");
    const QString id = idFromEnvironment.isEmpty()
        ? QString::fromStdString(config.cluster.id.value())
        : idFromEnvironment;
    std::vector<Running> found;
    for (const QString &directory : directories) {
        const bool isRuntimeDirectory
            = directory == runtimeDirectory() || directory == unitRuntimeDirectory;
        const uid_t directoryOwner = isRuntimeDirectory ? ownerUidOfDirectory(directory) : 0;
        for (const QString &path : listSocketsWithPrefix(directory, begin)) {
            const bool matchesId = path.endsWith(u'-' + id);
            if (!idFromEnvironment.isEmpty() && !matchesId)
                continue;
            const std::optional<pid_t> guard = guardPidOfSocket(path, directoryOwner);
            if (!guard)
                continue;
            QUrl uri;
            uri.setScheme(u"unix"_s);
            uri.setPath(path);
            if (matchesId)
                return Running{uri, *guard};
            found.push_back({uri, *guard});
        }
    }
    return found.size() == 1 ? std::optional(found.front()) : std::nullopt;
}

} // namespace clustd::daemon
