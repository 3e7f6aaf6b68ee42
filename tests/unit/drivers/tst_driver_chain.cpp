// Does the chain start in order, stop in reverse, follow the newest intent, and say "stopped" only
// when all is?

#include "drivers/chain/machine_drivers.h"
#include "recording_driver.h"
#include "support/due_work.h"
#include "support/heard.h"

#include <QSignalSpy>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

Activation activation(std::uint64_t token)
{
    return {Term{token}, u"n1"_s, u"n1"_s, u"test"_s, u"elected"_s, {}};
}

} // namespace

class TestDriverChain : public QObject
{
    Q_OBJECT

private:
    /// A chain of recording drivers a, b, c, and the journal of what they and it said.
    struct Chain
    {
        explicit Chain(int count = 3, const std::function<void(DriverConfig &)> &change = {},
            const QStringList &checked = {})
        {
            std::vector<std::unique_ptr<Driver>> drivers;
            for (int i = 0; i < count; ++i) {
                DriverConfig config;
                config.type = RecordingType::instance();
                config.name = QChar(u'a' + i);
                config.retries = 0;
                config.checkInterval = 1h;
                if (change)
                    change(config);
                auto driver = std::make_unique<RecordingDriver>(config, journal);
                driver->isChecked = checked.contains(config.name);
                at.push_back(driver.get());
                drivers.push_back(std::move(driver));
            }
            chain = std::make_unique<MachineDrivers>(std::move(drivers), clock);
            QObject::connect(chain.get(), &MachineDrivers::said, [this](const News &news) {
                if (const auto *up = newsOf<ServiceStarted>(news))
                    journal += u"started(%1)"_s.arg(up->token.value());
                else if (const auto *down = newsOf<ServiceEnded>(news))
                    journal += u"stopped(%1)"_s.arg(down->token.value());
                else if (const auto *stuck = newsOf<ServiceNotStopped>(news))
                    journal += u"stopFailed(%1)"_s.arg(stuck->token.value());
                else if (const auto *failed = newsOf<DriverFailed>(news))
                    journal += (failed->hadStarted ? u"unhealthy "_s : u"startFailed "_s)
                        + QString::fromStdString(failed->driver);
                else if (const auto *well = newsOf<DriverRecovered>(news))
                    journal += u"well "_s + QString::fromStdString(well->driver);
                else if (const auto *clean = newsOf<CleanUpEnded>(news))
                    journal += clean->isClean ? u"right"_s : u"not right"_s;
            });
            QObject::connect(
                chain.get(), &MachineDrivers::shutDown, [this] { journal += u"shutDown"_s; });
        }

        /// Waits for the line, then forgets all up to here and returns it.
        QStringList upTo(const QString &line)
        {
            if (!QTest::qWaitFor([&] { return journal.contains(line); }, 5000))
                journal += u"(never: %1)"_s.arg(line);
            return std::exchange(journal, {});
        }
        void start(std::uint64_t token = 1)
        {
            chain->activate(activation(token));
            upTo(u"started(%1)"_s.arg(token));
        }

        SystemClock clock;
        QStringList journal;
        std::vector<RecordingDriver *> at;
        std::unique_ptr<MachineDrivers> chain;
    };

    static QStringList lines(const char *text) { return QString::fromLatin1(text).split(u", "_s); }

private Q_SLOTS:
    void startsInOrderAndStopsInReverse()
    {
        Chain c;
        c.chain->activate(activation(7));
        QCOMPARE(c.upTo(u"started(7)"_s), lines("start a, start b, start c, started(7)"));
        QCOMPARE(c.at[0]->last.token, Term{7});
        c.chain->stop(Term{7}, u"switchover"_s);
        QCOMPARE(c.upTo(u"stopped(7)"_s), lines("stop c, stop b, stop a, stopped(7)"));
        QCOMPARE(c.at[0]->last.reason, u"switchover"_s);
    }

    void whatADriverSaysIsInTheLog()
    {
        Chain c;
        QTest::ignoreMessage(QtInfoMsg, "b: web.service was restarted by somebody else");
        Q_EMIT c.at[1]->output(u"web.service was restarted by somebody else"_s);
    }

    void withoutDriversAnswersAtOnce()
    {
        Chain c(0);
        c.chain->activate(activation(1));
        c.chain->stop(Term{1}, {});
        c.chain->cleanUp();
        QCOMPARE(c.journal, lines("started(1), stopped(1), right"));
    }

