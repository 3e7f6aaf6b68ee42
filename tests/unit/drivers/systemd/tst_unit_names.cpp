// Does the file's `unit:` become the unit that is meant, or a fault that says what to write? Are
// its object and control group those that systemd has for it?

#include "config/config_loader.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/unit_names.h"
#include "unit/config/sample_config.h"

#include <QTest>

#include <unistd.h>

using namespace Qt::Literals::StringLiterals;

namespace clustd::drivers {

class TestUnitNames : public QObject
{
    Q_OBJECT

    static config::Loaded read(const QByteArray &keys)
    {
        return config::parseConfig(
            config::kSample + "drivers:\n  - name: web\n    type: systemd\n    " + keys + "\n",
            u"/etc/clustd/config.yml"_s);
    }

private Q_SLOTS:
    void readsTheKeys()
    {
        const config::Loaded loaded
            = read("unit: nginx\n    bus: user\n    check: curl -f http://127.0.0.1/");
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QVERIFY(loaded.findings.warnings.empty());
        const auto &own = loaded.config->drivers.front().own.as<SystemdSettings>();
        QCOMPARE(own.unit, u"nginx.service"_s);
        QVERIFY(own.isOfUser);
        QCOMPARE(own.check.command.argv.last(), u"curl -f http://127.0.0.1/"_s);
    }

    void refusesWhatCannotMove_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QString>("fault");
        const auto row = [](const char *keys, const char *fault) {
            QTest::newRow(keys) << QByteArray(keys) << QString::fromUtf8(fault);
        };
        row("check: 'true'", "unit: is missing");
        row("unit: postgresql@.service", "name one instance of it: postgresql@main.service");
        row("unit: multi-user.target", "configure each of its services as a driver");
        row("unit: dev-sda1.device", "cannot move with the master");
        row("unit: 'nginx; rm'", "is not a unit name");
        row("unit: --now", "is not a unit name");
        row("unit: nginx\n    bus: session", "bus: ");
        row("unit: nginx\n    start: x", "start");
    }

    void refusesWhatCannotMove()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QString, fault);
        const config::Loaded loaded = read(keys);
        QVERIFY(!loaded.config);
        QVERIFY2(loaded.faultText().contains(fault), qPrintable(loaded.faultText()));
    }

    void findsTheControlGroup_data()
    {
        QTest::addColumn<QString>("slice");
        QTest::addColumn<QString>("unit");
        QTest::addColumn<QString>("group");
        // As 'systemctl show -p Slice,ControlGroup' of systemd 252 prints them.
        const QString usual = u"system.slice"_s;
        QTest::newRow("a service")
            << usual << u"nginx.service"_s << u"/system.slice/nginx.service"_s;
        QTest::newRow("one with the name of a controller")
            << usual << u"io.service"_s << u"/system.slice/_io.service"_s;
        QTest::newRow("one that looks escaped")
            << usual << u"_x.service"_s << u"/system.slice/__x.service"_s;
        QTest::newRow("an instance")
            << u"system-postgresql.slice"_s << u"postgresql@15-main.service"_s
            << u"/system.slice/system-postgresql.slice/postgresql@15-main.service"_s;
        QTest::newRow("another slice")
            << u"a-b.slice"_s << u"x.service"_s << u"/a.slice/a-b.slice/x.service"_s;
        QTest::newRow("the root slice") << u"-.slice"_s << u"x.service"_s << u"/x.service"_s;
    }

    void findsTheControlGroup()
    {
        QFETCH(QString, slice);
        QFETCH(QString, unit);
        QFETCH(QString, group);
        QCOMPARE(controlGroupIn(slice, unit, false), group);
    }

    void knowsOtherNames()
    {
        QCOMPARE(orderingSlice(u"wg-quick@wg0.service"_s),
            u"clustd_wg\\x2dquick\\x40wg0.service.slice"_s);
        QCOMPARE(controlGroupIn(u"app.slice"_s, u"x.service"_s, true),
            u"/user.slice/user-%1.slice/user@%1.service/app.slice/x.service"_s.arg(::geteuid()));
        QCOMPARE(unitObjectPath(u"1-x@y.service"_s),
            u"/org/freedesktop/systemd1/unit/_31_2dx_40y_2eservice"_s);
        QCOMPARE(mountPointOfUnit(u"srv-a.b\\x2dc.mount"_s), u"/srv/a.b-c"_s);
        QCOMPARE(mountPointOfUnit(u"srv.service"_s), QString());
        QCOMPARE(unitInterface(u"srv.mount"_s), u"org.freedesktop.systemd1.Mount"_s);
        QCOMPARE(unitsOf(u"backup.timer"_s), (QStringList{u"backup.timer"_s, u"backup.service"_s}));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestUnitNames)
#include "tst_unit_names.moc"
