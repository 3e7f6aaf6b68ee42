// Are the keys of `type: vip` read, and is what cannot work refused with a remedy? Is its fence the
// removal of each address?

#include "config/config_loader.h"
#include "drivers/chain/machine_examination.h"
#include "drivers/driver_types.h"
#include "drivers/vip/vip_settings.h"
#include "guard/fence_plan.h"
#include "unit/config/sample_config.h"

#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace clustd;
using namespace clustd::drivers;

class TestVipType : public QObject
{
    Q_OBJECT

private:
    static config::Loaded read(const QByteArray &keys)
    {
        return config::parseConfig(
            config::kSample + "drivers: [{name: a, type: vip, " + keys + "}]\n", u"/etc/c.yml"_s);
    }

private Q_SLOTS:
    void allKeysAreRead()
    {
        const config::Loaded loaded = read(
            "address: [10.0.0.100/24, '2001:db8::100/64'], interface: eth0, label: 'eth0:web', "
            "routes: [{to: default, via: 10.0.0.9}, {to: '2001:db8:1::/48'}]");
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        const DriverConfig &driver = loaded.config->drivers.front();
        const auto &own = driver.own.as<VipSettings>();
        QCOMPARE(own.addresses,
            (std::vector<InterfaceAddress>{
                {u"10.0.0.100/24"_s, u"eth0"_s}, {u"2001:db8::100/64"_s, u"eth0"_s}}));
        QCOMPARE(own.label, u"eth0:web"_s);
        QVERIFY(own.isSource);
        QCOMPARE(own.routes,
            (std::vector<VipRoute>{{u"0.0.0.0/0"_s, u"10.0.0.9"_s}, {u"2001:db8:1::/48"_s, {}}}));
        QCOMPARE(driver.type->describe(driver), u"10.0.0.100/24, 2001:db8::100/64 on eth0"_s);

        const config::Loaded single
            = read("address: 10.0.0.100/24, interface: eth0, source: false");
        QVERIFY2(single.config, qPrintable(single.faultText()));
        QVERIFY(!single.config->drivers.front().own.as<VipSettings>().isSource);
    }

    void itsFenceIsTheRemovalOfEachAddress()
    {
        const config::Loaded loaded
            = read("address: [10.0.0.100/24, '2001:db8::100/64'], interface: eth0");
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        const DriverConfig &driver = loaded.config->drivers.front();
        guard::FencePlan plan;
        QVERIFY(driver.type->addFence(plan, driver, {}, {}));
        QCOMPARE(plan.steps().size(), std::size_t(2));
        std::array<const char *, 2> words{};
        for (const guard::FencePlan::Step &step : plan.steps()) {
            QVERIFY(step.kind == guard::FencePlan::StepKind::RemoveAddress);
            plan.words(step, words);
            QCOMPARE(QByteArray(words[0]), QByteArray("eth0"));
        }
        QCOMPARE(QByteArray(words[1]), QByteArray("2001:db8::100/64"));
    }

    void trackedInterfacesAreANameOrAList()
    {
        const auto tracked = [](const QByteArray &value) {
            const config::Loaded loaded
                = read("address: 10.0.0.100/24, interface: br0, track_interface: " + value);
            return loaded.config
                ? loaded.config->drivers.front().own.as<VipSettings>().trackedInterfaces
                : QStringList(loaded.faultText());
        };
        QCOMPARE(tracked("eth1"), QStringList(u"eth1"_s));
        QCOMPARE(tracked("[eth1, eth2]"), (QStringList{u"eth1"_s, u"eth2"_s}));
        QVERIFY(tracked("[eth1, a/b]").value(0).contains(u"[1]: 'a/b' is not an interface name"));
    }

    void portsAreOneOrAList()
    {
        const auto ports = [](const QByteArray &value) {
            return read("address: 'fd00::a/64', interface: eth0, ports: " + value)
                .config.value()
                .drivers.front()
                .own.as<VipSettings>()
                .ports;
        };
        QCOMPARE(ports("80"), std::vector{ServicePort{80}});
        QCOMPARE(ports("[80, 80/tcp, 53/UDP, '[FD00:0::A]:25']"),
            (std::vector<ServicePort>{{80}, {53, true}, {25, false, u"fd00::a"_s}}));
        QVERIFY(ports("[]").empty());
    }

    void anEarlierDriverMayCreateAnInterface()
    {
        const auto isMissed = [](const QByteArray &list) {
            const auto all = config::parseConfig(
                config::kSample + "drivers: [" + list + "]\n", u"/etc/c.yml"_s)
                                 .config.value()
                                 .drivers;
            const auto vip = std::ranges::find(all, u"a"_s, &DriverConfig::name);
            return lackingFor({*vip}, {}, false, all).what.text().contains(u"no interface none0");
        };
        const QByteArray dial = "{name: dial, type: exec, run: pppd}";
        const QByteArray start = "{name: a, type: vip, address: 10.0.0.100/24, interface: ";
        QVERIFY(!isMissed(dial + ", " + start + "lo, track_interface: none0}"));
        QVERIFY(isMissed(start + "lo, track_interface: none0}, " + dial));
        QVERIFY(isMissed(dial + ", " + start + "none0}"));
        QVERIFY(!isMissed(dial + ", " + start + "none0, wait_for: {file: /sys/class/net/none0}}"));
    }

