#include "drivers/postgresql/files/data_location.h"

#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/data_stamp.h"
#include "util/manual_path.h"

#include <QDir>
#include <QFile>

#include <filesystem>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

DataStamp readStampOrNone(const DataDirectory &data)
{
    return DataStamp::read(data).value_or(DataStamp());
}

/// Whether a server has used @p other since the two directories were identical.
bool mayHaveLaterWrites(const DataDirectory &other, const DataDirectory &own)
{
    const auto otherControl = other.readControlHeader();
    const auto ownControl = own.readControlHeader();
    if (!otherControl || !ownControl)
        return otherControl.has_value();
    if (otherControl == ownControl && ownControl->isShutDown())
        return false;
    if (otherControl->modifiedAt > ownControl->modifiedAt
        || otherControl->checkpointLsn > ownControl->checkpointLsn || other.isServerRunning())
        return true;
    // Commits do not change pg_control until the next checkpoint, but they advance the stamp.
    const DataStamp otherStamp = readStampOrNone(other);
    const DataStamp ownStamp = readStampOrNone(own);
    return otherStamp.id == ownStamp.id && otherStamp.counter > ownStamp.counter;
}

bool holdSameDatabase(const DataDirectory &first, const DataDirectory &second)
{
    const auto firstControl = first.readControlHeader();
    const auto secondControl = second.readControlHeader();
    return firstControl && secondControl
        && firstControl->systemIdentifier == secondControl->systemIdentifier;
}

Result<void> refuseStaleDirectory(const DataDirectory &own, const DataDirectory &other)
{
    return fail(ErrorCode::Refused, {},
        u"the data directory %1 may lack commits, because a server has also used %2"_s.arg(
            own.path(), other.path()),
        withManualPath(
            u"stop clustd here, set data_directory (or the driver's data_dir) to the directory "
            u"with the current data, rename the other one, and start clustd. See 'Move the data "
            u"to another disk' in /usr/share/doc/clustd/POSTGRESQL.md"_s));
}

} // namespace

bool leadToSameDirectory(const QString &first, const QString &second)
{
    std::error_code ignored;
    return QDir::cleanPath(first) == QDir::cleanPath(second)
        || std::filesystem::equivalent(QFile::encodeName(first).toStdString(),
            QFile::encodeName(second).toStdString(), ignored);
}

QString readDifferingDataDirectory(const PostgresqlSettings &settings)
{
    const QString named = ServerConfig(settings.postgresqlConfPath(), settings.ownerAccount)
                              .value(u"data_directory"_s);
    return leadToSameDirectory(named, settings.dataDirectory) ? QString() : named;
}

DataLocation::DataLocation(
    const PostgresqlSettings &settings, const ProcessScope &scope, const QString &driver)
    : m_settings(settings)
    , m_directory(settings.dataDirectory, settings.ownerAccount)
    , m_lastPathFile(scope, driver, u"directory"_s)
{
}

Result<void> DataLocation::checkNotStale() const
{
    // The empty directory may be only the default, so no base backup must fill it.
    if (!m_directory.hasData() && !m_settings.configFileOutsideDataDirectory.isEmpty()) {
        const ServerConfig config(m_settings.postgresqlConfPath(), m_settings.ownerAccount);
        if (!config.skippedFileError().isEmpty() && m_settings.missingConfigFileError().isEmpty())
            return fail(ErrorCode::Refused, {},
                u"the data directory is unknown, because the database's user cannot read "_s
                    + config.skippedFileError(),
                u"let that user read the file, and restart clustd here"_s);
    }
    const DataDirectory named(readDifferingDataDirectory(m_settings), m_directory.owner());
    if (!named.path().isEmpty() && mayHaveLaterWrites(named, m_directory))
        return refuseStaleDirectory(m_directory, named);
    // An empty directory, or another database after a major upgrade, is no stale copy.
    const DataDirectory previous(readPreviousPath(), m_directory.owner());
    if (!previous.path().isEmpty() && !leadToSameDirectory(previous.path(), m_directory.path())
        && holdSameDatabase(previous, m_directory) && mayHaveLaterWrites(previous, m_directory))
        return refuseStaleDirectory(m_directory, previous);
    return {};
}

Result<void> DataLocation::claim() const
{
    if (Result<void> checked = checkNotStale(); !checked)
        return checked;
    // Links are resolved, because a move may change only the target of a link.
    const QString resolved = QFileInfo(m_directory.path()).canonicalFilePath();
    const QByteArray path = QFile::encodeName(resolved.isEmpty() ? m_directory.path() : resolved);
    if (m_lastPathFile.readAll() != path)
        m_lastPathFile.writeOrWarn(path);
    return {};
}

Result<void> DataLocation::checkStartWithoutClustd() const
{
    const QString remedy = u"set data_directory (and the driver's data_dir) to the directory with "
                           u"the current data, and rename the other one"_s;
    if (const QString named = readDifferingDataDirectory(m_settings); !named.isEmpty())
        return fail(ErrorCode::Refused, m_settings.postgresqlConfPath(),
            u"sets data_directory to %1, but clustd has used %2"_s.arg(named, m_directory.path()),
            remedy);
    if (const Result<void> checked = checkNotStale(); !checked)
        return fail(ErrorCode::Refused, {}, checked.error().what, remedy);
    return {};
}

QString DataLocation::readPreviousPath() const
{
    if (m_lastPathFile.exists())
        return QFile::decodeName(m_lastPathFile.readAll());
    // Earlier releases kept no record, but PostgreSQL saves the option -D that they passed. Without
    // a stamp, that option may come from another program.
    if (readStampOrNone(m_directory).id == 0)
        return {};
    const QByteArray options = m_directory.readFile(u"postmaster.opts"_s);
    return QFile::decodeName(options).section(u"\"-D\" \""_s, 1).section(u'"', 0, 0);
}

} // namespace clustd::drivers
