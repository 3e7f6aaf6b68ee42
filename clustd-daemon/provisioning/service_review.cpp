#include "provisioning/service_review.h"

#include "config/config_loader.h"
#include "config/instance.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/contract/type_provisioning.h"
#include "util/file_system_types.h"
#include "util/find_by.h"

#include <QDeadlineTimer>
#include <QDir>
#include <QFileInfo>
#include <QRegularExpression>
#include <QTcpServer>

#include <algorithm>
#include <filesystem>
#include <thread>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using drivers::Finding;
using drivers::Health;

namespace {

constexpr std::chrono::seconds kServiceHealthPollInterval{2};

const drivers::ServiceInspector *inspectorOf(const drivers::DriverConfig &driver)
{
    return dynamic_cast<const drivers::ServiceInspector *>(&driver.type->provisioning());
}

/// Returns false for sockets, devices, run-time directories and paths on the @p shared mounts.
bool mayHoldLocalData(const QString &path, const std::vector<MountEntry> &shared)
{
    static const QRegularExpression runtime(
        u"^/(dev|proc|sys|(var/)?run(?!/media/))(/|$)|\\.sock(et)?$"_s);
    QList<QByteArray> mountPoints;
    for (const MountEntry &mount : shared)
        mountPoints += mount.mountPoint;
    if (path.contains(runtime) || leadsThrough(QFile::encodeName(path), mountPoints))
        return false;
    const QFileInfo file(path);
    return !file.exists() || file.isDir() || file.isFile();
}

void removeLocalMounts(std::vector<MountEntry> &mounts)
{
    // A FUSE file system such as mergerfs is local, unless it is known to use the network.
    std::erase_if(mounts, [](const MountEntry &mount) {
        const bool isShared = mount.isNetwork()
            || (isSharedType(mount.fileSystemType.constData()) && !mount.isFuseStorage());
        return !isShared && mount.fileSystemType != "autofs";
    });
}

/// A file system that a driver mounts, as on DRBD, appears on demand like an automount.
void addProvidedMount(std::vector<MountEntry> &mounts, const drivers::DriverConfig &driver)
{
    if (const QString path = drivers::providedMount(driver); !path.isEmpty())
        mounts.push_back({"/", QFile::encodeName(path), "autofs"});
}

bool isDisposable(const QString &path)
{
    static const QRegularExpression logOrCache(uR"([/._-](logs?|caches?)(/|$)|\.log[.-][^/]*$)"_s,
        QRegularExpression::CaseInsensitiveOption);
    // These servers keep only buffers, their packages' records and trust anchors there.
    static const QRegularExpression stateless(
        u"^/var/lib/(apache2|haproxy|httpd|nginx|unbound)(/|$)"_s);
    return path.contains(logOrCache) || path.contains(stateless);
}

/// Never enters a shared mount, which may hang. A directory that cannot be read counts as data.
bool containsData(const QString &path, const std::vector<MountEntry> &shared)
{
    if (isDisposable(path) || !mayHoldLocalData(path, shared))
        return false;
    const QFileInfo file(path);
    if (!file.isDir())
        return file.size() > 0 && file.suffix() != u"pid" && file.suffix() != u"lock";
    // Unlike QDir, this lists the names without accessing the entries.
    std::error_code error;
    for (std::filesystem::directory_iterator it(file.filesystemFilePath(), error), end;
         !error && it != end; it.increment(error)) {
        std::error_code vanished;
        if (!it->is_symlink(vanished)
            && containsData(QFile::decodeName(it->path().c_str()), shared))
            return true;
    }
    return bool(error);
}

} // namespace

bool isDataDirectory(const QString &path, const std::vector<MountEntry> &shared)
{
    if (!mayHoldLocalData(path, shared) || !QFileInfo(path).isDir())
        return false;
    // A service that owns an empty directory has not saved its data yet.
    return containsData(path, shared) || (QFileInfo(path).ownerId() != 0 && QDir(path).isEmpty());
}

