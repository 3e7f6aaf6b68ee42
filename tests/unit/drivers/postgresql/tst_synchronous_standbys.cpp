// Does the primary tell its own change of synchronous_standby_names from a change by someone else?

#include "drivers/postgresql/primary/synchronous_standbys.h"

#include <QSignalSpy>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A session with a primary that has no replica. Each of PostgreSQL's processes reloads the
/// configuration at a time of its own, so each session has its own value of the setting.
struct BackendSession final : SqlSession
{
    void setPsqlCommand(const ChildSpec & /*spec*/) override { }
    void runQuery(const QString &sql, Duration /*timeout*/, RowsCallback then) override
    {
        Result<QStringList> rows = execute(sql);
        if (!failingWord.isEmpty() && sql.contains(failingWord)) {
            ++failureCount;
            rows = fail(ErrorCode::System, {}, u"PostgreSQL does not answer"_s);
        }
        QMetaObject::invokeMethod(
            this, [then = std::move(then), rows] { then(rows); }, Qt::QueuedConnection);
    }
    [[nodiscard]] bool isIdle() const override { return true; }
    void close(const QString & /*why*/) override { }

    QStringList execute(const QString &sql)
    {
        if (sql.startsWith(u"ALTER SYSTEM")) {
            writtenValues += sql.section(u'\'', 1, 1);
            return {};
        }
        if (sql == queries::streamingStatus().sql) {
            ++pollCount;
            return {u"100|"_s + loadedValue};
        }
        if (sql == queries::checkpointAndReadPosition().sql)
            return {u"100"_s};
        const auto match
            = queries::doSettingsMatch({{u"synchronous_standby_names"_s, loadedValue}});
        return {sql == match.sql ? u"t"_s : u"f"_s};
    }

    QString loadedValue;
    QStringList writtenValues;
    QString failingWord; ///< A query with this word takes effect, but its reply is an error.
    int failureCount = 0;
    int pollCount = 0;
};

struct Primary
{
    Primary()
    {
        QObject::connect(&standbys, &SynchronousStandbys::caughtUpReplicasReported, &standbys,
            [this](const CaughtUpReplicasReport &report) { lastReport = report; });
        standbys.setCommitRule(rule);
        standbys.recordAppliedNames(names);
        quickSession.loadedValue = slowSession.loadedValue = names;
        standbys.startForNewTenure();
    }

    void allowCommitsAlone()
    {
        Topology topology;
        topology.reportApprovedForCommitAlone = lastReport.sequenceNumber;
        standbys.setTopology(topology);
    }

    /// Waits until the primary has handled a poll that began after this call.
    [[nodiscard]] bool awaitPoll() const
    {
        return QTest::qWaitFor([this, before = quickSession.pollCount] {
            return quickSession.pollCount > before + 1;
        });
    }

    const CommitRule rule{{u"a"_s, u"b"_s, u"c"_s}, 1};
    const QString names = SynchronousStandbys::formatStandbyNames(rule);
    BackendSession quickSession;
    BackendSession slowSession;
    CaughtUpReplicasReport lastReport;
    SynchronousStandbys standbys{quickSession, slowSession, u"db"_s, nullptr};
    QSignalSpy restorations{&standbys, &SynchronousStandbys::standbyNamesSettingRestored};
};

} // namespace

class TestSynchronousStandbys : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void acceptsThatOneSessionReloadsFirst_data()
    {
        QTest::addColumn<bool>("isSlowSessionFirst");
        QTest::newRow("the quick session") << false;
        QTest::newRow("the slow session") << true;
    }

    void acceptsThatOneSessionReloadsFirst()
    {
        QFETCH(bool, isSlowSessionFirst);
        Primary primary;
        QTRY_VERIFY(primary.lastReport.enforcedCommitRule == primary.rule);
        primary.allowCommitsAlone();
        QTRY_VERIFY(primary.standbys.isCommittingAlone());
        (isSlowSessionFirst ? primary.slowSession : primary.quickSession).loadedValue.clear();
        QVERIFY(primary.awaitPoll());
        primary.quickSession.loadedValue = primary.slowSession.loadedValue = QString();
        QVERIFY(primary.awaitPoll());
        QCOMPARE(primary.restorations.size(), 0);
    }

    void reportsAServerThatIgnoresTheChange()
    {
        Primary primary;
        QTRY_VERIFY(primary.lastReport.enforcedCommitRule == primary.rule);
        primary.allowCommitsAlone();
        QTRY_VERIFY(!primary.restorations.isEmpty());
        QCOMPARE(primary.quickSession.writtenValues.constLast(), QString());
    }

    void doesNotTakeAFailedQueryForAChange()
    {
        Primary primary;
        QTRY_VERIFY(primary.lastReport.enforcedCommitRule == primary.rule);
        primary.allowCommitsAlone();
        QTRY_VERIFY(primary.standbys.isCommittingAlone());
        primary.quickSession.loadedValue = primary.slowSession.loadedValue = QString();
        primary.quickSession.failingWord = primary.slowSession.failingWord = u"current_setting"_s;
        // That many checks and polls outlast the time that a reload may take.
        QTRY_VERIFY_WITH_TIMEOUT(primary.quickSession.failureCount > 80, 60'000);
        primary.quickSession.failingWord = primary.slowSession.failingWord = QString();
        QVERIFY(primary.awaitPoll());
        QCOMPARE(primary.restorations.size(), 0);
    }

    void undoesAWriteThatHasTimedOut()
    {
        Primary primary;
        QTRY_VERIFY(primary.lastReport.enforcedCommitRule == primary.rule);
        primary.quickSession.failingWord = u"ALTER SYSTEM"_s;
        primary.allowCommitsAlone();
        QTRY_VERIFY(primary.quickSession.failureCount > 0);
        primary.standbys.setTopology({});
        QVERIFY(primary.awaitPoll());
        QVERIFY(!primary.standbys.isCommittingAlone());
        QCOMPARE(primary.quickSession.writtenValues.constLast(), primary.names);
        QTRY_VERIFY(primary.lastReport.enforcedCommitRule == primary.rule);
    }

    void restoresAndReportsAnOutsideChange()
    {
        Primary primary;
        QTRY_VERIFY(primary.lastReport.enforcedCommitRule == primary.rule);
        primary.quickSession.loadedValue = primary.slowSession.loadedValue = QString();
        QVERIFY(primary.awaitPoll());
        QVERIFY(!primary.restorations.isEmpty());
        QCOMPARE(primary.quickSession.writtenValues.value(0), primary.names);
        QTRY_VERIFY(!primary.lastReport.enforcedCommitRule.isSynchronous());

        // The alarm must last while the server keeps the wrong value.
        QTRY_VERIFY(primary.restorations.size() >= 2);
        primary.quickSession.loadedValue = primary.slowSession.loadedValue = primary.names;
        QTRY_VERIFY(primary.lastReport.enforcedCommitRule == primary.rule);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestSynchronousStandbys)
#include "tst_synchronous_standbys.moc"
