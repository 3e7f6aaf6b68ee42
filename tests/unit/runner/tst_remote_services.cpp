// Does the daemon have the same services by way of the runner as it would have in its own process?
// Does the next daemon hear what the one before it was told?

#include "runner/packets.h"
#include "runner/remote/remote_services.h"
#include "runner/services_host.h"
#include "support/every_field.h"
#include "support/fake_services.h"
#include "support/heard.h"
#include "util/clock.h"

#include <QSignalSpy>
#include <QTest>

#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::runner {

using namespace mastership;
using test::FakeServices;
using Kind = election::ServiceCommand::Kind;

class TestRemoteServices : public QObject
{
    Q_OBJECT

    struct Both
    {
        Both()
            : host(
                services, line, 1h, [] { return std::vector<drivers::DriverConfig>(3); },
                [] { return std::vector<drivers::DriverConfig>(4); })
        {
            connectDaemon();
        }

        /// A new daemon in the place of the one before.
        void connectDaemon()
        {
            auto [ours, its] = PacketSocket::makePair();
            Begin sent;
            sent.incarnation = Incarnation{7};
            sent.deadIncarnations = {Incarnation{5}, Incarnation{6}};
            sent.lastEnd = u"killed by signal 9"_s;
            line.connectTo(std::move(ours));
            host.greet(sent);
            const auto first = PacketSocket::receiveFirst(its, 5000);
            begin = first ? std::get<Begin>(unpack<FromRunner>(*first).value()) : Begin();
            ends = std::make_unique<RunnerLine>(std::move(its));
            remote = std::make_unique<RemoteServices>(*ends, begin.active, 200ms);
        }
        void killDaemon()
        {
            remote.reset();
            ends.reset();
            line.drain();
        }

        FakeServices services;
        DaemonLine line;
        ServicesHost host;
        Begin begin;
        std::unique_ptr<RunnerLine> ends; ///< The daemon's
        std::unique_ptr<RemoteServices> remote;
    };

    /// This machine is at 10.0.0.1.
    static config::Config clusterOf(const QStringList &others)
    {
        config::Config config;
        config.server.remoteAddress = QUrl(u"ws://10.0.0.1:3001"_s);
        config.cluster.id = NodeId("cm-1");
        for (const QString &uri : others)
            config.cluster.machines.push_back({QUrl(uri), {}, {}, {}});
        return config;
    }

    static election::ServiceCommand command(Kind kind)
    {
        return {kind, Term{4}, Instant(123456789ns), "because"};
    }

private Q_SLOTS:
    void carriesOrders()
    {
        Both f;
        QCOMPARE(f.begin.incarnation, Incarnation{7});
        QCOMPARE(f.begin.deadIncarnations.size(), 2U);
        QCOMPARE(f.begin.lastEnd, u"killed by signal 9"_s);
        QVERIFY(!f.remote->isActive());
        f.remote->cleanUp();
        f.remote->carryOut(command(Kind::Start), {u"cm-1"_s, u"cm-2"_s});
        QVERIFY(f.remote->isActive());
        f.remote->restart({"web", "worker"});
        f.remote->stopAgain();
        f.remote->tell(drivers::Pause{true});
        f.remote->examineFresh({});
        QTRY_COMPARE(f.services.asked,
            (QStringList{u"clean up"_s, u"0 4 because cm-1 cm-2"_s, u"restart web"_s,
                u"restart worker"_s, u"stop again"_s, u"pause"_s, u"examine 4"_s}));
        QCOMPARE(f.services.deadline, Instant(123456789ns));
        f.remote->moveDeadline({Term{3}, Instant(1ns)}); // Of another token
        f.remote->moveDeadline({Term{4}, Instant(987654321ns)});
        QTRY_COMPARE(f.services.deadline, Instant(987654321ns));
        f.remote->moveDeadline({Term{4}, Instant::max()});
        QTRY_VERIFY(f.services.deadline > clusterNow());
        QVERIFY(f.services.deadline <= clusterNow() + 1h);
    }

