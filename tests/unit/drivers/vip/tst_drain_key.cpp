// Is the key `drain` read, and refused wherever two serving machines would be unsafe?

#include "config/config_loader.h"
#include "config/rejected_values.h"
#include "drivers/contract/driver_type.h"
#include "drivers/vip/vip_settings.h"
#include "unit/config/sample_config.h"

#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using namespace clustd;
using namespace clustd::drivers;

class TestDrainKey : public QObject
{
    Q_OBJECT

private:
    static config::Loaded read(const QByteArray &keys, const QByteArray &otherDriver = {},
        const QByteArray &head = config::kSample)
    {
        return config::parseConfig(head + "drivers: [{name: a, type: vip, address: 10.0.0.100/24, "
                + keys + "}, " + otherDriver + "]\n",
            u"/etc/c.yml"_s);
    }

    static DriverConfig vip(const QByteArray &keys, const QByteArray &otherDriver = {})
    {
        return read(keys, otherDriver).config.value().drivers.front();
    }

private Q_SLOTS:
    void aProposedFileMayDrainTenDrivers()
    {
        QByteArrayList others;
        for (int i = 1; i <= 10; ++i) {
            others += u"{name: b%1, type: vip, address: 10.0.0.%2/24, drain: 5s}"_s.arg(i)
                          .arg(100 + i)
                          .toUtf8();
            config::Loaded loaded = read("drain: 15s", others.join(", "));
            QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
            config::refuseRejectedValues(loaded, loaded.asFarAsRead.drivers);
            QVERIFY(loaded.config);
            const qsizetype warningCount = loaded.findings.warnings.size();
            config::refuseRejectedValues(loaded);
            QCOMPARE(loaded.findings.warnings.size(), warningCount - loaded.findings.faults.size());
            QCOMPARE(loaded.config.has_value(), i < 10);
            QCOMPARE(loaded.faultText().count(u"drivers[10].drain: 11 drivers have this key"_s),
                i < 10 ? 0 : 1);
        }
    }

    void isOffByDefaultAndAtMostAMinute()
    {
        QCOMPARE(vip("probe: true").own.as<VipSettings>().drain, 0s);
        QCOMPARE(vip("drain: off").own.as<VipSettings>().drain, 0s);
        QCOMPARE(vip("drain: 60s").own.as<VipSettings>().drain, 60s);
    }

    void aChangeRestartsNothing()
    {
        const DriverConfig before = vip("drain: off");
        const DriverConfig after = vip("drain: 15s");
        QVERIFY(before != after);
        QVERIFY(before.type->isSameService(before.own, after.own));
    }

    void acceptsDriversThatNeedNoSingleMaster()
    {
        for (const char *other : {"{name: b, type: systemd, unit: nginx, run_on: all}",
                 "{name: b, type: systemd, unit: certbot.timer}",
                 "{name: b, type: exec, run: sleep, run_on: others}",
                 "{name: b, type: check, check: /bin/true}",
                 "{name: b, type: vip, address: 10.0.0.101/24}"}) {
            const config::Loaded loaded = read("drain: 15s", other);
            QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        }
    }

    void isRefused_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QByteArray>("otherDriver");
        QTest::addColumn<QString>("fault");
        const auto row
            = [](const char *name, const char *keys, const char *other, const char *fault) {
                  QTest::newRow(name)
                      << QByteArray(keys) << QByteArray(other) << QString::fromLatin1(fault);
              };
        row("above a minute", "drain: 61s", "", "use 60s or less");
        row("without a unit", "drain: 15", "", "write 15s");
        row("as a flag", "drain: true", "", "'true'");
        row("without resets", "drain: 15s, reset_connections: false", "", "remove one of the two");
        row("on loopback", "drain: 15s, interface: lo", "", "`interface: lo`");
        row("beside a master-only unit", "drain: 15s", "{name: b, type: systemd, unit: nginx}",
            "'b', which runs only on the master");
        row("beside a socket", "drain: 15s", "{name: b, type: systemd, unit: web.socket}",
            "'b', which runs only on the master");
        row("beside a provider's tool", "drain: 15s",
            "{name: b, type: exec, start: aws, stop: /bin/true, on_failure: ignore}",
            "'b', which runs only on the master");
        row("beside PostgreSQL", "drain: 15s", "{name: b, type: postgresql, cluster: 15/main}",
            "'b', which is replicated");
        row("beside a provider's API", "drain: 15s",
            "{name: b, type: webhook, url: 'https://example.com/a', target: {cm-1: 1}, "
            "read_back: {url: 'https://example.com/b', field: server}}",
            "'b', which redirects clients through a provider");
    }

    void isRefused()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QByteArray, otherDriver);
        QFETCH(QString, fault);
        const config::Loaded loaded = read(keys, otherDriver);
        QVERIFY(!loaded.config);
        QVERIFY2(loaded.faultText().contains(u"drivers[0].drain: ")
                && loaded.faultText().contains(fault),
            qPrintable(loaded.faultText()));
    }

    void isRefusedWithEtcd()
    {
        const QByteArray head = "cluster: {id: cm-1, name: web, secret: " + config::kGoodSecret
            + ", election: etcd, etcd: {endpoints: ['http://127.0.0.1:2379']}}\n";
        QCOMPARE(read("drain: off", {}, head).faultText(), QString());
        QVERIFY(read("drain: 15s", {}, head).faultText().contains(u"with `election: etcd`"));
    }
};

QTEST_GUILESS_MAIN(TestDrainKey)
#include "tst_drain_key.moc"
