// Does a restart get the time of a whole start (R1), even if the last start found the service, or a
// part of it, already running?

#include "drivers/chain/machine_drivers.h"
#include "drivers/contract/adopting_start.h"
#include "exec_fixture.h"
#include "recording_driver.h"
#include "support/hand_clock.h"
#include "support/heard.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestStartTime : public QObject
{
    Q_OBJECT

    struct AdoptingDriver : RecordingDriver, AdoptingStart
    {
        using RecordingDriver::RecordingDriver;
        [[nodiscard]] bool wasFoundRunning() const override { return isAdopted; }
        bool isAdopted = false;
    };

private Q_SLOTS:
    void onlyAWholeStartIsMeasured_data()
    {
        QTest::addColumn<bool>("isEverywhere");
        QTest::addColumn<bool>("isAdopted");
        QTest::addColumn<bool>("isReloaded");
        QTest::addColumn<int>("seconds");
        QTest::newRow("started") << false << false << false << 10;
        QTest::newRow("adopted") << false << true << false << 0;
        QTest::newRow("started everywhere") << true << false << false << 10;
        QTest::newRow("adopted everywhere") << true << true << false << 0;
        QTest::newRow("started, and a reload adds a driver") << false << false << true << 11;
        QTest::newRow("adopted, and a reload adds a driver") << false << true << true << 0;
    }
    void onlyAWholeStartIsMeasured()
    {
        QFETCH(bool, isEverywhere);
        QFETCH(bool, isAdopted);
        QFETCH(bool, isReloaded);
        QFETCH(int, seconds);
        DriverConfig config;
        config.name = u"web"_s;
        config.type = RecordingType::instance();
        config.runOn = isEverywhere ? RunOn::All : RunOn::Master;
        QStringList journal;
        std::vector<std::unique_ptr<Driver>> list;
        auto &web = static_cast<AdoptingDriver &>(
            *list.emplace_back(std::make_unique<AdoptingDriver>(config, journal)));
        web.isAdopted = isAdopted;
        web.held = QStringList{u"start"_s};
        ExecFixture fixture;
        test::HandClock clock;
        MachineDrivers drivers(std::move(list), clock);
        connect(&drivers, &MachineDrivers::fencePlanChanged, &drivers,
            [&drivers](
                Term, const guard::FencePlan &, quint64 number) { drivers.notePlanHeld(number); });
        test::Heard<CleanUpEnded> cleaned(&drivers);
        test::Heard<ServiceChecked> checked(&drivers);
        test::Heard<DriverFailed> failed(&drivers);

        drivers.cleanUp();
        QTRY_VERIFY(!cleaned.isEmpty());
        drivers.activate(ExecFixture::activation(3));
        QTRY_VERIFY(web.isHeld());
        clock.advance(10s);
        web.release();
        QTRY_VERIFY(!checked.isEmpty());
        if (isReloaded) {
            fixture.add(u"quick"_s, u"true"_s, u"true"_s);
            drivers.reconfigure({config, fixture.configs().front()}, fixture.scope());
            clock.advance(1s);
            QTRY_VERIFY(drivers.rows().size() == 2 && drivers.rows()[1].state == u"started");
        }
        web.endByItself(u"crashed"_s);
        QTRY_COMPARE(failed.size(), 1);
        QCOMPARE(failed[0].startTook / 1s, seconds);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestStartTime)
#include "tst_start_time.moc"
