#include "drivers/postgresql/files/base_backup_directories.h"
#include "drivers/postgresql/files/database_entries.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

/// A database of the master's with one tablespace and its WAL on another disk.
class TestBaseBackupDirectories : public QObject
{
    Q_OBJECT

    QTemporaryDir m_folder;

    [[nodiscard]] QString at(const QString &path) const { return m_folder.filePath(path); }
    void write(const QString &path, const QByteArray &text) const
    {
        QVERIFY(QDir().mkpath(QFileInfo(at(path)).path()));
        QFile file(at(path));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(text) == text.size());
    }
    [[nodiscard]] QByteArray read(const QString &path) const
    {
        QFile file(at(path));
        return file.open(QIODevice::ReadOnly) ? file.readAll() : "nothing";
    }
    [[nodiscard]] BaseBackupDirectories::PrimaryLayout wanted(qint64 size = 1) const
    {
        return {{{{}, size}, {at(u"fast"_s), size}}, u"PG_15_1"_s};
    }
    [[nodiscard]] Result<BaseBackupDirectories> find(
        const QStringList &former = {}, qint64 size = 1) const
    {
        return BaseBackupDirectories::resolveAndCreate(
            at(u"data"_s), std::nullopt, former, wanted(size));
    }
    /// As pg_basebackup does it by pgBasebackupOptions().
    void makeFresh() const
    {
        write(u"data/clustd-new/PG_VERSION"_s, "15");
        write(u"data/clustd-new/base/1"_s, "new");
        write(u"wal/clustd-new/000000010000000000000001"_s, "new");
        write(u"fast/clustd-new/PG_15_1/16384"_s, "new");
        QVERIFY(QDir(at(u"data/clustd-new"_s)).mkdir(u"pg_tblspc"_s));
        QVERIFY(QFile::link(at(u"fast/clustd-new"_s), at(u"data/clustd-new/pg_tblspc/16384"_s)));
        QVERIFY(QFile::link(at(u"wal/clustd-new"_s), at(u"data/clustd-new/pg_wal"_s)));
    }

