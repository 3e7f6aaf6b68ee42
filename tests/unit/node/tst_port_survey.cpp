// Which differences between the master's ports and a follower's count against the follower (R13)?

#include "config/config_loader.h"
#include "node/health/lasting_findings.h"
#include "node/health/port_survey.h"
#include "unit/config/sample_config.h"

#include <QTcpServer>
#include <QTest>

using namespace Qt::Literals::StringLiterals;

namespace clustd::node {

class TestPortSurvey : public QObject
{
    Q_OBJECT

    struct Machine : PortObserver
    {
        void listen(const QString &unit, const QString &address, quint16 port)
        {
            if (!units.contains(unit))
                units += unit;
            listening.push_back({QHostAddress(address), port, false, quint64(units.indexOf(unit))});
        }
        std::vector<drivers::ListeningSocket> sockets(bool isUdp) override
        {
            return isUdp ? decltype(listening)() : listening;
        }
        EphemeralPorts ephemeralPorts() override { return {10000}; }
        QStringList cgroupPath(quint64 id) override
        {
            return {u"system.slice"_s, units.at(qsizetype(id))};
        }
        QStringList conflictingUnits(const QString &) override { return {u"rival.service"_s}; }
        std::set<Endpoint> reachable(const std::set<Endpoint> &endpoints) override
        {
            probeCount += int(endpoints.size());
            return reachesOther ? endpoints : std::set<Endpoint>();
        }
        std::optional<CertificateRow> certificate(const Endpoint &, const QString &) override
        {
            return presented;
        }

        QStringList units{u"unknown"_s}; ///< The index is the cgroup's id.
        std::vector<drivers::ListeningSocket> listening;
        std::optional<CertificateRow> presented;
        bool reachesOther = true;
        int probeCount = 0;
    };

    PortSurvey survey(const QByteArray &keys, const QByteArray &otherDrivers = {})
    {
        const QByteArray yaml = config::kSample
            + "drivers: [{name: web, type: systemd, unit: shop, " + keys + "}" + otherDrivers
            + "]\n";
        const auto configured = config::parseConfig(yaml, u"/etc/c.yml"_s).config.value().drivers;
        const SurveyedMachine master{u"a"_s, u"192.0.2.1"_s};
        const SurveyedMachine follower{u"b"_s, u"192.0.2.2"_s, {u"web"_s}};
        const auto ports
            = surveyPortsAsMaster({u"c"_s, configured, master, {follower}}, m_master).ports;
        return surveyPortsAsFollower({u"c"_s, configured, follower, {master}, ports}, m_follower);
    }

    static CertificateRow expiringIn(int days, const QString &name = u"shop.example"_s)
    {
        const QDateTime end = QDateTime::currentDateTimeUtc().addDays(days);
        return {{name}, end.addDays(-90).toSecsSinceEpoch(), end.toSecsSinceEpoch()};
    }

    Machine m_master;
    Machine m_follower;

private Q_SLOTS:
    void init() { m_master = m_follower = {}; }

    void findsATakenPort_data()
    {
        QTest::addColumn<QString>("holder");
        QTest::addColumn<QString>("address");
        QTest::addColumn<int>("faults");
        QTest::newRow("another server") << "apache2.service"
                                        << "::" << 1;
        QTest::newRow("at another address") << "apache2.service"
                                            << "127.0.0.1" << 0;
        QTest::newRow("a socket unit") << "init.scope"
                                       << "::" << 0;
        QTest::newRow("a unit that the start stops") << "rival.service"
                                                     << "::" << 0;
        QTest::newRow("the service as it stops") << "shop.service"
                                                 << "::" << 0;
        QTest::newRow("an old kernel") << "unknown"
                                       << "::" << 0;
    }
    void findsATakenPort()
    {
        QFETCH(QString, holder);
        QFETCH(QString, address);
        QFETCH(int, faults);
        m_master.listen(u"shop.service"_s, u"192.0.2.100"_s, 80);
        m_follower.listen(holder, address, 80);
        QCOMPARE(survey("run_on: master").faults.size(), faults);
        QVERIFY(survey("probe: false").faults.isEmpty());
        QVERIFY(survey("run_on: master", ", {name: o, type: exec, run: x, run_on: others}")
                    .faults.isEmpty());
        QCOMPARE(m_master.probeCount, 0);
    }

