// What becomes of a copy that is being mended when another machine becomes master?

#include "drivers/postgresql/files/persistent_replication_state.h"
#include "drivers/postgresql/replica/replica_repair.h"
#include "drivers/postgresql/sql/psql_session.h"

#include <QDir>
#include <QElapsedTimer>
#include <QFile>
#include <QSignalSpy>
#include <QTemporaryDir>
#include <QTest>

#include <memory>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

// Stand-ins for PostgreSQL's programs. The machine "dead" answers nobody.
constexpr auto kPsql = R"(#!/bin/sh
while read -r line; do
    case "$line" in
    '\echo '*) echo "${line#??????}" ;;
    *pg_tablespace*) printf 'PG_15_1\n%s|\n' $(cat "$0.bytes") ;;
    *RECURSIVE*) cat "$0.error" >&2 2>/dev/null; echo 100000000 ;;
    *pg_is_in_recovery*) echo t ;;
    *pg_ls_dir*) echo f ;;
    esac
done
)";
constexpr auto kTool = R"(#!/bin/sh
case "$*" in
*host=dead*) ;;
*--dry-run*)
    echo 'servers diverged at WAL location 0/10'
    echo "need to copy $(cat "$0.megabytes") MB"
    exec tail -f /dev/null ;;
*--progress*) printf '%s\n' 'need to copy 4 MB' '1024/4096 kB (25%) copied' ;;
esac
echo "$*" >"$0.arguments"
echo x >>"$0.runs"
case "$*" in *host=dead*) echo 'error: connection to server failed'; exit 1 ;; esac
if [ -e "$0.damaged" ] && ! echo "$*" | grep -q no-verify; then
    mkdir -p "$2/global" && touch "$2/global/pg_control"
    exit 1
fi
case "$0" in *pg_rewind) rm -rf "$2/dumps" ;; esac
if [ -e "$0.error" ]; then cat "$0.error"; exit 1; fi
until [ -e "$0.go" ]; do sleep 0.01; done
mkdir -p "$2/pg_tblspc" "$2/pg_wal" && echo 15 >"$2/PG_VERSION"
)";
constexpr auto kCopy = R"sh(#!/bin/sh
echo x >>"$0.runs"
mkdir -p "$CLUSTD_DATA_DIR/pg_wal" && cd "$CLUSTD_DATA_DIR" && echo 15 >PG_VERSION
echo 'START WAL LOCATION: 0/1F4 (file 000000010000000000000000)' >backup_label
)sh";

} // namespace

class TestReplicaRepair : public QObject
{
    Q_OBJECT

    std::unique_ptr<QTemporaryDir> m_folder;
    std::unique_ptr<QObject> m_owner;
    std::unique_ptr<PersistentReplicationState> m_memory;
    std::unique_ptr<DataDirectory> m_data;
    PsqlSession *m_master = nullptr;
    ReplicaRepair *m_repair = nullptr;
    std::unique_ptr<QSignalSpy> m_ended;
    std::unique_ptr<QSignalSpy> m_troubled;

    [[nodiscard]] QString at(const QString &name) const { return m_folder->filePath(name); }
    void write(const QString &name, const QByteArray &text) const
    {
        QFile file(at(name));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(text) == text.size());
        file.setPermissions(
            QFileDevice::ReadOwner | QFileDevice::WriteOwner | QFileDevice::ExeOwner);
    }
    [[nodiscard]] qint64 runsOf(const QString &tool) const
    {
        return QFileInfo(at(tool + u".runs"_s)).size() / 2;
    }
    [[nodiscard]] static ReplicaRepair::MasterEndpoint source(const QString &host)
    {
        return {host, u"host="_s + host};
    }
    /// Creates data whose rewind fetches more than a base backup, and the fault of the current
    /// row.
    void createDataWithDump() const
    {
        QFETCH(QString, file);
        QFETCH(QByteArray, text);
        write(file, text);
        QVERIFY(QDir().mkdir(at(u"data/dumps"_s)));
        write(u"data/dumps/1"_s, "own");
        write(u"data/base"_s, "intact");
        write(u"data/PG_VERSION"_s, "15");
        write(u"pg_rewind.megabytes"_s, "750");
        write(u"pg_rewind.go"_s, {});
        write(u"pg_basebackup.go"_s, {});
    }