private Q_SLOTS:
    void init()
    {
        for (const QString &name : {u"data"_s, u"wal"_s, u"fast"_s})
            QDir(at(name)).removeRecursively();
        write(u"data/PG_VERSION"_s, "15");
        write(u"data/base/1"_s, "old");
        write(u"wal/000000010000000000000001"_s, "old");
        QVERIFY(QDir(at(u"wal"_s)).mkdir(u"archive_status"_s));
        write(u"fast/PG_15_1/16384"_s, "old");
        write(u"fast/PG_13_7/9"_s, "of another cluster");
        QVERIFY(QDir(at(u"data"_s)).mkdir(u"pg_tblspc"_s));
        QVERIFY(QFile::link(at(u"fast"_s), at(u"data/pg_tblspc/16384"_s)));
        QVERIFY(QFile::link(at(u"wal"_s), at(u"data/pg_wal"_s)));
    }

    void aNewCopyTakesThePlaceOfTheOldOne()
    {
        const auto places = find();
        QVERIFY(places);
        QVERIFY(places->pgBasebackupOptions().contains(u"--waldir="_s + at(u"wal/clustd-new"_s)));
        makeFresh();
        QVERIFY(places->moveOldDataToTrash());
        QVERIFY(places->installStagedBackup());
        QCOMPARE(read(u"data/base/1"_s), "new"_ba);
        QCOMPARE(read(u"data/pg_wal/000000010000000000000001"_s), "new"_ba);
        QCOMPARE(read(u"data/pg_tblspc/16384/PG_15_1/16384"_s), "new"_ba);
        QCOMPARE(read(u"fast/PG_13_7/9"_s), "of another cluster"_ba);
        // What has given way is deleted by the database's user.
        for (const QString &path : places->stagingAndTrashPaths())
            QVERIFY(QDir(path).removeRecursively());
        QStringList names = QDir(at(u"data"_s)).entryList(QDir::AllEntries | QDir::NoDotAndDotDot);
        names.sort();
        names.removeAll(u"clustd.stamp"_s);
        QCOMPARE(names, QStringList({u"PG_VERSION"_s, u"base"_s, u"pg_tblspc"_s, u"pg_wal"_s}));
    }

    void aBackupHasItsWalInTheDataDirectory()
    {
        const auto places = find();
        QVERIFY(places);
        makeFresh();
        QVERIFY(QFile::remove(at(u"data/clustd-new/pg_wal"_s)));
        write(u"data/clustd-new/pg_wal/0002"_s, "of the backup");
        QVERIFY(places->moveOldDataToTrash());
        QVERIFY(places->installStagedBackup());
        QCOMPARE(read(u"wal/0002"_s), "of the backup"_ba);
        QVERIFY(QFileInfo(at(u"data/pg_wal"_s)).isSymLink());
    }

    /// The data directory was moved away by hand, and its tablespace stayed.
    void aTablespaceThatNobodyKnowsIsNotTouched()
    {
        QVERIFY(QDir(at(u"data"_s)).removeRecursively());
        const auto unknown = find();
        QVERIFY(!unknown);
        QVERIFY(unknown.error().text().contains(u"move it away"_s));
        QCOMPARE(read(u"fast/PG_15_1/16384"_s), "old"_ba);
        QVERIFY(find({at(u"fast"_s)}));
    }

    void onlyWhatLiesInOnePlaceCanBeKept()
    {
        QVERIFY(!find()->canPreserveOldData());
        QVERIFY(
            QFile::remove(at(u"data/pg_wal"_s)) && QFile::remove(at(u"data/pg_tblspc/16384"_s)));
        QVERIFY(QDir(at(u"fast/PG_15_1"_s)).removeRecursively());
        write(u"data/clustd-new/PG_VERSION"_s, "15");
        const auto places = find();
        QVERIFY(places && places->canPreserveOldData());
        const Result<QString> kept = places->preserveOldData();
        QVERIFY(kept);
        QVERIFY(kept->startsWith(at(u"data.replaced-"_s)));
        QVERIFY(QFile::exists(*kept + u"/base/1"_s));
        QVERIFY(!QFile::exists(at(u"data/PG_VERSION"_s)));
        QVERIFY(places->installStagedBackup());
        QCOMPARE(read(u"data/PG_VERSION"_s), "15"_ba);
    }

    void aDirectoryWithoutADatabaseMustBeEmpty_data()
    {
        QTest::addColumn<QString>("file");
        QTest::addColumn<QString>("refusedEntry");
        QTest::newRow("backups") << u"data/backups/monday"_s << u"backups"_s;
        QTest::newRow("the parent of a database") << u"data/main/PG_VERSION"_s << u"main"_s;
        QTest::newRow("a name that PostgreSQL also uses") << u"data/base/monday"_s << u"base"_s;
        QTest::newRow("a hidden file") << u"data/.ssh/key"_s << u".ssh"_s;
        QTest::newRow("a WAL archive") << u"wal/00000002.history"_s << u"00000002.history"_s;
        QTest::newRow("a new file system") << u"data/lost+found/1"_s << QString();
        QTest::newRow("an interrupted backup") << u"data/clustd-new/base/1"_s << QString();
        QTest::newRow("an interrupted installation") << u"data/global/pg_control"_s << QString();
        QTest::newRow("a socket's lock") << u"data/.s.PGSQL.5432.lock"_s << QString();
    }

    void aDirectoryWithoutADatabaseMustBeEmpty()
    {
        QFETCH(QString, file);
        QFETCH(QString, refusedEntry);
        for (const QString &name : {u"data"_s, u"wal"_s, u"fast"_s})
            QVERIFY(QDir(at(name)).removeRecursively() && QDir().mkdir(at(name)));
        QVERIFY(QFile::link(at(u"wal"_s), at(u"data/pg_wal"_s)));
        write(file, "keep");
        const auto places = find();
        QCOMPARE(places ? QString() : places.error().what.section(u'\'', -2, -2), refusedEntry);
    }

    void foreignEntriesSurviveAnInterruptedReplacement()
    {
        const QStringList foreign{u"data/dumps/1"_s, u"wal/notes"_s, u"fast/dumps/1"_s};
        for (const QString &file : foreign)
            write(file, "keep");

        QVERIFY(find()->moveOldDataToTrash());
        const QStringList trash = find({at(u"fast"_s)})->stagingAndTrashPaths();
        for (const QString &path : trash)
            QVERIFY(QDir(path).removeRecursively());

        const auto places = find({at(u"fast"_s)});
        QVERIFY(places);
        makeFresh();
        write(u"data/clustd-new/dumps/2"_s, "new");
        write(u"wal/clustd-new/archive_status/1.done"_s, {});
        QVERIFY(places->moveOldDataToTrash());
        QVERIFY(places->installStagedBackup());
        for (const QString &file : foreign)
            QCOMPARE(read(file), "keep"_ba);
        QCOMPARE(read(u"data/dumps/2"_s), "new"_ba);
    }

    void onlyPlainReplacedCopiesOfThisDatabaseExpire()
    {
        const QString plain = u"data.replaced-20260101-000000"_s;
        const QString withDumps = u"data.replaced-20260102-000000"_s;
        for (const QString &name : {u"data"_s, plain, withDumps, plain + u".keep"_s})
            write(name + u"/global/pg_control"_s, QByteArray(100, 'a'));
        write(withDumps + u"/dumps/1"_s, "keep");
        write(u"data.replaced-20260103-000000/global/pg_control"_s, QByteArray(100, 'b'));
        QCOMPARE(find()->listOlderReplacedDataDirectories({}), QStringList{at(plain)});
    }

    void entriesThatARewindWouldDeleteAreFound()
    {
        const DataDirectory data(at(u"data"_s), {});
        QCOMPARE(findEntryEndangeredByRewind(data, {}), at(u"fast/PG_13_7"_s));
        QVERIFY(QDir(at(u"fast/PG_13_7"_s)).removeRecursively());
        write(u"data/log/1"_s, {});
        write(u"data/dumps/1"_s, {});
        QCOMPARE(findEntryEndangeredByRewind(data, {u"dumps"_s, u"dumps/1"_s}), QString());
        for (const QString &file : {u"fast/notes"_s, u"wal/notes"_s, u"data/dumps/2"_s}) {
            write(file, {});
            QCOMPARE(findEntryEndangeredByRewind(data, {u"dumps"_s, u"dumps/1"_s}), at(file));
        }
    }

    void aCopyThatDoesNotFitIsSeenBefore()
    {
        QVERIFY(find()->hasFreeSpaceForBackup());
        QVERIFY(find()->areDisksLargeEnough());
        QVERIFY(!find({}, qint64(1) << 55)->hasFreeSpaceForBackup());
        QVERIFY(!find({}, qint64(1) << 55)->areDisksLargeEnough());
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestBaseBackupDirectories)
#include "tst_base_backup_directories.moc"
