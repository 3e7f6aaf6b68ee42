#include "drivers/postgresql/files/data_volumes.h"

#include "drivers/postgresql/files/database_entries.h"
#include "drivers/postgresql/files/disk_probe.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>

#include <sys/stat.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Whether @p path is on another file system than its parent. The mount table cannot tell, because
/// systemd's sandbox turns ordinary directories into mount points.
bool isVolumeRoot(const QString &path)
{
    struct stat own = {};
    struct stat parent = {};
    return ::stat(QFile::encodeName(path + u"/."_s).constData(), &own) == 0
        && ::stat(QFile::encodeName(path + u"/.."_s).constData(), &parent) == 0
        && own.st_dev != parent.st_dev;
}

/// Returns an empty string for a directory on the root file system.
QString findVolumeRoot(const QString &directory)
{
    QString path = QFileInfo(directory).canonicalFilePath();
    while (!path.isEmpty() && !isVolumeRoot(path))
        path.truncate(path.lastIndexOf(u'/'));
    return path;
}

/// Returns the first directory of @p data that is missing or empty, or an empty string.
QString findMissingDirectory(const DataDirectory &data)
{
    if (!data.hasData())
        return data.path();
    const QDir wal(data.path() + u"/pg_wal"_s);
    // A backup may come without any WAL.
    if (!wal.exists()
        || (!wal.exists(u"archive_status"_s) && data.walSegmentSize() == 0
            && data.backupStartWalFile().isEmpty() && !data.isPointInTimeRecoveryPending()))
        return wal.path();
    const QFileInfoList links
        = QDir(data.path() + u"/pg_tblspc"_s)
              .entryInfoList(QDir::AllEntries | QDir::System | QDir::NoDotAndDotDot);
    for (const QFileInfo &link : links) {
        const QStringList pattern{u"PG_%1_*"_s.arg(data.majorVersion())};
        if (link.isSymLink() && QDir(link.filePath()).entryList(pattern, QDir::Dirs).isEmpty())
            return link.filePath();
    }
    return {};
}

} // namespace

DataVolumes::DataVolumes(const ProcessScope &scope, const QString &driver)
    : m_mountPointsFile(scope, driver, u"volumes"_s)
    , m_fileName(u"%1/%2.volumes"_s.arg(scope.place, driver))
{
}

void DataVolumes::record(const DataDirectory &data) const
{
    QByteArray text;
    for (const QString &directory : listStorageDirectories(data.path())) {
        if (const QString root = findVolumeRoot(directory); !root.isEmpty())
            text += QFile::encodeName(directory + u'\t' + root + u'\n');
    }
    if (text != m_mountPointsFile.readAll())
        m_mountPointsFile.writeOrWarn(text);
}

std::optional<DataAbsence> DataVolumes::findUnmountedVolume(const QString &directory) const
{
    for (const QString &line : QFile::decodeName(m_mountPointsFile.readAll()).split(u'\n')) {
        const QString root = line.section(u'\t', 1);
        if (line.section(u'\t', 0, 0) == directory && !isVolumeRoot(root))
            return DataAbsence{
                {u"the volume %1, which held %2, is not mounted"_s.arg(root, directory),
                    u"mount it. If it is permanently lost, mount an empty one, or delete %1 to "
                    u"continue without a volume"_s.arg(m_fileName)},
                true};
    }
    return std::nullopt;
}

std::optional<DataAbsence> DataVolumes::findAbsence(
    const DataDirectory &data, bool isRecognized) const
{
    if (auto unmounted = isRecognized ? std::nullopt : findUnmountedVolume(data.path()))
        return unmounted;
    const QString directory = findMissingDirectory(data);
    if (directory.isEmpty())
        return std::nullopt;
    if (auto unmounted = findUnmountedVolume(directory))
        return unmounted;
    if (const Result<void> checked = checkIsDatabaseOrEmpty(data); !checked)
        return DataAbsence{RepairProblem::fromError(checked.error()), true};
    const QFileInfo info(directory);
    if (info.isSymLink() && !info.exists())
        return DataAbsence{
            {u"%1 links to %2, which does not exist"_s.arg(directory, info.symLinkTarget()),
                u"mount its volume. If the data are lost, create that directory for the "
                u"database's user"_s},
            true};
    return DataAbsence{
        {u"the data in %1 are missing"_s.arg(info.isSymLink() ? info.symLinkTarget() : directory),
            u"mount their volume. If they are lost, clustd takes a base backup once there is a "
            u"master. If none is elected, follow the first remedy of 'clustd status'"_s}};
}

} // namespace clustd::drivers
