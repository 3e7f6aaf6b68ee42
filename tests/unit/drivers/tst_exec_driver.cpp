// Do commands get what they need, and is nothing of them left after a stop or a fence, whatever
// they do?

#include "drivers/chain/fence_plan_of.h"
#include "drivers/processes/child_process.h"
#include "drivers/processes/driver_cgroup.h"
#include "exec_fixture.h"
#include "guard/fence_run.h"

#include <QDir>
#include <QFileInfo>
#include <QProcess>
#include <QSignalSpy>

#include <algorithm>
#include <array>
#include <csignal>

#include <sys/resource.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// A process in a session of its own whose parents are gone, as a daemon makes itself.
const QString kDaemon
    = u"(setsid sh -c 'echo pid daemon $$ >> \"$LOG\"; while :; do sleep 1; done' &) ; "
      u"while ! grep -q 'pid daemon' \"$LOG\"; do sleep 0.01; done; "_s;
const QString kDeafDaemon = u"(setsid sh -c 'trap \"\" TERM; echo pid daemon $$ >> \"$LOG\"; while "
                            u":; do sleep 1; done' &) ; "
                            u"while ! grep -q 'pid daemon' \"$LOG\"; do sleep 0.01; done; "_s;
/// The same without any trace of us in its environment.
const QString kHiddenDaemon
    = u"env -i LOG=\"$LOG\" PATH=\"$PATH\" sh -c '(setsid sh -c \"echo pid daemon \\$\\$ >> $LOG; "
      u"while :; do sleep 1; done\" &)'; "
      u"while ! grep -q 'pid daemon' \"$LOG\"; do sleep 0.01; done; "_s;
const QString kDeafRun = u"trap '' TERM; say pid run $$; while :; do sleep 0.05; done"_s;

} // namespace

