// Does a program that is told whether it is master work then and only then, whoever hangs or dies?

#include "clustd/app.h"
#include "drivers/app/app_driver.h"
#include "drivers/chain/machine_examination.h"
#include "unit/drivers/driver_by_hand.h"

#include <QDir>
#include <QLocalServer>
#include <QLocalSocket>
#include <QProcess>
#include <QSemaphore>
#include <QSignalSpy>
#include <QTimer>

#include <array>
#include <atomic>
#include <csignal>

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestAppDriver : public QObject
{
    Q_OBJECT

private:
    struct Stamp
    {
        quint64 token = 0;
        Duration at{}; ///< CLOCK_BOOTTIME
    };

    /// One of the examples, connected to a driver.
    struct Program
    {
        explicit Program(const QString &language, DriverByHand &driver)
            : stamps(driver.folder.filePath(u"stamps"_s))
        {
            const QString socket = driver.folder.filePath(u"app/jobs.sock"_s);
            const QString script
                = QStringLiteral(CLUSTD_SOURCE_DIR "/resources/examples/app/stamp.py");
            const QString manual = QStringLiteral(CLUSTD_BINARY_DIR "/tests/manual_app");
            // Like a job of manual_app, the work then writes a line before and after 300 ms.
            const QString withJobs = uR"(import re, sys
exec(re.sub(r"(file.write.*)  # the work", r"\1; time.sleep(0.3); \1", open(sys.argv[3]).read())))"_s;
            if (language == u"python")
                process.start(u"python3"_s, {script, socket, stamps});
            else if (language == u"python-jobs")
                process.start(u"python3"_s, {u"-c"_s, withJobs, socket, stamps, script});
            else if (language == u"manual")
                process.start(manual, {socket, stamps});
            else if (language == u"without-callback")
                process.start(manual, {socket, stamps, language});
            else
                process.start(
                    QStringLiteral(CLUSTD_BINARY_DIR "/tests/stamp_app"), {socket, stamps});
            process.waitForStarted();
        }
        ~Program()
        {
            signal(SIGKILL);
            process.waitForFinished();
        }
        void signal(int number) const
        {
            // 0 would be everybody here.
            if (const auto pid = pid_t(process.processId()); pid > 0)
                ::kill(pid, number);
        }
        /// Returns once all threads have stopped. Until then, the program can still answer.
        [[nodiscard]] bool suspend() const
        {
            signal(SIGSTOP);
            siginfo_t info = {};
            return ::waitid(P_PID, id_t(process.processId()), &info, WSTOPPED | __WALL) == 0;
        }
        [[nodiscard]] std::vector<Stamp> read() const
        {
            QFile file(stamps);
            std::vector<Stamp> result;
            if (file.open(QIODevice::ReadOnly)) {
                for (const QByteArray &line : file.readAll().split('\n')) {
                    const QList<QByteArray> words = line.split(' ');
                    if (words.size() == 3)
                        result.push_back({words[1].toULongLong(), Duration(words[2].toLongLong())});
                }
            }
            return result;
        }

        QProcess process;
        QString stamps;
    };

    /// Renews the machine's lease for as long as the driver exists.
    static void keepRenewing(DriverByHand &d, Duration length)
    {
        const auto lease = std::make_shared<LeaseEnd>(clusterNow() + length);
        d.activation.lease = lease;
        auto *timer = new QTimer(d.driver.get());
        timer->callOnTimeout([lease, length] { lease->moveTo(clusterNow() + length); });
        timer->start(20ms);
    }

    static const QByteArray kDriver;

