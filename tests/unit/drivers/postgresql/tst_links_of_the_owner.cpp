// Root works in folders that belong to the database's user. Whatever links he lays there: does what
// they lead to stay as it was?

#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/base_backup_directories.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/files/wal_end.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QTemporaryDir>
#include <QTest>

#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestLinksOfTheOwner : public QObject
{
    Q_OBJECT

    std::unique_ptr<QTemporaryDir> m_folder;
    Account m_owner;

    [[nodiscard]] QString at(const QString &path) const { return m_folder->filePath(path); }
    void write(const QString &path, const QByteArray &text) const
    {
        QFile file(at(path));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(text) == text.size());
    }
    void makeFolder(const QString &path, uid_t user) const
    {
        QVERIFY(QDir().mkpath(at(path)));
        QCOMPARE(::chown(QFile::encodeName(at(path)).constData(), user, user), 0);
        QCOMPARE(::chmod(QFile::encodeName(at(path)).constData(), 0711), 0);
    }
    /// Names, owners, modes and contents of what is root's.
    [[nodiscard]] QStringList whatIsRoots() const
    {
        QStringList all;
        const QFileInfo folder(at(u"roots"_s));
        all += u"%1 %2"_s.arg(folder.ownerId()).arg(int(folder.permissions()));
        for (const QFileInfo &one : QDir(folder.filePath())
                                        .entryInfoList(QDir::AllEntries | QDir::Hidden
                                            | QDir::System | QDir::NoDotAndDotDot)) {
            QFile file(one.filePath());
            all += u"%1 %2 %3 %4"_s.arg(one.fileName())
                       .arg(one.ownerId())
                       .arg(int(one.permissions()))
                       .arg(file.open(QIODevice::ReadOnly) ? QString::fromUtf8(file.readAll())
                                                           : QString());
        }
        return all;
    }