    void carriesNews()
    {
        Both f;
        const test::Heard<DriverFailed> failed(f.remote.get());
        const test::Heard<ServiceEnded> ended(f.remote.get());
        const test::Heard<drivers::DriverEvent> events(f.remote.get());
        const test::Heard<drivers::ReadyToStop> ready(f.remote.get());
        f.remote->tell(drivers::PrepareStop{});
        QTRY_COMPARE(ready.size(), 1);
        f.remote->carryOut(command(Kind::Start), {u"cm-1"_s, u"cm-2"_s});
        QTRY_VERIFY(!f.services.asked.isEmpty());

        f.services.rows = {test::filledRow<control::DriverRow>(true)};
        Q_EMIT f.services.said(drivers::Rows{f.services.rows});
        DriverFailed failure;
        failure.driver = "web";
        failure.why = "it ended";
        failure.restarts = {5, 7s};
        Q_EMIT f.services.said(failure);
        Q_EMIT f.services.said(
            drivers::DriverEvent{u"driver-stopped"_s, {{u"driver"_s, u"web"_s}}});
        Q_EMIT f.services.said(ServiceEnded{Term{4}});
        QTRY_COMPARE(ended.size(), 1);
        QVERIFY(!f.remote->isActive());
        QCOMPARE(f.remote->drivers(), f.services.rows);
        QCOMPARE(failed[0].driver, failure.driver);
        QCOMPARE(failed[0].restarts, failure.restarts);
        QCOMPARE(events[0].detail[u"driver"_s].toString(), u"web"_s);
    }

    void theNextDaemonHearsWhatItMissed()
    {
        Both f;
        f.remote->carryOut(command(Kind::Start), {u"cm-1"_s, u"cm-2"_s});
        // Written and not yet read when the writer dies.
        f.ends->say(Remember{"what it knew"});
        f.ends->say(Up{});
        f.killDaemon();
        QVERIFY(f.host.wasUp());
        QVERIFY2(!f.host.isSettled(), "it is still starting");
        QCOMPARE(f.services.asked.size(), 1);

        Q_EMIT f.services.said(CleanUpEnded{true, {}});
        Q_EMIT f.services.said(ServiceStarted{Term{4}});
        QVERIFY(f.host.isSettled());
        DriverFailed failure;
        failure.driver = "web";
        Q_EMIT f.services.said(failure);
        f.host.setAlarm(u"config-invalid"_s, u"line 3"_s);

        f.connectDaemon();
        QCOMPARE(f.begin.memory, "what it knew");
        QCOMPARE(f.begin.active, Term{4});
        QVERIFY(f.remote->isActive());
        QVERIFY(!f.host.wasUp());
        const test::Heard<CleanUpEnded> clean(f.remote.get());
        const test::Heard<DriverFailed> failed(f.remote.get());
        const test::Heard<drivers::AlarmChanged> alarms(f.remote.get());
        QTRY_COMPARE(failed.size(), 1);
        QCOMPARE(clean.size(), 1);
        QCOMPARE(alarms[0].code, u"config-invalid"_s);

        f.remote->carryOut(command(Kind::Stop), {});
        QTRY_VERIFY(!f.host.isSettled());
        Q_EMIT f.services.said(ServiceEnded{Term{4}});
        QVERIFY(f.host.isSettled());
        QVERIFY(!f.host.active());
    }

    void followsWhomTheFileHas_data()
    {
        QTest::addColumn<drivers::Topology>("said");
        QTest::addColumn<QString>("told");
        QTest::addColumn<QString>("alarm");
        const auto of = [](const QString &master, const QString &host) {
            drivers::Topology topology;
            topology.master = master;
            topology.host = host;
            topology.machines = QStringList{u"cm-1"_s, u"cm-2"_s};
            return topology;
        };
        const QString known = u"follow %1 at %2 of cm-1 cm-2, alone since 0"_s;
        QTest::newRow("by address")
            << of(u"cm-2"_s, u"10.0.0.2"_s) << known.arg(u"cm-2"_s, u"10.0.0.2"_s) << QString();
        QTest::newRow("by name") << of(u"cm-3"_s, u"db.example.org"_s)
                                 << known.arg(u"cm-3"_s, u"db.example.org"_s) << QString();
        QTest::newRow("IPv6") << of(u"cm-4"_s, u"fd00::4"_s) << known.arg(u"cm-4"_s, u"fd00::4"_s)
                              << QString();
        QTest::newRow("this one") << of(u"cm-1"_s, u"10.0.0.1"_s)
                                  << known.arg(u"cm-1"_s, u"10.0.0.1"_s) << QString();
        QTest::newRow("another one here")
            << of(u"cm-2"_s, u"10.0.0.1"_s) << known.arg(QString(), QString())
            << u"unlisted-master"_s;
        QTest::newRow("a stranger") << of(u"cm-2"_s, u"10.0.0.66"_s)
                                    << known.arg(QString(), QString()) << u"unlisted-master"_s;
        QTest::newRow("more than a host")
            << of(u"cm-2"_s, u"10.0.0.2 port=6666"_s) << known.arg(QString(), QString())
            << u"unlisted-master"_s;
        QTest::newRow("no host") << of(u"cm-2"_s, QString()) << known.arg(QString(), QString())
                                 << u"unlisted-master"_s;
        QTest::newRow("no name") << of(u"cm-2; reboot"_s, u"10.0.0.2"_s) << QString() << QString();
        drivers::Topology many = of(u"cm-2"_s, u"10.0.0.2"_s);
        many.machines = QStringList(5, u"cm-2"_s);
        QTest::newRow("more machines than there are") << many << QString() << QString();
    }