private Q_SLOTS:
    void init()
    {
        m_folder = std::make_unique<QTemporaryDir>();
        m_owner = std::make_unique<QObject>();
        write(u"psql"_s, kPsql);
        write(u"psql.bytes"_s, "1000");
        write(u"pg_basebackup"_s, kTool);
        write(u"pg_rewind"_s, kTool);
        write(u"pg_rewind.megabytes"_s, "4");
        QVERIFY(QDir(m_folder->path()).mkdir(u"data"_s));
        PostgresqlSettings settings;
        settings.dataDirectory = at(u"data"_s);
        settings.binDirectory = m_folder->path();
        if (QByteArray(QTest::currentTestFunction()).startsWith("theCopyCommand")) {
            write(u"copy"_s, kCopy);
            settings.customCloneCommand.argv = QStringList{at(u"copy"_s)};
        }
        const ProcessScope scope{u"c"_s, u"cm-1"_s, m_folder->path()};
        const auto spec = [](const QStringList &argv) {
            ChildSpec result;
            result.argv = argv;
            result.environment = {"PATH=/usr/bin:/bin"};
            return result;
        };
        m_memory = std::make_unique<PersistentReplicationState>(scope, u"db"_s);
        m_data = std::make_unique<DataDirectory>(settings.dataDirectory, std::nullopt);
        m_master = new PsqlSession(m_owner.get());
        m_master->setPsqlCommand(spec({at(u"psql"_s)}));
        m_repair = new ReplicaRepair(
            settings, *m_data, *m_memory, *m_master, spec, scope, u"db"_s, m_owner.get());
        m_ended = std::make_unique<QSignalSpy>(m_repair, &ReplicaRepair::ended);
        m_troubled = std::make_unique<QSignalSpy>(m_repair, &ReplicaRepair::problemOccurred);
    }

    void aCopyThatIsUnderWayGoesOn()
    {
        m_repair->startBaseBackup(
            source(u"cm-2"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_COMPARE(runsOf(u"pg_basebackup"_s), 1);
        m_repair->setMasterEndpoint(source(u"dead"_s));
        write(u"pg_basebackup.go"_s, {});
        QTRY_COMPARE(m_ended->size(), 1);
        QVERIFY(m_ended->first().first().toBool());
        QCOMPARE(runsOf(u"pg_basebackup"_s), 1);
    }

    void toolsNoticeAMasterThatHasLostPower_data()
    {
        QTest::addColumn<QString>("tool");
        QTest::newRow("base backup") << u"pg_basebackup"_s;
        QTest::newRow("rewind") << u"pg_rewind"_s;
    }

    void toolsNoticeAMasterThatHasLostPower()
    {
        QFETCH(QString, tool);
        if (tool == u"pg_rewind")
            m_repair->startRewind(source(u"cm-2"_s), 100);
        else
            m_repair->startBaseBackup(
                source(u"cm-2"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_COMPARE(runsOf(tool), 1);
        QFile arguments(at(tool + u".arguments"_s));
        QVERIFY(arguments.open(QIODevice::ReadOnly));
        QVERIFY(arguments.readAll().contains("keepalives_idle="));
    }

    void dataStayUntouchedUntilTheRepairCanBeRecorded_data()
    {
        toolsNoticeAMasterThatHasLostPower_data();
    }

    void dataStayUntouchedUntilTheRepairCanBeRecorded()
    {
        QFETCH(QString, tool);
        write(tool + u".go"_s, {});
        write(u"data/PG_VERSION"_s, "old data");
        // Even root cannot replace a directory with a file.
        QVERIFY(QDir().mkdir(at(u"db.rewinding"_s)));
        if (tool == u"pg_rewind")
            m_repair->startRewind(source(u"cm-2"_s), 100);
        else
            m_repair->startBaseBackup(
                source(u"cm-2"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_VERIFY(!m_troubled->isEmpty());
        QVERIFY(m_troubled->first().first().value<RepairProblem>().description.contains(
            u"db.rewinding: cannot be written"_s));
        QCOMPARE(QFileInfo(at(u"data/PG_VERSION"_s)).size(), 8);
        QVERIFY(QDir().rmdir(at(u"db.rewinding"_s)));
        QTRY_COMPARE_WITH_TIMEOUT(m_ended->size(), 1, 20000);
        QVERIFY(m_ended->first().first().toBool());
    }

    void oldDataAreDeletedFirstOnlyIfALocalDiskWasFull_data()
    {
        QTest::addColumn<QByteArray>("error");
        QTest::addColumn<bool>("areOldDataKept");
        QTest::newRow("local disk") << "could not write to file"_ba << false;
        QTest::newRow("the primary's disk") << "backup failed: ERROR:  could not write"_ba << true;
    }

    void oldDataAreDeletedFirstOnlyIfALocalDiskWasFull()
    {
        QFETCH(QByteArray, error);
        QFETCH(bool, areOldDataKept);
        write(u"data/PG_VERSION"_s, "15");
        write(u"pg_basebackup.error"_s,
            "pg_basebackup: error: " + error + ": No space left on device\n");
        m_repair->startBaseBackup(
            source(u"cm-2"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_VERIFY_WITH_TIMEOUT(runsOf(u"pg_basebackup"_s) >= 2, 20000);
        QCOMPARE(m_data->hasData(), areOldDataKept);
    }

    void failedBackupsAreRepeatedWithBackOff()
    {
        QElapsedTimer timer;
        timer.start();
        m_repair->startBaseBackup(
            source(u"dead"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_VERIFY_WITH_TIMEOUT(runsOf(u"pg_basebackup"_s) >= 3, 20000);
        QVERIFY(
            timer.elapsed() > 2700); // The delays are 1 s and 2 s. A busy host only adds to them.
    }

    void theLogDoesNotMoveAwayWithDivergedData()
    {
        QVERIFY(QDir().mkdir(at(u"data/log"_s)));
        write(u"data/log/Mon.log"_s, "own");
        write(u"data/PG_VERSION"_s, "15");
        write(u"pg_rewind.error"_s, "failed");
        write(u"pg_basebackup.go"_s, {});
        m_repair->startRewind(source(u"cm-2"_s), 100);
        QTRY_COMPARE(m_ended->size(), 1);
        QCOMPARE(runsOf(u"pg_basebackup"_s), 1);
        QCOMPARE(m_data->readFile(u"log/Mon.log"_s), "own"_ba);
    }

    void aRewindShowsItsProgress()
    {
        m_repair->startRewind(source(u"cm-2"_s), 100);
        QTRY_VERIFY(m_repair->progress());
        QCOMPARE(m_repair->progress()->doneBytes, 1 << 20);
        QCOMPARE(m_repair->progress()->totalBytes, 4 << 20);
        write(u"pg_rewind.go"_s, {});
        QTRY_COMPARE(m_ended->size(), 1);
        QVERIFY(!m_repair->progress());
    }

    void aBaseBackupIsChosenBeforeTheDataChange_data()
    {
        QTest::addColumn<QString>("file");
        QTest::addColumn<QByteArray>("text");
        QTest::addColumn<quint64>("divergence");
        QTest::newRow("a rewind fetches more") << u"pg_rewind.megabytes"_s << "750"_ba << 100ULL;
        QTest::newRow("a rewind stops too early") << u"pg_rewind.megabytes"_s << "4"_ba << 8ULL;
        QTest::newRow("a dump cannot be set aside") << u"data.clustd-files"_s << ""_ba << 100ULL;
        QTest::newRow("the master cannot read a file")
            << u"psql.error"_s << "psql:<stdin>:1: ERROR:  Permission denied\n"_ba << 100ULL;
    }

    void aBaseBackupIsChosenBeforeTheDataChange()
    {
        QFETCH(QString, file);
        QFETCH(QByteArray, text);
        QFETCH(quint64, divergence);
        write(u"data/PG_VERSION"_s, "15");
        write(u"data/dump.sql"_s, {});
        write(file, text);
        m_repair->startRewind(source(u"cm-2"_s), divergence);
        QTRY_COMPARE(runsOf(u"pg_basebackup"_s), 1);
        QCOMPARE(runsOf(u"pg_rewind"_s), 0);
        QVERIFY(!m_memory->isDataUnusable());
    }

    void anUnsafeBaseBackupGivesWayToTheRewind_data()
    {
        QTest::addColumn<QString>("file");
        QTest::addColumn<QByteArray>("text");
        QTest::newRow("a damaged page") << u"pg_basebackup.damaged"_s << ""_ba;
        QTest::newRow("no room") << u"psql.bytes"_s << "900000000000000000"_ba;
        QTest::newRow("the disk fills up")
            << u"pg_basebackup.error"_s << "pg_basebackup: error: No space left on device\n"_ba;
    }

    void anUnsafeBaseBackupGivesWayToTheRewind()
    {
        createDataWithDump();
        m_repair->startRewind(source(u"cm-2"_s), 100);
        QTRY_COMPARE_WITH_TIMEOUT(m_ended->size(), 1, 20000);
        QCOMPARE(runsOf(u"pg_rewind"_s), 1);
        QCOMPARE(m_data->readFile(u"base"_s), "intact"_ba);
        QCOMPARE(m_data->readFile(u"dumps/1"_s), "own"_ba);
        QVERIFY(!QFileInfo::exists(at(u"data.clustd-files"_s)));
    }

    void withoutASafeRepairTheDataStay_data() { anUnsafeBaseBackupGivesWayToTheRewind_data(); }
    void withoutASafeRepairTheDataStay()
    {
        createDataWithDump();
        write(u"data.clustd-files"_s, {});
        m_repair->startRewind(source(u"cm-2"_s), 100);
        const auto problem = [this] { return m_troubled->last().first().value<RepairProblem>(); };
        QTRY_VERIFY_WITH_TIMEOUT(!m_troubled->isEmpty() && !problem().remedy.isEmpty(), 20000);
        QVERIFY(problem().description.contains(u"data/dumps/1"));
        QVERIFY(!m_memory->isDataUnusable());
        QCOMPARE(m_data->readFile(u"dumps/1"_s), "own"_ba);
    }

    void filesOfTheUserSurviveAnInterruptedRewind()
    {
        QVERIFY(QDir().mkdir(at(u"data/dumps"_s)));
        write(u"data/dumps/1"_s, "own");
        write(u"data/PG_VERSION"_s, "15");
        m_repair->startRewind(source(u"cm-2"_s), 100);
        QTRY_VERIFY(!QFileInfo::exists(at(u"data/dumps"_s)));
        m_repair->cancel();
        QTRY_COMPARE(m_ended->size(), 1);
        write(u"pg_basebackup.go"_s, {});
        m_repair->startBaseBackup(
            source(u"cm-2"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_COMPARE(m_ended->size(), 2);
        QCOMPARE(m_data->readFile(u"dumps/1"_s), "own"_ba);
    }

    void theCopyCommandNeverReplacesARewind_data()
    {
        aBaseBackupIsChosenBeforeTheDataChange_data();
    }
    void theCopyCommandNeverReplacesARewind()
    {
        aBaseBackupIsChosenBeforeTheDataChange();
        QCOMPARE(runsOf(u"copy"_s), 0);
    }

    void theCopyCommandMustRestoreTheMastersHistory_data()
    {
        QTest::addColumn<QString>("history");
        QTest::addColumn<int>("baseBackups");
        QTest::newRow("before the fork") << u"1@8,timeline-1,2@508,timeline-2"_s << 0;
        QTest::newRow("at the fork") << u"1@8,timeline-1,2@500,timeline-2"_s << 1;
        QTest::newRow("a master of an earlier release") << u"1@8,2@500"_s << 0;
    }

    void theCopyCommandMustRestoreTheMastersHistory()
    {
        QFETCH(QString, history);
        QFETCH(int, baseBackups);
        write(u"pg_basebackup.go"_s, {});
        m_repair->startBaseBackup({u"cm-2"_s, u"host=cm-2"_s, WriteHistory::fromText(history)},
            BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_COMPARE_WITH_TIMEOUT(m_ended->size(), 1, 20000);
        QCOMPARE(runsOf(u"copy"_s), 1);
        QCOMPARE(runsOf(u"pg_basebackup"_s), baseBackups);
    }

    void aRewindReliesOnTheArchive_data()
    {
        QTest::addColumn<QString>("place");
        for (const char *place : {"postgresql.conf", "postgresql.auto.conf", "parameters", "none"})
            QTest::newRow(place) << QString::fromLatin1(place);
    }

    void aRewindReliesOnTheArchive()
    {
        QFETCH(QString, place);
        QVERIFY(QDir().mkdir(at(u"data/pg_wal"_s)));
        write(u"data/pg_wal/000000010000000000000001"_s, QByteArray(1024, 0));
        write(u"data/PG_VERSION"_s, "15");
        write(u"pg_rewind.go"_s, {});
        write(u"pg_basebackup.go"_s, {});
        PostgresqlSettings settings;
        if (place == u"parameters")
            settings.serverParameters = {{u"restore_command"_s, u"false"_s}};
        else if (place != u"none")
            write(u"data/"_s + place, "restore_command = 'false'\n");
        m_repair->updateSettings(settings);
        m_repair->startRewind(source(u"cm-2"_s), 100);
        QTRY_COMPARE_WITH_TIMEOUT(m_ended->size(), 1, 20000);
        QCOMPARE(runsOf(u"pg_basebackup"_s), place == u"none" ? 1 : 0);
    }

    void aDamagedMasterDoesNotReplaceDataThatWereRewindable()
    {
        write(u"data/PG_VERSION"_s, "15");
        write(u"pg_rewind.megabytes"_s, "750");
        write(u"pg_basebackup.damaged"_s, {});
        connect(m_repair->findChild<BaseBackupJob *>(), &BaseBackupJob::progressChanged, m_repair,
            [this] { QFile::remove(at(u"pg_rewind"_s)); });
        m_repair->startRewind(source(u"cm-2"_s), 100);
        QTRY_VERIFY_WITH_TIMEOUT(!m_troubled->isEmpty()
                && m_troubled->last().first().value<RepairProblem>().remedy.contains(u"back up"),
            20000);
        QCOMPARE(runsOf(u"pg_basebackup"_s), 1);
        QVERIFY(!m_memory->isDataUnusable());
    }

    void aLinkedWalDirectoryIsNotSetAside()
    {
        QVERIFY(QDir().mkpath(at(u"data/wal/archive_status"_s)));
        QVERIFY(QFile::link(at(u"data/wal"_s), at(u"data/pg_wal"_s)));
        write(u"data/wal/00000002.history"_s, {});
        write(u"data/PG_VERSION"_s, "15");
        m_repair->startRewind(source(u"cm-2"_s), 100);
        QTRY_COMPARE(runsOf(u"pg_basebackup"_s), 1);
        QCOMPARE(runsOf(u"pg_rewind"_s), 0);
    }

    void outdatedDataAreKeptIfTheMasterIsDamaged()
    {
        write(u"data/PG_VERSION"_s, "15");
        write(u"pg_basebackup.damaged"_s, {});
        write(u"pg_basebackup.go"_s, {});
        m_repair->startBaseBackup(
            source(u"cm-2"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_COMPARE_WITH_TIMEOUT(m_ended->size(), 1, 20000);
        QCOMPARE(QDir(m_folder->path()).entryList({u"data.replaced-*"_s}).size(), 1);
    }

    void aBaseBackupInPlaceOfARewindIsGivenUpForANewMaster()
    {
        write(u"pg_rewind.megabytes"_s, "750");
        m_repair->startRewind(source(u"cm-2"_s), 100);
        QTRY_COMPARE(runsOf(u"pg_basebackup"_s), 1);
        m_repair->setMasterEndpoint(source(u"cm-3"_s));
        QTRY_COMPARE(m_ended->size(), 1);
        QVERIFY(!m_ended->first().first().toBool());
    }

    void aDirectoryThatIsFilledDuringTheBackupIsRefused()
    {
        m_repair->startBaseBackup(
            source(u"cm-2"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_COMPARE(runsOf(u"pg_basebackup"_s), 1);
        write(u"data/base"_s, "keep");
        write(u"pg_basebackup.go"_s, {});
        QTRY_VERIFY(!m_troubled->isEmpty());
        QVERIFY(QFileInfo::exists(at(u"data/base"_s)));
        QVERIFY(!m_data->hasData());
    }

    void theNextTryAsksTheNewMaster()
    {
        write(u"pg_basebackup.go"_s, {});
        m_repair->startBaseBackup(
            source(u"dead"_s), BaseBackupJob::LocalDataState::MissingOrBehind);
        QTRY_VERIFY(!m_troubled->isEmpty());
        m_repair->setMasterEndpoint(source(u"cm-3"_s));
        QTRY_COMPARE(m_ended->size(), 1);
        QVERIFY(m_ended->first().first().toBool());
    }

    /// Where it parts from the new master, and whether it does, is looked at anew.
    void aRewindThatHasNotBegunIsGivenUp()
    {
        m_repair->startRewind(source(u"dead"_s), 100);
        QTRY_VERIFY(!m_troubled->isEmpty());
        QVERIFY(m_ended->isEmpty());
        m_repair->setMasterEndpoint(source(u"cm-3"_s));
        QTRY_COMPARE(m_ended->size(), 1);
        QVERIFY(!m_ended->first().first().toBool());
        QVERIFY(!m_memory->isDataUnusable());
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestReplicaRepair)
#include "tst_replica_repair.moc"