private Q_SLOTS:
    void init()
    {
        if (::geteuid() != 0)
            QSKIP("only root has more rights than others");
        const Result<Account> nobody = findAccount(u"nobody"_s, {});
        QVERIFY(nobody);
        m_owner = *nobody;
        m_folder = std::make_unique<QTemporaryDir>();
        makeFolder(u"."_s, 0);
        makeFolder(u"roots"_s, 0);
        write(u"roots/file"_s, "auto\n");
        write(u"roots/000000010000000000000001"_s, "wal");
        makeFolder(u"home"_s, m_owner.uid);
        makeFolder(u"home/data"_s, m_owner.uid);
        makeFolder(u"home/data/pg_wal"_s, m_owner.uid);
        write(u"home/data/PG_VERSION"_s, "15");
    }

    void filesInTheDataDirectory()
    {
        for (const QString &name : {u"standby.signal"_s, u"postgresql.auto.conf"_s,
                 u"clustd.passfile"_s, u"pg_hba.conf"_s, u"start.conf"_s})
            QVERIFY(QFile::link(at(u"roots/file"_s), at(u"home/data/"_s + name)));
        const QStringList before = whatIsRoots();
        const DataDirectory folder(at(u"home/data"_s), m_owner);
        (void)folder.setStandbySignal(true);
        (void)folder.updateAutoConf({{u"port"_s, u"5433"_s}});
        folder.removeLegacyPasswordFile();
        (void)addRequiredHbaRules(at(u"home/data/pg_hba.conf"_s), u"postgres"_s, m_owner);
        (void)disableDebianAutoStart(at(u"home/data/start.conf"_s), m_owner);
        QCOMPARE(whatIsRoots(), before);
        QVERIFY(folder.hasStandbySignal());
        QCOMPARE(QFileInfo(folder.standbySignalPath()).ownerId(), m_owner.uid);
    }

    void anUnreadableAutoConfFileIsNotReplaced()
    {
        const QString name = u"home/data/postgresql.auto.conf"_s;
        write(name, "work_mem = '8MB'\n");
        QVERIFY(QFile::setPermissions(at(name), QFile::ReadOwner | QFile::WriteOwner));
        const Result<void> updated
            = DataDirectory(at(u"home/data"_s), m_owner).updateAutoConf({{u"port"_s, u"5433"_s}});
        QFile file(at(name));
        QVERIFY(file.open(QIODevice::ReadOnly));
        QCOMPARE(file.readAll(), "work_mem = '8MB'\n"_ba);
        QVERIFY(!updated);
        QVERIFY(updated.error().text().contains(at(name)));
    }

    void aLinkDoesNotMakeRootHandOverADirectory()
    {
        makeFolder(u"roots/empty"_s, 0);
        QVERIFY(QFile::link(at(u"roots/empty"_s), at(u"home/linked"_s)));
        QVERIFY(!BaseBackupDirectories::resolveAndCreate(
            at(u"home/linked"_s), m_owner, {}, {}, BaseBackupDirectories::PathChosenBy::Root));
    }

    void linksAreFollowedWithTheOwnersPrivileges()
    {
        write(u"roots/file"_s, "port = 7\n1\t0/28\treason\n");
        for (const QString &name : {u"postgresql.conf"_s, u"pg_wal/00000002.history"_s})
            QVERIFY(QFile::link(at(u"roots/file"_s), at(u"home/data/"_s + name)));
        PostgresqlSettings settings;
        settings.dataDirectory = at(u"home/data"_s);
        settings.ownerAccount = m_owner;
        for (const bool isReadable : {true, false}) {
            QVERIFY(QFile::setPermissions(
                at(u"roots/file"_s), isReadable ? QFile::ReadOther : QFile::ReadOwner));
            QCOMPARE(readServerConfig(settings).contains(u"port"_s), isReadable);
            QCOMPARE(
                readNewestTimelineStartLsn({settings.dataDirectory, m_owner}) != 0, isReadable);
        }
    }

    void theOldCopy()
    {
        QVERIFY(QFile::link(at(u"roots"_s), at(u"home/data/clustd-old"_s)));
        QVERIFY(QFile::link(at(u"roots"_s), at(u"home/data/clustd-new"_s)));
        const QStringList before = whatIsRoots();
        const auto places
            = BaseBackupDirectories::resolveAndCreate(at(u"home/data"_s), m_owner, {}, {});
        QVERIFY(places);
        QVERIFY(!places->moveOldDataToTrash());
        (void)places->installStagedBackup();
        QCOMPARE(whatIsRoots(), before);
    }

    /// The master's server says where they lie.
    void tablespacesAreNotMadeInFoldersOfRoot()
    {
        const QStringList before = whatIsRoots();
        const BaseBackupDirectories::PrimaryLayout wanted{
            {{at(u"roots/a b;c"_s), 1}}, u"PG_15_1"_s};
        const auto places
            = BaseBackupDirectories::resolveAndCreate(at(u"home/data"_s), m_owner, {}, wanted);
        QVERIFY(!places);
        QVERIFY2(places.error().text().endsWith(u" '%1'"_s.arg(at(u"roots/a b;c"_s))),
            qPrintable(places.error().text()));
        QCOMPARE(whatIsRoots(), before);
    }

    /// Nobody else could have laid a link there.
    void aDataDirectoryMayLieInAFolderOfRoot()
    {
        const QString data = at(u"roots/15/data"_s);
        QVERIFY(!BaseBackupDirectories::resolveAndCreate(data, m_owner, {}, {}));
        QVERIFY(BaseBackupDirectories::resolveAndCreate(
            data, m_owner, {}, {}, BaseBackupDirectories::PathChosenBy::Root));
        QCOMPARE(QFileInfo(data).ownerId(), m_owner.uid);
        write(u"roots/15/data/PG_VERSION"_s, "15");
        const auto places = BaseBackupDirectories::resolveAndCreate(data, m_owner, {}, {});
        QVERIFY(places && places->canPreserveOldData());
        const Result<QString> kept = places->preserveOldData();
        QVERIFY(kept && QFile::exists(*kept + u"/PG_VERSION"_s));
        QCOMPARE(QFileInfo(data).ownerId(), m_owner.uid);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestLinksOfTheOwner)
#include "tst_links_of_the_owner.moc"
