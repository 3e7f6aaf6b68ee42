// Are the decisions right on which commits depend: whether a replica follows or is repaired, which
// position it votes with, and when a primary commits alone?

#include "drivers/postgresql/primary/commit_wait.h"
#include "drivers/postgresql/primary/stalled_replicas.h"
#include "drivers/postgresql/replica/follow_step.h"
#include "drivers/postgresql/server/voting_position.h"

#include <QTest>

using namespace clustd;
using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;

class TestReplicationDecisions : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void dataDirectory_data()
    {
        using DatabaseKind = FollowDecisionInputs::ManagementState;
        QTest::addColumn<FollowDecisionInputs>("facts");
        QTest::addColumn<FollowStep>("step");
        const auto row = [](const char *name, const FollowDecisionInputs &facts, FollowStep step) {
            QTest::newRow(name) << facts << step;
        };
        row("running", {}, FollowStep::CompareWriteHistories);
        row("resting", {.isServerStartDeferred = true}, FollowStep::StartReplica);
        row("same database, in use",
            {.managementState = DatabaseKind::NeverManagedWithUserData,
                .isServerStartDeferred = true},
            FollowStep::StartReplica);
        row("no data", {.hasUsableData = false}, FollowStep::CloneBecauseNoUsableData);
        row("unusable other database", {.hasUsableData = false, .isUnrelatedDatabase = true},
            FollowStep::CloneBecauseNoUsableData);
        row("rebuild without data", {.isRebuildRequested = true, .hasUsableData = false},
            FollowStep::CloneOnRequest);
        row("rebuild of a database in use",
            {.isRebuildRequested = true,
                .isUnrelatedDatabase = true,
                .managementState = DatabaseKind::NeverManagedWithUserData},
            FollowStep::CloneOnRequest);
        row("other database, managed", {.isUnrelatedDatabase = true},
            FollowStep::MoveDataAsideAndClone);
        row("other major version, empty",
            {.isUnrelatedDatabase = true,
                .managementState = DatabaseKind::NeverManagedEmpty,
                .hasOtherMajorVersion = true},
            FollowStep::AwaitSameVersion);
        row("other database, empty",
            {.isUnrelatedDatabase = true, .managementState = DatabaseKind::NeverManagedEmpty},
            FollowStep::CloneBecauseDatabaseEmpty);
        row("other database, in use",
            {.isUnrelatedDatabase = true,
                .managementState = DatabaseKind::NeverManagedWithUserData,
                .isServerStartDeferred = true},
            FollowStep::AwaitOperator);
        row("other database, in use, master chosen",
            {.isUnrelatedDatabase = true,
                .managementState = DatabaseKind::NeverManagedWithUserData,
                .isMasterChosenByOperator = true},
            FollowStep::MoveDataAsideAndClone);
    }

    void dataDirectory()
    {
        QFETCH(FollowDecisionInputs, facts);
        QFETCH(FollowStep, step);
        QCOMPARE(decideFollowStep(facts), step);
    }

    /// Each letter is an action: Follow, Wait, Rewind or Clone. The first group is before a rewind
    /// and the second after one. Within a group, the replica is idle, streaming, just repaired, and
    /// both just repaired and streaming.
    void histories_data()
    {
        QTest::addColumn<QString>("local");
        QTest::addColumn<int>("end");
        QTest::addColumn<int>("recorded"); // -1 if no divergence point is recorded.
        QTest::addColumn<QString>("actions");
        QTest::addColumn<int>("divergence");
        QTest::newRow("same history") << "5@100,7@200" << 300 << -1 << "FFFF FFFF" << 0;
        QTest::newRow("behind the promotion") << "5@100" << 150 << -1 << "FFFF FFFF" << 0;
        QTest::newRow("at the promotion") << "5@100" << 200 << -1 << "FFFF FFFF" << 0;
        QTest::newRow("past the promotion") << "5@100" << 201 << -1 << "RRRW CCCW" << 200;
        QTest::newRow("other master") << "5@100,6@180" << 190 << -1 << "RRRR CCCC" << 180;
        QTest::newRow("nothing in common") << "4@50" << 60 << -1 << "RRRR CCCC" << 0;
        QTest::newRow("promoted by hand") << "5@100,7@200" << 300 << 250 << "RRRR CCCC" << 250;
        QTest::newRow("promoted at an unknown point") << "5@100" << 201 << 0 << "RRRR CCCC" << 0;
    }

    void histories()
    {
        QFETCH(QString, local);
        QFETCH(int, end);
        QFETCH(int, recorded);
        QFETCH(QString, actions);
        QFETCH(int, divergence);
        HistoryComparisonInputs facts{
            WriteHistory::fromText(local), quint64(end), WriteHistory::fromText(u"5@100,7@200"_s)};
        if (recorded >= 0)
            facts.recordedDivergenceLsn = quint64(recorded);
        QString found;
        for (const bool wasRewound : {false, true}) {
            for (const bool isJustRepaired : {false, true}) {
                for (const bool isStreaming : {false, true}) {
                    facts.wasRewindAttempted = wasRewound;
                    facts.isJustRepaired = isJustRepaired;
                    facts.isStreaming = isStreaming;
                    const HistoryComparisonResult step = compareWriteHistories(facts);
                    found += QLatin1Char("FWRC"[int(step.action)]);
                    if (step.action == HistoryComparisonResult::ReplicaAction::Rewind)
                        QCOMPARE(step.divergenceLsn, quint64(divergence));
                }
            }
            found += u' ';
        }
        QCOMPARE(found.trimmed(), actions);
    }

    /// Before its repair, the replica had reached offset 200 in term 5.
    void positionAfterRepair_data()
    {
        QTest::addColumn<int>("term");
        QTest::addColumn<int>("offset");
        QTest::addColumn<bool>("hasDiverged");
        QTest::addColumn<bool>("isComplete");
        QTest::newRow("behind") << 5 << 199 << false << false;
        QTest::newRow("caught up") << 5 << 200 << false << true;
        QTest::newRow("older term, larger offset") << 4 << 900 << false << false;
        QTest::newRow("newer term, smaller offset") << 6 << 150 << false << true;
        QTest::newRow("ahead by writes of its own") << 5 << 900 << true << false;
    }

    void positionAfterRepair()
    {
        QFETCH(int, term);
        QFETCH(int, offset);
        QFETCH(bool, hasDiverged);
        QFETCH(bool, isComplete);
        const DataCopy current{Term{std::uint64_t(term)}, quint64(offset), true, 42};
        const RunningServerPosition vote
            = chooseVotePositionWhileRunning({current, DataCopy{Term{5}, 200, false}, hasDiverged});
        const DataCopy notReplicating{Term{5}, 200, false, 0, false};
        QCOMPARE(vote.hasRepairedReplicaCaughtUp, isComplete);
        QCOMPARE(vote.positionToReport, isComplete ? current : notReplicating);

        const RunningServerPosition withoutRepair
            = chooseVotePositionWhileRunning({current, std::nullopt, hasDiverged});
        QCOMPARE(withoutRepair.positionToReport, current);
        QVERIFY(!withoutRepair.hasRepairedReplicaCaughtUp);
    }

    void positionWithoutServer_data()
    {
        using Position = StoppedServerPosition;
        QTest::addColumn<StoppedServerFacts>("facts");
        QTest::addColumn<Position>("position");
        const auto row = [](const char *name, const StoppedServerFacts &facts, Position result) {
            QTest::newRow(name) << facts << result;
        };
        row("during a base backup",
            {.isUnderRepair = true, .isDataDirectoryUsable = false, .hasEverHadData = true},
            Position::PositionSavedBeforeRepair);
        row("starting after a rewind",
            {.isUnderRepair = true, .isWalReadable = true, .isWriteHistoryAvailable = true},
            Position::PositionSavedBeforeRepair);
        row("new machine", {.isDataDirectoryUsable = false}, Position::NoData);
        row("data missing", {.isDataDirectoryUsable = false, .hasEverHadData = true},
            Position::Absent);
        row("stopped", {.isRestoredBackup = true, .isWriteHistoryAvailable = true},
            Position::Unknown);
        row("restored",
            {.isWalReadable = true, .isRestoredBackup = true, .isWriteHistoryAvailable = true},
            Position::MinimalPosition);
        row("cannot start",
            {.isWalReadable = true, .isWriteHistoryAvailable = true, .hasVoteBound = true},
            Position::UpperBound);
        row("history only in the tables", {.isWalReadable = true}, Position::Unknown);
        row("starting", {.isWalReadable = true, .isWriteHistoryAvailable = true},
            Position::EndOfWal);
    }

    void positionWithoutServer()
    {
        QFETCH(StoppedServerFacts, facts);
        QFETCH(StoppedServerPosition, position);
        QCOMPARE(chooseVotePositionWhileStopped(facts), position);
    }

    /// Each letter is a step: keep (-), commit Alone or Wait. In the first group commits wait, and
    /// in the second they do not. Within a group, no replica is near, and then one is.
    void committingAlone_data()
    {
        QTest::addColumn<int>("latest");
        QTest::addColumn<int>("permitted");
        QTest::addColumn<QString>("steps");
        QTest::newRow("no permission") << 7 << 0 << "-- -W";
        QTest::newRow("no permission and no report") << 0 << 0 << "-- -W";
        QTest::newRow("permission for an earlier report") << 7 << 6 << "-- -W";
        QTest::newRow("permission for an unknown report") << 7 << 8 << "-- -W";
        QTest::newRow("permission for the latest report") << 7 << 7 << "A- -W";
    }

    void committingAlone()
    {
        QFETCH(int, latest);
        QFETCH(int, permitted);
        QFETCH(QString, steps);
        QString found;
        for (const bool doCommitsWait : {true, false}) {
            for (const bool isNear : {false, true}) {
                const CommitWaitStep step = nextCommitWaitStep(
                    {doCommitsWait, isNear, quint64(latest), quint64(permitted)});
                found += QLatin1Char("-AW"[int(step)]);
            }
            found += u' ';
        }
        QCOMPARE(found.trimmed(), steps);
    }

    void walOfAReElectedMasterIsNoDivergence()
    {
        using Action = HistoryComparisonResult::ReplicaAction;
        HistoryComparisonInputs facts{.localHistory = WriteHistory::fromText(u"1@100"_s),
            .localEndLsn = 600,
            .masterHistory = WriteHistory::fromText(u"1@100,2@500,timeline-2"_s),
            .isStreaming = true,
            .isSourceUnchanged = true};
        QCOMPARE(compareWriteHistories(facts).action, Action::Wait);
        facts.evidence.replayed = {1, 600};
        QCOMPARE(compareWriteHistories(facts).action, Action::Rewind);
    }

    void onlyMembersThatHaveAllCommitsAreComplete()
    {
        const QString longName(70, u'a'); // The server truncates application_name.
        const QStringList members{u"b"_s, u"c"_s, longName};
        const queries::StreamingStatus standbys{
            500, {}, {{400, u"b"_s}, {399, u"c"_s}, {500, u"other"_s}, {500, longName.left(63)}}};
        const QStringList complete{longName, u"b"_s};
        QCOMPARE(summarizeReplicas(standbys, members, 400).caughtUpMachines, complete);
        QCOMPARE(
            summarizeReplicas(standbys, members, std::nullopt).caughtUpMachines, QStringList());
    }

    void aReplicaStallsOnlyWhileItIsBehindAndConfirmsNothing()
    {
        StalledReplicas stalled;
        Instant now{};
        const auto countsAfterTimeout = [&](quint64 primary, quint64 replica) {
            now += StalledReplicas::kTimeout;
            return !stalled.filter({primary, {}, {{replica, u"b"_s}}}, now)
                        .streamingReplicas.isEmpty();
        };
        QVERIFY(countsAfterTimeout(400, 400));
        QVERIFY(countsAfterTimeout(400, 400));
        QVERIFY(countsAfterTimeout(500, 400));
        QVERIFY(!countsAfterTimeout(600, 400));
        QVERIFY(countsAfterTimeout(700, 401));
    }

    void onlyMembersWithLittleLagAreNear()
    {
        const auto isNear = [](quint64 flushed, const QString &name) {
            const queries::StreamingStatus standbys{
                kNearlyCaughtUpLagBytesMax + 100, {}, {{flushed, name}}};
            return !summarizeReplicas(standbys, {u"b"_s}, std::nullopt)
                        .nearlyCaughtUpMachines.isEmpty();
        };
        QVERIFY(isNear(100, u"b"_s));
        QVERIFY(!isNear(99, u"b"_s));
        QVERIFY(!isNear(100, u"other"_s));
    }
};

QTEST_GUILESS_MAIN(TestReplicationDecisions)
#include "tst_replication_decisions.moc"