    void allDriversTogetherHaveAtMost256Addresses()
    {
        const auto faultWith = [](int count, int perDriver) {
            QByteArray text = config::kSample + "drivers:\n";
            for (int i = 0; i < count; ++i) {
                const QByteArray number = QByteArray::number(1000 + i);
                if (i % perDriver == 0)
                    text
                        += "- name: a" + number + "\n  type: vip\n  interface: none0\n  address:\n";
                text += "  - '2001:1db8:1111:2222:3333:4444:5555:" + number + "/64'\n";
            }
            return config::parseConfig(text, u"/etc/c.yml"_s).faultText();
        };
        QCOMPARE(faultWith(256, 256), QString());
        QCOMPARE(faultWith(256, 16), QString());
        QVERIFY(faultWith(257, 257).contains(u"has 257 entries"));
        QVERIFY(faultWith(257, 16).contains(u"257 virtual IPs in total, and the limit is 256"));
    }

    void aBroadcastAddressIsAWarning()
    {
        const auto warnings = [](const QByteArray &address) {
            return read("interface: none0, address: " + address).findings.warnings.size();
        };
        const auto usual = warnings("10.0.0.127/24");
        QCOMPARE(warnings("[10.0.0.100/25, 10.0.0.127/25]"), usual + 1);
        QCOMPARE(warnings("10.0.0.127/31"), usual);
    }

    void faultsSayWhatAndTheRemedy_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QString>("fault");
        const QByteArray good = "address: 10.0.0.100/24, interface: eth0, ";
        QTest::newRow("no address") << QByteArray("interface: eth0") << u"address: is missing"_s;
        QTest::newRow("a label without an interface")
            << QByteArray("address: 10.0.0.100/24, label: 'eth0:a'") << u"interface: is missing"_s;
        QTest::newRow("no prefix length")
            << QByteArray("address: 10.0.0.100, interface: eth0") << u"write it as 10.0.0.100/24"_s;
        QTest::newRow("one of a list is none")
            << QByteArray("address: [10.0.0.100/24, 10.0.0.300/24], interface: eth0")
            << u"address[1]: '10.0.0.300/24' is not an address"_s;
        QTest::newRow("an empty list")
            << QByteArray("address: [], interface: eth0") << u"address: has 0 entries"_s;
        QTest::newRow("the machine's own")
            << QByteArray("address: 10.0.0.1/24, interface: eth0")
            << u"the fixed address of a machine in cluster.machines"_s;
        for (const char *port : {"0", "65536", "http", "80/sctp", "80-90", "'8080:80'"})
            QTest::addRow("port %s", port) << good + "ports: [" + port + "]" << u"is not a port"_s;
        QTest::newRow("a port at another address")
            << good + "ports: '10.0.0.9:80'" << u"10.0.0.9 is not in `address`"_s;
        QTest::newRow("on all machines")
            << good + "run_on: all" << u"run_on: assigns the address to several"_s;
        QTest::newRow("a label of another interface")
            << good + "label: 'eth1:web'" << u"write eth0:NAME"_s;
        QTest::newRow("a label for IPv6")
            << QByteArray("address: '2001:db8::100/64', interface: eth0, label: 'eth0:web'")
            << u"label: only applies to IPv4"_s;
        QTest::newRow("a default route without a gateway")
            << good + "routes: [{to: default}]" << u"routes[0].via: is missing"_s;
        QTest::newRow("a host in place of a network")
            << good + "routes: [{to: 10.2.0.7/16}]" << u"'10.2.0.7/16' is not a network"_s;
        QTest::newRow("an old mask")
            << good + "routes: [{to: 10.2.0.0/255.255.0.0}]" << u"is not a network"_s;
        QTest::newRow("a gateway by name") << good + "routes: [{to: 10.2.0.0/16, via: gateway}]"
                                           << u"'gateway' is not an address"_s;
        QTest::newRow("a gateway of the other protocol")
            << good + "routes: [{to: 10.2.0.0/16, via: 'fe80::1'}]"
            << u"not of the same address family as `to`"_s;
        QTest::newRow("a route that no address can take")
            << good + "routes: [{to: '2001:db8:1::/48'}]"
            << u"not of the same address family as `address`"_s;
        QTest::newRow("a route from what is no source")
            << good + "source: false, routes: [{to: 10.2.0.0/16}]"
            << u"contradicts `source: false`"_s;
    }

    void faultsSayWhatAndTheRemedy()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QString, fault);
        const config::Loaded loaded = read(keys);
        QVERIFY(!loaded.config);
        QVERIFY2(loaded.faultText().contains(fault), qPrintable(loaded.faultText()));
    }
};

QTEST_GUILESS_MAIN(TestVipType)
#include "tst_vip_type.moc"
