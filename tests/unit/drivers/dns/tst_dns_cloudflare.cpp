// Does a name at Cloudflare point to the master, and does whoever can mend it read why it does not?

#include "unit/drivers/dns/fake_cloudflare.h"
#include "unit/drivers/driver_by_hand.h"

#include <QFile>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {

class TestDnsCloudflare : public QObject
{
    Q_OBJECT

private:
    [[nodiscard]] QString make(const QByteArray &keys, const QByteArray &record = "www.example.com")
    {
        QFile file(m_hand->folder.filePath(u"token"_s));
        if (!file.open(QIODevice::WriteOnly) || file.write(m_api->token) < 0)
            return file.errorString();
        return m_hand->make("{name: name, type: dns, provider: cloudflare, record: " + record
            + ", token_file: token, base_url: '" + m_api->server.url("/client/v4/") + "', " + keys
            + "}");
    }

    std::unique_ptr<DriverByHand> m_hand;
    std::unique_ptr<test::FakeCloudflare> m_api;

private Q_SLOTS:
    void init()
    {
        m_hand = std::make_unique<DriverByHand>();
        m_api = std::make_unique<test::FakeCloudflare>();
    }

    void anExpiredTokenIsReportedInEitherRole()
    {
        QCOMPARE(make("target: 203.0.113.10, look_every: 10ms"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        m_api->token = "renewed";
        m_hand->driver->reassert();
        QCOMPARE(m_hand->check(), u"ok"_s);
        QVERIFY(m_hand->alarms[u"assignment-unconfirmed"_s].contains(u"check that the token"));
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_hand->alarms[u"assignment-unconfirmed"_s], QString());

        m_hand->driver->setDuty({Duty::Role::Follower});
        QTRY_VERIFY(m_hand->alarms[kCannotServeAlarm].contains(u"check that the token"));
        QFile file(m_hand->folder.filePath(u"token"_s));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(m_api->token) > 0 && file.flush());
        QTRY_COMPARE(m_hand->alarms[kCannotServeAlarm], QString());
        QCOMPARE(m_api->writes(), 1);
    }