ServiceReview reviewServices(const config::Config &config, std::vector<MountEntry> mounts)
{
    removeLocalMounts(mounts);
    ServiceReview review;
    for (const drivers::DriverConfig &driver : config.drivers) {
        addProvidedMount(mounts, driver);
        const drivers::ServiceInspector *inspector = inspectorOf(driver);
        if (inspector == nullptr || config.cluster.role == election::MachineRole::Witness)
            continue;
        const std::optional<drivers::ServiceInventory> inventory = inspector->inventory(driver);
        QStringList local;
        if (inventory) {
            review.tcpPorts += inventory->tcpPorts;
            for (const drivers::ServiceInventory::Storage &storage : inventory->storage) {
                if (mayHoldLocalData(storage.hostPath, mounts))
                    local += storage.description;
            }
        } else {
            local += u"any local storage, which clustd could not list"_s;
        }
        local.sort();
        local.removeDuplicates();
        if (!local.isEmpty() && driver.needsLease())
            review.localData += Finding{u"data"_s, Health::Warning,
                u"%1: these data stay on this machine and will not follow the service: %2"_s.arg(
                    driver.name, local.join(u", "_s)),
                u"after a failover or switchover, the service finds old data or none. Keep data "
                u"that matter on a file server, on a replicated disk or in clustd's PostgreSQL"_s};
    }
    return review;
}

QStringList selectLocalData(
    const UnitStorage &storage, const config::Config &config, std::vector<MountEntry> mounts)
{
    static const QRegularExpression dataRoot(u"^/(var/lib|var/spool|srv)(/|$)"_s);
    removeLocalMounts(mounts);
    for (const drivers::DriverConfig &driver : config.drivers)
        addProvidedMount(mounts, driver);
    QStringList local;
    const auto add = [&](const QString &path, bool mustExist) {
        const auto covers = [&path](const QString &listed) {
            return path == listed || path.startsWith(listed + u'/');
        };
        if (path.contains(dataRoot) && !isDisposable(path)
            && std::ranges::none_of(std::as_const(local), covers) && mayHoldLocalData(path, mounts)
            && (!mustExist || QFileInfo::exists(path)))
            local += path;
    };
    for (const QString &path : storage.stateDirectories)
        add(path, false);
    for (const QString &path : storage.writablePaths)
        add(path, true);
    for (const QString &path : storage.namedDirectories) {
        if (isDataDirectory(path, mounts))
            add(path, false);
    }
    for (const QString &path : storage.openFiles)
        add(path, false);
    return local;
}

QList<Finding> awaitServiceHealth(const config::Config &config,
    const std::function<void(const QString &)> &report, std::chrono::milliseconds timeout)
{
    const QDeadlineTimer deadline(timeout);
    for (bool isFirst = true;; isFirst = false) {
        const bool isLast = deadline.hasExpired();
        QList<Finding> findings;
        for (const drivers::DriverConfig &driver : config.drivers) {
            if (const drivers::ServiceInspector *inspector = inspectorOf(driver))
                findings += inspector->examineHealth(driver);
        }
        const Finding *starting = findBy(findings, &Finding::isFaultUncertain, true);
        const bool isRefused = std::ranges::any_of(std::as_const(findings), [](const Finding &one) {
            return one.health == Health::Fault && !one.isFaultUncertain;
        });
        if (isLast || isRefused || starting == nullptr)
            return findings;
        if (isFirst)
            report(u"%1; waiting up to %2 s"_s.arg(
                starting->what, QString::number(timeout.count() / 1000)));
        std::this_thread::sleep_for(kServiceHealthPollInterval);
    }
}

quint16 findAlternativePort(const config::Config &config, const ServiceReview &review)
{
    QList<quint16> reserved = review.tcpPorts;
    for (const config::Instance &instance : config::Instance::all())
        reserved += config::loadConfig(instance.file()).asFarAsRead.server.bindPort;
    for (quint16 port = config.server.bindPort; ++port != 0;) {
        if (!reserved.contains(port) && QTcpServer().listen(QHostAddress::Any, port))
            return port;
    }
    return 0;
}

} // namespace clustd::provisioning
