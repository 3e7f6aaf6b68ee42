// Are acknowledged commits kept until an operator consents, while all other data are repaired?

#include "drivers/postgresql/primary/commit_protection.h"
#include "drivers/postgresql/sql/psql_session.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr WriteHistory::Entry kMarkedTenure{Term{5}, 300, 0xb};

/// A CommitProtection that polls quickly, in term 5 of the cluster 77.
struct ProtectedMachine
{
    explicit ProtectedMachine(const QString &directory)
        : file({u"c"_s, u"cm-1"_s, directory}, u"db"_s, u"mark"_s)
        , protection(session, {u"c"_s, u"cm-1"_s, directory}, u"db"_s, nullptr)
    {
        auto *timer = protection.findChild<QTimer *>();
        timer->setInterval(10);
        QObject::connect(timer, &QTimer::timeout, &protection, [this] { ++pollCount; });
        QObject::connect(&protection, &CommitProtection::alarmed, &protection,
            [this](const QString &code, const clustd::control::AlarmMessage &what) {
                alarms[code] = what.text();
            });
        protection.setSynchronous(true);
        setClusterNumber(77);
    }

    /// Stands in for psql on a primary whose standby has acknowledged @p position.
    static ChildSpec psql(int position, const QString &history = u"5@300,id-b"_s)
    {
        const QString script = uR"(
            while read -r word rest || [ -n "$word" ]; do
                case "$word $rest" in
                '\echo '*) echo "$rest" ;;
                *wal_block_size*) echo "$0" ;;
                esac
            done)"_s;
        ChildSpec spec;
        spec.argv = {
            u"/bin/sh"_s, u"-c"_s, script, u"9000|8192|1|%1|%2:0|a"_s.arg(history).arg(position)};
        return spec;
    }

    void setClusterNumber(quint64 number)
    {
        Topology topology;
        topology.master = u"cm-2"_s;
        topology.fencingToken = Term{5};
        topology.clusterNumber = number;
        protection.setTopology(topology);
    }

    void becomePrimary(const ChildSpec &server)
    {
        session.setPsqlCommand(server);
        protection.trackAsPrimary(u"42"_s, kMarkedTenure, [] { return false; });
    }

    /// Waits until several polls have run, and their queries of the local server have ended.
    [[nodiscard]] bool awaitPolls()
    {
        if (!QTest::qWaitFor([this, end = pollCount + 12] { return pollCount >= end; }))
            return false;
        isAnswered = false;
        session.runQuery(
            QString(), std::chrono::seconds(5), [this](const auto &) { isAnswered = true; });
        return QTest::qWaitFor([this] { return isAnswered; });
    }

    [[nodiscard]] bool mayRewindTo(int position)
    {
        return protection.checkDiscard({u"42"_s, WriteHistory::fromText(u"5@300,id-b"_s), 900,
            WriteHistory::fromText(u"5@300,id-b,7@%1,id-c"_s.arg(position))});
    }

    [[nodiscard]] CommitMark stored() const
    {
        return CommitMark::fromText(file.readAll()).value_or(CommitMark());
    }

    int pollCount = 0;
    bool isAnswered = false;
    QMap<QString, QString> alarms;
    DriverStateFile file;
    PsqlSession session;
    CommitProtection protection;
};

} // namespace

