#include "drivers/postgresql/server/socket_directories.h"

#include "drivers/postgresql/config/user_directory.h"
#include "drivers/postgresql/server/server_units.h"
#include "drivers/processes/scoped_file_system_user.h"

#include <QDir>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr mode_t kSocketDirectoryMode = 0755;

/// Creates @p path and its parents for the user as whom this thread accesses files.
void createPublicPath(const QString &path)
{
    QString reached;
    for (const QString &name : path.split(u'/', Qt::SkipEmptyParts)) {
        reached += u'/' + name;
        static_cast<void>(createDirectoryForUser(reached, std::nullopt, kSocketDirectoryMode));
    }
}

} // namespace

QStringList listSocketDirectories(const ServerConfig &config)
{
    const QString setting = u"unix_socket_directories"_s;
    if (!config.contains(setting))
        return {u"/run/postgresql"_s};
    static const QRegularExpression item(uR"re(\s*(?:"([^"]*)"|([^,]+)))re"_s);
    QStringList paths;
    for (auto items = item.globalMatch(config.value(setting)); items.hasNext();) {
        const QRegularExpressionMatch match = items.next();
        if (const QString path = match.captured(1) + match.captured(2).trimmed();
            path.startsWith(u'/'))
            paths += QDir::cleanPath(path);
    }
    return paths;
}

QString findReservedRuntimeDirectory(const QString &socketDirectory)
{
    static const QRegularExpression reserved(
        uR"(\A(?:/var)?(/run/(?:postgres|postgresql|pgsql)(?:[\d_-][\w.-]*)?)(?:/|\z))"_s);
    return reserved.match(socketDirectory).captured(1);
}

void createSocketDirectories(const PostgresqlSettings &settings, const ServerConfig &config)
{
    const std::optional<Account> &owner = settings.ownerAccount;
    const QMap<QString, mode_t> ofUnit = ServerUnits(settings).runtimeDirectories();
    for (auto it = ofUnit.begin(); it != ofUnit.end(); ++it) {
        // As under systemd, new parent directories belong to root.
        if (!QFileInfo::exists(it.key().section(u'/', 0, 2)))
            createPublicPath(QFileInfo(it.key()).path());
        static_cast<void>(createDirectoryForUser(it.key(), owner, it.value()));
    }
    const QStringList paths = listSocketDirectories(config);
    for (const QString &path : paths) {
        if (const QString reserved = findReservedRuntimeDirectory(path);
            owner && !reserved.isEmpty())
            static_cast<void>(createDirectoryForUser(reserved, owner, kSocketDirectoryMode));
        const ScopedFileSystemUser fsUser(owner);
        createPublicPath(path);
    }
}

} // namespace clustd::drivers