class TestExecDriver : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void startsInOrderAndStopsInReverse()
    {
        ExecFixture f;
        f.add(u"a"_s, u"say a up"_s, u"say a down"_s);
        f.add(u"b"_s, u"say b up"_s, u"say b down"_s);
        QVERIFY(f.starts());
        QVERIFY(f.stops());
        QCOMPARE(f.log(), (QStringList{u"a up"_s, u"b up"_s, u"b down"_s, u"a down"_s}));
    }

    void environmentIsComplete()
    {
        const QString tell
            = u"say $CLUSTD_ACTION $CLUSTD_TERM $CLUSTD_NODE $CLUSTD_MASTER "
              u"$CLUSTD_PREVIOUS_MASTER $CLUSTD_CLUSTER "
              u"\"$CLUSTD_REASON\" $OWN \"$NOTIFY_SOCKET\"; [ \"$CLUSTD_DEADLINE_MS\" -gt 0 ] || say none"_s;
        qputenv("NOTIFY_SOCKET", "/run/not-for-children");
        qputenv("OWN", "of the daemon");
        ExecFixture f;
        f.add(u"a"_s, tell, tell + u"; [ $CLUSTD_ACTION = fence ]"_s)
            .exec.env.emplace_back(u"OWN"_s, u"mine"_s);
        f.make();
        qunsetenv("NOTIFY_SOCKET");
        qunsetenv("OWN");
        QVERIFY(f.starts(9));
        QVERIFY(f.stops(9));
        QCOMPARE(f.log(),
            (QStringList{u"start 9 n1 n1 n2 test elected mine "_s,
                u"stop 9 n1 n1 n2 test test ends mine "_s,
                u"fence 9 n1 n1 n2 test test ends mine "_s}));
    }

    /// As "relative paths start at the file's folder" says, for words, shell texts and the guard.
    void relativeCommandsStartAtTheFilesFolder()
    {
        ExecFixture f;
        QFile script(f.folder.filePath(u"web.sh"_s));
        QVERIFY(script.open(QIODevice::WriteOnly));
        script.write("#!/bin/sh\necho $1 from $PWD >> \"$LOG\"\n");
        script.close();
        QVERIFY(script.setPermissions(QFile::ReadOwner | QFile::ExeOwner));
        f.add(u"web"_s, {}, u"./web.sh stop"_s).exec.start = {{u"./web.sh"_s, u"start"_s}};
        f.workingFolder = f.folder.path();
        QVERIFY(f.starts());
        const Result<guard::FencePlan> plan
            = fencePlanOf(f.configs(), f.scope(), ExecFixture::activation(1));
        QVERIFY(plan);
        guard::FenceRun run;
        run.begin(*plan, {}, kNever, clusterNow());
        QTRY_VERIFY(
            run.advance(run.reapChildren(), clusterNow()) == guard::FenceRun::State::Stopped);
        QVERIFY(f.stops());
        const QString from = u" from "_s + f.folder.path();
        QCOMPARE(f.log(), (QStringList{u"start"_s + from, u"stop"_s + from, u"stop"_s + from}));
    }

    void outputIsToldLineByLine()
    {
        ExecFixture f;
        f.add(u"a"_s, u"echo coming; echo up >&2"_s, u"echo gone"_s);
        QVERIFY(f.starts());
        QVERIFY(f.stops());
        QCOMPARE(f.printed, (QStringList{u"a: coming"_s, u"a: up"_s, u"a: gone"_s}));
    }

    void failedStartNamesItsLastLine()
    {
        ExecFixture f;
        f.add(u"a"_s, u"say a up"_s, u"say a down"_s);
        f.add(u"b"_s, u"echo no such database; exit 4"_s, u"say b down"_s);
        f.make();
        f.chain->activate(ExecFixture::activation(1));
        QVERIFY(f.hears(u"failed: start exited with code 4"_s));
        QCOMPARE(f.chain->rows().at(1).output, u"no such database"_s);
        QTRY_COMPARE(f.log(), (QStringList{u"a up"_s, u"b down"_s}));
        QVERIFY(f.stops());
        QCOMPARE(f.log().constLast(), u"a down"_s);
    }

    void startThatTakesTooLongFails()
    {
        ExecFixture f;
        // One process: what is still dying after the first would have `stop` run twice.
        f.add(u"a"_s, u"exec sleep 1000"_s, u"say down"_s).timeouts.start = 50ms;
        f.make();
        f.chain->activate(ExecFixture::activation(1));
        QVERIFY(f.hears(u"failed: start took longer than 50ms"_s));
        QTRY_COMPARE(f.log(), QStringList{u"down"_s});
    }

    void hangingStartIsCutShortByAStop()
    {
        ExecFixture f;
        f.add(u"a"_s, u"trap '' TERM; say pid start $$; sleep 1000"_s, u"say down"_s);
        f.make();
        f.chain->activate(ExecFixture::activation(1));
        QTRY_VERIFY(f.isAlive(u"start"_s));
        QVERIFY(f.stops());
        QVERIFY(!f.isAlive(u"start"_s));
        QCOMPARE(f.log().constLast(), u"down"_s);
    }

    /// As a disk that is being mounted when the role goes: it would be mounted on two machines.
    void whatAStartHasStillAtWorkUndoesNoStop_data()
    {
        QTest::addColumn<bool>("isForced");
        QTest::newRow("a stop") << false;
        QTest::newRow("a fence") << true;
    }
    void whatAStartHasStillAtWorkUndoesNoStop()
    {
        QFETCH(bool, isForced);
        ExecFixture f;
        // A helper out of reach of what ends the start command, which is done after `stop` has
        // looked.
        f.add(u"disk"_s,
            u"(setsid sh -c 'trap \"\" TERM; echo pid helper $$ >> \"$LOG\"; "
            u"while ! grep -q down \"$LOG\"; do sleep 0.01; done; touch \"$DIR/mounted\"' &); "
            u"sleep 1000"_s,
            u"rm -f $DIR/mounted; say down; helper=$(sed -n 's/pid helper //p' $LOG); "
            u"while kill -0 $helper 2>&- && [ ! -e $DIR/mounted ]; do sleep 0.01; done; :"_s);
        f.make();
        f.chain->activate(ExecFixture::activation(1));
        QTRY_VERIFY(f.isAlive(u"helper"_s));
        QVERIFY(isForced ? f.fences(20s) : f.stops());
        QVERIFY(!f.isAlive(u"helper"_s));
        QVERIFY(!QFile::exists(f.folder.filePath(u"mounted"_s)));
    }

    void stopThatTakesTooLongIsForced()
    {
        ExecFixture f;
        f.add(u"a"_s, u"true"_s, u"say $CLUSTD_ACTION; [ $CLUSTD_ACTION = fence ] || sleep 1000"_s)
            .timeouts.stop
            = 200ms;
        QVERIFY(f.starts());
        QVERIFY(f.stops());
        QCOMPARE(f.log(), (QStringList{u"stop"_s, u"fence"_s}));
    }

    void stopThatNeverSucceedsIsToldAsFailed()
    {
        ExecFixture f;
        f.add(u"a"_s, u"true"_s, u"[ -e $DIR/may-stop ]"_s);
        QVERIFY(f.starts());
        f.chain->stop(Term{1}, {});
        QVERIFY(f.hears(u"stopFailed(1)"_s));
        QVERIFY(!f.said.contains(u"stopped(1)"_s));
        QFile flag(f.folder.filePath(u"may-stop"_s));
        QVERIFY(flag.open(QIODevice::WriteOnly));
        QVERIFY(f.stops());
    }

    void nothingIsLeftAfterAStop_data()
    {
        QTest::addColumn<QString>("start");
        QTest::addColumn<bool>("usesCgroups");
        QTest::newRow("a double-forked daemon in its own session") << kDaemon << true;
        QTest::newRow("one that is deaf to SIGTERM") << kDeafDaemon << true;
        QTest::newRow("one that has cleared its environment") << kHiddenDaemon << true;
        QTest::newRow("the first, where there are no cgroups") << kDaemon << false;
        QTest::newRow("the second, where there are no cgroups") << kDeafDaemon << false;
        QTest::newRow("the third, where there are no cgroups") << kHiddenDaemon << false;
    }
    void nothingIsLeftAfterAStop()
    {
        QFETCH(QString, start);
        QFETCH(bool, usesCgroups);
        ExecFixture f;
        f.usesCgroups = usesCgroups;
        f.add(u"a"_s, start, u"say down"_s).timeouts.stop = 300ms;
        QVERIFY(f.starts());
        QVERIFY(f.isAlive(u"daemon"_s));
        QVERIFY(f.stops());
        QVERIFY(!f.isAlive(u"daemon"_s));
    }

    /// A job that a running service begins as `su -` does, and leaves alone: no cgroup, session,
    /// parent or environment tells whose it is.
    void noJobThatHidesOutlivesTheRole()
    {
        ExecFixture f;
        f.usesCgroups = false;
        const QString job = u"while [ ! -e $DIR/go ]; do sleep 0.01; done; "_s + kHiddenDaemon;
        f.addRun(u"a"_s, job + u"say job; exec sleep 1000"_s);
        f.add(u"b"_s, u"true"_s, u"true"_s);
        QVERIFY(f.starts());
        QFile go(f.folder.filePath(u"go"_s));
        QVERIFY(go.open(QIODevice::WriteOnly));
        QVERIFY(f.logs(u"job"_s));
        QVERIFY(f.isAlive(u"daemon"_s));
        QVERIFY(f.stops());
        QVERIFY(!f.isAlive(u"daemon"_s));
    }

    /// As nginx has it, which writes titles over the environment, when its first process is killed.
    void aWorkerIsKnownWhenItsDaemonIsDead()
    {
        ExecFixture f;
        f.usesCgroups = false;
        f.add(u"a"_s,
            u"(setsid sh -c 'env -i LOG=\"$LOG\" PATH=\"$PATH\" sh -c \"echo pid worker \\$\\$ >> "
            u"\\$LOG; while :; do sleep 1; done\" & echo pid daemon $$ >> \"$LOG\"; wait' &); "
            u"until grep -q 'pid worker' $LOG && grep -q 'pid daemon' $LOG; do sleep 0.01; done"_s,
            u"say down"_s);
        QVERIFY(f.starts());
        const pid_t daemon = f.pidOf(u"daemon"_s);
        QVERIFY(daemon > 0 && ::kill(daemon, SIGKILL) == 0);
        QTRY_VERIFY(!f.isAlive(u"daemon"_s));
        QVERIFY(f.isAlive(u"worker"_s));
        f.chain->restart({u"a"_s}, u"test"_s);
        QVERIFY(f.logs(u"down"_s));
        QTRY_VERIFY(!f.isAlive(u"worker"_s));
        QVERIFY(!f.said.join(u' ').contains(u"unhealthy"));
        QVERIFY(f.stops());
    }

    /// Each of its incarnations is shorter than a look at all processes.
    void whatForksOnAndOnIsStopped()
    {
        ExecFixture f;
        const DriverCgroup cgroup(f.scope().cgroupName(u"a"_s));
        if (cgroup.path().isEmpty())
            QSKIP("no cgroup v2 directory can be written here");
        f.add(u"a"_s, u"trap '' TERM; hop() { [ -e $DIR/end ] || hop & }; hop"_s, u"true"_s)
            .timeouts.stop
            = 100ms;
        f.make();
        bool isLeft = false;
        for (std::uint64_t token = 1; token <= 20 && !isLeft; ++token) {
            QVERIFY(f.starts(token));
            QVERIFY(f.stops(token));
            isLeft = cgroup.isPopulated();
        }
        QFile end(f.folder.filePath(u"end"_s));
        QVERIFY(end.open(QIODevice::WriteOnly));
        QVERIFY(!isLeft);
    }

    void nothingIsLeftAfterAFence_data() { nothingIsLeftAfterAStop_data(); }
    void nothingIsLeftAfterAFence()
    {
        QFETCH(QString, start);
        QFETCH(bool, usesCgroups);
        ExecFixture f;
        f.usesCgroups = usesCgroups;
        f.add(u"a"_s, start,
            u"trap 'exit 0' USR1; say pid stop $$; say $CLUSTD_ACTION; sleep 1000 & wait"_s);
        QVERIFY(f.starts());
        // The stop command hangs; yet the processes are killed, and the guard learns of the wait.
        QSignalSpy reports(f.chain.get(), &MachineDrivers::stopUnderWay);
        f.chain->fence(Term{1}, u"lease lost"_s, 400ms);
        QTRY_VERIFY(!f.isAlive(u"daemon"_s) && !reports.isEmpty() && f.logs(u"fence"_s));
        QVERIFY(f.isAlive(u"stop"_s));
        QVERIFY(::kill(f.pidOf(u"stop"_s), SIGUSR1) == 0);
        QVERIFY(f.hears(u"stopped(1)"_s));
        QCOMPARE(f.log().count(u"fence"_s), 1);
    }

    void aStoppedDriverLeavesTheFencePlan()
    {
        ExecFixture f;
        f.add(u"slow"_s, u"true"_s, u"until [ -e $DIR/go ]; do sleep 0.02; done"_s);
        f.add(u"quick"_s, u"true"_s, u"true"_s);
        QVERIFY(f.starts());
        QSignalSpy plans(f.chain.get(), &MachineDrivers::fencePlanChanged);
        f.chain->fence(Term{1}, u"lease lost"_s, 60s);
        const auto commands = [&plans] {
            const auto plan = plans.last()[1].value<guard::FencePlan>();
            return std::ranges::count(
                plan.steps(), guard::FencePlan::StepKind::Run, &guard::FencePlan::Step::kind);
        };
        QTRY_VERIFY(!plans.isEmpty() && commands() == 1);
        QVERIFY(QFile(f.folder.filePath(u"go"_s)).open(QIODevice::WriteOnly));
        QVERIFY(f.hears(u"stopped(1)"_s));
    }

    void stopWaitsForWhatTheStopCommandHasToldToEnd()
    {
        ExecFixture f;
        f.add(u"a"_s,
            u"(setsid sh -c 'trap \"sleep 0.1; echo ended well >> $LOG; exit 0\" TERM; "
            u"echo pid daemon $$ >> \"$LOG\"; while :; do sleep 0.01; done' &); "
            u"while ! grep -q 'pid daemon' \"$LOG\"; do sleep 0.01; done"_s,
            u"kill $(sed -n 's/pid daemon //p' $LOG)"_s);
        QVERIFY(f.starts());
        QVERIFY(f.stops());
        QVERIFY(f.log().contains(u"ended well"_s));
    }

    void supervisedProcessIsEndedBySigterm()
    {
        ExecFixture f;
        f.addRun(
            u"a"_s, u"trap 'say bye; exit 0' TERM; say pid run $$; while :; do sleep 0.02; done"_s);
        QVERIFY(f.starts());
        QTRY_VERIFY(f.isAlive(u"run"_s));
        QVERIFY(f.stops());
        QVERIFY(!f.isAlive(u"run"_s));
        QCOMPARE(f.log().constLast(), u"bye"_s);
        QVERIFY(!f.said.join(u' ').contains(u"unhealthy"));
    }

    void supervisedProcessThatIgnoresSigtermIsKilled()
    {
        ExecFixture f;
        f.addRun(u"a"_s, kDeafRun).timeouts.stop = 100ms;
        QVERIFY(f.starts());
        QTRY_VERIFY(f.isAlive(u"run"_s));
        QVERIFY(f.stops());
        QVERIFY(!f.isAlive(u"run"_s));
    }

    void fenceKillsWhatIgnoresSigterm()
    {
        ExecFixture f;
        // Neither may have the minute that an ordinary stop would give it.
        f.addRun(u"a"_s, kDeafRun).timeouts.stop = 60s;
        f.addRun(u"b"_s, u"trap '' TERM; say pid other $$; while :; do sleep 0.05; done"_s)
            .timeouts.stop
            = 60s;
        QVERIFY(f.starts());
        QTRY_VERIFY(f.isAlive(u"run"_s) && f.isAlive(u"other"_s));
        QVERIFY(f.fences(400ms));
        QVERIFY(!f.isAlive(u"run"_s));
        QVERIFY(!f.isAlive(u"other"_s));
    }

    void endOfASupervisedProcessIsUnhealthy()
    {
        ExecFixture f;
        f.addRun(
            u"a"_s, u"while [ ! -e $DIR/end ]; do sleep 0.01; done; echo out of luck; exit 5"_s);
        QVERIFY(f.starts());
        QFile flag(f.folder.filePath(u"end"_s));
        QVERIFY(flag.open(QIODevice::WriteOnly));
        QVERIFY(f.hears(u"failed: exited with code 5"_s));
        QCOMPARE(f.chain->rows().at(0).output, u"out of luck"_s);
        QCOMPARE(f.chain->rows().at(0).state, u"failed"_s);
        QVERIFY(f.stops());
    }

    void supervisedProcessThatGoesIntoTheBackgroundIsToldSo()
    {
        ExecFixture f;
        f.addRun(u"a"_s, u"while [ ! -e $DIR/end ]; do sleep 0.01; done; sleep 1000 & exit 0"_s);
        QVERIFY(f.starts());
        QFile flag(f.folder.filePath(u"end"_s));
        QVERIFY(flag.open(QIODevice::WriteOnly));
        QTRY_VERIFY(f.chain->rows().at(0).detail.contains(u"seems to go into the background"_s));
        QVERIFY(f.stops());
    }

    void aProgramStoppedInAPauseIsNotSaidToDaemonize()
    {
        ExecFixture f;
        f.addRun(u"a"_s, u"while [ ! -e $DIR/end ]; do sleep 0.01; done; sleep 1000 & exit 0"_s);
        QVERIFY(f.starts());
        f.chain->tell(Pause{true});
        QFile flag(f.folder.filePath(u"end"_s));
        QVERIFY(flag.open(QIODevice::WriteOnly));
        QTRY_VERIFY(f.chain->rows().at(0).detail.contains(u"exited with code 0"_s));
        QVERIFY(!f.chain->rows().at(0).detail.contains(u"background"_s));
        QVERIFY(f.stops());
    }

    void supervisedProgramThatCannotBeExecutedFailsToStart()
    {
        ExecFixture f;
        f.addRun(u"a"_s, {}).exec.run.argv = {u"/no/such/program"_s};
        f.make();
        f.chain->activate(ExecFixture::activation(1));
        QTRY_VERIFY(!f.said.isEmpty());
        QVERIFY2(f.said.value(0).contains(u"cannot execute /no/such/program"),
            qPrintable(f.said.join(u'\n')));
    }

    void supervisedProcessIsStartedOnceItsCheckSucceeds()
    {
        ExecFixture f;
        f.addRun(u"a"_s, u"sleep 0.1; say ready; touch $DIR/ready; exec sleep 1000"_s,
            u"[ -e $DIR/ready ]"_s);
        QVERIFY(f.starts());
        QCOMPARE(f.log(), QStringList{u"ready"_s});
        QVERIFY(f.stops());
    }

    void failingCheckIsUnhealthyAndThenWell()
    {
        ExecFixture f;
        f.add(u"a"_s, u"touch $DIR/up"_s, u"true"_s,
             u"[ -e $DIR/up ] || { echo no answer; exit 1; }"_s)
            .retries
            = 1;
        QVERIFY(f.starts());
        QVERIFY(QFile::remove(f.folder.filePath(u"up"_s)));
        QVERIFY(f.hears(u"failed: check exited with code 1 (2 times in a row)"_s));
        QCOMPARE(f.chain->rows().at(0).output, u"no answer"_s);
        QFile flag(f.folder.filePath(u"up"_s));
        QVERIFY(flag.open(QIODevice::WriteOnly));
        QVERIFY(f.hears(u"well a"_s));
        QVERIFY(f.stops());
    }

    void checkThatTakesTooLongFails()
    {
        ExecFixture f;
        f.add(u"a"_s, u"true"_s, u"true"_s, u"sleep 1000"_s).timeouts.check = 30ms;
        QVERIFY(f.starts());
        QVERIFY(f.hears(u"failed: check took longer than 30ms"_s));
        QVERIFY(f.stops());
    }

    /// Not at the next check: it would come in an hour, and be forgiven.
    void theEndOfTheLastProcessIsNewsAtOnce_data()
    {
        QTest::addColumn<QString>("check");
        QTest::addColumn<QString>("news");
        QTest::newRow("without a check")
            << QString() << u"failed: all processes of the service have ended"_s;
        QTest::newRow("the check says the same")
            << u"[ ! -e $DIR/dead ]"_s << u"failed: check exited with code 1"_s;
        QTest::newRow("the check finds another one") << u"true; touch $DIR/asked"_s << QString();
    }
    void theEndOfTheLastProcessIsNewsAtOnce()
    {
        QFETCH(QString, check);
        QFETCH(QString, news);
        ExecFixture f;
        // A worker that ends is none, as long as its successor runs.
        ExecFixture::Added &added = f.add(u"a"_s,
            u"(sleep 0.05; while [ ! -e $DIR/dead ]; do sleep 0.02; done; echo bye) & say pid a $!"_s,
            u"true"_s, check);
        added.retries = 1000;
        added.checkInterval = 1h;
        QVERIFY(f.starts());
        QVERIFY(f.isAlive(u"a"_s));
        QFile dead(f.folder.filePath(u"dead"_s));
        QVERIFY(dead.open(QIODevice::WriteOnly));
        if (news.isEmpty()) {
            QTRY_VERIFY(QFile::exists(f.folder.filePath(u"asked"_s)));
            QVERIFY(f.stops());
            QVERIFY(!f.said.join(u' ').contains(u"unhealthy"));
        } else {
            QVERIFY2(f.hears(news), qPrintable(f.said.join(u'\n')));
            QVERIFY(f.stops());
        }
    }

    void everyCommandRunsAsItsUser()
    {
        if (::geteuid() != 0)
            QSKIP("only root can become another user");
        ExecFixture f;
        const QString tell = u"echo $(id -un) $(id -gn) $HOME"_s;
        f.add(u"a"_s, tell, tell, tell + u"; touch $DIR/checked"_s).exec.account
            = findAccount(u"nobody"_s, u"games"_s).value();
        f.addRun(u"b"_s, tell + u"; exec sleep 1000"_s).exec.account
            = findAccount(u"65534"_s, {}).value();
        QVERIFY(QFile(f.folder.path()).setPermissions(QFile::Permissions(0x7777)));
        QVERIFY(f.starts());
        QTRY_VERIFY(QFile::exists(f.folder.filePath(u"checked"_s)));
        QTRY_COMPARE(f.printed.size(), 2);
        QCOMPARE(f.printed[0], u"a: nobody games /nonexistent"_s);
        QCOMPARE(f.printed[1], u"b: nobody nogroup /nonexistent"_s);

        // And so does the guard's.
        const auto plan = fencePlanOf(f.configs(), f.scope(), ExecFixture::activation(1));
        QVERIFY(plan);
        std::array<const char *, guard::FencePlan::kMaxWords + 1> words{};
        bool isFound = false;
        for (const guard::FencePlan::Step &step : plan->steps()) {
            if (step.kind != guard::FencePlan::StepKind::Run)
                continue;
            QCOMPARE(plan->words(step, words) > 6, true);
            QCOMPARE(QByteArray(words[2]), QByteArray("--rtprio=0"));
            QCOMPARE(QByteArray(words[3]), QByteArray("/usr/bin/setpriv"));
            QCOMPARE(QByteArray(words[4]), QByteArray("--reuid=65534"));
            isFound = true;
        }
        QVERIFY(isFound);
        QVERIFY(f.stops());
        QCOMPARE(f.printed.last(), u"a: nobody games /nonexistent"_s);
    }

    void onlyRootCommandsMayTakeRealtimePriority()
    {
        const rlimit asInTheUnit{20, 20};
        if (::geteuid() != 0 || ::setrlimit(RLIMIT_RTPRIO, &asInTheUnit) != 0)
            QSKIP("needs root with CAP_SYS_RESOURCE");
        ExecFixture f;
        const QString command = u"ulimit -Hr; exec sleep 1000"_s;
        f.addRun(u"a"_s, command);
        f.addRun(u"b"_s, command).exec.account = findAccount(u"nobody"_s, {}).value();
        QVERIFY(QFile(f.folder.path()).setPermissions(QFile::Permissions(0x7777)));
        QVERIFY(f.starts());
        QTRY_VERIFY(f.printed.contains(u"a: 20"_s) && f.printed.contains(u"b: 0"_s));
        QVERIFY(f.stops());
    }

    void cleanUpEndsWhatAFormerIncarnationLeft()
    {
        ExecFixture now;
        // Started by nobody of ours, but marked as ours, as if the daemon had died since.
        QTemporaryDir &folder = now.folder;
        const QByteArray mark = now.scope().mark(u"a"_s) + "3";
        ChildProcess child;
        const QByteArray log = folder.filePath(u"log"_s).toLocal8Bit();
        QVERIFY(child.start(
            {{u"sh"_s, u"-c"_s, u"echo pid old $$ >> $LOG; while :; do sleep 1; done"_s},
                {"PATH=/usr/bin:/bin", "LOG=" + log, "CLUSTD_DRIVER_MARK=" + mark}, {}}));
        QTRY_VERIFY(now.isAlive(u"old"_s));
        now.addRun(u"a"_s, u"sleep 1000"_s).timeouts.stop = 10ms;
        now.make();
        now.chain->cleanUp();
        QVERIFY(now.hears(u"right"_s));
        QVERIFY(!now.isAlive(u"old"_s));
    }

    void driversOfAnotherPlaceAreLeftAlone()
    {
        ExecFixture one;
        ExecFixture other;
        one.addRun(u"a"_s, u"say pid run $$; while :; do sleep 0.05; done"_s);
        other.addRun(u"a"_s, u"sleep 1000"_s);
        QVERIFY(one.starts());
        QTRY_VERIFY(one.isAlive(u"run"_s));
        other.make();
        other.chain->cleanUp();
        QVERIFY(other.hears(u"right"_s));
        QVERIFY(one.isAlive(u"run"_s));
        QVERIFY(one.stops());
    }

    /// A service of many short jobs, each forked twice: its orphans fall to the daemon.
    void orphansAreReapedAsTheyEnd()
    {
        ExecFixture f;
        f.addRun(u"jobs"_s,
            u"i=0; while [ $i -lt 300 ]; do (/bin/true &); i=$((i+1)); done; say done; sleep 300"_s);
        QVERIFY(f.starts());
        QVERIFY(f.logs(u"done"_s));
        // Dead or alive: while some still run, the number of dead ones goes up and down.
        const auto countOrphans = [] {
            int count = 0;
            const QStringList names = QDir(u"/proc"_s).entryList({u"[0-9]*"_s}, QDir::Dirs);
            for (const QString &name : names) {
                QFile file(u"/proc/%1/stat"_s.arg(name));
                const QByteArray stat = file.open(QIODevice::ReadOnly) ? file.readAll() : "";
                const QList<QByteArray> fields = stat.mid(stat.lastIndexOf(')') + 2).split(' ');
                const bool isChild = fields.value(1).toInt() == ::getpid();
                // What we start ourselves leads a session.
                count += isChild && fields.value(3) != name.toLatin1() ? 1 : 0;
            }
            return count;
        };
        QTRY_COMPARE_WITH_TIMEOUT(countOrphans(), 0, 30'000);
        // What somebody here waits for is left to them, in front of an orphan or behind it.
        QProcess ours;
        ours.start(u"/bin/sh"_s, {u"-c"_s, u"exit 7"_s});
        QVERIFY(ours.waitForFinished());
        QCOMPARE(ours.exitCode(), 7);
        QVERIFY(f.stops());
    }

    void nothingIsLeftWhenTheChainIsDestroyed()
    {
        ExecFixture f;
        f.add(u"a"_s, kDeafDaemon, u"true"_s);
        f.addRun(u"b"_s, kDeafRun);
        QVERIFY(f.starts());
        QTRY_VERIFY(f.isAlive(u"run"_s));
        f.chain.reset();
        QTRY_VERIFY(!f.isAlive(u"run"_s));
        QTRY_VERIFY(!f.isAlive(u"daemon"_s));
    }

    void cgroupIsGoneAfterAStop()
    {
        ExecFixture f;
        f.addRun(u"a"_s, u"exec sleep 1000"_s);
        const DriverCgroup cgroup(f.scope().cgroupName(u"a"_s));
        if (cgroup.path().isEmpty())
            QSKIP("no cgroup v2 directory can be written here");
        QVERIFY(f.starts());
        QCOMPARE(cgroup.members().size(), 1);
        QVERIFY(f.stops());
        QVERIFY(!QFileInfo::exists(QFile::decodeName(cgroup.path())));
    }

    void fencePlanHoldsStopCommandsInReverse()
    {
        ExecFixture f;
        f.add(u"a"_s, u"true"_s, u"say a"_s);
        f.addRun(u"b"_s, u"exec sleep 1000"_s);
        f.add(u"c"_s, u"true"_s, u"say c"_s);
        f.make();
        const Result<guard::FencePlan> plan
            = fencePlanOf(f.configs(), f.scope(), ExecFixture::activation(8));
        QVERIFY(plan);
        QStringList names;
        for (const guard::FencePlan::Step &step : plan->steps()) {
            if (step.kind != guard::FencePlan::StepKind::Run)
                continue;
            std::array<const char *, guard::FencePlan::kMaxWords + 1> words{};
            const std::size_t count = plan->words(step, words);
            QStringList all;
            for (std::size_t i = 0; i < count; ++i)
                all += QString::fromLocal8Bit(words[i]);
            names += all.value(0);
            QVERIFY(all.contains(u"CLUSTD_ACTION=fence"_s));
            QVERIFY(all.contains(u"CLUSTD_TERM=8"_s));
            QVERIFY(all.contains(u"CLUSTD_REASON=the daemon is dead or did not renew its lease in "
                                 u"time"_s));
            QVERIFY(step.isRequired);
        }
        QCOMPARE(names, (QStringList{u"c"_s, u"a"_s}));
    }

    void planGrowsWithTheGroupsThatRun()
    {
        ExecFixture f;
        f.addRun(u"a"_s, u"exec sleep 1000"_s);
        f.make();
        QSignalSpy plans(f.chain.get(), &MachineDrivers::fencePlanChanged);
        QVERIFY(f.starts(4));
        QTRY_COMPARE(plans.size(), 1);
        QCOMPARE(plans[0][0].value<Term>(), Term{4});
        const auto plan = plans[0][1].value<guard::FencePlan>();
        const auto groups = std::count_if(plan.steps().begin(), plan.steps().end(),
            [](const auto &s) { return s.kind == guard::FencePlan::StepKind::KillGroup; });
        QCOMPARE(groups, 1);
        QVERIFY(f.stops(4));
    }

    void planThatDoesNotFitIsRefused()
    {
        ExecFixture f;
        f.add(u"a"_s, u"true"_s, QString(20000, u'x'));
        f.make();
        const Result<guard::FencePlan> plan
            = fencePlanOf(f.configs(), f.scope(), ExecFixture::activation(1));
        QVERIFY(!plan);
        QCOMPARE(plan.error().code, ErrorCode::Config);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestExecDriver)
#include "tst_exec_driver.moc"
