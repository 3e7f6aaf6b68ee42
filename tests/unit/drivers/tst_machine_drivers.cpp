// Does each driver run where the file says, wait for what it needs, and go on through a reload that
// does not concern it?

#include "drivers/chain/driver_changes.h"
#include "drivers/chain/machine_drivers.h"
#include "exec_fixture.h"
#include "support/due_work.h"
#include "support/heard.h"

#include <QFile>
#include <QRegularExpression>
#include <QSignalSpy>

#include <csignal>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestMachineDrivers : public QObject
{
    Q_OBJECT

private:
    using Kind = DriverChange::Kind;

    struct SkippingClock : Clock
    {
        [[nodiscard]] Instant now() const override { return clusterNow() + skipped; }
        Duration skipped{};
    };

    /// Real processes, and a guard that holds every plan unless it is told to wait.
    struct Machine
    {
        ExecFixture f;
        SkippingClock clock;
        std::unique_ptr<MachineDrivers> drivers;
        bool isGuardQuick = true;
        QList<quint64> asked;

        /// A process that goes on, and says so.
        ExecFixture::Added &add(const QString &name, RunOn runOn = RunOn::Master)
        {
            ExecFixture::Added &added
                = f.add(name, u"say %1 up; sleep 1000 & :"_s.arg(name), u"say %1 down"_s.arg(name));
            added.runOn = runOn;
            return added;
        }
        void make()
        {
            drivers = std::make_unique<MachineDrivers>(makeDrivers(f.configs(), f.scope()), clock);
            connect(drivers.get(), &MachineDrivers::fencePlanChanged, drivers.get(),
                [this](Term, const guard::FencePlan &, quint64 number) {
                    asked += number;
                    if (isGuardQuick)
                        drivers->notePlanHeld(number);
                });
            test::Heard<CleanUpEnded> right(drivers.get());
            drivers->cleanUp();
            QTRY_VERIFY(!right.isEmpty());
        }
        void activate(std::uint64_t token)
        {
            test::Heard<ServiceStarted> started(drivers.get());
            drivers->activate(ExecFixture::activation(token));
            QTRY_VERIFY(!started.isEmpty());
        }
        void stop(std::uint64_t token)
        {
            test::Heard<ServiceEnded> stopped(drivers.get());
            drivers->stop(Term{token}, u"enough"_s);
            QTRY_VERIFY(!stopped.isEmpty());
        }
        void shutdown()
        {
            QSignalSpy ended(drivers.get(), &MachineDrivers::shutDown);
            drivers->shutdown();
            QTRY_VERIFY(!ended.isEmpty());
        }
        void reload() { drivers->reconfigure(f.configs(), f.scope()); }
        QStringList said()
        {
            const QStringList all = f.log();
            const QStringList fresh = all.mid(m_read);
            m_read = all.size();
            return fresh;
        }
        QString phaseOf(const QString &name) const
        {
            for (const control::DriverRow &state : drivers->rows()) {
                if (state.name == name)
                    return state.state;
            }
            return {};
        }
        bool isHeldBack(const QString &name) const
        {
            return std::ranges::any_of(drivers->rows(), [&name](const control::DriverRow &row) {
                return row.name == name && row.alarms.contains(u"stop-broken"_s);
            });
        }

    private:
        qsizetype m_read = 0;
    };

private Q_SLOTS:
    void eachRunsWhereItIsToRun()
    {
        Machine m;
        m.add(u"web"_s, RunOn::All);
        m.add(u"replica"_s, RunOn::Others);
        m.add(u"primary"_s);
        m.make();
        QTRY_COMPARE(m.phaseOf(u"replica"_s), u"started"_s);
        QTRY_COMPARE(m.phaseOf(u"web"_s), u"started"_s);
        QCOMPARE(m.phaseOf(u"primary"_s), u"stopped"_s);
        (void)m.said();

        m.activate(7);
        QCOMPARE(m.said(), (QStringList{u"replica down"_s, u"primary up"_s}));
        QCOMPARE(m.phaseOf(u"web"_s), u"started"_s);
        m.stop(7);
        QTRY_COMPARE(m.phaseOf(u"replica"_s), u"started"_s);
        QCOMPARE(m.said(), (QStringList{u"primary down"_s, u"replica up"_s}));

        // Whoever loses the role before the replica has stopped does not start anything.
        m.drivers->activate(ExecFixture::activation(8));
        m.stop(8);
        QTRY_COMPARE(m.phaseOf(u"replica"_s), u"started"_s);
        QVERIFY(!m.said().contains(u"primary up"_s));
        m.shutdown();
        QVERIFY(m.said().contains(u"web down"_s));
    }

    /// The role would move for what works again.
    void whatRunsEverywhereIsCheckedWithTheRest()
    {
        Machine m;
        m.f.addRun(u"web"_s, u"say pid web $$; exec sleep 1000"_s).runOn = RunOn::All;
        m.add(u"address"_s);
        m.make();
        test::Heard<ServiceChecked> checked(m.drivers.get());
        m.activate(3);
        QTRY_VERIFY(!checked.isEmpty());

        test::Heard<DriverFailed> unhealthy(m.drivers.get());
        QCOMPARE(::kill(m.f.pidOf(u"web"_s), SIGKILL), 0);
        QTRY_COMPARE(unhealthy.size(), 1);
        checked.clear();
        m.drivers->reassert();
        test::finishDueWork();
        QVERIFY(checked.isEmpty());
        m.drivers->restart({u"web"_s}, u"restarted after a failure"_s);
        QTRY_VERIFY(!checked.isEmpty());
        m.shutdown();
    }

    /// It was told as failed for the sake of the role alone.
    void whatStoodInTheWayOfTheRoleIsWellOnceItHasStopped()
    {
        Machine m;
        m.f.add(u"replica"_s, u"sleep 1000 & :"_s, u"[ -e $DIR/free ]"_s).runOn = RunOn::Others;
        m.add(u"primary"_s);
        m.make();
        QTRY_COMPARE(m.phaseOf(u"replica"_s), u"started"_s);
        test::Heard<DriverFailed> failed(m.drivers.get());
        test::Heard<DriverRecovered> recovered(m.drivers.get());
        test::Heard<ServiceStarted> started(m.drivers.get());
        m.drivers->activate(ExecFixture::activation(1));
        QTRY_COMPARE(failed.size(), 1);
        QCOMPARE(failed[0].driver, "replica");
        QVERIFY(recovered.isEmpty());

        QFile free(m.f.folder.filePath(u"free"_s));
        QVERIFY(free.open(QIODevice::WriteOnly));
        m.drivers->restart({u"replica"_s}, u"restarted after a failure"_s);
        QTRY_COMPARE(started.size(), 1);
        QCOMPARE(recovered.size(), 1);
        QCOMPARE(recovered[0].driver, "replica");
        m.shutdown();
    }

    /// G1: the plan that the guard got for the start does not know the new driver.
    void aReloadJustBeforeTheStartNeedsAnotherPlan()
    {
        Machine m;
        m.add(u"old"_s);
        m.make();
        QVERIFY(m.drivers->fencePlan(ExecFixture::activation(1)));
        m.isGuardQuick = false;
        m.add(u"new"_s);
        m.reload();
        QTRY_VERIFY(m.f.log().contains(u"new down"_s));
        test::Heard<ServiceStarted> started(m.drivers.get());
        m.drivers->activate(ExecFixture::activation(1));
        QCOMPARE(m.asked.size(), 1);
        test::finishDueWork();
        QCOMPARE(m.phaseOf(u"old"_s), u"stopped"_s);
        m.isGuardQuick = true;
        m.drivers->notePlanHeld(m.asked.constLast());
        QTRY_COMPARE(started.size(), 1);
        m.shutdown();
    }

    /// G1: the guard has confirmed the plan of the first reload only.
    void aSecondReloadWaitsForItsOwnPlan()
    {
        Machine m;
        m.add(u"old"_s);
        m.make();
        m.activate(1);
        m.add(u"first"_s);
        m.reload();
        m.isGuardQuick = false;
        m.add(u"second"_s);
        m.reload();
        test::finishDueWork();
        QCOMPARE(m.phaseOf(u"second"_s), QString());
        m.isGuardQuick = true;
        m.drivers->notePlanHeld(m.asked.constLast());
        QTRY_COMPARE(m.phaseOf(u"second"_s), u"started"_s);
        m.shutdown();
    }

    void aReloadTouchesOnlyWhatHasChanged()
    {
        Machine m;
        m.add(u"db"_s);
        m.add(u"web"_s);
        m.add(u"old"_s);
        m.make();
        m.activate(1);
        (void)m.said();

        std::vector<ExecFixture::Added> &file = m.f.added;
        const std::vector<DriverConfig> before = m.f.configs();
        file[0].checkInterval = 3s; // db
        file[0].timeouts.stop = 7s;
        file[1].exec.env.emplace_back(u"PORT"_s, u"8080"_s); // web
        file.erase(file.begin() + 2); // old
        m.add(u"new"_s);
        std::swap(file[1], file[2]); // db, new, web
        QCOMPARE(driverChanges(before, m.f.configs()),
            (QList<DriverChange>{{u"db"_s, Kind::Adjusted}, {u"new"_s, Kind::Added},
                {u"web"_s, Kind::Restarted}, {u"old"_s, Kind::Removed}}));
        m.reload();
        QStringList said;
        QTRY_VERIFY((said += m.said()).contains(u"web up"_s));
        QTRY_COMPARE(m.phaseOf(u"web"_s), u"started"_s);
        QVERIFY2(!said.join(u' ').contains(u"db"), qPrintable(said.join(u", "_s)));
        // In its place of the chain; and a new one may have run before.
        QVERIFY(said.indexOf(u"old down"_s) >= 0 && said.indexOf(u"web down"_s) >= 0);
        QCOMPARE(said.count(u"web down"_s), 1);
        QVERIFY(said.indexOf(u"new down"_s) < said.indexOf(u"new up"_s));
        QVERIFY(said.indexOf(u"new up"_s) < said.indexOf(u"web up"_s));
        QCOMPARE(m.drivers->rows().size(), 3);
        m.stop(1);
        QCOMPARE(m.said(), (QStringList{u"web down"_s, u"new down"_s, u"db down"_s}));
        m.shutdown();
    }

    /// While it starts, as after a switchover. The role would move for the sake of what is gone.
    void whatAReloadTakesAwayFailsForNobody()
    {
        Machine m;
        m.add(u"web"_s);
        m.f.add(u"old"_s, u"say old begins; while [ ! -e $DIR/let ]; do sleep 0.01; done; false"_s,
            u"say old down"_s);
        m.make();
        test::Heard<DriverFailed> failed(m.drivers.get());
        test::Heard<ServiceStarted> started(m.drivers.get());
        m.drivers->activate(ExecFixture::activation(1));
        QTRY_VERIFY(m.f.log().contains(u"old begins"_s));
        m.f.added.pop_back();
        m.reload();
        QFile let(m.f.folder.filePath(u"let"_s));
        QVERIFY(let.open(QIODevice::WriteOnly));
        QTRY_COMPARE(started.size(), 1);
        QTRY_COMPARE(m.drivers->rows().size(), 1);
        QCOMPARE(failed.size(), 0);
        m.shutdown();
    }

    /// Stopped by the old chain before the new one has it, and never up twice.
    void aReloadMovesADriver()
    {
        Machine m;
        m.add(u"web"_s);
        m.add(u"db"_s);
        m.make();
        m.activate(1);
        (void)m.said();
        const auto moveWebTo = [&m](RunOn runOn) {
            const std::vector<DriverConfig> before = m.f.configs();
            m.f.added[0].runOn = runOn;
            QCOMPARE(driverChanges(before, m.f.configs()),
                (QList<DriverChange>{{u"web"_s, Kind::Moved}}));
            m.reload();
        };
        const auto awaitSaid = [&m](const QString &last) {
            QStringList said;
            (void)QTest::qWaitFor([&] { return (said += m.said()).contains(last); }, 10000);
            return said;
        };
        // Nobody knows whether a new one runs already, so it is stopped a second time.
        const QString restarted = u"web down, web down, web up"_s;
        moveWebTo(RunOn::All);
        QCOMPARE(awaitSaid(u"web up"_s).join(u", "_s), restarted);
        m.stop(1);
        QCOMPARE(m.said(), (QStringList{u"db down"_s}));
        m.activate(2);
        QCOMPARE(m.said(), (QStringList{u"db up"_s}));
        moveWebTo(RunOn::Master);
        QCOMPARE(awaitSaid(u"web up"_s).join(u", "_s), restarted);

        moveWebTo(RunOn::Others);
        QTRY_COMPARE(m.phaseOf(u"web"_s), u"stopped"_s);
        QTRY_COMPARE(m.drivers->rows().size(), 2);
        m.activate(3);
        QVERIFY(!m.said().contains(u"web up"_s));
        m.stop(3);
        QVERIFY(awaitSaid(u"web up"_s).contains(u"db down"_s));
        moveWebTo(RunOn::Master);
        QCOMPARE(awaitSaid(u"web down"_s).value(0), u"web down"_s);
        QTRY_COMPARE(m.phaseOf(u"web"_s), u"stopped"_s);
        m.activate(4);
        QTRY_COMPARE(m.phaseOf(u"web"_s), u"started"_s);
        m.shutdown();
    }

    void aReloadMendsWhatDidNotStart()
    {
        Machine m;
        m.add(u"web"_s).exec.start.argv = {u"/bin/false"_s};
        m.make();
        test::Heard<DriverFailed> failed(m.drivers.get());
        m.drivers->activate(ExecFixture::activation(1));
        QTRY_VERIFY(!failed.isEmpty());
        test::Heard<ServiceStarted> started(m.drivers.get());
        test::Heard<DriverRecovered> well(m.drivers.get());
        m.f.added[0].exec.start.argv = {u"/bin/true"_s};
        m.reload();
        QTRY_VERIFY(!started.isEmpty());
        QCOMPARE(well.size(), 1);
        m.shutdown();
    }

    /// G1: the guard knows how to stop it before it starts.
    void whatIsNewWaitsForTheGuard()
    {
        Machine m;
        m.add(u"db"_s);
        m.make();
        m.activate(1);
        m.isGuardQuick = false;
        m.asked.clear();
        m.add(u"web"_s);
        m.reload();
        QCOMPARE(m.asked.size(), 1);
        m.drivers->reassert();
        test::finishDueWork();
        QCOMPARE(m.drivers->rows().size(), 1);
        m.isGuardQuick = true;
        m.drivers->notePlanHeld(m.asked.takeFirst());
        QTRY_COMPARE(m.phaseOf(u"web"_s), u"started"_s);
        m.shutdown();
    }

    /// Whoever adds a driver for what runs already sees it stopped first, also when the role goes
    /// meanwhile.
    void theRoleWaitsForTheStopOfWhatIsNew()
    {
        Machine m;
        m.make();
        m.activate(1);
        m.f.add(u"web"_s, u"true"_s,
            u"say stopping; while [ ! -e $DIR/go ]; do sleep 0.01; done; say down"_s);
        m.reload();
        QVERIFY(m.f.logs(u"stopping"_s));
        test::Heard<ServiceEnded> stopped(m.drivers.get());
        m.drivers->stop(Term{1}, u"enough"_s);
        test::finishDueWork();
        QVERIFY(stopped.isEmpty());
        QFile go(m.f.folder.filePath(u"go"_s));
        QVERIFY(go.open(QIODevice::WriteOnly));
        QTRY_VERIFY(!stopped.isEmpty());
        QVERIFY(m.said().contains(u"down"_s));
        m.shutdown();
    }

    /// R16
    void aNewDriverWhoseStopFailsIsHeldBack()
    {
        Machine m;
        m.add(u"web"_s);
        m.make();
        m.activate(1);
        test::Heard<DriverFailed> failed(m.drivers.get());
        const auto steps
            = [&m] { return m.drivers->fencePlan(ExecFixture::activation(1))->steps().size(); };
        m.f.add(u"hook"_s, u"say hook up"_s, u"[ -e $DIR/repaired ]"_s);
        m.add(u"later"_s);
        m.reload();
        QTRY_VERIFY(m.isHeldBack(u"hook"_s));
        m.stop(1);
        m.activate(2);
        QCOMPARE(m.phaseOf(u"web"_s), u"started"_s);
        QVERIFY(m.said().filter(QRegularExpression(u"(hook|later) up"_s)).isEmpty());
        const auto stepsWithoutIt = steps();

        // G1: it starts only once the guard knows it again.
        QVERIFY(QFile(m.f.folder.filePath(u"repaired"_s)).open(QIODevice::WriteOnly));
        m.isGuardQuick = false;
        m.reload();
        test::finishDueWork();
        QVERIFY(m.isHeldBack(u"hook"_s) && steps() > stepsWithoutIt);
        m.isGuardQuick = true;
        m.drivers->notePlanHeld(m.asked.last());
        QTRY_COMPARE(m.phaseOf(u"later"_s), u"started"_s);
        QCOMPARE(m.said(), (QStringList{u"hook up"_s, u"later up"_s}));
        QVERIFY(!m.isHeldBack(u"hook"_s) && failed.isEmpty());

        // From its start on, its failed stop blocks like any other.
        QVERIFY(QFile::remove(m.f.folder.filePath(u"repaired"_s)));
        test::Heard<ServiceNotStopped> blocked(m.drivers.get());
        m.drivers->stop(Term{2}, u"enough"_s);
        QTRY_VERIFY(!blocked.isEmpty());
    }

    void aHangingRetestDelaysNoTakeover()
    {
        Machine m;
        m.add(u"web"_s);
        m.make();
        m.f.add(u"hook"_s, u"say hook up"_s,
               u"[ -e $DIR/hang ] && say hanging && sleep 1000; false"_s)
            .timeouts.stop
            = 1000s;
        m.reload();
        QTRY_VERIFY(m.isHeldBack(u"hook"_s));
        QVERIFY(QFile(m.f.folder.filePath(u"hang"_s)).open(QIODevice::WriteOnly));
        m.reload();
        QVERIFY(m.f.logs(u"hanging"_s));
        const std::size_t stepsWithIt
            = m.drivers->fencePlan(ExecFixture::activation(1))->steps().size();
        std::optional<guard::FencePlan> plan;
        connect(m.drivers.get(), &MachineDrivers::fencePlanChanged, m.drivers.get(),
            [&plan](Term, const guard::FencePlan &told) { plan = told; });
        m.activate(1);
        QVERIFY(plan && plan->steps().size() < stepsWithIt);
        QVERIFY(m.drivers->rows().back().alarms.at(u"stop-broken"_s).fact.contains(u"exited"));
        m.stop(1);
        QVERIFY(!m.said().contains(u"hook up"_s));
        m.shutdown();
    }

    void aDriverThatRunsElsewhereIsNotHeldBack()
    {
        Machine m;
        m.make();
        m.f.add(u"web"_s, u"touch $DIR/pid"_s, u"rm $DIR/pid"_s);
        m.reload();
        QTRY_VERIFY(m.isHeldBack(u"web"_s));
        test::Heard<CleanUpEnded> cleaned(m.drivers.get());
        m.drivers->tell(ReleaseDriver{u"web"_s});
        QTRY_VERIFY(!cleaned.isEmpty());
        m.activate(1);
        QCOMPARE(m.phaseOf(u"web"_s), u"started"_s);
        m.shutdown();
    }

    void aReleasedDriverIsNeededDuringItsRetest()
    {
        election::Probation probation(false, false);
        probation.holdBack();
        probation.release();
        QVERIFY(!probation.isExcused(false));
        probation.beginRetest();
        QVERIFY(!probation.isExcused(false));
    }

    void aNewDriverThatDoesNotStartMovesNothing()
    {
        Machine m;
        m.add(u"web"_s);
        m.make();
        m.activate(1);
        test::Heard<DriverFailed> failed(m.drivers.get());
        m.f.add(u"hook"_s, u"false"_s, u"true"_s);
        m.add(u"later"_s);
        m.reload();
        QTRY_COMPARE(failed.size(), 1);
        QVERIFY(!failed[0].movesRole);
        m.stop(1);
        QVERIFY(!m.said().contains(u"later up"_s));
        m.drivers->activate(ExecFixture::activation(2));
        QTRY_COMPARE(failed.size(), 2);
        QVERIFY(failed[1].movesRole);
        m.shutdown();
    }

    void aReloadThatStopsTheServiceNeedsItsNewDriver_data()
    {
        QTest::addColumn<bool>("isMaster");
        QTest::newRow("on the master") << true;
        QTest::newRow("on its successor") << false;
    }
    void aReloadThatStopsTheServiceNeedsItsNewDriver()
    {
        QFETCH(bool, isMaster);
        Machine m;
        m.add(u"address"_s);
        ExecFixture::Added &web = m.add(u"web"_s);
        m.make();
        if (isMaster)
            m.activate(1);
        test::Heard<DriverFailed> failed(m.drivers.get());
        web.name = u"shop"_s;
        web.exec.stop.argv.last() = u"[ -e %1 ]"_s.arg(m.f.folder.filePath(u"repaired"_s));
        m.reload();
        QTRY_VERIFY(m.isHeldBack(u"shop"_s));
        m.drivers->activate(ExecFixture::activation(1));
        QTRY_COMPARE(failed.size(), 1);
        QVERIFY(failed[0].movesRole && !failed[0].hadStarted);
        // Neither a restart nor a retest makes the service do without it.
        m.drivers->restart({u"shop"_s}, u"once more"_s);
        QTRY_COMPARE(failed.size(), 2);
        m.reload();
        QTRY_COMPARE(failed.size(), 3);
        QVERIFY(failed[1].movesRole && failed[2].movesRole);
        m.stop(1);
        QVERIFY(QFile(m.f.folder.filePath(u"repaired"_s)).open(QIODevice::WriteOnly));
        m.reload();
        QTRY_VERIFY(!m.isHeldBack(u"shop"_s));
        m.activate(2);
        QCOMPARE(m.phaseOf(u"shop"_s), u"started"_s);
        m.shutdown();
    }

    void aNewDriverIsNeededOnceAnotherIsRemoved()
    {
        Machine m;
        m.add(u"web"_s);
        m.add(u"address"_s);
        m.make();
        m.activate(1);
        test::Heard<DriverFailed> failed(m.drivers.get());
        m.f.add(u"shop"_s, u"true"_s, u"false"_s);
        m.reload();
        QTRY_VERIFY(m.isHeldBack(u"shop"_s));
        m.f.added.erase(m.f.added.begin());
        m.reload();
        QTRY_COMPARE(failed.size(), 1);
        QVERIFY(failed[0].movesRole);
        m.shutdown();
    }

    void aRestartedDriverNeedsOnlyTheNewDriversBeforeIt()
    {
        Machine m;
        m.add(u"first"_s);
        m.add(u"last"_s);
        m.make();
        m.activate(1);
        test::Heard<DriverFailed> failed(m.drivers.get());
        m.f.add(u"disk"_s, u"false"_s, u"true"_s);
        m.add(u"writer"_s);
        std::rotate(m.f.added.begin() + 1, m.f.added.begin() + 2, m.f.added.end());
        m.reload();
        QTRY_COMPARE(failed.size(), 1);
        (void)m.said();
        m.f.added[0].exec.start.argv.last() += u"; say changed"_s;
        m.reload();
        QVERIFY(m.f.logs(u"changed"_s));
        QVERIFY(failed.size() == 1 && !failed[0].movesRole);
        m.f.added[3].exec.start.argv.last() += u"; say without disk"_s;
        m.isGuardQuick = false;
        m.reload();
        QCOMPARE(m.phaseOf(u"writer"_s), u"stopped"_s);
        m.isGuardQuick = true;
        m.drivers->notePlanHeld(m.asked.last());
        QTRY_COMPARE(failed.size(), 2);
        QVERIFY(failed[1].movesRole);
        QTRY_COMPARE(m.phaseOf(u"last"_s), u"stopped"_s);
        m.shutdown();
        QVERIFY(!m.said().contains(u"without disk"_s));
    }

    void aChangedDriverDoesNotStartWithoutANewOneBeforeIt_data()
    {
        QTest::addColumn<bool>("isIgnored");
        QTest::newRow("it has on_failure: ignore") << true;
        QTest::newRow("it is waiting, and changes with the service") << false;
    }
    void aChangedDriverDoesNotStartWithoutANewOneBeforeIt()
    {
        QFETCH(bool, isIgnored);
        Machine m;
        m.add(u"web"_s);
        if (isIgnored)
            m.add(u"writer"_s).onFailure = OnFailure::Ignore;
        m.make();
        m.activate(1);
        test::Heard<DriverFailed> failed(m.drivers.get());
        if (!isIgnored)
            m.add(u"writer"_s);
        m.f.add(u"disk"_s, u"false"_s, u"true"_s);
        std::swap(m.f.added[1], m.f.added[2]);
        if (!isIgnored) {
            m.reload();
            QTRY_COMPARE(failed.size(), 1);
            m.f.added[0].exec.start.argv.last() += u"; say changed"_s;
        }
        m.f.added[2].exec.start.argv.last() += u"; say without disk"_s;
        m.reload();
        QTRY_COMPARE(failed.size(), isIgnored ? 1 : 2);
        QCOMPARE(failed.last().movesRole, !isIgnored);
        QTRY_COMPARE(m.phaseOf(u"writer"_s), u"stopped"_s);
        m.shutdown();
        QVERIFY(!m.said().contains(u"without disk"_s));
    }

    void aCorrectedStopIsTestedBeforeItCountsAsAFailure()
    {
        Machine m;
        m.add(u"web"_s);
        m.make();
        m.activate(1);
        test::Heard<DriverFailed> failed(m.drivers.get());
        m.f.add(u"cache"_s, u"true"_s, u"false"_s);
        std::swap(m.f.added[0], m.f.added[1]);
        m.reload();
        QTRY_VERIFY(m.isHeldBack(u"cache"_s));
        m.f.added[0].exec.stop.argv.last() = u"true"_s;
        m.f.added[1].exec.start.argv.last() += u"; say changed"_s;
        m.isGuardQuick = false;
        m.reload();
        m.isGuardQuick = true;
        m.drivers->notePlanHeld(m.asked.last());
        QVERIFY(m.f.logs(u"changed"_s));
        QVERIFY(failed.isEmpty());
        m.shutdown();
    }

    void aNewDriverThatHasWorkedIsLikeAnyOther()
    {
        Machine m;
        m.add(u"cache"_s);
        m.make();
        m.activate(1);
        m.f.add(u"web"_s, u"[ ! -e $DIR/broken ]"_s, u"true"_s);
        m.reload();
        QTRY_COMPARE(m.phaseOf(u"web"_s), u"started"_s);
        m.clock.skipped += election::Probation::kProofTime;
        QVERIFY(QFile(m.f.folder.filePath(u"broken"_s)).open(QIODevice::WriteOnly));
        test::Heard<DriverFailed> failed(m.drivers.get());
        m.drivers->restart({u"cache"_s}, u"it has crashed"_s);
        QTRY_COMPARE(failed.size(), 1);
        QVERIFY(failed[0].movesRole);
        m.shutdown();
    }

    void theOthersLearnTheMaster()
    {
        Machine m;
        m.f.add(u"follow"_s, u"say start $CLUSTD_MASTER"_s, u"say stop $CLUSTD_MASTER"_s).runOn
            = RunOn::Others;
        m.make();
        QTRY_COMPARE(m.phaseOf(u"follow"_s), u"started"_s);
        Topology topology;
        topology.master = u"old"_s;
        m.drivers->tell(topology);
        m.drivers->tell(AwaitElection{true});
        (void)m.said();
        m.activate(1);
        m.stop(1);
        topology.master = u"new"_s;
        m.drivers->tell(topology);
        m.drivers->tell(AwaitElection{false});
        QTRY_COMPARE(m.phaseOf(u"follow"_s), u"started"_s);
        QCOMPARE(m.said(), (QStringList{u"stop old"_s, u"start new"_s}));
        m.shutdown();
    }

    void nothingStartsByAReloadWhereNothingIsToRun()
    {
        Machine m;
        m.make();
        m.add(u"web"_s);
        test::Heard<CleanUpEnded> right(m.drivers.get());
        m.reload();
        QTRY_VERIFY(!right.isEmpty());
        QCOMPARE(m.said(), (QStringList{u"web down"_s}));
        QCOMPARE(m.phaseOf(u"web"_s), u"stopped"_s);
        m.activate(1);
        QCOMPARE(m.said(), (QStringList{u"web up"_s}));
        m.shutdown();
    }

    void aDriverWaitsForWhatItNeeds()
    {
        Machine m;
        const QString file = m.f.folder.filePath(u"ready"_s);
        m.add(u"web"_s).waitFor = {{Needed::Kind::File, file, 0}};
        m.make();
        test::Heard<ServiceStarted> started(m.drivers.get());
        m.drivers->activate(ExecFixture::activation(1));
        QVERIFY(!QTest::qWaitFor([&started] { return !started.isEmpty(); }, 50));
        QFile ready(file);
        QVERIFY(ready.open(QIODevice::WriteOnly));
        QTRY_VERIFY(!started.isEmpty());
        m.shutdown();
    }

    void whatIsMissingIsNamed_data()
    {
        QTest::addColumn<int>("kind");
        QTest::addColumn<QString>("what");
        QTest::addColumn<QString>("why");
        QTest::newRow("a file") << int(Needed::Kind::File) << u"/no/such"_s
                                << u"waited 50ms for the file /no/such"_s;
        QTest::newRow("a mount") << int(Needed::Kind::Mount) << u"/usr/bin"_s
                                 << u"waited 50ms for a mount at /usr/bin"_s;
        QTest::newRow("a server") << int(Needed::Kind::Tcp) << u"127.0.0.1"_s
                                  << u"a server at 127.0.0.1 port 9: Connection refused"_s;
    }
    void whatIsMissingIsNamed()
    {
        QFETCH(int, kind);
        QFETCH(QString, what);
        QFETCH(QString, why);
        Machine m;
        ExecFixture::Added &web = m.add(u"web"_s);
        web.waitFor = {{Needed::Kind(kind), what, 9}};
        web.timeouts.start = 50ms;
        m.make();
        test::Heard<DriverFailed> failed(m.drivers.get());
        m.drivers->activate(ExecFixture::activation(1));
        QTRY_VERIFY(!failed.isEmpty());
        QVERIFY2(QString::fromStdString(failed[0].why).contains(why), failed[0].why.c_str());
        // A stop need not wait for it.
        m.drivers->restart({u"web"_s}, u"once more"_s);
        m.stop(1);
        QVERIFY(!m.said().contains(u"web up"_s));
        m.shutdown();
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestMachineDrivers)
#include "tst_machine_drivers.moc"
