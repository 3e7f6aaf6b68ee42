#include "drivers/postgresql/server/server_log_keeper.h"

#include "drivers/postgresql/files/database_entries.h"
#include "drivers/postgresql/files/persistent_replication_state.h"
#include "drivers/postgresql/files/server_log_location.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/log_categories.h"

#include <QFile>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ServerLogKeeper::ServerLogKeeper(const PostgresqlSettings &settings,
    const PersistentReplicationState &persistentState, const ProcessScope &scope,
    const QString &driver)
    : m_settings(settings)
    , m_data(settings.dataDirectory, settings.ownerAccount)
    , m_aside(m_data, u".clustd-log"_s)
    , m_persistentState(persistentState)
    , m_rewindRecord(scope, driver, u"serverlog"_s)
    , m_driverName(driver)
{
}

Result<void> ServerLogKeeper::setAside() const
{
    const QString data = m_aside.resolvedDataPath();
    const FileTree tree
        = readFileTree(data, ServerLogLocation::read(m_settings).listEntries(m_data, data));
    if (tree.files.isEmpty() && tree.links.isEmpty())
        return {};
    return m_aside.moveIn(tree);
}

Result<void> ServerLogKeeper::recordRewindStart() const
{
    const ServerLogLocation location = ServerLogLocation::read(m_settings);
    return m_rewindRecord.write(QFile::encodeName(location.directory + u'\n' + location.fileName));
}

void ServerLogKeeper::removeCopiedLog() const
{
    const QString data = m_aside.resolvedDataPath();
    const QString record = QFile::decodeName(m_rewindRecord.readAll());
    const ServerLogLocation previous{record.section(u'\n', 0, 0), record.section(u'\n', 1)};
    const QStringList entries = previous.listEntries(m_data, data)
        + ServerLogLocation::read(m_settings).listEntries(m_data, data) + listEntriesSetAside();
    const ScopedFileSystemUser fsUser(m_data.owner());
    removeTreeFiles(data, entries);
}

/// The settings do not lead to these entries while the links among them are set aside.
QStringList ServerLogKeeper::listEntriesSetAside() const
{
    const FileTree tree = m_aside.contents();
    QStringList entries = tree.links;
    for (const QString &file : tree.files)
        entries += file.contains(u'/') ? file.section(u'/', 0, -2) : file;
    entries.removeDuplicates();
    entries.removeIf(
        [](const QString &entry) { return isDatabaseEntry(entry.section(u'/', 0, 0)); });
    return entries;
}

void ServerLogKeeper::restore() const
{
    if (!m_data.hasData())
        return;
    const bool isUnusable = m_persistentState.isDataUnusable();
    if (m_rewindRecord.exists()) {
        // With usable data, pg_rewind has not begun, or an earlier release has finished the repair.
        if (isUnusable)
            removeCopiedLog();
        m_rewindRecord.remove();
    }
    if (isUnusable)
        return;
    if (const Result<void> moved = m_aside.moveBack(); !moved)
        qCWarning(lcDrivers).noquote() << u"%1: %2 -> the server's earlier log stays in %3"_s.arg(
            m_driverName, moved.error().what, m_aside.path());
}

void ServerLogKeeper::removeFromBackup(const QString &stagingDirectory) const
{
    PostgresqlSettings staged = m_settings;
    staged.dataDirectory = stagingDirectory;
    const QStringList entries
        = ServerLogLocation::read(m_settings).listEntries(m_data, stagingDirectory)
        + ServerLogLocation::read(staged).listEntries(m_data, stagingDirectory)
        + listEntriesSetAside();
    const ScopedFileSystemUser fsUser(m_data.owner());
    removeTreeFiles(stagingDirectory, entries);
}

} // namespace clustd::drivers
