// Does `init` write only the stable ports at the virtual IP, and notice sockets that cannot serve
// it?

#include "provisioning/driver_hooks.h"
#include "provisioning/service_ports.h"
#include "unit/provisioning/scripted_host.h"

using namespace clustd;
using namespace clustd::provisioning;
using namespace clustd::test;

class TestServicePorts : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void reviewsSockets_data()
    {
        QTest::addColumn<QString>("sockets");
        QTest::addColumn<QString>("ports");
        QTest::addColumn<QString>("onMaster");
        QTest::addColumn<QString>("everywhere");
        const auto row = [](const char *name, auto... texts) {
            (QTest::newRow(name) << ... << QString::fromLatin1(texts));
        };
        row("web server", "0.0.0.0,80 ::,80,v6only 127.0.0.1,81 0.0.0.0,41000", "80/tcp", "", "");
        row("dual stack", "::,80", "80/tcp", "", "");
        row("other family", "::,80,v6only", "", "refusal", "refusal");
        row("loopback", "127.0.0.1,6379", "", "refusal", "refusal");
        row("own address", "10.0.0.1,53", "", "refusal", "refusal");
        row("one port elsewhere", "0.0.0.0,80 10.0.0.1,443", "80/tcp", "warning", "warning");
        row("each address", "127.0.0.1,53,udp 10.0.0.1,53,udp 10.0.0.100,53,udp", "53/udp", "",
            "refusal");
        row("mapped address", "::ffff:10.0.0.100,80", "80/tcp", "", "refusal");
        row("sysctl", "10.0.0.100,80,nonlocal", "80/tcp", "", "warning");
        row("free binding", "10.0.0.100,80,free", "80/tcp", "", "");
        row("UDP wildcard", "0.0.0.0,1194,udp", "1194/udp", "warning", "warning");
        row("resolver", "0.0.0.0,5335 0.0.0.0,5335,udp,pktinfo 0.0.0.0,7311,udp",
            "5335/tcp 5335/udp", "", "");
        row("syslog client", "0.0.0.0,80 0.0.0.0,21000,udp", "80/tcp", "", "");
        row("random port in a lowered range", "0.0.0.0,80 0.0.0.0,21000", "80/tcp", "", "");
        row("reserved", "0.0.0.0,80 0.0.0.0,25001 0.0.0.0,45010 0.0.0.0,45011",
            "80/tcp 25001/tcp 45010/tcp", "", "");
        row("only port in a lowered range", "0.0.0.0,21001 ::,21001,v6only 0.0.0.0,41000",
            "21001/tcp", "", "");
        row("several in a lowered range", "0.0.0.0,21000 0.0.0.0,22000 0.0.0.0,23457",
            "21000/tcp 22000/tcp", "", "");
        row("socket unit", "::,50051,unit", "50051/tcp", "", "");
        row("worker", "", "", "", "");
    }

    void reviewsSockets()
    {
        QFETCH(QString, sockets);
        QList<ListeningSocket> listeners;
        for (const QString &word : sockets.split(u' ', Qt::SkipEmptyParts)) {
            const QStringList parts = word.split(u',');
            listeners += ListeningSocket{.address = QHostAddress(parts[0]),
                .port = parts[1].toUShort(),
                .isUdp = parts.contains(u"udp"),
                .isOfSocketUnit = parts.contains(u"unit"),
                .isNonlocalBindAllowed = parts.contains(u"nonlocal"),
                .isIpv6Only = parts.contains(u"v6only"),
                .isFreelyBound = parts.contains(u"free"),
                .learnsDestination = parts.contains(u"pktinfo")};
        }
        markTemporarySockets(listeners, {20000, "25001,45000-45010\n"});
        for (const bool isEverywhere : {false, true}) {
            NewCluster cluster;
            cluster.vips = {{u"10.0.0.100/24"_s, u"eth0"_s}};
            cluster.areServicesEverywhere = isEverywhere;
            const PortReview review = addServicePorts(cluster, {{u"app"_s, listeners}});
            QTEST(cluster.vips[0].ports.join(u' '), "ports");
            const QString verdict = u"refusal"_s.repeated(review.obstacles.size())
                + u"warning"_s.repeated(review.warnings.size());
            QTEST(verdict, isEverywhere ? "everywhere" : "onMaster");
        }
    }

    void writesOneDriverForEachInterface()
    {
        NewCluster cluster;
        cluster.services = {u"web"_s, u"cache"_s};
        cluster.vips = {{u"10.0.0.100/24"_s, u"eth0"_s}, {u"fd00::100/64"_s, u"eth0"_s},
            {u"10.1.0.100/24"_s, u"eth1"_s, u"eth1:a"_s, {u"up0"_s}}};
        const PortReview review = addServicePorts(cluster,
            {{u"web"_s, {{QHostAddress::AnyIPv4, 80}}},
                {u"cache"_s, {{QHostAddress::LocalHost, 81}}}});
        QVERIFY(review.obstacles.isEmpty());
        QCOMPARE(review.warnings.size(), 1);
        QVERIFY(review.warnings[0].contains(u"not at the virtual IP fd00::100"));

        const QString entries = driverEntriesOf(cluster, {u"web"_s});
        QCOMPARE(entries.count(u"ports: [80/tcp]"_s), 2);
        const config::Config config = ScriptedHost("drivers:\n" + entries.toUtf8()).config();
        QStringList names;
        for (const drivers::DriverConfig &driver : config.drivers)
            names += driver.name;
        QCOMPARE(names.join(u' '), u"address address-2 web-2 cache"_s);
        const QList<drivers::VirtualIp> written = virtualIpsOf(config);
        QCOMPARE(written.size(), 3);
        QCOMPARE(written[2].label, u"eth1:a"_s);
        QCOMPARE(written[2].trackedInterfaces, QStringList{u"up0"_s});
    }
};

QTEST_GUILESS_MAIN(TestServicePorts)
#include "tst_service_ports.moc"
