// Does a connection to the message bus end without harm, whatever arrives meanwhile?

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