    void aClosedPortCountsOnlyIfTheMastersIsOpen()
    {
        for (const int port : {443, 3306, 10000, 40000})
            m_master.listen(u"shop.service"_s, u"::"_s, quint16(port));
        QVERIFY(survey("run_on: all").faults.isEmpty());
        QCOMPARE(m_master.probeCount + m_follower.probeCount, 1);
        m_master.reachesOther = false;
        QVERIFY(
            survey("run_on: all").faults.value(0).fact.contains(u"443/tcp answers on the master"));
        QCOMPARE(survey("run_on: all").faults.value(0).drivers.size(), 1);
        QVERIFY(survey("run_on: all, probe: false").faults.isEmpty());
        m_follower.reachesOther = false;
        QVERIFY(survey("run_on: all").faults.isEmpty());
    }

    void aLoweredRangeKeepsTheOnlyPortOfAService()
    {
        m_master.listen(u"sshd.service"_s, u"::"_s, 22);
        for (const int port : {18081, 40000})
            m_master.listen(u"shop.service"_s, u"::"_s, quint16(port));
        m_master.reachesOther = false;
        QVERIFY(survey("run_on: all").faults.value(0).fact.contains(u"18081/tcp answers"));
    }

    void forwardedPortsComeFromTheVirtualIp()
    {
        const QByteArray vip
            = ", {name: v, type: vip, address: 192.0.2.100/24, interface: eth0, ports: 80}";
        m_master.reachesOther = false;
        QCOMPARE(survey("run_on: all", vip).faults.size(), 1);
        QVERIFY(survey("run_on: all", vip + ", {name: m, type: exec, run: x}").faults.isEmpty());
    }

    void comparesCertificates()
    {
        m_master.listen(u"shop.service"_s, u"::"_s, 443);
        const auto judge = [this](const CertificateRow &master, const CertificateRow &follower) {
            m_master.presented = master;
            m_follower.presented = follower;
            const PortSurvey result = survey("run_on: all");
            return u"%1 faults, %2 warnings"_s.arg(result.faults.size())
                .arg(result.warnings.size());
        };
        QCOMPARE(judge(expiringIn(60), expiringIn(-1)), u"1 faults, 0 warnings"_s);
        QCOMPARE(judge(expiringIn(60), expiringIn(10)), u"0 faults, 1 warnings"_s);
        QCOMPARE(judge(expiringIn(60), expiringIn(30)), u"0 faults, 0 warnings"_s);
        QCOMPARE(judge(expiringIn(-1), expiringIn(-2)), u"0 faults, 0 warnings"_s);
        QCOMPARE(judge(expiringIn(60), expiringIn(-1, u"b"_s)), u"0 faults, 0 warnings"_s);
    }

    void aFindingBeginsAndEndsAfterThreeRounds()
    {
        LastingFindings<QString> findings;
        QString confirmed;
        for (const QChar round : QStringView(u"xx-xxx--x---")) {
            findings.record(round == u'x' ? QStringList{u"x"_s} : QStringList());
            confirmed += findings.confirmed().value(0, u"-"_s);
        }
        QCOMPARE(confirmed, u"-----xxxxxx-"_s);
        QVERIFY(findings.isSettled());
    }

    void aRealProbeTellsOpenFromClosed()
    {
        QTcpServer server;
        QVERIFY(server.listen(QHostAddress::LocalHost));
        const PortObserver::Endpoint open{u"127.0.0.1"_s, server.serverPort()};
        QVERIFY(PortObserver().reachable({open, {u"127.0.0.2"_s, open.second}})
            == std::set<PortObserver::Endpoint>{open});
    }
};

} // namespace clustd::node

QTEST_GUILESS_MAIN(clustd::node::TestPortSurvey)
#include "tst_port_survey.moc"
