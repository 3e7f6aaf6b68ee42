// Does a connection to the message bus report only real changes, and end without harm, whatever
// arrives meanwhile?

#include "drivers/systemd/systemd_bus.h"
#include "unit/drivers/systemd/fake_systemd.h"

#include <QSignalSpy>
#include <QTest>

#include <thread>

using namespace Qt::Literals::StringLiterals;

namespace clustd::drivers {

class TestSystemdBus : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase()
    {
        if (!FakeSystemd::isBusInstalled())
            QSKIP("dbus-daemon is not installed (Debian: dbus)");
    }
    void aSignalThatRepeatsItsValuesIsIgnored()
    {
        const QString job = u"clustd-test.service"_s;
        const QString timer = u"clustd-test.timer"_s;
        FakeSystemd systemd;
        QVERIFY(systemd.startBus());
        systemd.unit(job)[u"MainPID"_s] = 0U;
        SystemdBus bus(false);
        bus.follow({job, timer});
        bus.open();
        QTRY_VERIFY(bus.isReady());
        QSignalSpy changed(&bus, &SystemdBus::changed);
        QSignalSpy jobEnded(&bus, &SystemdBus::jobEnded);
        // Signals arrive in order, so the end of a job shows that the earlier ones were handled.
        const auto takeChanges = [&] {
            changed.clear();
            systemd.endJob(job, u"done"_s);
            return jobEnded.wait() ? changed.size() : -1;
        };
        const auto signalAll = [&] {
            systemd.tell(job, u"Service"_s);
            systemd.tell(job);
            systemd.tell(timer);
        };

        signalAll();
        QCOMPARE(takeChanges(), 3);
        signalAll();
        QCOMPARE(takeChanges(), 0);

        systemd.become(job, u"failed"_s, u"failed"_s);
        QCOMPARE(takeChanges(), 1);
        systemd.become(job, u"failed"_s, u"failed"_s); // The job has failed a second time.
        QCOMPARE(takeChanges(), 1);
        systemd.unit(job)[u"MainPID"_s] = 7U;
        systemd.tell(job, u"Service"_s);
        QCOMPARE(takeChanges(), 1);
    }
    /// Qt's own thread reads from the bus and may still bring signals for what is being deleted.
    void mayGoWhileSignalsArrive()
    {
        const QString unit = u"clustd-test.service"_s;
        FakeSystemd systemd;
        QVERIFY(systemd.startBus());
        const std::jthread talker([&](const std::stop_token &end) {
            while (!end.stop_requested())
                systemd.tell(unit);
        });
        for (int round = 0; round < 250; ++round) {
            SystemdBus bus(false);
            bus.follow({unit});
            QSignalSpy changed(&bus, &SystemdBus::changed);
            bus.open();
            QVERIFY(changed.wait());
        }
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestSystemdBus)
#include "tst_systemd_bus.moc"