    /// Whoever has broken into the daemon must not choose from where a database is fetched.
    void followsWhomTheFileHas()
    {
        QFETCH(drivers::Topology, said);
        QFETCH(QString, told);
        QFETCH(QString, alarm);
        Both f;
        f.host.follow(clusterOf(
            {u"ws://10.0.0.2:3001"_s, u"ws://db.example.org:3001"_s, u"ws://[fd00::4]:3001"_s}));
        const test::Heard<drivers::AlarmChanged> alarms(f.remote.get());
        f.remote->tell(said);
        f.remote->tell(drivers::Pause{true});
        QTRY_COMPARE(f.services.asked.value(f.services.asked.size() - 1), u"pause"_s);
        QCOMPARE(f.services.asked.size() > 1 ? f.services.asked.first() : QString(), told);
        QTRY_COMPARE(alarms.isEmpty() ? QString() : alarms[0].code, alarm);
    }

    void followsWhileTheDaemonStillNamesAMachineThatHasLeft()
    {
        Both f;
        f.host.follow(clusterOf({u"ws://10.0.0.2:3001"_s, u"ws://10.0.0.3:3001"_s}));
        f.host.follow(clusterOf({u"ws://10.0.0.2:3001"_s}));
        drivers::Topology topology;
        topology.master = u"cm-2"_s;
        topology.host = u"10.0.0.2"_s;
        topology.machines = QStringList{u"cm-1"_s, u"cm-2"_s, u"cm-3"_s};
        f.remote->tell(topology);
        QTRY_VERIFY(f.services.asked.value(0).startsWith(u"follow cm-2 at 10.0.0.2"));
    }

    void followsAnewOnceTheFileHasTheMaster()
    {
        Both f;
        f.host.follow(clusterOf({u"ws://10.0.0.2:3001"_s}));
        const test::Heard<drivers::AlarmChanged> alarms(f.remote.get());
        drivers::Topology topology;
        topology.master = u"cm-3"_s;
        topology.host = u"10.0.0.3"_s;
        f.remote->tell(topology);
        QTRY_COMPARE(f.services.asked, QStringList(u"follow  at  of , alone since 0"_s));
        f.host.follow(clusterOf({u"ws://10.0.0.2:3001"_s, u"ws://10.0.0.3:3001"_s}));
        QCOMPARE(f.services.asked.last(), u"follow cm-3 at 10.0.0.3 of , alone since 0"_s);
        QTRY_COMPARE(alarms.size(), qsizetype(2));
        QCOMPARE(alarms[1].what.text(), QString());
    }

    /// The runner shares this thread, so a daemon that waited for it would get no answer.
    void replacesDriversWithoutWaiting()
    {
        Both f;
        f.remote->setDriversRefusal(u"the fence plan is too large"_s);
        const Result<void> refused = f.remote->reconfigure({});
        QVERIFY(!refused);
        QCOMPARE(refused.error().what, u"the fence plan is too large"_s);
        f.remote->setDriversRefusal({});
        QVERIFY(f.remote->reconfigure({}));
        f.remote->cleanUp();
        QTRY_COMPARE(f.services.asked, (QStringList{u"3 drivers"_s, u"clean up"_s}));
    }

    void noticesThatTheRunnerIsGone()
    {
        auto [ours, its] = PacketSocket::makePair();
        RunnerLine line(std::move(its));
        QSignalSpy lost(&line, &RunnerLine::lost);
        ours.reset();
        QVERIFY(lost.wait());
    }

    void damagedPacketsAreNothing_data()
    {
        QTest::addColumn<QByteArray>("packet");
        const QByteArray whole = pack<FromRunner>(drivers::AlarmChanged{u"code"_s, u"what"_s});
        QTest::newRow("empty") << QByteArray();
        QTest::newRow("unknown kind") << QByteArray(1, char(200));
        QTest::newRow("too long") << whole + 'x';
        for (qsizetype size = 1; size < whole.size(); ++size)
            QTest::addRow("%lld bytes", qlonglong(size)) << whole.first(size);
        QByteArray many = pack<FromRunner>(drivers::Rows{});
        many.replace(3, 4, "\xff\xff\xff\xff");
        QTest::newRow("rows without end") << many;
    }

    void damagedPacketsAreNothing()
    {
        QFETCH(QByteArray, packet);
        QVERIFY(!unpack<FromRunner>(packet));
    }
};

} // namespace clustd::runner

QTEST_GUILESS_MAIN(clustd::runner::TestRemoteServices)
#include "tst_remote_services.moc"
