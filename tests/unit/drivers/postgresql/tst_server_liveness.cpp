// Is a slow crash recovery told from a stalled one, and an idle postmaster from a hung one?

#include "drivers/postgresql/server/postmaster_watch.h"
#include "drivers/postgresql/server/recovery_progress.h"

#include <QLocalServer>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

#include <sys/socket.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestServerLiveness : public QObject
{
    Q_OBJECT
    using State = RecoveryProgress::State;
    using Kind = ServerProcessKind;

private Q_SLOTS:
    void judgesProgress_data()
    {
        QTest::addColumn<Kind>("kind");
        QTest::addColumn<char>("state");
        QTest::addColumn<int>("ticks");
        QTest::addColumn<int>("waits");
        QTest::addColumn<State>("result");
        QTest::newRow("replay") << Kind::Startup << 'S' << 1 << 0 << State::Recovering;
        QTest::newRow("slow fsync") << Kind::Startup << 'D' << 0 << 1 << State::Recovering;
        QTest::newRow("no free CPU") << Kind::Startup << 'R' << 0 << 0 << State::Recovering;
        QTest::newRow("checkpoint") << Kind::Checkpointer << 'D' << 0 << 1 << State::Recovering;
        QTest::newRow("hung disk") << Kind::Startup << 'D' << 0 << 0 << State::Stalled;
        QTest::newRow("stopped") << Kind::Startup << 'T' << 0 << 0 << State::Stalled;
        QTest::newRow("only a timer") << Kind::Startup << 'S' << 0 << 2 << State::Stalled;
        QTest::newRow("only the logger") << Kind::Other << 'R' << 9 << 9 << State::Stalled;
    }
    void judgesProgress()
    {
        QFETCH(Kind, kind);
        QFETCH(char, state);
        QFETCH(int, ticks);
        QFETCH(int, waits);
        QFETCH(State, result);
        RecoveryProgress progress;
        progress.recordCrash(Instant(1h));
        for (quint64 poll = 0; poll <= 60; ++poll) {
            QCOMPARE(progress.state(), State::Recovering);
            const quint64 steps = poll / 20;
            progress.recordPoll({{kind, 7, state, steps * quint64(ticks), steps * quint64(waits)},
                {Kind::Startup, 8}});
        }
        progress.recordRestart(); // A stalled recovery does not get a second wait.
        QCOMPARE(progress.state(), result);
    }

    void aRecoveryThatKeepsBeginningIsALoop()
    {
        RecoveryProgress progress;
        progress.recordCrash(Instant(1h));
        for (pid_t pid = 1; pid <= 4; ++pid) {
            QCOMPARE(progress.state(), State::Recovering);
            progress.recordPoll({{Kind::Startup, pid}});
        }
        QCOMPARE(progress.state(), State::Looping);
    }

    void crashesAreALoopOnlyInQuickSuccession()
    {
        for (const std::chrono::seconds uptime : {9s, 10s}) {
            RecoveryProgress progress;
            Instant now(1h);
            for (int crash = 0; crash < 3; ++crash) {
                progress.recordCrash(now);
                progress.recordExit(now);
                QCOMPARE(progress.state(), State::AwaitingRestart);
                progress.recordRestart();
                progress.recordServerUp(now += 1min);
                now += uptime;
            }
            progress.recordCrash(now);
            QCOMPARE(progress.state(), uptime == 9s ? State::Looping : State::Recovering);
        }
    }

    /// This process stands in for the postmaster.
    void aPostmasterHangsOnlyIfItIgnoresAConnection()
    {
        const QTemporaryDir directory;
        const QString path = directory.filePath(u"socket"_s);
        PostmasterWatch watch;
        const auto isHungAfter = [&](int polls) {
            for (int poll = 0; poll < polls; ++poll)
                watch.poll(::getpid(), path);
            return watch.isHung();
        };
        QVERIFY(!isHungAfter(100));
        QLocalServer server;
        server.setListenBacklogSize(0); // The queue is full after one connection.
        QVERIFY(server.listen(path));
        QVERIFY(!isHungAfter(30));
        QVERIFY(isHungAfter(1));
        QCOMPARE(QProcess::execute(u"true"_s, {}), 0);
        QVERIFY(!isHungAfter(31));
        QVERIFY(isHungAfter(1));

        // At the limit of tasks, the postmaster itself replies.
        server.close();
        QVERIFY(server.listen(path));
        watch = {};
        for (int round = 0; round < 3; ++round) {
            QVERIFY(!isHungAfter(20));
            const Descriptor client(::accept(int(server.socketDescriptor()), nullptr, nullptr));
            QCOMPARE(::write(client.get(), "E", 1), 1);
        }
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestServerLiveness)
#include "tst_server_liveness.moc"