    void stopOfWhatDoesNotRunIsAnsweredAtOnce()
    {
        Chain c;
        c.chain->stop(Term{1}, {});
        c.chain->fence(Term{2}, {}, 100ms);
        QCOMPARE(c.journal, lines("stopped(1), stopped(2)"));
    }

    void stopOfAnEarlierActivationLeavesThePresentOneAlone()
    {
        Chain c;
        c.start(5);
        c.chain->stop(Term{4}, {});
        c.chain->fence(Term{3}, {}, 100ms);
        QCOMPARE(c.journal, lines("stopped(4), stopped(3)"));
    }

    void stopCutsAStartShort()
    {
        Chain c;
        c.at[1]->held = {u"start"_s};
        c.chain->activate(activation(1));
        QTRY_VERIFY(c.at[1]->isHeld());
        c.chain->stop(Term{1}, {});
        QCOMPARE(
            c.upTo(u"stopped(1)"_s), lines("start a, start b, cut b, stop b, stop a, stopped(1)"));
    }

    void startDuringAStopWaitsForItsEnd()
    {
        Chain c(2);
        c.start(1);
        c.at[1]->held = {u"stop"_s};
        c.chain->stop(Term{1}, {});
        c.chain->activate(activation(2));
        c.at[1]->held.clear();
        c.at[1]->release();
        QCOMPARE(c.upTo(u"started(2)"_s),
            lines("stop b, stop a, stopped(1), start a, start b, started(2)"));
    }

    void startThatWaitsIsForgottenByAnotherStop()
    {
        Chain c(2);
        c.start(1);
        c.at[1]->held = {u"stop"_s};
        c.chain->stop(Term{1}, {});
        c.chain->activate(activation(2));
        c.chain->stop(Term{2}, {});
        c.at[1]->held.clear();
        c.at[1]->release();
        QCOMPARE(c.upTo(u"stopped(2)"_s), lines("stop b, stop a, stopped(1), stopped(2)"));
        test::finishDueWork();
        QVERIFY(c.journal.isEmpty());
    }

    void newerActivationStopsTheOlderFirst()
    {
        Chain c(2);
        c.start(1);
        c.chain->activate(activation(2));
        QCOMPARE(c.upTo(u"started(2)"_s), lines("stop b, stop a, start a, start b, started(2)"));
    }

