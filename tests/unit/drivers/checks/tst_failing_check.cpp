// Does a service that fails only its check keep running (R4), and is a failed check repeated soon?

#include "drivers/check_only/check_thread.h"
#include "unit/drivers/exec_fixture.h"

#include <QDir>
#include <QTest>

#include <csignal>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestFailingCheck : public QObject
{
    Q_OBJECT

    /// Starts a proxy whose backend is down, and returns whether its check still runs after the
    /// timeout.
    static bool failsToStart(ExecFixture &f, RunOn runOn = RunOn::Master)
    {
        auto &proxy = f.addRun(u"proxy"_s, u"say pid proxy $$; say run; exec sleep 1000"_s,
            u"test -d $DIR/late && say checked; test -d $DIR/backend"_s);
        proxy.timeouts.start = 200ms;
        proxy.checkInterval = 1h;
        proxy.runOn = runOn;
        f.addRun(u"later"_s, u"say later; exec sleep 1000"_s).runOn = runOn;
        f.make();
        f.chain->cleanUp();
        if (!f.hears(u"right"_s))
            return false;
        f.chain->activate(ExecFixture::activation(1));
        return QTest::qWaitFor([&f] { return failureCount(f) == 1; }, 10'000)
            && QDir(f.folder.path()).mkdir(u"late"_s) && f.logs(u"checked"_s) && f.logs(u"run"_s);
    }
    static qsizetype failureCount(const ExecFixture &f)
    {
        return f.said.filter(u"failed: "_s).size();
    }

private Q_SLOTS:
    void aLatePassCompletesTheStart_data()
    {
        QTest::addColumn<bool>("isEverywhere");
        QTest::newRow("on the master") << false;
        QTest::newRow("on all machines") << true;
    }

    void aLatePassCompletesTheStart()
    {
        QFETCH(bool, isEverywhere);
        ExecFixture f;
        QVERIFY(failsToStart(f, isEverywhere ? RunOn::All : RunOn::Master));
        QVERIFY(f.isAlive(u"proxy"_s) && !f.chain->rows()[0].healthy);
        QVERIFY(!f.log().contains(u"later"_s));
        QVERIFY(QDir(f.folder.path()).mkdir(u"backend"_s));
        QVERIFY(f.hears(u"well proxy"_s) && f.logs(u"later"_s) && f.hears(u"started(1)"_s));
        QCOMPARE(f.log().count(u"run"_s), 1);
        QCOMPARE(failureCount(f), 1);
    }

    void aFenceStopsIt()
    {
        ExecFixture f;
        QVERIFY(failsToStart(f));
        QVERIFY(f.fences(4s));
        QVERIFY(!f.isAlive(u"proxy"_s) && f.chain->rows()[0].healthy);
        QVERIFY(!f.said.contains(u"started(1)"_s));
    }

    void itsEndIsNoticedAndARestartFollows()
    {
        ExecFixture f;
        QVERIFY(failsToStart(f) && f.isAlive(u"proxy"_s));
        QCOMPARE(::kill(f.pidOf(u"proxy"_s), SIGKILL), 0);
        QTRY_COMPARE(f.chain->rows()[0].state, u"failed"_s);
        f.chain->restart({u"proxy"_s}, u"test"_s);
        QTRY_COMPARE(failureCount(f), 2);
        QTRY_COMPARE(f.log().count(u"run"_s), 2);
        QVERIFY(!f.log().contains(u"later"_s));
    }

    void removingTheCheckCompletesTheStart()
    {
        ExecFixture f;
        QVERIFY(failsToStart(f));
        f.added.front().exec.check = {};
        f.chain->reconfigure(f.configs(), f.scope());
        f.chain->notePlanHeld(1000);
        QVERIFY(f.hears(u"well proxy"_s) && f.hears(u"started(1)"_s));
        QCOMPARE(f.log().count(u"run"_s), 1);
    }

    void aToleratedFailureIsRepeatedBeforeTheInterval()
    {
        ExecFixture f;
        auto &passesOnce = f.add(u"copies"_s, u"true"_s, u"true"_s, u"mkdir $DIR/ran"_s);
        passesOnce.retries = 2;
        RepeatedCheck check;
        std::vector<CheckState> runs;
        connect(&check, &RepeatedCheck::ran, &check,
            [&runs](const CheckRan &ran) { runs.push_back(ran.state); });
        check.begin(f.configs().front(), f.scope());
        // From the first failure on, only the shorter interval can produce a verdict in time.
        connect(&check, &RepeatedCheck::ran, &check, [&](const CheckRan &ran) {
            passesOnce.checkInterval = 1h;
            if (ran.state.failures == 1)
                check.findChild<Driver *>()->adjust(f.configs().front());
        });
        QTRY_VERIFY_WITH_TIMEOUT(runs.back().hasFailed(), 20'000);
        QVERIFY(runs.at(2).isPassing() && runs.at(2).failures == 1);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestFailingCheck)
#include "tst_failing_check.moc"
