// Does the PostgreSQL driver keep its operations in order when a stop, a fence or a new master
// arrives in the middle of one?

#include "unit/drivers/postgresql/database_machine.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestPostgresqlSequencing : public QObject
{
    Q_OBJECT

    static void addOperationRows()
    {
        QTest::addColumn<QString>("task");
        QTest::addColumn<QString>("operation");
        const auto add = [](const char *task, std::initializer_list<const char *> operations) {
            for (const char *operation : operations)
                QTest::addRow("%s, %s", task, operation)
                    << QString::fromLatin1(task) << QString::fromLatin1(operation);
        };
        add("first start", {"read pg_control", "inspect", "launch"});
        add("promotion",
            {"read position", "promote", "await promotion", "read history", "store history"});
        add("replica", {"query master", "read position", "follow"});
        add("repair", {"shutdown", "await checkpoint", "dry run", "rewind"});
        add("clone", {"read tablespaces", "base backup"});
        add("stop", {"shutdown"});
    }

    static void interruptOperation(bool isFence)
    {
        QFETCH(QString, task);
        QFETCH(QString, operation);
        DatabaseMachine machine;
        QVERIFY(machine.runUntil(task, operation));
        machine.clearOperations();

        // Like the driver chain, abort a pending action before the next one.
        if (machine.pendingActions > 0) {
            machine.driver->cutShort();
            QVERIFY(machine.outcome().startsWith(u"failed"));
        }
        if (task == u"promotion")
            machine.release(operation); // The late result must not continue the promotion.
        if (isFence)
            machine.fence();
        else
            machine.stop();
        if (!isFence && operation == u"shutdown")
            machine.release(operation);
        QCOMPARE(machine.outcome(), u"ok"_s);
        QVERIFY(!machine.isAnyProgramRunning());
        machine.release(operation);
        QStringList laterOperations = machine.operations();
        if (!isFence)
            laterOperations.removeAll(u"shutdown"_s);
        QCOMPARE(laterOperations.join(u','), QString());
        QCOMPARE(machine.storedState().isDataUnusable(), operation == u"rewind");

        machine.elect(u"n3"_s, 900);
        machine.startAsReplica();
        QCOMPARE(machine.outcome(), u"ok"_s);
        QVERIFY(machine.follows(u"n3"_s));
        QCOMPARE(machine.operations().contains(u"base backup"),
            task == u"clone" || operation == u"rewind");
        QVERIFY(!machine.operations().contains(u"promote"));
        QCOMPARE(machine.unexpectedEnds, QStringList());
    }

private Q_SLOTS:
    void stopAbortsTheOperation_data() { addOperationRows(); }
    void stopAbortsTheOperation() { interruptOperation(false); }
    void fenceAbortsTheOperation_data() { addOperationRows(); }
    void fenceAbortsTheOperation() { interruptOperation(true); }

    void newMasterIsFollowed_data() { addOperationRows(); }
    void newMasterIsFollowed()
    {
        QFETCH(QString, task);
        QFETCH(QString, operation);
        DatabaseMachine machine;
        QVERIFY(machine.runUntil(task, operation));
        machine.clearOperations();
        machine.elect(u"n3"_s, 900);
        if (task == u"replica")
            QVERIFY(machine.reaches(u"query master"_s));
        machine.release(operation);
        QCOMPARE(machine.outcome(), u"ok"_s);
        if (task == u"promotion" || task == u"stop") {
            machine.stop();
            QCOMPARE(machine.outcome(), u"ok"_s);
            QVERIFY(!machine.operations().contains(u"follow"));
            machine.startAsReplica();
        }
        QVERIFY(machine.follows(u"n3"_s));
        QTRY_COMPARE(
            machine.storedState().writeHistoryForSystemId(u"7"_s).toText(), machine.masterHistory);
        // The change of master causes no additional base backup.
        QCOMPARE(machine.operations().contains(u"base backup"), operation == u"read tablespaces");
        QCOMPARE(machine.unexpectedEnds, QStringList());
    }

    void comparisonWithThePreviousMasterIsDropped()
    {
        DatabaseMachine machine;
        QVERIFY(machine.runUntil(u"replica"_s, u"read position"_s));
        machine.elect(u"n3"_s, 900);
        machine.release(u"read position"_s);
        QVERIFY(machine.follows(u"n3"_s));
        // The history must be on disk before the replica acknowledges this master's commits.
        QCOMPARE(
            machine.storedState().writeHistoryForSystemId(u"7"_s).toText(), machine.masterHistory);
    }

    void lateWalOfThePreviousMasterIsRewound()
    {
        DatabaseMachine machine;
        machine.elect(u"n2"_s, 500);
        machine.startAsReplica();
        QVERIFY(machine.follows(u"n2"_s));
        machine.lateWalEnd = "700";
        machine.elect(u"n3"_s, 600);
        QVERIFY(machine.follows(u"n3"_s));
        QVERIFY(machine.operations().contains(u"rewind"));
    }

    void walOfAReElectedMasterIsNotRewound()
    {
        DatabaseMachine machine;
        machine.elect(u"n2"_s, 500);
        machine.startAsReplica();
        QVERIFY(machine.follows(u"n2"_s));
        QTRY_VERIFY_WITH_TIMEOUT(
            machine.driver->findChild<Follower *>()->lag().receiveStallDuration() > 2s, 20000);
        machine.clearOperations();
        // The first reply has the new tenure's WAL, but not yet its history entry.
        QString history = machine.masterHistory;
        machine.overrideReply = [&](const QString &sql) -> std::optional<QString> {
            if (sql != queries::localWalState().sql)
                return std::nullopt;
            return u"t|700|700|%1|f"_s.arg(std::exchange(history, machine.masterHistory));
        };
        machine.elect(u"n2"_s, 600);
        QVERIFY(machine.reaches(u"follow"_s));
        QVERIFY(!machine.operations().contains(u"shutdown"));
    }

    void repairForThePreviousMasterIsDropped()
    {
        DatabaseMachine machine;
        QVERIFY(machine.runUntil(u"repair"_s, u"shutdown"_s));
        machine.masterHistory = u"1@100"_s; // The next master has all local writes.
        machine.elect(u"n3"_s, 500);
        machine.release(u"shutdown"_s);
        QVERIFY(machine.follows(u"n3"_s));
        QVERIFY(!machine.operations().contains(u"dry run"));
    }

    void tenureIsStoredBeforeThePromotion()
    {
        DatabaseMachine machine;
        QVERIFY(machine.runUntil(u"promotion"_s, u"promote"_s));
        QCOMPARE(machine.storedState().writeHistoryForSystemId(u"7"_s).lastEntryTerm(), Term{2});
    }

    void replicaVotesWithItsPreviousPositionDuringARewind()
    {
        DatabaseMachine machine;
        QVERIFY(machine.runUntil(u"repair"_s, u"rewind"_s));
        DataCopy position;
        machine.driver->readData([&position](const DataCopy &read) { position = read; });
        QCOMPARE(position.offset, 500U);
        QVERIFY(!position.isWhole);
    }

    void replicaThatCannotStartVotesWithTheMastersPosition()
    {
        DatabaseMachine machine;
        machine.driver->take(CommitRule{{u"n2"_s, u"n3"_s}, 1});
        machine.elect(u"n2"_s, 500);
        // Each time, the replica has acknowledged more commits, so it needs a new bound.
        for (const quint64 masterEnd : {1000U, 2000U}) {
            machine.masterWalEnd = masterEnd;
            QFile::remove(machine.path(u"broken"_s));
            machine.startAsReplica();
            QVERIFY(machine.follows(u"n2"_s));
            machine.stop();
            QCOMPARE(machine.outcome(), u"ok"_s);
            QVERIFY(!machine.stoppedPosition());
            machine.write(u"broken"_s);
            machine.startAsReplica();
            QVERIFY(machine.outcome().startsWith(u"failed"));
            machine.stop();
            QCOMPARE(machine.outcome(), u"ok"_s);
            QTRY_VERIFY(machine.stoppedPosition());
            QCOMPARE(machine.stoppedPosition()->token, Term{2});
            QCOMPARE(machine.stoppedPosition()->offset, masterEnd);
            QVERIFY(!machine.stoppedPosition()->isWhole);
        }

        // A rebuild may restore an old backup, so the bound must outlast the next start.
        machine.hold(u"base backup"_s);
        machine.driver->take(RebuildCopy{});
        QVERIFY(machine.reaches(u"base backup"_s));
        QCOMPARE(machine.storedState().positionBeforeRepair().value_or(DataCopy()).offset, 2000U);
    }

    void replicaThatRefusesSessionsVotesAsOneThatCannotStart()
    {
        DatabaseMachine machine;
        const auto row = [&machine] {
            control::DriverRow described;
            machine.driver->describe(described);
            return described;
        };
        machine.driver->take(CommitRule{{u"n2"_s, u"n3"_s}, 1});
        machine.elect(u"n2"_s, 500);
        machine.startAsReplica();
        QVERIFY(machine.follows(u"n2"_s));
        machine.stop();
        QCOMPARE(machine.outcome(), u"ok"_s);
        machine.clearOperations();
        machine.localSessionError = u"FATAL:  could not write init file"_s;
        machine.startAsReplica();
        QVERIFY(DatabaseMachine::eventually(
            [&] { return !row().healthy && machine.stoppedPosition(); }));
        QVERIFY(row().detail.endsWith(machine.localSessionError));
        QCOMPARE(machine.stoppedPosition()->offset, machine.masterWalEnd);
        QVERIFY(!machine.stoppedPosition()->isWhole);
        QCOMPARE(row().state, u"starting"_s);
        QCOMPARE(machine.outcome(), u"ok"_s);
        std::optional<Outcome> health;
        machine.driver->check({}, [&health](const Outcome &outcome) { health = outcome; });
        QTRY_VERIFY(health);
        QVERIFY(!health->isOk);

        machine.localSessionError.clear();
        QVERIFY(machine.follows(u"n2"_s));
        QVERIFY(row().healthy);
        QCOMPARE(machine.operations().count(u"launch"_s), 1);
    }

    /// A start as a replica would empty the unlogged tables.
    void formerPrimaryStaysDownWhileClustdShutsDown()
    {
        for (const bool isShuttingDown : {true, false}) {
            DatabaseMachine machine;
            QVERIFY(machine.runUntil(u"promotion"_s, u"store history"_s));
            machine.release(u"store history"_s);
            QCOMPARE(machine.outcome(), u"ok"_s);
            machine.driver->take(AwaitElection{isShuttingDown});
            machine.stop();
            QCOMPARE(machine.outcome(), u"ok"_s);
            machine.write(u"data/state"_s, "shut down");
            machine.clearOperations();
            machine.startAsReplica();
            QCOMPARE(machine.outcome(), u"ok"_s);
            QCOMPARE(machine.operations().contains(u"launch"_s), !isShuttingDown);
        }
    }

    void onlyARepairThatHasChangedNothingEndsWithItsSource_data()
    {
        QTest::addColumn<QString>("operation");
        for (const char *operation : {"await checkpoint", "dry run", "base backup", "rewind"})
            QTest::newRow(operation) << QString::fromLatin1(operation);
    }

    void onlyARepairThatHasChangedNothingEndsWithItsSource()
    {
        QFETCH(QString, operation);
        DatabaseMachine machine;
        machine.elect(u"n2"_s, 500);
        machine.startAsReplica();
        QVERIFY(machine.follows(u"n2"_s));
        machine.hold(operation);
        if (operation == u"base backup") {
            machine.driver->take(RebuildCopy{});
        } else {
            machine.lateWalEnd = "700";
            machine.elect(u"n3"_s, 600);
        }
        QVERIFY(machine.reaches(operation));
        machine.clearOperations();
        Q_EMIT machine.driver->findChild<MasterProbe *>()->primaryLost();
        if (operation == u"rewind")
            machine.release(operation);
        QVERIFY(machine.reaches(u"launch"_s));
        if (operation == u"rewind")
            QVERIFY(!machine.operations().contains(u"base backup"));
        else // The master answers again, so the same repair begins again.
            QVERIFY(machine.reaches(operation));
    }

    void twoReplicasRestartOneAtATime()
    {
        DatabaseMachine first(u"n1"_s);
        DatabaseMachine second(u"n3"_s);
        int answers = 0;
        const auto requestRestart = [](const DatabaseMachine &machine) {
            Q_EMIT machine.driver->findChild<ServerHealthMonitor *>()->replicaRestartRequested(
                u"a setting has changed"_s);
        };
        for (DatabaseMachine *machine : {&first, &second}) {
            machine->areAllReplicasStreaming = [&] {
                ++answers;
                return !first.followedHost.isEmpty() && !second.followedHost.isEmpty();
            };
            machine->elect(u"n2"_s, 500);
            machine->startAsReplica();
            QVERIFY(machine->follows(u"n2"_s));
            machine->clearOperations();
        }
        first.hold(u"launch"_s);
        requestRestart(second);
        requestRestart(first);
        QVERIFY(first.reaches(u"launch"_s));
        QTRY_COMPARE(answers, 2);
        first.release(u"launch"_s);
        QVERIFY(first.follows(u"n2"_s));
        QVERIFY(!second.operations().contains(u"shutdown"));

        requestRestart(second);
        QVERIFY(second.reaches(u"launch"_s));
        QVERIFY(second.follows(u"n2"_s));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPostgresqlSequencing)
#include "tst_postgresql_sequencing.moc"