class TestCommitProtection : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void judgesByTheMastersHistory_data()
    {
        QTest::addColumn<QString>("local");
        QTest::addColumn<int>("end");
        QTest::addColumn<QString>("master");
        QTest::addColumn<int>("verdict");
        const auto add = [](const char *name, const QString &local, int end, const QString &master,
                             DiscardVerdict verdict) {
            QTest::newRow(name) << local << end << master << int(verdict);
        };
        using Verdict = DiscardVerdict;
        const QString own = u"2@100,id-a,5@300,id-b"_s;
        add("an unacknowledged tail", own, 900, own + u",7@500,id-c"_s, Verdict::NoCommitLost);
        add("the last commit is missing", own, 900, own + u",7@492,id-c"_s,
            Verdict::CommitsMissing);
        add("the tenure is missing", own, 900, u"2@100,id-a,7@600,id-c"_s, Verdict::CommitsMissing);
        add("only the identifier differs", own, 900, u"2@100,id-a,5@300,id-f"_s,
            Verdict::CommitsMissing);
        add("the master has a new database", own, 900, u"7@600,id-c"_s, Verdict::CommitsMissing);
        add("the local WAL ends before the mark", own, 400, own + u",7@400,id-c"_s,
            Verdict::NoCommitLost);
        add("a backup was restored here", u"2@100,id-a"_s, 250, u"2@100,id-a,7@200,id-c"_s,
            Verdict::NoCommitLost);
        add("the commits were already rewound", own + u",7@400,id-c"_s, 900,
            own + u",7@400,id-c,9@450,id-d"_s, Verdict::NoCommitLost);
        add("consent, then a failover", own, 900, own + u",7@400,id-c,loss-accepted,9@800,id-d"_s,
            Verdict::LossAccepted);
        add("consent to return to an older branch", own, 900,
            u"2@100,id-a,3@350,id-e,7@400,id-c,loss-accepted"_s, Verdict::LossAccepted);
        add("consent to a later loss", own, 900, own + u",7@400,id-c,9@800,id-d,loss-accepted"_s,
            Verdict::CommitsMissing);
        add("consent to an earlier loss", own, 900, own + u",loss-accepted,7@400,id-c"_s,
            Verdict::CommitsMissing);
        add("an earlier release lost them", own, 900, u"2@100,5@300,7@400,9@800,id-d"_s,
            Verdict::ConsentUnknown);
        add("an earlier release kept them", own, 900, u"2@100,5@300,7@500"_s,
            Verdict::NoCommitLost);
        WriteHistory full = WriteHistory::fromText(own);
        for (quint64 term = 10; term < 110; ++term)
            full.add({Term{term}, term * 100, term});
        add("away for 100 tenures", own, 900, full.toText(), Verdict::HistoryTooOld);
    }

    void judgesByTheMastersHistory()
    {
        QFETCH(QString, local);
        QFETCH(int, end);
        QFETCH(QString, master);
        QFETCH(int, verdict);
        DiscardInputs data{
            u"42"_s, WriteHistory::fromText(local), quint64(end), WriteHistory::fromText(master)};
        const CommitMark mark{77, u"42"_s, 500, kMarkedTenure};
        QCOMPARE(int(judgeDiscard(mark, data, 77)), verdict);
        // Without synchronous commits, only the cluster number protects the data.
        QCOMPARE(judgeDiscard({77, u"42"_s}, data, 77), DiscardVerdict::NoCommitLost);
        QCOMPARE(judgeDiscard({77, u"42"_s}, data, 78), DiscardVerdict::OtherCluster);
        data.localSystemId = u"43"_s;
        QCOMPARE(judgeDiscard(mark, data, 78), DiscardVerdict::NoCommitLost);
    }

    void toleratesAnAsynchronousLossOfMaxLag()
    {
        const QString own = u"2@100,id-a,5@300,id-b"_s;
        const auto judge = [&own](const QString &master, quint64 lagMax, quint64 end = 5000) {
            return judgeDiscard({.systemId = u"42"_s, .agedLsn = 500, .agedTenure = kMarkedTenure},
                {u"42"_s, WriteHistory::fromText(own), end, WriteHistory::fromText(master), lagMax},
                77);
        };
        QCOMPARE(judge(own + u",7@400,id-c"_s, 100), DiscardVerdict::NoCommitLost);
        QCOMPARE(judge(own + u",7@400,id-c"_s, 99), DiscardVerdict::CommitsMissing);
        QCOMPARE(judge(own + u",7@400,id-c"_s, 99, 450), DiscardVerdict::NoCommitLost);
        QCOMPARE(judge(own + u",7@400,id-c,loss-accepted"_s, 99), DiscardVerdict::LossAccepted);
        // The master has missed the whole tenure.
        QCOMPARE(judge(u"2@100,id-a,7@350,id-c"_s, 200), DiscardVerdict::NoCommitLost);
        QCOMPARE(judge(u"2@100,id-a,7@350,id-c"_s, 199), DiscardVerdict::CommitsMissing);
    }

    void agesOnlyPositionsThatFollowACommit()
    {
        AgedCommits commits;
        const auto record = [&commits](int second, quint64 position, const QString &snapshot) {
            const Instant at{std::chrono::seconds(second)};
            return commits.record({position, snapshot, at, at}, std::chrono::seconds(5));
        };
        QCOMPARE(record(0, 100, u"a"_s), 0U);
        QCOMPARE(record(4, 9000, u"a"_s), 0U);
        QCOMPARE(record(5, 9000, u"a"_s), 100U);
        QCOMPARE(record(60, 9000, u"a"_s), 0U);
        QVERIFY(!commits.needsSample(9000));
        QCOMPARE(record(61, 9100, u"b"_s), 0U);
        QVERIFY(commits.needsSample(9100));
        QCOMPARE(record(66, 9200, u"c"_s), 9100U);
    }

    void anAsynchronousMarkKeepsTheSynchronousOne()
    {
        const QTemporaryDir directory;
        ProtectedMachine machine(directory.path());
        machine.becomePrimary(ProtectedMachine::psql(500));
        QTRY_COMPARE(machine.stored().acknowledgedLsn, 500U);
        machine.protection.setSynchronous(false);
        QTRY_COMPARE(machine.file.readAll(), "77 42 500 5@300,id-b 0 9000 5@300,id-b\n");
        QVERIFY(machine.stored() == machine.protection.mark());
        machine.file.remove();
        QVERIFY(machine.awaitPolls());
        QVERIFY(!machine.file.exists());
    }

    void marksOnlyAcknowledgedRecordEnds_data()
    {
        QTest::addColumn<QString>("row");
        QTest::addColumn<bool>("isAlone");
        QTest::addColumn<int>("end");
        QTest::newRow("one of two") << "900|8192|1|5@300|400:0 800:0" << false << 800;
        QTest::newRow("two of four") << "900|8192|2|5@300|400:0 800:800 600:0" << false << 600;
        QTest::newRow("too few") << "900|8192|2|5@300|800:800" << false << 0;
        QTest::newRow("a page may end in a record")
            << "16384|8192|1|5@300|16384:8000" << false << 8000;
        QTest::newRow("a replayed page end") << "16384|8192|1|5@300|16384:16384" << false << 16384;
        QTest::newRow("an earlier tenure") << "900|8192|1|5@300|300:300" << false << 0;
        QTest::newRow("beyond the primary") << "900|8192|1|5@300|950:950" << false << 900;
        QTest::newRow("asynchronous") << "900|8192|0|5@300|" << false << 0;
        QTest::newRow("alone") << "900|8192|0|5@300|" << true << 900;
        QTest::newRow("alone, but still waiting") << "900|8192|1|5@300|" << true << 0;
        QTest::newRow("no page size") << "900|0|1|5@300|" << false << -1;
        QTest::newRow("a malformed standby") << "900|8192|1|5@300|800" << false << -1;
        QTest::newRow("an error") << "ERROR:  recovery is in progress" << false << -1;
    }

    void marksOnlyAcknowledgedRecordEnds()
    {
        QFETCH(QString, row);
        QFETCH(bool, isAlone);
        QFETCH(int, end);
        const auto parsed = CommitAcknowledgements::query().parse({row + u"|a"_s});
        QCOMPARE(parsed ? int(parsed->findAcknowledgedRecordEnd(isAlone)) : -1, end);
    }

    void opensAReleasedAsynchronousMark()
    {
        QFile file(
            QStringLiteral(CLUSTD_SOURCE_DIR "/tests/unit/storage/released/4e44c478/db.mark"));
        QVERIFY(file.open(QIODevice::ReadOnly));
        const CommitMark mark = CommitMark::fromText(file.readAll()).value();
        QCOMPARE(mark.agedLsn, 55'835'240U);
        QCOMPARE(mark.agedTenure.startLsn, 22'154'568U);
    }

    void readsWhatItHasStored()
    {
        const CommitMark mark{77, u"42"_s, 500, kMarkedTenure};
        QCOMPARE(mark.toText(), "77 42 500 5@300,id-b\n");
        QVERIFY(CommitMark::fromText(mark.toText()) == mark);
        QVERIFY(CommitMark::fromText(CommitMark().toText()) == CommitMark());
        QVERIFY(!CommitMark::fromText("77 42 500"));
        QVERIFY(!CommitMark::fromText({}));
    }

    void holdsTheDataAfterARestartUntilConsent()
    {
        const QTemporaryDir directory;
        {
            ProtectedMachine before(directory.path());
            before.becomePrimary(ProtectedMachine::psql(500));
            QTRY_COMPARE(before.stored().acknowledgedLsn, 500U);
        }
        ProtectedMachine machine(directory.path());
        QVERIFY(machine.mayRewindTo(500));
        QVERIFY(!machine.mayRewindTo(400));
        QVERIFY(machine.alarms.value(u"commits-missing"_s).contains(u"clustd rebuild cm-1"));
        machine.protection.recordConsent();
        QCOMPARE(machine.alarms.value(u"commits-missing"_s), QString());
        QVERIFY(machine.mayRewindTo(400));
        QTRY_COMPARE(machine.stored().acknowledgedLsn, 0U);
    }

    void writesOnlyAMarkThatHasAdvanced()
    {
        const QTemporaryDir directory;
        ProtectedMachine machine(directory.path());
        machine.becomePrimary(ProtectedMachine::psql(500));
        QTRY_COMPARE(machine.stored().acknowledgedLsn, 500U);
        machine.file.remove();
        for (const ChildSpec &server : {ProtectedMachine::psql(500), ProtectedMachine::psql(400),
                 ProtectedMachine::psql(800, u"5@300,id-f"_s)}) {
            machine.session.setPsqlCommand(server);
            QVERIFY(machine.awaitPolls());
            QCOMPARE(machine.protection.mark().acknowledgedLsn, 500U);
        }
        QVERIFY(!machine.file.exists());
    }

    void aReplicaTakesItsMarkFromThePrimary()
    {
        const QTemporaryDir directory;
        ProtectedMachine machine(directory.path());
        machine.protection.trackAsReplica(u"42"_s, kMarkedTenure, ProtectedMachine::psql(500));
        machine.protection.recordReceivedLsn(800);
        QTRY_COMPARE(machine.stored().acknowledgedLsn, 500U);
    }

    void takesAnotherClusterNumberOnlyByFollowing()
    {
        const QTemporaryDir directory;
        ProtectedMachine machine(directory.path());
        machine.setClusterNumber(0);
        machine.protection.trackAsReplica(u"42"_s, kMarkedTenure, {});
        machine.setClusterNumber(77);
        machine.setClusterNumber(78);
        QTRY_COMPARE(machine.stored().clusterNumber, 77U);
        QVERIFY(!machine.mayRewindTo(800));
        machine.protection.trackAsReplica(u"42"_s, kMarkedTenure, {});
        QVERIFY(!machine.protection.isHoldingData());
        QTRY_COMPARE(machine.stored().clusterNumber, 78U);
    }

    void holdsDataOfANewClusterThatHadNoNumberYet()
    {
        const QTemporaryDir directory;
        {
            ProtectedMachine before(directory.path());
            before.protection.trackAsReplica(u"42"_s, kMarkedTenure, {});
            before.setClusterNumber(0);
            before.becomePrimary(ProtectedMachine::psql(0));
            QTRY_COMPARE(before.stored().formerClusterNumber, 77U);
        }
        ProtectedMachine machine(directory.path());
        QVERIFY(!machine.mayRewindTo(800));
        // The new cluster may repair its first master.
        machine.setClusterNumber(78);
        QVERIFY(machine.mayRewindTo(800));
    }

    void aFailedWriteRaisesAnAlarmAndIsRetried()
    {
        const QTemporaryDir directory;
        ProtectedMachine machine(directory.path());
        QVERIFY(QDir(directory.path()).mkdir(u"db.mark"_s));
        machine.becomePrimary(ProtectedMachine::psql(500));
        QTRY_VERIFY(machine.alarms.value(u"commit-mark-unsaved"_s).contains(u"db.mark"));
        QTRY_COMPARE(machine.protection.mark().acknowledgedLsn, 500U);
        QVERIFY(!machine.mayRewindTo(400));
        QVERIFY(QDir(directory.path()).rmdir(u"db.mark"_s));
        QTRY_COMPARE(machine.stored().acknowledgedLsn, 500U);
        QTRY_COMPARE(machine.alarms.value(u"commit-mark-unsaved"_s), QString());
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestCommitProtection)
#include "tst_commit_protection.moc"