    void failedStartWaitsForWhatIsDecided()
    {
        Chain c;
        c.at[1]->failures[u"start"_s] = 2;
        c.chain->activate(activation(1));
        // It may have left something behind; what was started before it stays.
        QCOMPARE(c.upTo(u"stop b"_s), lines("start a, start b, startFailed b, stop b"));
        test::finishDueWork();
        QVERIFY(c.journal.isEmpty());
        c.chain->restart({u"b"_s}, {});
        QCOMPARE(c.upTo(u"stop b"_s), lines("start b, startFailed b, stop b"));
        c.chain->restart({u"b"_s}, {});
        QCOMPARE(c.upTo(u"started(1)"_s), lines("start b, well b, start c, started(1)"));
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("stop c, stop b, stop a, stopped(1)"));
    }

    void afterAFailedStartTheRestIsStoppedWhenAsked()
    {
        Chain c(2);
        c.at[1]->failures[u"start"_s] = -1;
        c.chain->activate(activation(1));
        c.upTo(u"stop b"_s);
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("well b, stop a, stopped(1)"));
    }

    void theServiceDoesNotWaitForWhatNothingRestsOn()
    {
        Chain c(3, [](DriverConfig &d) {
            if (d.name != u"b")
                d.onFailure = OnFailure::Ignore;
        });
        c.at[2]->held = {u"start"_s};
        c.chain->activate(activation(1));
        QCOMPARE(c.upTo(u"started(1)"_s), lines("start a, start b, start c, started(1)"));
        QVERIFY(c.at[2]->isHeld());
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("cut c, stop c, stop b, stop a, stopped(1)"));
    }

    void failedStartThatIsToBeIgnoredStopsNothing()
    {
        Chain c(2, [](DriverConfig &d) { d.onFailure = OnFailure::Ignore; });
        c.at[0]->failures[u"start"_s] = -1;
        c.chain->activate(activation(1));
        QCOMPARE(c.upTo(u"started(1)"_s), lines("start a, started(1)"));
        QCOMPARE(c.upTo(u"start b"_s), lines("startFailed a, start b"));
        QCOMPARE(c.chain->rows()[0].state, u"failed"_s);
        // Nothing rests on it, so it is restarted alone.
        c.chain->restart({u"a"_s}, {});
        QCOMPARE(c.upTo(u"startFailed a"_s), lines("stop a, start a, startFailed a"));
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("stop b, stop a, well a, stopped(1)"));
    }

    void failedStopIsForced()
    {
        Chain c(2);
        c.start();
        c.at[1]->failures[u"stop"_s] = 1;
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("stop b, fence b, stop a, stopped(1)"));
    }

    void stopThatFailsEvenByForceIsToldAndMayBeAskedAgain()
    {
        Chain c(2);
        c.start();
        c.at[1]->failures = {{u"stop"_s, 1}, {u"fence"_s, 1}};
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopFailed(1)"_s), lines("stop b, fence b, stop a, stopFailed(1)"));
        QCOMPARE(c.chain->rows()[1].state, u"failed"_s);
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("stop b, stopped(1)"));
    }

    void nothingStartsOverWhatCouldNotBeStopped()
    {
        Chain c(1);
        c.start(1);
        c.at[0]->failures = {{u"stop"_s, -1}, {u"fence"_s, -1}};
        c.chain->activate(activation(2));
        QCOMPARE(c.upTo(u"startFailed a"_s), lines("stop a, fence a, startFailed a"));
        c.at[0]->failures.clear();
        c.chain->restart({u"a"_s}, {});
        QCOMPARE(c.upTo(u"started(2)"_s), lines("stop a, start a, well a, started(2)"));
    }

    void fenceCutsAnOrdinaryStopShort()
    {
        Chain c(2);
        c.start();
        c.at[1]->held = {u"stop"_s};
        c.chain->stop(Term{1}, {});
        QTRY_VERIFY(c.at[1]->isHeld());
        c.chain->fence(Term{1}, u"lease"_s, 60s);
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("stop b, cut b, fence b, fence a, stopped(1)"));
    }

    void fenceCutsAStartShort()
    {
        Chain c(2);
        c.at[0]->held = {u"start"_s};
        c.chain->activate(activation(1));
        c.chain->fence(Term{1}, u"lease"_s, 60s);
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("start a, cut a, fence a, stopped(1)"));
    }

    void fenceTriesAgainWhatHasFailed()
    {
        Chain c(2);
        c.start();
        c.at[1]->failures[u"fence"_s] = 1;
        c.chain->fence(Term{1}, u"lease"_s, 60s);
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("fence b, fence a, fence b, stopped(1)"));
    }

    void fenceThatFailsToTheEndIsToldAndHasKilled()
    {
        Chain c(2);
        c.start();
        c.at[1]->failures[u"fence"_s] = -1;
        c.chain->fence(Term{1}, u"lease"_s, 200ms);
        const QStringList seen = c.upTo(u"stopFailed(1)"_s);
        QVERIFY2(seen.contains(u"kill b"_s), qPrintable(seen.join(u", "_s)));
        QVERIFY(!seen.contains(u"kill a"_s));
    }

    void aFenceThatSucceedsInTimeReportsNoFailure()
    {
        Chain c(1);
        c.start();
        QStringList events;
        connect(c.chain.get(), &MachineDrivers::said, this, [&events](const News &news) {
            if (const auto *event = newsOf<DriverEvent>(news))
                events += event->detail[u"why"_s].toString(u"stopped"_s);
        });
        c.at[0]->failures[u"fence"_s] = 1;
        c.chain->fence(Term{1}, u"lease"_s, 60s);
        c.upTo(u"stopped(1)"_s);
        c.chain->disconnect(this);
        QCOMPARE(events, lines("stopped"));
    }

    void fenceSharesItsTime()
    {
        Chain c(3);
        c.start();
        c.chain->fence(Term{1}, u"lease"_s, 60s);
        c.upTo(u"stopped(1)"_s);
        // A quarter is 15 s: a third of it for the first, and what is left for those after it.
        QVERIFY(c.at[2]->fencedWithin <= 5s);
        QVERIFY(c.at[0]->fencedWithin > 5s);
        QVERIFY(c.at[0]->fencedWithin <= 15s);
    }

    void endOfWhatRunsIsUnhealthy()
    {
        Chain c(2);
        c.start();
        c.at[0]->endByItself(u"exited with code 3"_s);
        QCOMPARE(c.journal, lines("unhealthy a"));
        QCOMPARE(c.chain->rows()[0].detail, u"exited with code 3"_s);
        QVERIFY(!c.chain->rows()[0].healthy);
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("unhealthy a, stop b, stop a, well a, stopped(1)"));
    }

    void restartLeavesAloneWhatDoesNotRestOnIt()
    {
        Chain c(3, {}, {u"a"_s});
        c.start();
        c.at[1]->endByItself(u"exited with code 3"_s);
        c.chain->restart({u"b"_s}, {});
        QCOMPARE(
            c.upTo(u"start c"_s), lines("unhealthy b, stop c, stop b, start b, well b, start c"));
        // Its checks go on.
        c.chain->reassert();
        QCOMPARE(c.upTo(u"check a"_s), lines("check a"));
        c.chain->activate(activation(1));
        QCOMPARE(c.upTo(u"started(1)"_s), lines("started(1)"));
    }

    void anAddressStaysWhileTheServiceBehindItIsRestarted()
    {
        Chain c(3);
        c.at[1]->isResting = false;
        c.start();
        c.at[0]->endByItself(u"exited with code 3"_s);
        c.chain->restart({u"a"_s}, {});
        QCOMPARE(
            c.upTo(u"start c"_s), lines("unhealthy a, stop c, stop a, start a, well a, start c"));
        c.at[1]->endByItself(u"taken away"_s);
        c.chain->restart({u"b"_s}, {});
        QVERIFY(c.upTo(u"start b"_s).contains(u"stop c"_s));
        c.chain->stop(Term{1}, {});
        QVERIFY(c.upTo(u"stopped(1)"_s).contains(u"stop b"_s));
    }

    void anIgnoredDriverThatCannotBeStoppedHoldsUpNobody()
    {
        Chain c(2, [](DriverConfig &d) {
            if (d.name == u"a")
                d.onFailure = OnFailure::Ignore;
        });
        c.at[0]->failures = {{u"start"_s, -1}, {u"stop"_s, -1}, {u"fence"_s, -1}};
        c.at[1]->held = {u"start"_s};
        c.chain->activate(activation(1));
        QTRY_VERIFY(c.at[1]->isHeld());
        c.chain->restart({u"a"_s}, {});
        c.at[1]->held.clear();
        c.at[1]->release();
        QVERIFY(c.upTo(u"started(1)"_s).contains(u"started(1)"_s));
    }

    void anIgnoredDriverThatHangsInItsStartHoldsUpNobody()
    {
        Chain c(2, [](DriverConfig &d) {
            if (d.name == u"a")
                d.onFailure = OnFailure::Ignore;
        });
        c.start();
        c.at[0]->endByItself(u"exited with code 3"_s);
        c.at[0]->held = {u"start"_s};
        c.chain->restart({u"a"_s}, {});
        QTRY_VERIFY(c.at[0]->isHeld());
        c.at[1]->endByItself(u"exited with code 3"_s);
        c.journal.clear();
        c.chain->restart({u"b"_s}, {});
        QCOMPARE(c.upTo(u"start a"_s), lines("cut a, stop b, stop a, start b, well b, start a"));
    }

    void whatRecoversByItselfIsCheckedToo()
    {
        Chain c(1, [](DriverConfig &d) { d.checkInterval = 1ms; }, {u"a"_s});
        test::Heard<ServiceChecked> checked(c.chain.get());
        c.start();
        QTRY_VERIFY(!checked.isEmpty());
        c.at[0]->failures[u"check"_s] = 1;
        c.upTo(u"unhealthy a"_s);
        const qsizetype before = checked.size();
        c.upTo(u"well a"_s);
        QTRY_VERIFY(checked.size() > before);
    }

    void stopDuringARestartStopsAll()
    {
        Chain c(3);
        c.start();
        c.at[2]->held = {u"stop"_s};
        c.at[1]->endByItself(u"exited with code 3"_s);
        c.chain->restart({u"b"_s}, {});
        QTRY_VERIFY(c.at[2]->isHeld());
        // One that is spared dies meanwhile, and that is news too.
        c.at[0]->endByItself(u"exited with code 4"_s);
        c.chain->stop(Term{1}, {});
        c.at[2]->held.clear();
        c.at[2]->release();
        QCOMPARE(c.upTo(u"stopped(1)"_s),
            lines("unhealthy b, stop c, unhealthy a, stop b, well b, stop a, well a, stopped(1)"));
    }

    void fenceDuringARestartFencesAll()
    {
        Chain c(2);
        c.start();
        c.at[1]->held = {u"stop"_s};
        c.at[1]->endByItself(u"exited with code 3"_s);
        c.chain->restart({u"b"_s}, {});
        QTRY_VERIFY(c.at[1]->isHeld());
        c.chain->fence(Term{1}, u"lease"_s, 60s);
        QCOMPARE(c.upTo(u"stopped(1)"_s),
            lines("unhealthy b, stop b, cut b, fence b, well b, fence a, stopped(1)"));
    }

    void saysWhenAllChecksHavePassed()
    {
        Chain c(2, [](DriverConfig &d) { d.checkInterval = 1ms; }, {u"b"_s});
        test::Heard<ServiceChecked> checked(c.chain.get());
        c.at[1]->held = {u"check"_s};
        c.start();
        QTRY_VERIFY(c.at[1]->isHeld());
        QCOMPARE(checked.size(), 0);
        c.at[1]->held.clear();
        c.at[1]->release();
        QTRY_COMPARE(checked.size(), 1);
    }

    void unhealthyOnceUntilHealthy()
    {
        Chain c(1, [](DriverConfig &d) { d.checkInterval = 1ms; }, {u"a"_s});
        c.at[0]->failures[u"check"_s] = 3;
        c.start();
        QStringList seen = c.upTo(u"well a"_s);
        seen.removeAll(u"check a"_s);
        QCOMPARE(seen, lines("startFailed a, well a"));
    }

    /// To have started is not to work, where a check can tell.
    void afterARestartItsCheckSaysWhetherItWorks()
    {
        Chain c(1, [](DriverConfig &d) { d.checkInterval = 1ms; }, {u"a"_s});
        c.start();
        c.upTo(u"check a"_s);
        c.at[0]->failures[u"check"_s] = -1;
        c.upTo(u"unhealthy a"_s);
        c.chain->restart({u"a"_s}, {});
        QStringList seen = c.upTo(u"startFailed a"_s);
        seen.removeAll(u"check a"_s);
        seen.removeAll(u"cut a"_s);
        QCOMPARE(seen, lines("stop a, start a, startFailed a"));
        c.chain->restart({u"a"_s}, {});
        c.at[0]->failures[u"check"_s] = 0;
        QVERIFY(c.upTo(u"well a"_s).contains(u"check a"_s));
    }

    void whatSomebodyStartsByHandIsUpAgain()
    {
        Chain c(2);
        c.start();
        c.chain->tell(Pause{true});
        QVERIFY(c.at[0]->isPaused());
        c.at[0]->endByItself(u"stopped by systemctl"_s);
        c.at[0]->comeBack();
        QCOMPARE(c.journal, lines("unhealthy a, well a"));
        QCOMPARE(c.chain->rows()[0].state, u"started"_s);
        const int before = c.at[1]->reassertions;
        c.chain->tell(Pause{false});
        QVERIFY(!c.at[0]->isPaused());
        QCOMPARE(c.at[1]->reassertions, before + 1);
    }

    void reassertChecksNow()
    {
        Chain c(2, {}, {u"b"_s});
        c.start();
        c.chain->reassert();
        QCOMPARE(c.upTo(u"check b"_s), lines("check b"));
    }

    /// A moved address is announced once more when there is somebody to answer.
    void allAreToldOnceWhenEverythingWorks()
    {
        Chain c(2, {}, {u"b"_s});
        for (int token = 1; token <= 2; ++token) {
            c.start(std::uint64_t(token));
            QCOMPARE(c.at[0]->reassertions, token - 1);
            QTRY_COMPARE(c.at[0]->reassertions, token);
            c.chain->reassert();
            c.upTo(u"check b"_s);
            c.at[0]->reassertions = token;
        }
    }

    void checkIsCutShortByAStop()
    {
        Chain c(1, {}, {u"a"_s});
        c.start();
        c.at[0]->held = {u"check"_s};
        c.chain->reassert();
        QTRY_VERIFY(c.at[0]->isHeld());
        c.chain->stop(Term{1}, {});
        QCOMPARE(c.upTo(u"stopped(1)"_s), lines("check a, cut a, stop a, stopped(1)"));
    }

    void cleanUpStopsEverythingTheFirstTime()
    {
        Chain c(2, {}, {u"a"_s});
        c.chain->cleanUp();
        QCOMPARE(c.upTo(u"right"_s), lines("stop b, sweep b, stop a, sweep a, right"));
        // Now it is known: only what its check finds running would be stopped.
        c.at[0]->failures[u"check"_s] = -1;
        c.chain->cleanUp();
        QCOMPARE(c.upTo(u"right"_s), lines("sweep b, check a, sweep a, right"));
    }

    void cleanUpStopsWhatItsCheckFindsRunning()
    {
        Chain c(1, {}, {u"a"_s});
        c.chain->cleanUp();
        c.upTo(u"right"_s);
        c.chain->cleanUp();
        QCOMPARE(c.upTo(u"right"_s), lines("check a, stop a, sweep a, right"));
    }

    void cleanUpOverlooksAStopThatFailsWithNothingLeft()
    {
        Chain c(2, {}, {u"a"_s});
        for (RecordingDriver *driver : c.at)
            driver->failures = {{u"stop"_s, -1}, {u"fence"_s, -1}, {u"check"_s, -1}};
        c.chain->cleanUp();
        QCOMPARE(c.upTo(u"right"_s),
            lines("stop b, fence b, sweep b, stop a, fence a, check a, sweep a, right"));
    }

    void aStopThatIsKnownNotToWorkIsToldUntilItDoes()
    {
        Chain c(2);
        const test::Heard<CleanUpEnded> told(c.chain.get());
        c.at[0]->failures = {{u"stop"_s, -1}, {u"fence"_s, -1}};
        c.chain->cleanUp();
        c.upTo(u"right"_s);
        QVERIFY2(told[0].why.starts_with("a: "), told[0].why.c_str());
        // The master is not stopped to find out.
        c.chain->activate(activation(1));
        c.upTo(u"started(1)"_s);
        c.chain->cleanUp();
        c.upTo(u"right"_s);
        QVERIFY(told[1].why.starts_with("a: "));
        c.at[0]->failures.clear();
        c.chain->stop(Term{1}, u"test"_s);
        c.upTo(u"stopped(1)"_s);
        c.chain->cleanUp();
        c.upTo(u"right"_s);
        QCOMPARE(told[2].why, std::string());
    }

    void cleanUpFailsWhereTheServiceGoesOn()
    {
        Chain c(2, {}, {u"a"_s});
        c.at[0]->failures = {{u"stop"_s, -1}, {u"fence"_s, -1}};
        c.at[1]->failures = {{u"sweep"_s, -1}};
        c.chain->cleanUp();
        QCOMPARE(
            c.upTo(u"not right"_s), lines("stop b, sweep b, stop a, fence a, check a, not right"));
    }

    void cleanUpLeavesAnActivationAlone()
    {
        Chain c(1);
        c.start();
        c.chain->cleanUp();
        QCOMPARE(c.journal, lines("right"));
    }

    void startDuringCleanUpWaits()
    {
        Chain c(1);
        c.at[0]->held = {u"stop"_s};
        c.chain->cleanUp();
        c.chain->activate(activation(1));
        c.at[0]->release();
        QCOMPARE(c.upTo(u"started(1)"_s), lines("stop a, sweep a, right, start a, started(1)"));
    }

    void shutdownStopsAndTakesNoMoreOrders()
    {
        Chain c(2);
        c.start();
        c.chain->shutdown();
        c.chain->activate(activation(2));
        QCOMPARE(c.upTo(u"shutDown"_s), lines("stop b, stop a, shutDown"));
        c.chain->activate(activation(3));
        test::finishDueWork();
        QVERIFY(c.journal.isEmpty());
    }

    void shutdownGivesUpPuttingRight()
    {
        Chain c(1);
        c.at[0]->held = {u"stop"_s};
        c.chain->cleanUp();
        c.chain->shutdown();
        QCOMPARE(c.journal, lines("stop a, cut a, shutDown"));
    }

    void eventsAndStatesAreTold()
    {
        Chain c(1);
        test::Heard<DriverEvent> events(c.chain.get());
        test::Heard<Rows> states(c.chain.get());
        c.start();
        QTRY_VERIFY(!states.isEmpty());
        QCOMPARE(states.last().rows,
            (std::vector<control::DriverRow>{{u"a"_s, u"recording"_s, u"started"_s, true, {}}}));
        QCOMPARE(events.size(), 1);
        QCOMPARE(events[0].name, u"driver-started"_s);
        QCOMPARE(events[0].detail[u"driver"_s].toString(), u"a"_s);
        c.chain->stop(Term{1}, {});
        QTRY_COMPARE(events.size(), 2);
        QCOMPARE(events[1].name, u"driver-stopped"_s);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestDriverChain)
#include "tst_driver_chain.moc"