private Q_SLOTS:
    void worksWhileItIsMaster_data()
    {
        QTest::addColumn<QString>("language");
        QTest::newRow("C++") << u"c++"_s;
        QTest::newRow("Python") << u"python"_s;
    }
    void worksWhileItIsMaster()
    {
        QFETCH(QString, language);
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QCOMPARE(d.stop(), u"ok"_s); // As before the first election: it listens from then on.
        const Program program(language, d);
        for (const quint64 token : {7U, 9U}) {
            d.activation.token = Term{token};
            QCOMPARE(d.start(), u"ok"_s);
            QTRY_VERIFY(!program.read().empty() && program.read().back().token == token);
            guard::FencePlan plan;
            d.driver->addRunning(plan);
            QCOMPARE(plan.steps().size(), std::size_t(1));
            QCOMPARE(d.stop(), u"ok"_s);
            const Duration stopped = bootTime();
            QTRY_VERIFY(bootTime() > stopped + 30ms);
            QVERIFY(program.read().back().at <= stopped);
        }
        QCOMPARE(program.process.state(), QProcess::Running);
    }

    void aStopWaitsForTheJobInProgress_data()
    {
        QTest::addColumn<QString>("example");
        for (const char *example : {"manual", "without-callback", "python-jobs"})
            QTest::newRow(example) << QString::fromLatin1(example);
    }
    void aStopWaitsForTheJobInProgress()
    {
        QFETCH(QString, example);
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        keepRenewing(d, 2s);
        QCOMPARE(d.stop(), u"ok"_s);
        const Program program(example, d);
        const QSignalSpy ended(d.driver.get(), &Driver::ended);
        QCOMPARE(d.start(), u"ok"_s);
        // Seven jobs outlast the first lease.
        QTRY_VERIFY_WITH_TIMEOUT(program.read().size() >= 14, 20000);
        QVERIFY(QTest::qWaitFor([&program] { return program.read().size() % 2 == 1; }));
        QCOMPARE(d.check(), u"ok"_s);
        QCOMPARE(d.stop(), u"ok"_s);
        QCOMPARE(program.read().size() % 2, std::size_t(0));
        d.activation.token = Term{9};
        QCOMPARE(d.start(), u"ok"_s);
        QTRY_COMPARE(program.read().back().token, quint64(9));
        QCOMPARE(ended.size(), 0);
    }

    void aFenceKillsAProgramWithoutACallback()
    {
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QCOMPARE(d.stop(), u"ok"_s);
        const Program program(u"without-callback"_s, d);
        QCOMPARE(d.start(), u"ok"_s);
        QCOMPARE(
            d.await([&d](auto done) { d.driver->fence(d.activation, 100ms, 10s, done); }), u"ok"_s);
        QTRY_COMPARE(program.process.state(), QProcess::NotRunning);
    }

    void theDestructorConfirmsTheStopWithoutACallback()
    {
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QCOMPARE(d.stop(), u"ok"_s);
        std::optional<App> app(std::in_place, d.folder.filePath(u"app/jobs.sock"_s).toStdString());
        QCOMPARE(d.start(), u"ok"_s); // The lease lasts an hour.
        bool isStopped = false;
        d.driver->stop(d.activation, [&isStopped](const Outcome &how) { isStopped = how.isOk; });
        QTRY_VERIFY(!app->isMaster());
        QVERIFY(!isStopped);
        app.reset();
        QTRY_VERIFY(isStopped);
    }

    void aProgramThatStopsAskingFailsTheCheck()
    {
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QVERIFY(d.driver->hasCheck());
        keepRenewing(d, 2s);
        QCOMPARE(d.stop(), u"ok"_s);
        const Program program(u"python"_s, d);
        QCOMPARE(d.check(), u"no program is active"_s);
        QCOMPARE(d.start(), u"ok"_s);
        QCOMPARE(d.check(), u"ok"_s);
        QVERIFY(program.suspend());
        QTRY_VERIFY(d.check().contains(u"has stopped sending requests"));
        program.signal(SIGCONT);
        QTRY_COMPARE(d.check(), u"ok"_s);
    }

    void isUnreadyWithoutAProgram_data()
    {
        QTest::addColumn<int>("signal");
        QTest::newRow("ended") << SIGKILL;
        QTest::newRow("hung") << SIGSTOP;
    }
    void isUnreadyWithoutAProgram()
    {
        QFETCH(int, signal);
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        const auto isOverdueAfter = [&d](Duration span) {
            return ProgramAbsence::isOverdue(d.scope, d.config.name, clusterNow() + span);
        };
        QCOMPARE(d.stop(), u"ok"_s);
        QVERIFY(!isOverdueAfter(0s));
        QVERIFY(isOverdueAfter(1min));
        const Duration almost = ProgramAbsence::kTolerated - 300ms;
        QTRY_VERIFY(isOverdueAfter(almost));
        const Program program(u"c++"_s, d);
        QTRY_VERIFY(!isOverdueAfter(almost));
        program.signal(signal);
        QTRY_VERIFY(isOverdueAfter(almost));
    }

    void anEarlierDriverMayStartTheProgram()
    {
        const DriverByHand d;
        const auto list = d.read("{name: w, type: exec, run: 'true'}, " + kDriver).config->drivers;
        const ProgramAbsence absence(d.scope, list.back().name, clusterNow() - 1min);
        QVERIFY(
            lackingFor({list.back()}, d.scope).what.text().contains(u"no program is connected"));
        QCOMPARE(lackingFor(list, d.scope).what.text(), QString());
    }

    /// Nobody renews, nobody says stop: as if the daemon were dead, and its guard too.
    void stopsByItsOwnClock_data() { worksWhileItIsMaster_data(); }
    void stopsByItsOwnClock()
    {
        QFETCH(QString, language);
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QCOMPARE(d.stop(), u"ok"_s);
        const Program program(language, d);
        QCOMPARE(d.start(), u"ok"_s); // It may need some time to come up.
        QCOMPARE(d.stop(), u"ok"_s);
        const Duration end = bootTime() + 700ms;
        d.activation.deadline = clusterNow() + 700ms;
        QCOMPARE(d.start(), u"ok"_s);
        QTRY_VERIFY(bootTime() > end + 100ms);
        QVERIFY(!program.read().empty());
        QVERIFY(program.read().back().at < end);
    }

    void oneThatWasStoppedInTheMiddleIsNotMasterAfterwards()
    {
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QCOMPARE(d.stop(), u"ok"_s);
        const Program program(u"c++"_s, d);
        QCOMPARE(d.start(), u"ok"_s);
        QCOMPARE(d.stop(), u"ok"_s);
        const Duration end = bootTime() + 700ms;
        d.activation.deadline = clusterNow() + 700ms;
        QCOMPARE(d.start(), u"ok"_s);
        QTRY_VERIFY(!program.read().empty());
        QVERIFY(program.suspend());
        QTRY_VERIFY(bootTime() > end);
        program.signal(SIGCONT);
        QTRY_VERIFY(bootTime() > end + 100ms);
        QVERIFY(program.read().back().at < end);
    }

    void aStartCallbackMayOutlastTheLease_data()
    {
        QTest::addColumn<QString>("outcome");
        for (const char *outcome : {"renewed", "refused", "unanswered"})
            QTest::newRow(outcome) << QString::fromLatin1(outcome);
    }
    void aStartCallbackMayOutlastTheLease()
    {
        QFETCH(QString, outcome);
        const QTemporaryDir directory;
        QLocalServer server;
        QVERIFY(server.listen(directory.filePath(u"jobs.sock"_s)));
        std::atomic<int> starts = 0;
        std::atomic<int> stops = 0;
        QSemaphore mayReturn;
        const auto answer = [&](QLocalSocket *socket) {
            while (socket->canReadLine() && (starts == 0 || outcome != u"unanswered")) {
                const QByteArray ask = socket->readLine().split(',').at(0).split(':').at(1);
                const int leaseMs = starts == 0 ? 600 : outcome == u"renewed" ? 60000 : 0;
                socket->write("{\"answer\":" + ask
                    + ",\"token\":7,\"lease_ms\":" + QByteArray::number(leaseMs) + "}\n");
                socket->flush();
            }
        };
        App::Events events;
        events.start = [&](std::uint64_t) {
            ++starts;
            mayReturn.tryAcquire(1, 10000);
        };
        events.stop = [&] { ++stops; };
        const App app(server.fullServerName().toStdString(), events);
        QVERIFY(server.waitForNewConnection(10000));
        QLocalSocket *socket = server.nextPendingConnection();
        connect(socket, &QLocalSocket::readyRead, socket, [answer, socket] { answer(socket); });
        QTRY_COMPARE(starts.load(), 1);
        QTRY_VERIFY(!app.isMaster());
        mayReturn.release();
        QTRY_VERIFY(app.isMaster() || stops > 0);
        QCOMPARE(app.isMaster(), outcome == u"renewed");
        QCOMPARE(stops.load(), outcome == u"renewed" ? 0 : 1);
        QCOMPARE(starts.load(), 1);
    }

    void oneThatDoesNotStopIsKilled()
    {
        DriverByHand d;
        QCOMPARE(d.make(QByteArray(kDriver).replace("}", ", timeouts: {stop: 50ms}}")), QString());
        QCOMPARE(d.stop(), u"ok"_s);
        Program program(u"c++"_s, d);
        QCOMPARE(d.start(), u"ok"_s);
        QSignalSpy ended(d.driver.get(), &Driver::ended);
        QVERIFY(program.suspend());
        QCOMPARE(d.stop(), u"ok"_s);
        QTRY_COMPARE(program.process.state(), QProcess::NotRunning);
        QCOMPARE(ended.size(), 0);
    }

    void itsEndIsNews()
    {
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QCOMPARE(d.stop(), u"ok"_s);
        const Program program(u"c++"_s, d);
        QCOMPARE(d.start(), u"ok"_s);
        QSignalSpy ended(d.driver.get(), &Driver::ended);
        program.signal(SIGKILL);
        QTRY_COMPARE(ended.size(), 1);
    }

    void aSocketThatWasDeletedIsMadeAnew()
    {
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QCOMPARE(d.stop(), u"ok"_s);
        QVERIFY(QFile::remove(d.folder.filePath(u"app/jobs.sock"_s)));
        const Program program(u"c++"_s, d);
        QCOMPARE(d.start(), u"ok"_s);
    }

    void saysWhenThereIsNoProgram()
    {
        DriverByHand d;
        QCOMPARE(d.make(QByteArray(kDriver).replace("}", ", timeouts: {start: 50ms}}")), QString());
        const QString why = d.start();
        QVERIFY2(why.contains(u"no program is connected to "_s), qPrintable(why));
        QCOMPARE(d.stop(), u"ok"_s);
    }

    /// `socket: /etc/passwd` is a slip that must not cost a file.
    void takesNothingAwayToListen()
    {
        DriverByHand d;
        const QString path = d.folder.filePath(u"notes"_s);
        QFile notes(path);
        QVERIFY(notes.open(QIODevice::WriteOnly) && notes.write("mine") == 4 && notes.flush());
        const auto startAt = [&d](const QString &socket) {
            const QString fault
                = d.make("{name: jobs, type: app, socket: " + socket.toUtf8() + "}");
            return fault.isEmpty() ? d.start() : fault;
        };
        QVERIFY2(
            startAt(path).contains(u"already exists and is not a socket"), qPrintable(d.start()));
        QCOMPARE(notes.size(), 4);
        // Others could put their own socket there.
        const QString open = d.folder.filePath(u"open"_s);
        QVERIFY(QDir().mkdir(open) && ::chmod(open.toLocal8Bit().constData(), 0777) == 0);
        QVERIFY2(startAt(open + u"/s"_s).contains(u"0777"), qPrintable(d.start()));
    }

    void letsInOnlyItsUser()
    {
        if (::geteuid() != 0)
            QSKIP("only root can become another user");
        DriverByHand d;
        QCOMPARE(d.make("{name: jobs, type: app, user: nobody}"), QString());
        QVERIFY(::chmod(d.folder.path().toLocal8Bit().constData(), 0711) == 0);
        const mode_t before = ::umask(0077); // That of the unit
        QCOMPARE(d.stop(), u"ok"_s);
        ::umask(before);
        const auto knock = [&d](const QString &user) {
            QProcess process;
            process.start(u"setpriv"_s,
                {u"--reuid"_s, user, u"--clear-groups"_s, u"/usr/bin/python3"_s, u"-c"_s,
                    u"import socket,sys; s=socket.socket(socket.AF_UNIX); s.connect(sys.argv[1]);"
                    "s.settimeout(5); s.send(b'{\"ask\":1,\"token\":0}\\n'); print(s.recv(200))"_s,
                    d.folder.filePath(u"app/jobs.sock"_s)});
            // The driver answers from this thread's loop.
            static_cast<void>(QTest::qWaitFor(
                [&process] { return process.state() == QProcess::NotRunning; }, 10000));
            return process.readAll();
        };
        const QByteArray own = knock(u"nobody"_s);
        QVERIFY2(own.contains("\"answer\":1"), own);
        const QByteArray other = knock(u"games"_s);
        QVERIFY2(other.contains("does not accept user 5"), other);
    }

    void refusesWhatIsNoProgramOfIts_data()
    {
        QTest::addColumn<QByteArray>("line");
        QTest::newRow("no JSON") << QByteArray("GET / HTTP/1.1\n");
        QTest::newRow("no question") << QByteArray("{\"ask\":0,\"token\":0}\n");
        QTest::newRow("no token") << QByteArray("{\"ask\":1}\n");
        QTest::newRow("no end") << QByteArray(5000, 'x');
    }
    void refusesWhatIsNoProgramOfIts()
    {
        QFETCH(QByteArray, line);
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        QCOMPARE(d.stop(), u"ok"_s);
        QLocalSocket socket;
        socket.connectToServer(d.folder.filePath(u"app/jobs.sock"_s));
        QVERIFY(socket.waitForConnected());
        socket.write(line);
        QTRY_COMPARE(socket.state(), QLocalSocket::UnconnectedState);
        // And the next one finds a free place.
        const Program program(u"c++"_s, d);
        QCOMPARE(d.start(), u"ok"_s);
        QLocalSocket second;
        second.connectToServer(d.folder.filePath(u"app/jobs.sock"_s));
        QTRY_VERIFY(second.canReadLine());
        QVERIFY(second.readLine().contains("another program is connected"));
        QCOMPARE(d.stop(), u"ok"_s);
    }
};

const QByteArray TestAppDriver::kDriver = "{name: jobs, type: app}";

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestAppDriver)
#include "tst_app_driver.moc"
