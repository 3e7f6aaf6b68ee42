#include "config/listed_files.h"

#include "drivers/contract/driver_type.h"
#include "drivers/postgresql/config/postgresql_settings.h"
#include "util/words.h"

#include <QDir>
#include <QFile>
#include <QRegularExpression>

#include <algorithm>
#include <array>
#include <fnmatch.h>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kListedPathsMax = 64;

/// These exist only while a program runs, or are clustd's own.
constexpr std::array kAlwaysExcepted{
    kSyncTemporaryName, "*clustd-start-gate.conf", ".*.sw[a-p]", ".certbot.lock"};
/// Paths below these directories may be listed, but not the directories or their parents.
constexpr std::array kSystemDirectories{"/bin", "/etc/default", "/etc/systemd/system", "/home",
    "/lib/systemd/system", "/lib64", "/media", "/mnt", "/opt", "/root", "/sbin", "/srv", "/tmp",
    "/usr/bin", "/usr/lib/systemd/system", "/usr/lib64", "/usr/local/bin",
    "/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu",
    "/etc/systemd/system/multi-user.target.wants", "/usr/sbin", "/usr/share", "/var/cache",
    "/var/lib", "/var/log", "/var/spool", "/var/tmp"};
constexpr std::array kPathsOfMachine{"/boot", "/dev", "/etc/fstab", "/etc/group", "/etc/gshadow",
    "/etc/hostname", "/etc/machine-id", "/etc/netplan", "/etc/network", "/etc/passwd",
    "/etc/shadow", "/etc/ssh", "/etc/systemd/network", "/proc", "/root/.ssh", "/run", "/sys",
    "/var/lib/dpkg", "/var/lib/rpm", "/var/run"};

QByteArray cleanedPath(const QString &path)
{
    return QFile::encodeName(QDir::cleanPath(path));
}

} // namespace

bool isAtOrBelow(const QByteArray &path, const QByteArray &directory)
{
    return path.startsWith(directory)
        && (path.size() == directory.size() || path.at(directory.size()) == '/'
            || directory == "/");
}

bool ListedPath::excludes(const QByteArray &entry) const
{
    const char *name = entry.constData() + entry.lastIndexOf('/') + 1;
    const auto matches = [&](const char *pattern) {
        return ::fnmatch(
                   pattern, QByteArrayView(pattern).contains('/') ? entry.constData() : name, 0)
            == 0;
    };
    return std::ranges::any_of(kAlwaysExcepted, matches)
        || std::ranges::any_of(exceptions, matches, &QByteArray::constData);
}

bool ListedPath::covers(const QByteArray &entry) const
{
    if (!isAtOrBelow(entry, path) || entry.contains('\0'))
        return false;
    for (QByteArray part = entry; part != path; part.truncate(part.lastIndexOf('/'))) {
        if (part.endsWith('/') || part.endsWith("/.") || part.endsWith("/..") || excludes(part))
            return false;
    }
    return true;
}

std::vector<ListedPath> listedPaths(const Config &config)
{
    std::vector<ListedPath> paths;
    if (config.cluster.role == election::MachineRole::Witness)
        return paths;
    for (const drivers::DriverConfig &driver : config.drivers) {
        QByteArrayList exceptions;
        for (const QString &entry : driver.files) {
            const QByteArray pattern = cleanedPath(entry.mid(1));
            if (entry.startsWith(u'!'))
                exceptions += pattern.indexOf('/') > 0 ? QByteArray("*/" + pattern) : pattern;
        }
        for (const QString &entry : driver.files) {
            const ListedPath listed{driver.name, cleanedPath(entry), exceptions};
            if (entry.startsWith(u'/') && !listed.excludes(listed.path))
                paths.push_back(listed);
        }
    }
    return paths;
}

QString whyNotSynchronized(const QByteArray &path, const Config &config)
{
    const auto isContained = [&path](const QByteArray &other) { return isAtOrBelow(other, path); };
    const auto overlaps = [&](const QByteArray &other) {
        return !other.isEmpty() && (isContained(other) || isAtOrBelow(path, other));
    };
    if (std::ranges::any_of(kSystemDirectories, isContained))
        return u"is a directory of the whole system"_s;
    if (std::ranges::any_of(kPathsOfMachine, overlaps))
        return u"belongs to each machine"_s;
    static const QRegularExpression ofClustd(
        uR"(/systemd/system/clustd[.@]|clustd-start-gate\.conf$|bin/clustd$)"_s);
    const QByteArrayList own{
        "/etc/clustd", "/var/lib/clustd", cleanedPath(config.file), cleanedPath(config.stateDir)};
    if (std::ranges::any_of(own, overlaps) || QFile::decodeName(path).contains(ofClustd))
        return u"includes files of clustd itself"_s;
    QByteArrayList databases{"/var/lib/docker", "/var/lib/etcd", "/var/lib/mysql", "/var/lib/pgsql",
        "/var/lib/postgresql", "/var/lib/redis"};
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (driver.type->name() == u"postgresql")
            databases += cleanedPath(driver.own.as<drivers::PostgresqlSettings>().dataDirectory);
    }
    return std::ranges::any_of(databases, overlaps) ? u"includes the data of a database"_s
                                                    : QString();
}

void checkListedFiles(const Config &config, const yaml::KeyReport &report)
{
    int count = 0;
    for (std::size_t i = 0; i < config.drivers.size(); ++i) {
        const QString key = u"drivers[%1].files"_s.arg(i);
        for (const QString &entry : config.drivers[i].files) {
            if (entry.startsWith(u'!') && entry.size() > 1)
                continue;
            if (!entry.startsWith(u'/') || entry.contains(u'*') || entry.contains(QChar::Null)
                || entry.split(u'/').contains(u".."))
                report.fault(key, quoted(entry) + u" is not a plain absolute path"_s,
                    u"name a file or directory, without '*' or '..', or write an exception such as '!*.log'"_s);
            else if (const QString why = whyNotSynchronized(cleanedPath(entry), config);
                     !why.isEmpty())
                report.fault(key, quoted(entry) + u' ' + why,
                    u"list only the service's configuration and programs"_s);
            else if (++count == kListedPathsMax + 1)
                report.fault(key,
                    u"exceeds the limit of %1 paths for all drivers"_s.arg(kListedPathsMax),
                    u"list their directories instead"_s);
        }
    }
}

} // namespace clustd::config