    void pointsToTheMaster_data()
    {
        QTest::addColumn<QStringList>("before");
        QTest::addColumn<QByteArray>("target");
        QTest::addColumn<QStringList>("after");
        QTest::addColumn<int>("writes");
        const QStringList both{u"A 203.0.113.10 60"_s, u"AAAA 2001:db8::10 60"_s};
        const QByteArray two = "target: [203.0.113.10, '2001:DB8:0::10']";
        QTest::newRow("nowhere") << QStringList() << two << both << 1;
        QTest::newRow("here already") << both << two << both << 0;
        QTest::newRow("to another master")
            << QStringList{u"A 203.0.113.9 60"_s, u"AAAA 2001:db8::9 60"_s} << two << both << 1;
        QTest::newRow("with another ttl")
            << QStringList{u"A 203.0.113.10 300"_s, u"AAAA 2001:db8::10 60"_s} << two << both << 1;
        QTest::newRow("to several, beside other records")
            << QStringList{u"A 203.0.113.7 60"_s, u"A 203.0.113.8 60"_s, u"A 203.0.113.9 60"_s,
                   u"TXT v=spf1 60"_s}
            << QByteArray("target: 203.0.113.10, ttl: 2m")
            << QStringList{u"A 203.0.113.10 120"_s, u"TXT v=spf1 60"_s} << 1;
        QTest::newRow("from an alias to addresses")
            << QStringList{u"CNAME cm-2.example.com 60"_s} << two << both << 1;
        QTest::newRow("from addresses to an alias")
            << both << QByteArray("target: CM-1.example.com.")
            << QStringList{u"CNAME cm-1.example.com 60"_s} << 1;
        QTest::newRow("through Cloudflare")
            << QStringList() << QByteArray("target: 203.0.113.10, proxied: true")
            << QStringList{u"A 203.0.113.10 1"_s} << 1;
    }
    void pointsToTheMaster()
    {
        QFETCH(QStringList, before);
        QFETCH(QByteArray, target);
        QFETCH(QStringList, after);
        QFETCH(int, writes);
        m_api->add(u"A"_s, u"203.0.113.1"_s, 60, u"example.com"_s);
        for (const QString &row : before) {
            const QStringList words = row.split(u' ');
            m_api->add(words[0], words[1], words[2].toInt());
        }
        QCOMPARE(make(target), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_api->rows(), after);
        QCOMPARE(m_api->writes(), writes);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_hand->fence(100ms), u"ok"_s);
        QCOMPARE(m_api->writes(), writes);
        QVERIFY(m_hand->fenceAlone());
    }

    void keepsTheProxyUnlessTheKeyIsSet()
    {
        const auto isProxied = [this] { return m_api->records.at(0)[u"proxied"].toBool(); };
        QCOMPARE(make("target: other.example.com, proxied: true"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        for (const char *keys : {"target: 203.0.113.9", "target: 203.0.113.10"}) {
            QCOMPARE(make(keys), QString());
            QCOMPARE(m_hand->start(), u"ok"_s);
            QVERIFY(isProxied());
        }
        QCOMPARE(m_api->rows(), QStringList{u"A 203.0.113.10 1"_s});
        QCOMPARE(make("target: 203.0.113.10"), QString());
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(make("target: 203.0.113.10, proxied: false"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(!isProxied());
    }

    void waitsWhereItIsAskedTo()
    {
        QCOMPARE(make("target: 203.0.113.10"), QString());
        m_api->limited = 2;
        m_api->broken = 1;
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_api->rows(), QStringList{u"A 203.0.113.10 60"_s});

        QCOMPARE(make("target: 203.0.113.10, timeouts: {start: 500ms}"), QString());
        m_api->limited = 1;
        const QString said = m_hand->start();
        QVERIFY2(said.contains(u"429 Too Many Requests"_s) && said.contains(u"raise look_every"),
            qPrintable(said));
    }

    /// Whoever asks earlier is shut out for longer.
    void asksNobodyWhoWantsToBeLeftAlone()
    {
        QCOMPARE(make("target: 203.0.113.10, timeouts: {start: 5s}"), QString());
        m_api->limited = 1;
        m_api->wait = "300";
        QString said = m_hand->start();
        QVERIFY2(said.endsWith(u"retry allowed after 5m"_s), qPrintable(said));
        QCOMPARE(m_hand->stop(), u"ok"_s);
        said = m_hand->start();
        QVERIFY2(said.contains(u"429 Too Many Requests"_s)
                && said.contains(u"the server allows a retry in "_s),
            qPrintable(said));
        // After a failure of the network, too.
        m_hand->driver->reassert();
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_api->server.requests.size(), 1);
    }

    void aTokenForOneZoneIsEnough()
    {
        m_api->isForOneZone = true;
        QCOMPARE(make("target: 203.0.113.10"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_api->rows(), QStringList{u"A 203.0.113.10 60"_s});
        QCOMPARE(make("target: 203.0.113.10", "www.example.org"), QString());
        const QString said = m_hand->start();
        QVERIFY2(said.contains(u"requires permission"), qPrintable(said));
    }

    void aTimeThatCloudflareRefusesIsAWarning_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<bool>("isWarned");
        QTest::newRow("too short") << QByteArray("ttl: 30s") << true;
        QTest::newRow("too long") << QByteArray("ttl: 25h") << true;
        QTest::newRow("a minute") << QByteArray("ttl: 60s") << false;
        QTest::newRow("as Cloudflare likes") << QByteArray("ttl: 1s") << false;
        QTest::newRow("not used") << QByteArray("ttl: 30s, proxied: true") << false;
    }
    void aTimeThatCloudflareRefusesIsAWarning()
    {
        QFETCH(QByteArray, keys);
        QFETCH(bool, isWarned);
        const config::Loaded loaded
            = m_hand->read("{name: name, type: dns, provider: cloudflare, token_file: t, record: "
                           "a.b.org, target: 10.0.0.1, "
                + keys + '}');
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        const auto &warnings = loaded.findings.warnings;
        QCOMPARE(std::any_of(warnings.begin(), warnings.end(),
                     [](const yaml::Finding &one) { return one.key == u"drivers[0].ttl"; }),
            isWarned);
        // What is beside the service does not move it.
        QVERIFY(loaded.config->drivers.front().onFailure == OnFailure::Ignore);
    }

    void saysWhatIsWrong()
    {
        QCOMPARE(make("target: 203.0.113.10", "www.example.org"), QString());
        QString said = m_hand->start();
        QVERIFY2(said.contains(u"has no access to a zone for www.example.org"), qPrintable(said));

        QCOMPARE(make("target: 203.0.113.10, ttl: 5s"), QString());
        said = m_hand->start();
        QVERIFY2(
            said.endsWith(u"'Invalid TTL. Must be between 60 and 86400' (9021)"), qPrintable(said));

        QCOMPARE(make("target: 203.0.113.10"), QString());
        m_api->token = "another";
        said = m_hand->start();
        QVERIFY2(said.contains(u"'Invalid access token' (9109); check that the token in "_s)
                && !said.contains(u"t0k3n"),
            qPrintable(said));

        QCOMPARE(make("target: 203.0.113.10, timeouts: {start: 500ms}"), QString());
        m_api->broken = 100;
        said = m_hand->start();
        QVERIFY2(said.contains(u"502 Bad Gateway"), qPrintable(said));
        QVERIFY(m_api->rows().isEmpty());
    }

    /// A machine that is master no more, and does not know it yet, changes nothing.
    void changesNothingAfterTheLease()
    {
        QCOMPARE(make("target: 203.0.113.10"), QString());
        const auto lease = std::make_shared<LeaseEnd>(clusterNow() + 1h);
        m_hand->activation.lease = lease;
        m_api->add(u"A"_s, u"203.0.113.9"_s);
        // It runs out between the reading and the change.
        m_api->server.setHandler(
            [lease, answer = m_api->server.handler()](const test::HttpServer::Request &request) {
                if (request.target.contains("/dns_records"))
                    lease->moveTo(clusterNow());
                return answer(request);
            });
        QCOMPARE(
            m_hand->start(), u"start: the lease has expired, so the DNS record is not changed"_s);
        QCOMPARE(m_api->writes(), 0);
    }

    void putsRightWhatSomebodyChanges()
    {
        QCOMPARE(make("target: 203.0.113.10, look_every: 1h"), QString());
        QCOMPARE(
            m_hand->check(), u"check: www.example.com points to nothing, not to 203.0.113.10"_s);
        QCOMPARE(m_hand->start(), u"ok"_s);
        m_api->records = {};
        m_api->add(u"A"_s, u"203.0.113.66"_s);
        const qsizetype asked = m_api->server.requests.size();
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_api->server.requests.size(), asked); // It has looked less than an hour ago.
        m_hand->driver->reassert(); // After a heal it looks at once.
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_api->rows(), QStringList{u"A 203.0.113.10 60"_s});
        QVERIFY(m_hand->output.contains(u"www.example.com was changed by somebody else"_s));

        // Where nobody answers, nobody knows that it is wrong.
        m_api->broken = 1;
        m_hand->driver->reassert();
        QCOMPARE(m_hand->check(), u"ok"_s);
        QVERIFY(m_hand->output.last().endsWith(u"-> will check again later"));

        // A machine that is not master leaves it alone, and asks nobody whether anything is left
        // here.
        QCOMPARE(m_hand->stop(), u"ok"_s);
        const qsizetype before = m_api->server.requests.size();
        m_hand->activation.deadline = {};
        QCOMPARE(m_hand->check(), u"check: was not started"_s);
        QCOMPARE(m_api->server.requests.size(), before);
    }

    void refusesWhatCannotWork_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QString>("fault");
        const QByteArray cloud = "provider: cloudflare, token_file: t, ";
        QTest::newRow("nobody") << QByteArray("record: a.b.org, target: 10.0.0.1")
                                << u"provider: is missing"_s;
        QTest::newRow("half a name") << cloud + "record: www, target: 10.0.0.1"
                                     << u"record: 'www' is not a fully qualified name"_s;
        QTest::newRow("nowhere") << cloud + "record: a.b.org" << u"target: is missing"_s;
        QTest::newRow("half a target") << cloud + "record: a.b.org, target: cm-1"
                                       << u"neither an address nor a fully qualified name"_s;
        QTest::newRow("beside an alias") << cloud + "record: a.b.org, target: [10.0.0.1, c.b.org]"
                                         << u"which must be the only entry"_s;
        QTest::newRow("another zone") << cloud + "record: a.b.org, target: 10.0.0.1, zone: c.org"
                                      << u"zone: a.b.org is not in c.org"_s;
        QTest::newRow("the other's key") << cloud + "record: a.b.org, target: 10.0.0.1, server: x"
                                         << u"server: does not apply to this provider"_s;
        QTest::newRow("everywhere") << cloud + "record: a.b.org, target: 10.0.0.1, run_on: all"
                                    << u"run_on: makes several machines"_s;
        QTest::newRow("half a second") << cloud + "record: a.b.org, target: 10.0.0.1, ttl: 500ms"
                                       << u"ttl: is not a number of seconds"_s;
    }
    void refusesWhatCannotWork()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QString, fault);
        const QString said = m_hand->make("{name: name, type: dns, " + keys + "}");
        QVERIFY2(said.contains(fault), qPrintable(said));
    }

    void theExampleIsValid()
    {
        QFile example(QStringLiteral(CLUSTD_SOURCE_DIR "/resources/examples/dns.yml"));
        QVERIFY(example.open(QIODevice::ReadOnly));
        const config::Loaded loaded = config::parseConfig(example.readAll(),
            m_hand->folder.filePath(u"c.yml"_s), {.host = config::Host{{}, u"web-2"_s, {}}});
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestDnsCloudflare)
#include "tst_dns_cloudflare.moc"
