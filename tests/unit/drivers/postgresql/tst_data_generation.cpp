// Does the generation rise exactly when somebody other than clustd has replaced the database?

#include "drivers/postgresql/files/commit_mark.h"
#include "drivers/postgresql/files/persistent_replication_state.h"
#include "support/refused_threads.h"

#include <QDir>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

#include <memory>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestDataGeneration : public QObject
{
    Q_OBJECT

    std::unique_ptr<QTemporaryDir> m_directory;
    std::unique_ptr<PersistentReplicationState> m_state;
    Instant m_now{};

    [[nodiscard]] DataDirectory data(const QString &name = u"data"_s) const
    {
        return {m_directory->filePath(name), std::nullopt};
    }
    [[nodiscard]] DataGeneration &generation() const { return m_state->generation(); }
    void shell(const QString &script) const
    {
        QCOMPARE(
            QProcess::execute(u"sh"_s, {u"-ec"_s, u"cd \"$0\"; "_s + script, m_directory->path()}),
            0);
    }
    void restart()
    {
        m_state = std::make_unique<PersistentReplicationState>(
            ProcessScope{u"c"_s, u"cm-1"_s, m_directory->filePath(u"state"_s)}, u"db"_s);
    }
    void reachPosition(qint64 position, Duration after = 5s)
    {
        generation().recordProgress(data(), position, m_now += after);
        QTRY_VERIFY_WITH_TIMEOUT(!generation().isAdvancing(), 20000);
    }
    /// Returns -1 if the data cannot be checked.
    [[nodiscard]] int numberAfterRestart()
    {
        restart();
        return m_state->detectReplacement(data()) ? int(generation().number()) : -1;
    }

private Q_SLOTS:
    void init()
    {
        m_directory = std::make_unique<QTemporaryDir>();
        shell(u"mkdir state data; echo 15 >data/PG_VERSION; cp -a data fresh; cp -a data other"_s);
        QVERIFY(DataStamp::create(data(u"other"_s)));
        QCOMPARE(numberAfterRestart(), 0);
        QVERIFY(generation().startTracking(data()));
        reachPosition(100);
        shell(u"cp -a data backup; cp -a state earlier-state"_s);
        reachPosition(200);
    }

    void aStampWithoutAThreadAdvancesLater()
    {
        shell(u"cp -a data before"_s);
        {
            const test::RefusedThreads refused;
            reachPosition(1 << 20);
        }
        QVERIFY(*generation().recognizes(data(u"before"_s)));
        reachPosition(1 << 20);
        QVERIFY(!*generation().recognizes(data(u"before"_s)));
    }

    void opensTheFilesOfARelease()
    {
        const QString released
            = QStringLiteral(CLUSTD_SOURCE_DIR "/tests/unit/storage/released/2f5ab40b");
        shell(u"cp '%1'/db.* state; cp '%1'/clustd.stamp data"_s.arg(released));
        QCOMPARE(numberAfterRestart(), 0);
        QFile file(released + u"/db.mark"_s);
        QVERIFY(file.open(QIODevice::ReadOnly));
        const CommitMark mark = CommitMark::fromText(file.readAll()).value();
        QCOMPARE(mark.acknowledgedLsn, 83'901'488U);
        QCOMPARE(
            m_state->writeHistoryForSystemId(mark.systemId).lastEntry().id, 0x42ac8ed54eff68a3ULL);
        shell(u"rm data/clustd.stamp"_s);
        QCOMPARE(numberAfterRestart(), 1);
    }

    void opensAHistoryWithTimelines()
    {
        shell(QStringLiteral(
            "cp '" CLUSTD_SOURCE_DIR "/tests/unit/storage/released/e4494092/db.history' state"));
        QCOMPARE(numberAfterRestart(), 0);
        const WriteHistory history = m_state->writeHistoryForSystemId(u"7725754599705939496"_s);
        QCOMPARE(history.lastEntry().timeline, 2U);
        QCOMPARE(history.lastEntryStartLsn(), 83'924'904U);
    }

    void countsEachReplacementOnce_data()
    {
        QTest::addColumn<QString>("change");
        QTest::addColumn<int>("expected");
        QTest::newRow("crash") << "true" << 0;
        QTest::newRow("crash before the stamp is recorded") << "cp earlier-state/* state" << 0;
        QTest::newRow("moved") << "cp -r data moved; rm -r data; ln -s moved data" << 0;
        QTest::newRow("state of an earlier release") << "rm state/* data/clustd.stamp" << 0;
        QTest::newRow("restored") << "rm -r data; mv backup data" << 1;
        QTest::newRow("restored in place") << "cp backup/* data" << 1;
        QTest::newRow("copied from another machine") << "cp other/* data" << 1;
        QTest::newRow("re-created") << "rm -r data; mv fresh data" << 1;
    }

    void countsEachReplacementOnce()
    {
        QFETCH(QString, change);
        QFETCH(int, expected);
        shell(change);
        QCOMPARE(numberAfterRestart(), expected);
        QCOMPARE(numberAfterRestart(), expected);
    }

    void findsAbsentParts_data()
    {
        QTest::addColumn<QString>("change");
        QTest::addColumn<QString>("expected");
        const QString unmount = uR"(printf '%s\t%s\n' "$0/data" "$0" >state/db.volumes; )"_s;
        QTest::newRow("complete") << "true"
                                  << "present";
        QTest::newRow("emptied") << "rm -r data/*"
                                 << "rebuild";
        QTest::newRow("deleted") << "rm -r data"
                                 << "rebuild";
        QTest::newRow("unmounted") << unmount + u"rm -r data"_s << "wait";
        QTest::newRow("copy under the mount point") << unmount + u"cp backup/* data"_s << "wait";
        QTest::newRow("moved off its volume") << unmount << "present";
        QTest::newRow("empty WAL disk") << "rm -r wal/*"
                                        << "rebuild";
        QTest::newRow("no WAL disk") << "rm -r wal"
                                     << "wait";
        QTest::newRow("backup without WAL") << "rm -r wal/*; >data/recovery.signal"
                                            << "present";
        QTest::newRow("empty tablespace") << "rm -r space/*"
                                          << "rebuild";
        QTest::newRow("no tablespace") << "rm -r space"
                                       << "wait";
    }

    void findsAbsentParts()
    {
        QFETCH(QString, change);
        QFETCH(QString, expected);
        shell(u"mkdir -p wal/archive_status space/PG_15_1 data/pg_tblspc; >state/db.copy; "
              u"ln -s ../wal data/pg_wal; ln -s ../../space data/pg_tblspc/1"_s);
        m_state->volumes().record(data());
        shell(change);
        const std::optional<DataAbsence> absence = m_state->findAbsence(data());
        QCOMPARE(absence.has_value(), expected != u"present");
        QCOMPARE(absence && absence->isVolumeMissing, expected == u"wait");
    }

    void forgetsTheRecordsAboutReplacedData()
    {
        QVERIFY(m_state->recordRoleAndHistory(
            PersistentReplicationState::Role::Primary, u"7"_s, WriteHistory::fromText(u"1@100"_s)));
        QVERIFY(m_state->recordDivergenceLsn(150));
        QVERIFY(m_state->recordPositionBeforeRepair({Term{1}, 150}));
        shell(u"cp backup/* data"_s);
        QCOMPARE(numberAfterRestart(), 1);
        restart();
        QVERIFY(!m_state->divergenceLsn() && !m_state->positionBeforeRepair());
        QCOMPARE(m_state->writeHistoryForSystemId(u"7"_s), WriteHistory());
        QVERIFY(m_state->isManagedSystemId(u"7"_s) && !m_state->isManagedSystemId(u"8"_s));
    }

    void countsASecondRestoreOfTheSameBackup()
    {
        for (const int expected : {1, 2}) {
            shell(u"cp backup/* data"_s);
            QCOMPARE(numberAfterRestart(), expected);
            QVERIFY(generation().startTracking(data()));
            QCOMPARE(numberAfterRestart(), expected);
        }
    }

    void ignoresARepairWithACrashAfterEachStep()
    {
        QVERIFY(m_state->markDataUnusable());
        for (const QString &step : {u"true"_s, u"rm data/*"_s, u"cp other/* data"_s}) {
            shell(step);
            QCOMPARE(numberAfterRestart(), 0);
        }
        m_state->markDataUsable();
        QCOMPARE(numberAfterRestart(), 0);
        QVERIFY(generation().startTracking(data()));
        QCOMPARE(numberAfterRestart(), 0);
    }

    void doesNotStampDataThatWereRestoredUnderTheServer()
    {
        shell(u"cp backup/* data"_s);
        reachPosition(300);
        QCOMPARE(numberAfterRestart(), 1);
    }

    void writesOnlyAfterAChangeAndAtALimitedRate()
    {
        const quint64 before = DataStamp::read(data())->counter;
        reachPosition(300, 1ms);
        QCOMPARE(DataStamp::read(data())->counter, before);
        reachPosition(300);
        reachPosition(300);
        QCOMPARE(DataStamp::read(data())->counter, before + 1);
    }

    void anUnreadableStampIsAnErrorAndNoReplacement()
    {
        shell(u"mv data/clustd.stamp .; mkfifo data/clustd.stamp"_s);
        QCOMPARE(numberAfterRestart(), -1);
        shell(u"mv clustd.stamp data"_s);
        QCOMPARE(numberAfterRestart(), 0);
    }

    void failsUntilTheNewNumberIsStored()
    {
        shell(u"cp backup/* data; rm state/db.generation; mkdir state/db.generation"_s);
        QVERIFY(!m_state->detectReplacement(data()));
        shell(u"rmdir state/db.generation"_s);
        QVERIFY(m_state->detectReplacement(data()).value_or(false));
        QCOMPARE(numberAfterRestart(), 1);
    }

    void aTrialRunKeepsTheStamp()
    {
        DataGeneration trial(
            {u"c"_s, u"cm-1"_s, m_directory->path() + kTrialRunPlaceSuffix}, u"db"_s);
        QVERIFY(trial.startTracking(data()));
        QCOMPARE(numberAfterRestart(), 0);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestDataGeneration)
#include "tst_data_generation.moc"
