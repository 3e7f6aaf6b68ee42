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

    /// One of the two examples, connected to a driver.
    struct Program
    {
        explicit Program(const QString &language, DriverByHand &driver)
            : stamps(driver.folder.filePath(u"stamps"_s))
        {
            const QString socket = driver.folder.filePath(u"app/jobs.sock"_s);
            if (language == u"python")
                process.start(u"python3"_s,
                    {QStringLiteral(CLUSTD_SOURCE_DIR "/resources/examples/app/stamp.py"), socket,
                        stamps});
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

    void isUnreadyWithoutAProgram()
    {
        DriverByHand d;
        QCOMPARE(d.make(kDriver), QString());
        const auto isOverdueAfter = [&d](Duration span) {
            return ProgramAbsence::isOverdue(d.scope, d.config.name, clusterNow() + span);
        };
        QCOMPARE(d.stop(), u"ok"_s);
        QVERIFY(!isOverdueAfter(0s));
        QVERIFY(isOverdueAfter(1min));
        const Program program(u"c++"_s, d);
        QTRY_VERIFY(!isOverdueAfter(1min));
        program.signal(SIGKILL);
        QTRY_VERIFY(isOverdueAfter(1min));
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
